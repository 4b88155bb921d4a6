//! A reader is compatible if it is shown to accept every value that the writer accepts. As in
//! Confluent's rules, `oneOf` is a plain union, and a property with a default may become required.
//!
//! The writer is split into cases without alternatives, and each of the reader's keywords must
//! follow from each case.

use super::graph::{Id, Node, TYPES, UNIONS, type_of};
use super::text::excerpt;
use super::{Schema, bounds};
use crate::avro::search::Search;
use crate::format::Problem;
use serde_json::Value;
use std::collections::BTreeSet;

/// Groups of keywords whose meaning is not analysed. If the reader has such a group, it is
/// compatible only if the writer has an equal one.
const OPAQUE: [&[&str]; 4] = [
    &["not"],
    &["if", "then", "else"],
    &["contains", "minContains", "maxContains"],
    &["$ref"],
];
/// These keywords depend on all their siblings, so none of the siblings may change.
const UNEVALUATED: [&str; 2] = ["unevaluatedProperties", "unevaluatedItems"];
/// The targets of these references are only known while a value is validated.
const DYNAMIC: [&str; 2] = ["$dynamicRef", "$recursiveRef"];

pub fn problems(reader: &Schema, writer: &Schema) -> Result<Vec<Problem>, String> {
    let mut comparison = Comparison {
        readers: &reader.nodes,
        writers: &writer.nodes,
        search: Search::default(),
    };
    comparison.compare("$", reader.root, &[writer.root])?;
    Ok(comparison.search.problems)
}

pub struct Comparison<'a> {
    pub readers: &'a [Node],
    pub writers: &'a [Node],
    pub search: Search<'a>,
}

/// The writer's values of one type that satisfy all of `parts`.
pub struct Case<'a, 'b> {
    ids: &'b [Id],
    pub parts: &'b [&'a Node],
    pub kind: &'static str,
    /// The case's only value, with its JSON, if the writer has an `enum` or a `const`.
    pub value: Option<(&'a String, &'a Value)>,
}

impl<'a> Comparison<'a> {
    /// Checks that `reader` accepts the values that all of `writers` accept.
    pub fn compare(&mut self, name: &'a str, reader: Id, writers: &[Id]) -> Result<(), String> {
        self.search.enter(name)?;
        if self.search.is_new([&[reader], writers].concat()) && !self.equals_any(reader, writers)? {
            self.compare_cases(reader, writers)?;
        }
        self.search.leave();
        Ok(())
    }

