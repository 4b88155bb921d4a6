//! Compares the properties of objects and the items of arrays, in open, closed and partially open
//! content models.

use super::compatibility::Comparison;
use super::graph::{Id, Node, item_name};
use super::pattern;
use super::text::excerpt;
use std::collections::BTreeSet;

/// Confluent's two codes for a property or an item: the first if only the reader restricts it, and
/// the second if the reader forbids it.
type Codes = [&'static str; 2];
const PROPERTY: Codes = [
    "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
    "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
];
const OTHER_PROPERTIES: Codes = [
    "ADDITIONAL_PROPERTIES_NARROWED",
    "ADDITIONAL_PROPERTIES_REMOVED",
];
const ITEM: Codes = [
    "ITEM_ADDED_TO_OPEN_CONTENT_MODEL",
    "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL",
];
const OTHER_ITEMS: Codes = ["ADDITIONAL_ITEMS_NARROWED", "ADDITIONAL_ITEMS_REMOVED"];

impl<'a> Comparison<'a> {
    /// Compares the reader's properties with those of an object that satisfies all of the writer's
    /// `parts`.
    pub fn object(&mut self, reader: &'a Node, parts: &[&'a Node]) -> Result<(), String> {
        self.search.spend(reader.cost.saturating_mul(parts.len()))?;
        let mut names = BTreeSet::new();
        for node in parts.iter().chain([&reader]) {
            names.extend(node.all("properties").map(|(name, _)| name));
        }
        names
            .into_iter()
            .try_for_each(|name| self.compare_property(name, reader, parts))?;
        self.compare_other_properties(reader, parts)?;
        self.compare_required(reader, parts);

        for keyword in ["propertyNames", "dependentSchemas"] {
            for (name, read) in reader.all(keyword) {
                self.compare(keyword, read, &children(parts, keyword, name))?;
            }
        }
        Ok(())
    }

    /// Compares the items of two arrays: each position of `prefixItems`, and then all further
    /// items.
    pub fn array(&mut self, reader: &Node, parts: &[&Node]) -> Result<(), String> {
        let lengths = parts
            .iter()
            .chain([&reader])
            .map(|node| node.all("prefixItems").count());
        let length = lengths.max().unwrap_or_default();
        for index in 0..=length {
            self.search.spend(parts.len())?;
            let name = item_name(index);
            let item = |node: &&Node| node.child("prefixItems", &name).or(node.child("items", ""));
            if let Some(read) = item(&reader) {
                let written = Vec::from_iter(parts.iter().filter_map(item));
                self.compare_member(
                    "[]",
                    read,
                    &written,
                    if index < length { ITEM } else { OTHER_ITEMS },
                )?;
            }
        }
        Ok(())
    }

    /// Compares one named property. If a pattern of `patternProperties` cannot be evaluated, the
    /// schemas must be compatible whether it matches the name or not.
    fn compare_property(
        &mut self,
        name: &'a str,
        reader: &'a Node,
        parts: &[&'a Node],
    ) -> Result<(), String> {
        let mut matching = BTreeSet::new();
        let mut undecided = BTreeSet::new();
        for (pattern, _) in parts
            .iter()
            .chain([&reader])
            .flat_map(|node| node.all("patternProperties"))
        {
            match pattern::is_match(pattern, name, &mut self.search)? {
                Some(true) => _ = matching.insert(pattern),
                None => _ = undecided.insert(pattern),
                Some(false) => {}
            }
        }

        // Try each combination of matches. Bit `n` says whether undecided pattern `n` matches.
        let combinations = 2_usize.saturating_pow(undecided.len() as u32);
        self.search
            .spend(combinations.saturating_mul(1 + parts.len()))?;
        let problems_before = self.search.problems.len();
        for combination in 0..combinations {
            let is_chosen = |at: usize| combination >> at & 1 == 1;
            let matches = |pattern: &str| {
                matching.contains(pattern)
                    || undecided
                        .iter()
                        .position(|it| *it == pattern)
                        .is_some_and(is_chosen)
            };
            let written = self.schemas_of(name, parts, &matches)?;
            for read in self.schemas_of(name, &[reader], &matches)? {
                self.compare_member(name, read, &written, PROPERTY)?;
            }
            if self.search.problems.len() > problems_before {
                break;
            }
        }
        Ok(())
    }

    /// Compares the properties that neither schema names. Different patterns are assumed to
    /// overlap.
    fn compare_other_properties(
        &mut self,
        reader: &'a Node,
        parts: &[&'a Node],
    ) -> Result<(), String> {
        let writer = parts.iter().find(|part| part.has("additionalProperties"));
        let additional =
            Vec::from_iter(writer.and_then(|part| part.child("additionalProperties", "")));
        let patterns = reader
            .all("patternProperties")
            .map(|(pattern, id)| (Some(pattern), id));

        for (pattern, read) in patterns.chain(
            reader
                .child("additionalProperties", "")
                .map(|id| (None, id)),
        ) {
            let name = pattern.unwrap_or("*");
            let same_pattern = pattern.map_or(Vec::new(), |pattern| {
                children(parts, "patternProperties", pattern)
            });
            if !same_pattern.is_empty() {
                self.compare_member(name, read, &same_pattern, OTHER_PROPERTIES)?;
                continue;
            }
            self.compare_member(name, read, &additional, OTHER_PROPERTIES)?;
            for (other, written) in writer.iter().flat_map(|part| part.all("patternProperties")) {
                if pattern.is_some() || reader.child("patternProperties", other).is_none() {
                    self.compare_member(other, read, &[written], OTHER_PROPERTIES)?;
                }
            }
        }
        Ok(())
    }

    /// Reports each property that the reader requires and the writer does not.
    fn compare_required(&mut self, reader: &Node, parts: &[&Node]) {
        for (condition, names) in &reader.required {
            let written = parts
                .iter()
                .flat_map(|part| [part.required.get(&None), part.required.get(condition)]);
            let written = Vec::from_iter(written.flatten());
            for name in names
                .iter()
                .filter(|&name| !written.iter().any(|names| names.contains(name)))
            {
                let has_default = reader
                    .child("properties", name)
                    .is_some_and(|id| self.readers[id].default.is_some());
                let (code, detail) = match condition {
                    Some(other) => (
                        "DEPENDENCY_ARRAY_EXTENDED",
                        format!("together with {:?}", excerpt(other)),
                    ),
                    None if has_default => continue,
                    None => ("REQUIRED_ATTRIBUTE_ADDED", "without a default".into()),
                };
                let message = format!(
                    "The reader requires {:?} {detail}, but the writer does not.",
                    excerpt(name)
                );
                self.search.report(code, name, message);
            }
        }
    }

    /// Compares a property or an item. If an open or closed content model causes problems, they are
    /// replaced by one problem that names this cause.
    fn compare_member(
        &mut self,
        name: &'a str,
        reader: Id,
        writers: &[Id],
        codes: Codes,
    ) -> Result<(), String> {
        let is_open = |&id: &Id| {
            let node = &self.writers[id];
            node.excluded == 0
                && node.values.is_none()
                && node.children.is_empty()
                && node.plain.is_empty()
        };
        let (code, message) = if self.readers[reader].is_false() {
            (
                codes[1],
                "The writer allows this, but the reader's closed content model does not.",
            )
        } else if writers.iter().all(is_open) {
            (
                codes[0],
                "The writer's open content model allows any value here, but the reader does not.",
            )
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
    fn schemas_of(
        &mut self,
        name: &str,
        objects: &[&Node],
        matches: &dyn Fn(&str) -> bool,
    ) -> Result<Vec<Id>, String> {
        let mut schemas = Vec::new();
        for object in objects {
            let before = schemas.len();
            schemas.extend(object.child("properties", name));
            for (pattern, id) in object.all("patternProperties") {
                self.search.spend(1)?;
                schemas.extend(matches(pattern).then_some(id));
            }
            if schemas.len() == before {
                schemas.extend(object.child("additionalProperties", ""));
            }
        }
        Ok(schemas)
    }
}

fn children(parts: &[&Node], keyword: &str, name: &str) -> Vec<Id> {
    parts
        .iter()
        .filter_map(|part| part.child(keyword, name))
        .collect()
}
