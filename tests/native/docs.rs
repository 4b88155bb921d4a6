//! The tables of `docs/reference/protocol.md` and `docs/reference/configs.md` are generated from
//! the code. `UPDATE_DOCS=1 cargo test --test native docs::` writes them.

use std::path::Path;

use tabmq_base::config::{
    BrokerConfig, ConfigEntry, Kind, Profile, Source, client_metrics_entries, group_entries,
    topic_entries,
};
use tabmq_base::sorted::SortedMap;
use tabmq_base::types::BrokerId;
use tabmq_protocol::{ApiKey, Caller, caller_of, supported_versions};

/// A page is written by hand up to this line.
const MARK: &str =
    "<!-- Generated from here on: UPDATE_DOCS=1 cargo test --test native docs:: -->\n";

/// As in Kafka, a broker describes these configs only while they are set.
const DESCRIBED_IF_SET: [&str; 2] = [
    "follower.replication.throttled.rate",
    "leader.replication.throttled.rate",
];

#[test]
fn the_page_of_kafka_apis_has_the_api_table() {
    let keys = || 0..=i16::from(u8::MAX);
    let served = keys().filter_map(|key| {
        let api = ApiKey::try_from(key).ok()?;
        let (first, last) = supported_versions(api);
        let versions = if first == last {
            first.to_string()
        } else {
            format!("{first} to {last}")
        };
        let callers = match caller_of(api) {
            Caller::Client => "clients",
            Caller::Peer => "brokers",
            Caller::Any => "clients and brokers",
        };
        Some(vec![
            key.to_string(),
            api.name().to_owned(),
            versions,
            callers.to_owned(),
            needs_of(api),
        ])
    });
    let others = keys()
        .filter(|key| ApiKey::try_from(*key).is_err())
        .filter_map(|key| kafka_protocol::messages::ApiKey::try_from(key).ok())
        .map(|key| vec![(key as i16).to_string(), format!("{key:?}")]);
    let sections = [
        section(
            "Served",
            &["key", "API", "versions", "callers", "rights"],
            served,
        ),
        section("Not served", &["key", "API"], others),
    ];
    check("reference/protocol.md", &sections.concat());
}

fn needs_of(api: ApiKey) -> String {
    if caller_of(api) == Caller::Peer {
        return String::new();
    }
    let needs = api.needs();
    let each = needs
        .each
        .iter()
        .map(|(operation, resource)| format!("{} on {}", operation.name(), resource.name()));
    let instead = needs
        .or_cluster
        .map(|operation| format!(", or {} on Cluster", operation.name()));
    each.collect::<Vec<_>>().join(", ") + &instead.unwrap_or_default()
}

#[test]
fn the_page_of_configs_has_the_config_tables() {
    let none = SortedMap::new();
    let sections = [
        configs("Brokers", BrokerConfig::entries, own_default),
        configs("Topics", |broker| topic_entries(broker, &none), value),
        configs("Groups", |broker| group_entries(broker, &none), value),
        configs(
            "Client metrics",
            |broker| client_metrics_entries(broker, &none),
            value,
        ),
    ];
    check("reference/configs.md", &sections.concat());
}

/// Compares the generated part of a page with `tables`, or writes it.
fn check(page: &str, tables: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("docs")
        .join(page);
    let text = std::fs::read_to_string(&path).unwrap();
    let (head, found) = text
        .split_once(MARK)
        .unwrap_or_else(|| panic!("docs/{page} lacks the line {MARK}"));
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(&path, [head, MARK, tables].concat()).unwrap();
    } else {
        assert!(
            found == tables,
            "docs/{page} is stale: run UPDATE_DOCS=1 cargo test --test native docs::"
        );
    }
}