    /// Splits the writer into cases, one for each choice of its unions' branches, and checks them
    /// until one has problems.
    fn compare_cases(&mut self, reader: Id, writers: &[Id]) -> Result<(), String> {
        let problems_before = self.search.problems.len();
        // Each entry has the parts that are chosen so far, and the open choices. A choice is a list
        // of nodes, of which one must be taken.
        let mut pending = vec![(
            Vec::new(),
            Vec::from_iter(writers.iter().map(|&id| vec![id])),
        )];
        while let Some((ids, mut choices)) = pending.pop() {
            if let Some(choice) = choices.pop() {
                for &id in choice.iter().rev() {
                    let node = &self.writers[id];
                    let mut ids = ids.clone();
                    let mut choices = choices.clone();
                    self.search.spend(
                        1 + node.cost + ids.len() + choices.iter().map(Vec::len).sum::<usize>(),
                    )?;
                    if let Err(at) = ids.binary_search(&id) {
                        ids.insert(at, id);
                        choices.extend(node.all("allOf").map(|(_, id)| vec![id]));
                        let unions = UNIONS.iter().filter_map(|&union| node.children.get(union));
                        choices.extend(unions.map(|union| union.values().copied().collect()));
                    }
                    pending.push((ids, choices));
                }
                continue;
            }

            // Nothing is left to choose. Each value of an enum is a case, or else each type.
            let parts = Vec::from_iter(ids.iter().map(|&id| &self.writers[id]));
            let cases = match parts.iter().find_map(|part| part.values.as_ref()) {
                Some(values) => values
                    .iter()
                    .map(|value| (type_of(value.1), Some(value)))
                    .collect(),
                None => TYPES.map(|kind| (kind, None)).to_vec(),
            };
            for (kind, value) in cases {
                self.search.spend(parts.len())?;
                let case = Case {
                    ids: &ids,
                    parts: &parts,
                    kind,
                    value,
                };
                if parts
                    .iter()
                    .all(|part| part.allows(kind) && case.is_listed_by(part))
                {
                    self.check_case(reader, &case)?;
                }
                if self.search.problems.len() > problems_before {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// Checks that the reader's node `id` accepts all values of a case.
    fn check_case(&mut self, id: Id, case: &Case<'a, '_>) -> Result<(), String> {
        let reader = &self.readers[id];
        self.search.enter("")?;
        self.search.spend(
            case.parts
                .iter()
                .fold(reader.cost, |sum, part| sum + 1 + part.cost),
        )?;

        if !reader.allows(case.kind) {
            let is_narrowed = TYPES
                .iter()
                .any(|k| reader.allows(k) && case.parts.iter().all(|p| p.allows(k)));
            let message = format!(
                "The writer allows the type {}, but the reader does not.",
                case.kind
            );
            self.search.report(
                if is_narrowed {
                    "TYPE_NARROWED"
                } else {
                    "TYPE_CHANGED"
                },
                "",
                message,
            );
        } else if !case.is_listed_by(reader) {
            let value = case
                .value
                .map_or_else(|| format!("any {}", case.kind), |(json, _)| excerpt(json));
            let message = format!("The writer allows {value}, but the reader's enum does not.");
            self.search.report("ENUM_ARRAY_NARROWED", "", message);
        } else if case.value.is_some() || !self.equals_any(id, case.ids)? {
            bounds::compare(reader, case, &mut self.search);
            match case.kind {
                "object" => self.object(reader, case.parts)?,
                "array" => self.array(reader, case.parts)?,
                _ => {}
            }
            reader
                .all("allOf")
                .try_for_each(|(_, part)| self.check_case(part, case))?;
            UNIONS
                .iter()
                .try_for_each(|union| self.check_union(reader, union, case))?;
            self.check_opaque(reader, case)?;
        }
        self.search.leave();
        Ok(())
    }

    /// Checks that a branch of the reader's union accepts the case. If none does, reports the
    /// problems of the closest branch.
    fn check_union(
        &mut self,
        reader: &Node,
        keyword: &str,
        case: &Case<'a, '_>,
    ) -> Result<(), String> {
        if !reader.has(keyword) {
            return Ok(());
        }
        // Most branches are unchanged, so look for an equal one first. That is cheap, except for an
        // enum with several values, where the search would be repeated for each.
        if case
            .parts
            .iter()
            .filter_map(|part| part.values.as_ref())
            .all(|values| values.len() == 1)
        {
            for (_, branch) in reader.all(keyword) {
                if self.equals_any(branch, case.ids)? {
                    return Ok(());
                }
            }
        }

        let mut closest: Vec<Problem> = Vec::new();
        // The branch that was meant probably fails at the deepest path, has the fewest problems,
        // and has the right type.
        let distance = |problems: &[Problem]| {
            let depth = problems[0].path.matches(['.', '[']).count();
            (
                std::cmp::Reverse(depth),
                problems.len(),
                problems[0].code.starts_with("TYPE"),
            )
        };
        for (_, branch) in reader.all(keyword) {
            let mark = self.search.mark();
            self.check_case(branch, case)?;
            let problems = self.search.take_since(mark);
            if problems.is_empty() {
                return Ok(());
            }
            if closest.is_empty() || distance(&problems) < distance(&closest) {
                closest = problems;
            }
        }
        self.search.problems.extend(closest);
        Ok(())
    }

    /// Reports the reader's keywords that are not analysed, unless the writer is known to have
    /// equal ones.
    fn check_opaque(&mut self, reader: &Node, case: &Case) -> Result<(), String> {
        let mut changed = Vec::from_iter(
            UNEVALUATED
                .into_iter()
                .chain(DYNAMIC)
                .filter(|key| reader.has(key)),
        );
        'groups: for group in OPAQUE.into_iter().filter(|group| reader.has(group[0])) {
            for part in case.parts {
                let is_alike = |&key: &&str| {
                    reader.has(key) == part.has(key) && reader.plain.get(key) == part.plain.get(key)
                };
                let pairs = group
                    .iter()
                    .filter_map(|key| reader.child(key, "").zip(part.child(key, "")));
                if group.iter().all(is_alike) && self.are_equal(pairs.collect())? {
                    continue 'groups;
                }
            }
            changed.push(group[0]);
        }

        for keyword in changed {
            let message = format!(
                "The registry cannot tell whether the reader's \"{keyword}\" allows the writer's values."
            );
            self.search.report("UNSUPPORTED_CHANGE", "", message);
        }
        Ok(())
    }

    fn equals_any(&mut self, reader: Id, writers: &[Id]) -> Result<bool, String> {
        writers.iter().try_fold(false, |found, &writer| {
            Ok(found || self.are_equal(vec![(reader, writer)])?)
        })
    }

    /// Whether each reader has the same constraints as its writer, through all references.
    fn are_equal(&mut self, mut pairs: Vec<(Id, Id)>) -> Result<bool, String> {
        let mut seen = BTreeSet::new();
        while let Some(pair) = pairs.pop() {
            if !seen.insert(pair) {
                continue;
            }
            let reader = &self.readers[pair.0];
            let writer = &self.writers[pair.1];
            self.search
                .spend(1 + reader.cost + reader.values.as_ref().map_or(0, |values| values.len()))?;
            if (
                reader.excluded,
                &reader.values,
                &reader.required,
                &reader.plain,
            ) != (
                writer.excluded,
                &writer.values,
                &writer.required,
                &writer.plain,
            ) || !reader.children.keys().eq(writer.children.keys())
                || DYNAMIC.iter().any(|key| reader.has(key))
            {
                return Ok(false);
            }

            for (read, written) in reader.children.values().zip(writer.children.values()) {
                if !read.keys().eq(written.keys()) {
                    return Ok(false);
                }
                pairs.extend(read.values().copied().zip(written.values().copied()));
            }
        }
        Ok(true)
    }
}

impl Case<'_, '_> {
    /// Whether the node has no enum, or one with all values of this case.
    fn is_listed_by(&self, node: &Node) -> bool {
        node.values
            .as_ref()
            .is_none_or(|values| match (self.value, self.kind) {
                (Some((json, _)), _) => values.contains_key(json),
                (None, "null") => values.contains_key("null"),
                (None, "boolean") => values.contains_key("true") && values.contains_key("false"),
                _ => false,
            })
    }
}
