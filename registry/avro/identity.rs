//! What is equal for the schemas that Java prints alike, whether their types are references or
//! written out.

use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// Java drops these attributes from the types that don't use them.
const RESERVED: [&str; 9] = [
    "name",
    "namespace",
    "doc",
    "aliases",
    "fields",
    "symbols",
    "size",
    "items",
    "values",
];

/// The named types, each with the names that it uses.
type Definitions = BTreeMap<String, (Value, Vec<String>)>;

/// `sources` are the rewritten references, and then the schema.
pub fn identity(mut sources: Vec<Value>) -> String {
    let mut definitions = Definitions::new();
    let mut used = Vec::new();
    for source in &mut sources {
        used.clear();
        flatten(source, &mut used, &mut definitions);
    }
    let mut reached = Map::new();
    while let Some(name) = used.pop() {
        if let Some((definition, more)) = definitions.remove(&name) {
            reached.insert(name, definition);
            used.extend(more);
        }
    }
    format!(
        "{}{}",
        sources.pop().unwrap_or_default(),
        Value::from(reached)
    )
}

/// Replaces each definition by its name.
fn flatten(schema: &mut Value, used: &mut Vec<String>, definitions: &mut Definitions) {
    let object = match schema {
        Value::String(name) => return used.push(name.clone()),
        Value::Array(branches) => {
            return branches
                .iter_mut()
                .for_each(|it| flatten(it, used, definitions));
        }
        Value::Object(object) => object,
        _ => return,
    };
    let own: &[&str] = match object.get("type").and_then(Value::as_str) {
        Some("record" | "error") => &["name", "doc", "aliases", "fields"],
        Some("enum") => &["name", "doc", "aliases", "symbols"],
        Some("fixed") => &["name", "doc", "aliases", "size"],
        Some("array") => &["items"],
        Some("map") => &["values"],
        _ => &[],
    };
    object.retain(|key, _| own.contains(&key.as_str()) || !RESERVED.contains(&key.as_str()));
    if let Some(name) = object
        .get("name")
        .and_then(Value::as_str)
        .map(str::to_owned)
    {
        let mut inner = Vec::new();
        let fields = object
            .get_mut("fields")
            .and_then(Value::as_array_mut)
            .into_iter()
            .flatten();
        for child in fields.filter_map(|field| field.get_mut("type")) {
            flatten(child, &mut inner, definitions);
        }
        definitions.insert(
            name.clone(),
            (std::mem::replace(schema, name.as_str().into()), inner),
        );
        used.push(name);
    } else if let Some(child) = own.first().and_then(|key| object.get_mut(*key)) {
        flatten(child, used, definitions);
    } else if object.len() == 1 {
        *schema = schema["type"].take();
    }
}
