//! What the compiler does not check: the deterministic core uses no clock, randomness or I/O, and
//! the files of a crate do not import each other in a circle.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The folders of `src/` that hold several crates.
const GROUPS: &[&str] = &["hosts", "kafka", "queues", "sim"];

/// What only `hosts/` and `api/` may use, and the replacement for all other code.
const BANNED: &[(&str, &str)] = &[
    ("Instant::now", "a `time::Instant` passed in"),
    ("std::time::Instant", "`time::Instant`"),
    ("SystemTime", "a `time::Instant` passed in"),
    ("thread::sleep", "a deadline in `time::Timers`"),
    ("getrandom", "a `rng::Rng` passed in"),
    ("rand::", "`rng::Rng`"),
    ("Math::random", "a `rng::Rng` passed in"),
    ("Uuid::new_v4", "`rng::Rng::uuid`"),
    ("HashMap", "`SortedMap` or `BTreeMap`, which have an order"),
    ("HashSet", "`SortedSet`, which has an order"),
    ("js_sys", "an input from the host"),
    ("web_sys", "an input from the host"),
    ("wasm_bindgen", "an input from the host"),
];

/// Existing circles of imports between the files and folders of a folder. When you have removed
/// one, delete it here.
const CIRCLES: &[(&str, &[&str])] = &[
    ("base/config", &["brokers", "topics"]),
    ("kafka/controller", &["quotas", "record", "topics"]),
    (
        "kafka/log",
        &["cleaner", "config", "partition_log", "truncation"],
    ),
    ("kafka/protocol", &["api", "wire"]),
    ("sim/kafka", &["fault", "invariants", "run", "workload"]),
];