/// A heading and a table, in Markdown.
fn section(title: &str, columns: &[&str], rows: impl Iterator<Item = Vec<String>>) -> String {
    let head = [columns.join(" | "), vec!["---"; columns.len()].join(" | ")];
    let rows = rows.map(|row| {
        row.iter()
            .map(|cell| cell.replace('|', "\\|"))
            .collect::<Vec<_>>()
            .join(" | ")
    });
    let lines: Vec<_> = head
        .into_iter()
        .chain(rows)
        .map(|line| format!("| {line} |\n"))
        .collect();
    format!("\n## {title}\n\n{}", lines.concat())
}

/// The section of one scope.
fn configs(
    title: &str,
    entries: impl Fn(&BrokerConfig) -> Vec<ConfigEntry>,
    default: fn(&ConfigEntry) -> Option<&str>,
) -> String {
    let [kafka, lab] = [Profile::Kafka, Profile::Lab].map(|profile| {
        let mut broker = BrokerConfig::new(profile, BrokerId(1), vec![BrokerId(1)]);
        let set = DESCRIBED_IF_SET
            .iter()
            .map(|name| ((*name).to_owned(), "1".to_owned()));
        broker.set_dynamic(set.collect(), SortedMap::new());
        broker.set("zookeeper.connect", "described-if-set").unwrap();
        entries(&broker)
    });
    let has_static = kafka.iter().any(|entry| entry.read_only);
    let rows = kafka.iter().zip(&lab).map(|(entry, in_lab)| {
        let mut defaults = shown(default(entry));
        if default(in_lab) != default(entry) {
            defaults += &format!("; `lab`: {}", shown(default(in_lab)));
        }
        let kind = entry.kind.expect("a config of the tables has a type");
        let dynamic = if has_static && !entry.read_only {
            " *Dynamic.*"
        } else {
            ""
        };
        vec![
            format!("`{}`", entry.name),
            values(kind),
            defaults,
            [entry.doc, dynamic].concat(),
        ]
    });
    section(title, &["config", "values", "default", "meaning"], rows)
}

/// The default of a broker config, without what the broker knows of itself, such as its id.
fn own_default(entry: &ConfigEntry) -> Option<&str> {
    let default = entry
        .synonyms
        .iter()
        .find(|one| one.source == Source::Default && one.name == entry.name);
    default.map(|one| one.value.as_str())
}

fn value(entry: &ConfigEntry) -> Option<&str> {
    entry.value.as_deref()
}

fn shown(default: Option<&str>) -> String {
    match default {
        None => "not set".to_owned(),
        Some("") => "empty".to_owned(),
        Some(value) if value.parse() == Ok(i64::MAX) => "2^63 - 1".to_owned(),
        Some(value) if value.parse() == Ok(i32::MAX) => "2^31 - 1".to_owned(),
        Some(value) => format!("`{value}`"),
    }
}

/// The valid values of a type, in words.
fn values(kind: Kind) -> String {
    let words = |words: &[&str]| {
        words
            .iter()
            .map(|word| format!("`{word}`"))
            .collect::<Vec<_>>()
            .join(", ")
    };
    let number =
        |name: &str, min: i64, max: i64, largest: i64| match (min < -largest, max == largest) {
            (true, true) => name.to_owned(),
            (false, true) => format!("{name} from {min}"),
            (_, false) => format!("{min} to {max}"),
        };
    match kind {
        Kind::Bool => "boolean".to_owned(),
        Kind::Short { min, max } => number("short", min.into(), max.into(), i16::MAX.into()),
        Kind::Int { min, max } => number("int", min.into(), max.into(), i32::MAX.into()),
        Kind::Long { min, max } => number("long", min, max, i64::MAX),
        Kind::Ratio => "0.0 to 1.0".to_owned(),
        Kind::GzipLevel => "1 to 9, or -1".to_owned(),
        Kind::Text => "text".to_owned(),
        Kind::Texts => "list".to_owned(),
        Kind::Word(all) => words(all),
        Kind::Words(all) => format!("list of {}", words(all)),
        Kind::OffsetReset => words(&["earliest", "latest", "by_duration:PT1H"]),
        Kind::Replicas => "`*`, or list of `partition:broker`".to_owned(),
    }
}
