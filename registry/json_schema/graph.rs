//! The constraints of a schema as a graph, without annotations. Keywords have their names of
//! 2020-12, and the target of a `$ref` is one more part of `allOf`.

use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// An index into a schema's nodes.
pub type Id = usize;

/// Here, `number` stands only for the numbers that are not integers.
pub const TYPES: [&str; 7] = [
    "object", "array", "string", "integer", "number", "boolean", "null",
];
pub const UNIONS: [&str; 2] = ["anyOf", "oneOf"];

/// The constraints of one schema or subschema.
#[derive(Default)]
pub struct Node {
    /// A bit for each of `TYPES` that is not allowed.
    pub excluded: u8,
    /// The values of `enum` or `const`, by their JSON.
    pub values: Option<Map<String, Value>>,
    /// The required properties. The key is the property whose presence requires them, or `None` if
    /// they are always required.
    pub required: BTreeMap<Option<String>, BTreeSet<String>>,
    /// The other keywords that hold no schemas.
    pub plain: Map<String, Value>,
    /// The subschemas, by keyword and name. The name is empty if the keyword holds a single schema,
    /// and comes from `item_name` if it holds a list.
    pub children: BTreeMap<&'static str, BTreeMap<String, Id>>,
    pub default: Option<String>,
    /// The steps that it takes to compare the node without its children.
    pub cost: usize,
}

impl Node {
    pub fn allows(&self, kind: &str) -> bool {
        type_bit(kind) & !self.excluded != 0
    }

    /// True for the schema `false`, which allows no value.
    pub fn is_false(&self) -> bool {
        self.excluded == u8::MAX
    }

    pub fn has(&self, keyword: &str) -> bool {
        self.plain.contains_key(keyword) || self.children.contains_key(keyword)
    }

    pub fn child(&self, keyword: &str, name: &str) -> Option<Id> {
        self.children.get(keyword)?.get(name).copied()
    }

    /// The subschemas of a keyword, with their names.
    pub fn all<'a>(&'a self, keyword: &str) -> impl Iterator<Item = (&'a str, Id)> + use<'a> {
        self.children
            .get(keyword)
            .into_iter()
            .flatten()
            .map(|(name, &id)| (name.as_str(), id))
    }

    /// Adds a subschema.
    pub fn adopt(&mut self, keyword: &'static str, name: String, child: Id) {
        self.cost += 1 + name.len() / 64;
        self.children
            .entry(keyword)
            .or_default()
            .insert(name, child);
    }
}

/// A name that sorts like the index.
pub fn item_name(index: usize) -> String {
    format!("{index:06}")
}

/// The type's bit in `Node::excluded`, or 0 for an unknown type.
pub fn type_bit(kind: &str) -> u8 {
    TYPES
        .iter()
        .position(|&known| known == kind)
        .map_or(0, |at| 1 << at)
}

pub fn type_of(value: &Value) -> &'static str {
    match value {
        Value::Object(_) => "object",
        Value::Array(_) => "array",
        Value::String(_) => "string",
        Value::Number(number) if number.as_f64().is_some_and(|n| n.fract() == 0.0) => "integer",
        Value::Number(_) => "number",
        Value::Bool(_) => "boolean",
        Value::Null => "null",
    }
}