fn sources(dir: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            sources(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
}

/// Each line of code, with its position (`src/kafka/log/io.rs:7`) and its layer. Leaves out
/// comments and tests.
fn code() -> Vec<(String, String, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut files = Vec::new();
    sources(&root, &mut files);
    files.sort();
    let mut code = Vec::new();
    for file in files {
        let relative = file.strip_prefix(&root).unwrap();
        let first = relative
            .components()
            .next()
            .unwrap()
            .as_os_str()
            .to_str()
            .unwrap();
        let layer = first.trim_end_matches(".rs");
        let is_test = relative.iter().any(|part| {
            ["tests", "tests.rs", "harness.rs", "bench.rs"].contains(&part.to_str().unwrap())
        });
        // The simulator's command may use clocks and threads.
        if layer == "lib" || relative.starts_with("sim/cli") || is_test {
            continue;
        }
        let text = std::fs::read_to_string(&file).unwrap();
        let lines: Vec<_> = text.lines().collect();
        for (index, line) in lines.iter().enumerate() {
            let next = lines.get(index + 1).map_or("", |next| next.trim());
            if line.trim() == "#[cfg(test)]" && next.starts_with("mod ") && next.ends_with('{') {
                break;
            }
            let code_part = line.split("//").next().unwrap_or_default().to_owned();
            code.push((
                format!("src/{}:{}", relative.display(), index + 1),
                layer.to_owned(),
                code_part,
            ));
        }
    }
    code
}

/// The code of each module by its path: `["kafka/log", "io"]` is `src/kafka/log/io.rs`, and
/// `["kafka/log"]` is its `lib.rs`.
fn modules() -> BTreeMap<Vec<String>, String> {
    let mut modules: BTreeMap<Vec<String>, String> = BTreeMap::new();
    for (place, _, line) in code() {
        let file = place.split(':').next().unwrap_or_default();
        let path = file.trim_start_matches("src/").trim_end_matches(".rs");
        let path = path.trim_end_matches("/mod").trim_end_matches("/lib");
        let mut parts: Vec<String> = path.split('/').map(str::to_owned).collect();
        if GROUPS.contains(&parts[0].as_str()) {
            let group = parts.remove(0);
            parts[0] = format!("{group}/{}", parts[0]);
        }

        let text = modules.entry(parts).or_default();
        text.push_str(&line);
        text.push('\n');
    }
    modules
}

/// The paths at the beginning of `text`, as in a `use`: one, or several in braces.
fn paths(text: &str) -> Vec<Vec<&str>> {
    let mut found = Vec::new();
    let mut path = Vec::new();
    let mut groups = Vec::new();
    let mut rest = text;
    loop {
        rest = rest.trim_start();
        let end = rest
            .find(|c: char| !(c.is_alphanumeric() || c == '_'))
            .unwrap_or(rest.len());
        let (name, after) = rest.split_at(end);
        if !name.is_empty() {
            path.push(name);
            match after.strip_prefix("::") {
                Some(after) => {
                    rest = after;
                    continue;
                }
                None => found.push(path.clone()),
            }
        }
        // The path before the braces.
        let before = groups.last().cloned().unwrap_or_default();
        rest = after.trim_start();
        match rest.chars().next() {
            Some('{') => groups.push(path.clone()),
            Some(',' | '*') if !groups.is_empty() => path = before,
            Some('}') if !groups.is_empty() => drop(groups.pop()),
            Some(_) if !groups.is_empty() && rest.starts_with("as ") => {
                rest = rest.trim_start_matches("as ");
                rest = rest.trim_start_matches(|c: char| c.is_alphanumeric() || c == '_');
                continue;
            }
            _ => return found,
        }
        rest = &rest[1..];
        if groups.is_empty() {
            return found;
        }
    }
}

/// The imports between the files and folders of one folder. Leaves out its `mod.rs`, which stands
/// for the whole folder.
fn neighbours(
    modules: &BTreeMap<Vec<String>, String>,
) -> BTreeMap<Vec<String>, BTreeMap<String, BTreeSet<String>>> {
    let mut folders: BTreeMap<Vec<String>, BTreeMap<String, BTreeSet<String>>> = BTreeMap::new();
    // Includes folders without a `mod.rs`, as in the examples below.
    let known: BTreeSet<&[String]> = modules
        .keys()
        .flat_map(|path| (1..=path.len()).map(|depth| &path[..depth]))
        .collect();
    for (module, text) in modules {
        let roots = [("crate::", 1), ("super::", module.len() - 1)];
        for (root, depth) in roots {
            for (at, _) in text.match_indices(root) {
                if text[..at].ends_with(|c: char| c.is_alphanumeric() || c == '_' || c == ':') {
                    continue;
                }
                for path in paths(&text[at + root.len()..]) {
                    let up = path.iter().take_while(|name| **name == "super").count();
                    let named = path[up..].iter().map(|name| (*name).to_owned());
                    let target: Vec<String> =
                        module[..depth - up].iter().cloned().chain(named).collect();
                    let shared = module
                        .iter()
                        .zip(&target)
                        .take_while(|(a, b)| a == b)
                        .count();
                    let (Some(from), Some(to)) = (module.get(shared), target.get(shared)) else {
                        continue;
                    };
                    if shared > 0 && known.contains(&target[..=shared]) {
                        let folder = folders.entry(module[..shared].to_vec()).or_default();
                        folder.entry(from.clone()).or_default().insert(to.clone());
                    }
                }
            }
        }
    }
    folders
}

/// The shortest circle of imports from a file back to itself, if there is one.
fn circle(imports: &BTreeMap<String, BTreeSet<String>>, start: &str) -> Option<Vec<String>> {
    let mut ways = vec![vec![start.to_owned()]];
    let mut seen = BTreeSet::new();
    while !ways.is_empty() {
        let mut longer = Vec::new();
        for way in ways {
            for next in way
                .last()
                .and_then(|last| imports.get(last))
                .into_iter()
                .flatten()
            {
                let way: Vec<String> = way.iter().chain([next]).cloned().collect();
                if next == start {
                    return Some(way);
                }
                if seen.insert(next.clone()) {
                    longer.push(way);
                }
            }
        }
        ways = longer;
    }
    None
}

#[test]
fn files_of_a_folder_do_not_import_each_other_in_a_circle() {
    let mut wrong = Vec::new();
    for (folder, imports) in neighbours(&modules()) {
        let folder = folder.join("/");
        let known = CIRCLES
            .iter()
            .find(|(name, _)| *name == folder)
            .map_or(&[][..], |(_, files)| *files);
        for file in imports
            .keys()
            .filter(|file| !known.contains(&file.as_str()))
        {
            if let Some(way) = circle(&imports, file) {
                wrong.push(format!("src/{folder}: {}", way.join(" -> ")));
            }
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn a_circle_of_files_is_found_however_its_imports_are_written() {
    let modules = |files: &[(&str, &str)]| {
        let path = |path: &str| path.split('/').map(str::to_owned).collect();
        files
            .iter()
            .map(|(file, text)| (path(file), (*text).to_owned()))
            .collect()
    };
    let found = |files| circle(&neighbours(&modules(files))[&vec!["a".to_owned()]], "x");
    let way = Some(vec!["x".to_owned(), "y".to_owned(), "x".to_owned()]);
    assert_eq!(
        found(&[("a/x", "use super::y::Y;"), ("a/y", "use super::x::X;")]),
        way
    );
    assert_eq!(
        found(&[
            ("a/x", "use super::{B, y::{self, Y}};"),
            ("a/y", "fn f(x: crate::x::X) {}")
        ]),
        way
    );
    assert_eq!(
        found(&[
            ("a/x", "use super::y::Y;"),
            ("a/y/z", "use super::super::{b as c, x};")
        ]),
        way
    );
    assert_eq!(
        found(&[
            ("a/x", "use super::y::Y;"),
            ("a/y", "use other::x::X; use super::X;")
        ]),
        None
    );
}

#[test]
fn the_core_touches_no_clock_no_global_randomness_and_no_order_of_a_hash_map() {
    let mut wrong = Vec::new();
    for (place, layer, line) in code() {
        if layer == "hosts" || layer == "api" {
            continue;
        }
        for (banned, instead) in BANNED {
            // `Operand::` is not `rand::`.
            if line
                .match_indices(banned)
                .any(|(at, _)| !line[..at].ends_with(char::is_lowercase))
            {
                wrong.push(format!("{place}: `{banned}`; use {instead}"));
            }
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}
