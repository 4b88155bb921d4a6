//! The events of `src/base/event.rs` are those that `www/sdk/events.d.ts` declares for JavaScript, with the same fields and
//! types.

use std::collections::BTreeMap;

/// The fields of each event by their names in JavaScript: type, and whether the field is optional.
type Events = BTreeMap<String, BTreeMap<String, (String, bool)>>;

/// The fields that the host adds to each event.
const ADDED: [&str; 4] = ["type", "at", "broker", "frequent"];

fn read(path: &str) -> String {
    let path = format!("{}/{path}", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    without_comments(&text)
}

fn without_comments(text: &str) -> String {
    let mut rest = text;
    let mut kept = String::new();
    while let Some(at) = rest.find("/*").into_iter().chain(rest.find("//")).min() {
        kept.push_str(&rest[..at]);
        let end = if rest[at..].starts_with("/*") { "*/" } else { "\n" };
        rest = rest[at..].find(end).map_or("", |to| &rest[at + to + end.len()..]);
    }
    kept + rest
}

/// The text between the brace after `head` and its closing brace.
fn block<'a>(text: &'a str, head: &str) -> &'a str {
    let from = text.find(head).unwrap_or_else(|| panic!("no `{head}`"));
    let open = from + text[from..].find('{').unwrap();
    let mut depth = 0;
    for (at, letter) in text[open..].char_indices() {
        match letter {
            '{' => depth += 1,
            '}' => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            return &text[open + 1..open + at];
        }
    }
    panic!("`{head}` is not closed")
}

/// Splits at `separators` outside brackets.
fn split<'a>(text: &'a str, separators: &[char]) -> Vec<&'a str> {
    let (mut depth, mut from, mut parts) = (0, 0, Vec::new());
    for (at, letter) in text.char_indices() {
        match letter {
            '{' | '(' | '[' | '<' => depth += 1,
            '}' | ')' | ']' | '>' => depth -= 1,
            _ => {}
        }
        if depth == 0 && separators.contains(&letter) {
            parts.push(&text[from..at]);
            from = at + letter.len_utf8();
        }
    }
    parts.push(&text[from..]);
    parts.into_iter().map(str::trim).filter(|part| !part.is_empty()).collect()
}

fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let first = words.next().unwrap_or_default();
    let (initial, rest) = first.split_at(1);
    let others = words.map(|word| word[..1].to_uppercase() + &word[1..]);
    initial.to_lowercase() + rest + &others.collect::<String>()
}

/// The JavaScript type to which serde converts a Rust type.
fn typed(rust: &str) -> String {
    if let Some(item) = rust.strip_prefix("Vec<").and_then(|rest| rest.strip_suffix('>')) {
        return typed(item) + "[]";
    }
    if let Some(items) = rust.strip_prefix('(').and_then(|rest| rest.strip_suffix(')')) {
        let items: Vec<String> = items.split(", ").map(typed).collect();
        return format!("[{}]", items.join(", "));
    }
    match rust {
        "bool" => "boolean",
        "String" | "TopicName" | "&'static str" => "string",
        "i64" | "u32" | "u64" | "usize" | "BrokerId" | "Generation" | "LeaderEpoch" | "Offset"
        | "PartitionEpoch" | "PartitionIndex" | "ProducerEpoch" | "ProducerId" => "number",
        "TopicPartition" => "{ topic: string; partition: number }",
        // A struct in the same file.
        name => {
            let source = read("src/base/event.rs");
            let fields =
                split(block(&source, &format!("pub struct {name} ")), &[',']).into_iter().map(|field| {
                    let (name, rust) = field.trim_start_matches("pub ").split_once(": ").unwrap();
                    format!("{}: {}", camel_case(name), typed(rust))
                });
            return format!("{{ {} }}", fields.collect::<Vec<_>>().join("; "));
        }
    }
    .to_owned()
}

fn events_of_rust() -> Events {
    let source = read("src/base/event.rs");
    let fields = |body: &str| {
        let fields = split(body, &[',']).into_iter().map(|field| {
            let (name, rust) = field.split_once(": ").unwrap();
            let optional = rust.strip_prefix("Option<").and_then(|rest| rest.strip_suffix('>'));
            (camel_case(name), (typed(optional.unwrap_or(rust)), optional.is_some()))
        });
        fields.collect()
    };
    let variants = split(block(&source, "enum ClusterEvent"), &[',']);
    let events = variants.into_iter().map(|variant| {
        let (name, body) = variant.split_once('{').unwrap_or((variant, "}"));
        (camel_case(name.trim()), fields(body.trim_end().trim_end_matches('}')))
    });
    events.collect()
}

fn events_of_javascript() -> Events {
    let source = read("www/sdk/events.d.ts");
    let entries = |body: &str| -> Vec<(String, String)> {
        let entries = split(body, &['\n', ';']).into_iter().map(|entry| {
            let (name, typed) = entry.split_once(':').unwrap_or_else(|| panic!("{entry}"));
            (name.trim().to_owned(), typed.trim().to_owned())
        });
        entries.collect()
    };
    let events = entries(block(&source, "interface ClusterEventFacts")).into_iter().map(|(name, typed)| {
        let fields =
            entries(typed.trim_start_matches('{').trim_end_matches('}')).into_iter().map(|(name, typed)| {
                // In Rust, names of roles and states are plain strings.
                let typed = if typed.starts_with('\'') { "string".to_owned() } else { typed };
                (name.trim_end_matches('?').to_owned(), (typed, name.ends_with('?')))
            });
        (name, fields.collect())
    });
    events.collect()
}

#[test]
fn each_event_of_a_broker_has_its_type_in_the_package() {
    let declared = events_of_javascript();
    let events = events_of_rust();
    assert!(events.len() > 30, "{events:?}");
    for (name, fields) in &events {
        assert_eq!(declared.get(name), Some(fields), "{name} in www/sdk/events.d.ts");
    }
}

#[test]
fn no_event_has_a_field_that_the_host_adds() {
    for (name, fields) in events_of_rust() {
        let taken = fields.keys().find(|field| ADDED.contains(&field.as_str()));
        assert_eq!(taken, None, "{name}");
    }
}
