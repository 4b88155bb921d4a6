//! Compares the properties of objects and the items of arrays, in open, closed and partially open content models.

use super::compatibility::Comparison;
use super::graph::{Id, Node, item_name};
use super::text::excerpt;
use regex_lite::RegexBuilder;
use std::collections::BTreeSet;

const REGEX_BYTES_MAX: usize = 64 << 10;

/// Confluent's codes for a member that only the reader restricts, and for one that it forbids.
type Codes = [&'static str; 2];
const PROPERTY: Codes =
    ["PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"];
const OTHER_PROPERTIES: Codes = ["ADDITIONAL_PROPERTIES_NARROWED", "ADDITIONAL_PROPERTIES_REMOVED"];
const ITEM: Codes = ["ITEM_ADDED_TO_OPEN_CONTENT_MODEL", "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL"];
const OTHER_ITEMS: Codes = ["ADDITIONAL_ITEMS_NARROWED", "ADDITIONAL_ITEMS_REMOVED"];

impl<'a> Comparison<'a> {
    pub fn object(&mut self, reader: &'a Node, parts: &[&'a Node]) -> Result<(), String> {
        self.search.spend(reader.cost.saturating_mul(parts.len()))?;
        let mut names = BTreeSet::new();
        for node in parts.iter().chain([&reader]) {
            names.extend(node.all("properties").map(|(name, _)| name));
        }
        for name in names {
            for read in self.schemas_of(name, &[reader])? {
                let written = self.schemas_of(name, parts)?;
                self.member(name, read, &written, PROPERTY)?;
            }
        }
        self.other_properties(reader, parts)?;
        self.required(reader, parts);
        for keyword in ["propertyNames", "dependentSchemas"] {
            for (name, read) in reader.all(keyword) {
                self.compare(keyword, read, &children(parts, keyword, name))?;
            }
        }
        Ok(())
    }

    pub fn array(&mut self, reader: &Node, parts: &[&Node]) -> Result<(), String> {
        let lengths = parts.iter().chain([&reader]).map(|node| node.all("prefixItems").count());
        let length = lengths.max().unwrap_or_default();
        for index in 0..=length {
            self.search.spend(parts.len())?;
            let name = item_name(index);
            let item = |node: &&Node| node.child("prefixItems", &name).or(node.child("items", ""));
            if let Some(read) = item(&reader) {
                let written = Vec::from_iter(parts.iter().filter_map(item));
                self.member("[]", read, &written, if index < length { ITEM } else { OTHER_ITEMS })?;
            }
        }
        Ok(())
    }

    /// The properties that neither schema names. Different patterns are assumed to overlap.
    fn other_properties(&mut self, reader: &'a Node, parts: &[&'a Node]) -> Result<(), String> {
        let writer = parts.iter().find(|part| part.has("additionalProperties"));
        let rest = Vec::from_iter(writer.and_then(|part| part.child("additionalProperties", "")));
        let patterns = reader.all("patternProperties").map(|(pattern, id)| (Some(pattern), id));
        for (pattern, read) in patterns.chain(reader.child("additionalProperties", "").map(|id| (None, id))) {
            let name = pattern.unwrap_or("*");
            let same = pattern.map_or(Vec::new(), |pattern| children(parts, "patternProperties", pattern));
            if !same.is_empty() {
                self.member(name, read, &same, OTHER_PROPERTIES)?;
                continue;
            }
            self.member(name, read, &rest, OTHER_PROPERTIES)?;
            for (other, written) in writer.iter().flat_map(|part| part.all("patternProperties")) {
                if pattern.is_some() || reader.child("patternProperties", other).is_none() {
                    self.member(other, read, &[written], OTHER_PROPERTIES)?;
                }
            }
        }
        Ok(())
    }

    fn required(&mut self, reader: &Node, parts: &[&Node]) {
        for (condition, names) in &reader.required {
            let written =
                parts.iter().flat_map(|part| [part.required.get(&None), part.required.get(condition)]);
            let written = Vec::from_iter(written.flatten());
            for name in names.iter().filter(|&name| !written.iter().any(|names| names.contains(name))) {
                let has_default =
                    reader.child("properties", name).is_some_and(|id| self.readers[id].default.is_some());
                let (code, detail) = match condition {
                    Some(other) => {
                        ("DEPENDENCY_ARRAY_EXTENDED", format!("together with {:?}", excerpt(other)))
                    }
                    None if has_default => continue,
                    None => ("REQUIRED_ATTRIBUTE_ADDED", "without a default".into()),
                };
                let message =
                    format!("The reader requires {:?} {detail}, but the writer does not.", excerpt(name));
                self.search.report(code, name, message);
            }
        }
    }

    /// Compares a property or an item. If the content model is the cause of a problem, it says so.
    fn member(&mut self, name: &'a str, reader: Id, writers: &[Id], codes: Codes) -> Result<(), String> {
        let is_open = |&id: &Id| {
            let node = &self.writers[id];
            node.excluded == 0 && node.values.is_none() && node.children.is_empty() && node.plain.is_empty()
        };
        let (code, message) = if self.readers[reader].is_false() {
            (codes[1], "The writer allows this, but the reader's closed content model does not.")
        } else if writers.iter().all(is_open) {
            (codes[0], "The writer's open content model allows any value here, but the reader does not.")
        } else {
            return self.compare(name, reader, writers);
        };
        let mark = self.search.mark();
        self.compare(name, reader, writers)?;
        if !self.search.take_since(mark).is_empty() {
            self.search.report(code, name, message.into());
        }
        Ok(())
    }

    /// The schemas that these objects apply to a property.
    fn schemas_of(&mut self, name: &str, objects: &[&Node]) -> Result<Vec<Id>, String> {
        self.search.spend(objects.len())?;
        let mut schemas = Vec::new();
        for object in objects {
            let before = schemas.len();
            schemas.extend(object.child("properties", name));
            for (pattern, id) in object.all("patternProperties") {
                self.search.spend(100 + pattern.len() + 20 * name.len())?;
                let regex = RegexBuilder::new(pattern).size_limit(REGEX_BYTES_MAX).build();
                let regex = regex
                    .map_err(|e| format!("The pattern {:?} cannot be compared: {e}.", excerpt(pattern)))?;
                schemas.extend(regex.is_match(name).then_some(id));
            }
            if schemas.len() == before {
                schemas.extend(object.child("additionalProperties", ""));
            }
        }
        Ok(schemas)
    }
}

fn children(parts: &[&Node], keyword: &str, name: &str) -> Vec<Id> {
    parts.iter().filter_map(|part| part.child(keyword, name)).collect()
}
