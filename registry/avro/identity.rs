//! A schema's identity: a text that is equal for the schemas that Java prints alike, whether their
//! types come from references or are written out.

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

    let mut reachable = Map::new();
    while let Some(name) = used.pop() {
        if let Some((definition, its_uses)) = definitions.remove(&name) {
            reachable.insert(name, definition);
            used.extend(its_uses);
        }
    }
    format!(
        "{}{}",
        sources.pop().unwrap_or_default(),
        Value::from(reachable)
    )
}

/// Replaces each named type's definition by its name, and moves it to `definitions`. Adds the names
/// that the schema uses to `used`.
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

    let own_attributes: &[&str] = match object.get("type").and_then(Value::as_str) {
        Some("record" | "error") => &["name", "doc", "aliases", "fields"],
        Some("enum") => &["name", "doc", "aliases", "symbols"],
        Some("fixed") => &["name", "doc", "aliases", "size"],
        Some("array") => &["items"],
        Some("map") => &["values"],
        _ => &[],
    };
    object.retain(|key, _| {
        own_attributes.contains(&key.as_str()) || !RESERVED.contains(&key.as_str())
    });

    if let Some(name) = object
        .get("name")
        .and_then(Value::as_str)
        .map(str::to_owned)
    {
        let mut used_by_fields = Vec::new();
        let fields = object
            .get_mut("fields")
            .and_then(Value::as_array_mut)
            .into_iter()
            .flatten();
        for child in fields.filter_map(|field| field.get_mut("type")) {
            flatten(child, &mut used_by_fields, definitions);
        }
        definitions.insert(
            name.clone(),
            (
                std::mem::replace(schema, name.as_str().into()),
                used_by_fields,
            ),
        );
        used.push(name);
    } else if let Some(child) = own_attributes.first().and_then(|key| object.get_mut(*key)) {
        flatten(child, used, definitions);
    } else if object.len() == 1 {
        *schema = schema["type"].take();
    }
}
