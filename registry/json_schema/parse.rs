//! Checks the keywords of a schema, and resolves its references. Unknown keywords are annotations.

use super::Schema;
use super::graph::{Id, Node, item_name, type_bit};
use super::text::{excerpt, read_schema};
use crate::format::{DEPTH_MAX, Import};
use crate::request::percent_decoded;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::rc::Rc;

const NODES_MAX: usize = 50_000;
const ADDRESS_BYTES_MAX: usize = 1000;
/// The keywords that hold one schema, a list of schemas, and schemas by name.
const SCHEMA_KEYWORDS: &str = "items additionalProperties propertyNames contains not if then else unevaluatedItems unevaluatedProperties";
const SCHEMA_LIST_KEYWORDS: &str = "allOf anyOf oneOf prefixItems";
const SCHEMA_MAP_KEYWORDS: &str = "properties patternProperties dependentSchemas";

pub fn parse(text: &str, imports: &[Import]) -> Result<Schema, String> {
    let (text, source) = read_schema(text)?;
    let imported = imports
        .iter()
        .map(|import| read_schema(import.text))
        .collect::<Result<Vec<_>, _>>()?;

    let mut builder = Builder::default();
    let root = builder.add(
        &source,
        &Resource {
            address: "".into(),
            root: &source,
        },
    )?;
    for (import, (_, root)) in imports.iter().zip(&imported) {
        let address = join(id_of(&source), import.name)?;
        let resource = Resource {
            address: address.as_str().into(),
            root,
        };
        builder.resources.extend([
            (address, resource.clone()),
            (import.name.into(), resource.clone()),
        ]);
        builder.add(root, &resource)?;
    }

    while let Some((id, reference, resource)) = builder.references.pop() {
        builder.resolve(id, reference, resource)?;
    }

    let nodes = builder.nodes;
    let mut is_checked = vec![false; nodes.len()];
    (0..nodes.len()).try_for_each(|id| check_cycles(&nodes, id, 0, &mut is_checked))?;
    Ok(Schema {
        text,
        identity: source.to_string(),
        nodes,
        root,
    })
}

/// A document, or a subschema with an `$id`.
#[derive(Clone)]
struct Resource<'a> {
    address: Rc<str>,
    root: &'a Value,
}

#[derive(Default)]
struct Builder<'a> {
    nodes: Vec<Node>,
    /// The node of each schema that was added, by the schema's address in memory.
    ids: BTreeMap<*const Value, Id>,
    resources: BTreeMap<String, Resource<'a>>,
    /// The schemas that have an anchor, by the root of their resource and the anchor's name.
    anchors: BTreeMap<(*const Value, String), &'a Value>,
    /// Each `$ref` that is not resolved yet, with its node and the resource that contains it.
    references: Vec<(Id, &'a str, Resource<'a>)>,
}

impl<'a> Builder<'a> {
    /// Adds the nodes of a schema and its subschemas, unless they exist, and returns the schema's
    /// node.
    fn add(&mut self, source: &'a Value, outer: &Resource<'a>) -> Result<Id, String> {
        let id = *self.ids.entry(source).or_insert(self.nodes.len());
        if id < self.nodes.len() {
            return Ok(id);
        }
        if id == NODES_MAX {
            return Err(format!("The schema has more than {NODES_MAX} subschemas."));
        }

        self.nodes.push(Node {
            excluded: if *source == false { u8::MAX } else { 0 },
            ..Node::default()
        });
        if source.is_boolean() {
            return Ok(id);
        }
        let no_schema = || {
            format!(
                "A schema must be an object or a boolean, not {}.",
                excerpt(&source.to_string())
            )
        };
        let object = source.as_object().ok_or_else(no_schema)?;

        // An `$id` begins a new resource, and an anchor names this schema within its resource.
        let mut resource = outer.clone();
        let (address, anchor) = split_fragment(id_of(source));
        if !address.is_empty() {
            resource = Resource {
                address: join(&outer.address, address)?.into(),
                root: source,
            };
            self.resources
                .entry(resource.address.to_string())
                .or_insert(resource.clone());
        }
        let anchor = source["$anchor"]
            .as_str()
            .or(source["$dynamicAnchor"].as_str())
            .unwrap_or(anchor);
        if !anchor.is_empty() {
            self.anchors.insert((resource.root, anchor.into()), source);
        }

        for (key, value) in object {
            // Translate the keywords of older drafts to those of 2020-12.
            let keyword = match (key.as_str(), value) {
                ("items", Value::Array(_)) => "prefixItems",
                ("additionalItems", _) if source["items"].is_array() => "items",
                ("dependencies" | "dependentRequired", _) => "dependentSchemas",
                ("minimum", _) if source["exclusiveMinimum"] == true => "exclusiveMinimum",
                ("maximum", _) if source["exclusiveMaximum"] == true => "exclusiveMaximum",
                ("exclusiveMinimum" | "exclusiveMaximum", Value::Bool(_)) => continue,
                (key, _) => key,
            };
            let invalid = || {
                format!(
                    "{} is not a valid value for \"{key}\".",
                    excerpt(&value.to_string())
                )
            };
            let keyword_in =
                |keywords: &'static str| keywords.split(' ').find(|&known| known == keyword);

            if let Some(keyword) = keyword_in(SCHEMA_KEYWORDS) {
                let child = self.add(value, &resource)?;
                self.nodes[id].adopt(keyword, String::new(), child);
            } else if let Some(keyword) = keyword_in(SCHEMA_LIST_KEYWORDS) {
                let items = value
                    .as_array()
                    .filter(|items| !items.is_empty() || key == "items");
                for (index, item) in items.ok_or_else(invalid)?.iter().enumerate() {
                    let child = self.add(item, &resource)?;
                    self.nodes[id].adopt(keyword, item_name(index), child);
                }
            } else if let Some(keyword) = keyword_in(SCHEMA_MAP_KEYWORDS) {
                for (name, member) in value.as_object().ok_or_else(invalid)? {
                    if keyword == "dependentSchemas" && member.is_array() {
                        require(&mut self.nodes[id], Some(name.clone()), member)
                            .ok_or_else(invalid)?;
                    } else {
                        let child = self.add(member, &resource)?;
                        self.nodes[id].adopt(keyword, name.clone(), child);
                    }
                }
            } else if matches!(keyword, "definitions" | "$defs") {
                for definition in value.as_object().ok_or_else(invalid)?.values() {
                    self.add(definition, &resource)?;
                }
            } else if keyword == "$ref" {
                self.references
                    .push((id, value.as_str().ok_or_else(invalid)?, resource.clone()));
            } else {
                constrain(&mut self.nodes[id], keyword, value).ok_or_else(invalid)?;
            }
        }
        Ok(id)
    }

    /// Finds the target of a `$ref`, and adds it to the node's `allOf`.
    fn resolve(
        &mut self,
        id: Id,
        reference: &str,
        mut resource: Resource<'a>,
    ) -> Result<(), String> {
        let missing = || {
            format!(
                "The $ref {:?} is in neither the schema nor its references.",
                excerpt(reference)
            )
        };
        let (address, fragment) = split_fragment(reference);
        if !address.is_empty() {
            let joined = join(&resource.address, address)?;
            match [&joined, address, reference]
                .into_iter()
                .find_map(|name| self.resources.get(name))
            {
                Some(found) => resource = found.clone(),
                // Nothing is downloaded, so a schema on the web is compared by its address.
                None if address.starts_with("http://") || address.starts_with("https://") => {
                    return constrain(&mut self.nodes[id], "$ref", &reference.into())
                        .ok_or_else(missing);
                }
                None => return Err(missing()),
            }
        }

        let fragment = percent_decoded(fragment).unwrap_or_else(|| fragment.into());
        let target = resource.root.pointer(&fragment);
        let target = target.or_else(|| self.anchors.get(&(resource.root, fragment)).copied());
        let target = self.add(target.ok_or_else(missing)?, &resource)?;
        self.nodes[id].adopt("allOf", "$ref".into(), target);
        Ok(())
    }
}

/// Adds a keyword that holds no schema. Returns `None` if its value is invalid.
fn constrain(node: &mut Node, keyword: &str, value: &Value) -> Option<()> {
    let as_list = std::slice::from_ref(value);
    let is_valid = match keyword {
        "type" => {
            node.excluded = u8::MAX;
            for kind in value.as_array().map_or(as_list, Vec::as_slice) {
                let bit = Some(type_bit(kind.as_str()?)).filter(|&bit| bit != 0)?;
                node.excluded &= !(bit
                    | if kind == "number" {
                        type_bit("integer")
                    } else {
                        0
                    });
            }
            return Some(());
        }
        "enum" | "const" => {
            let listed = if keyword == "enum" {
                value.as_array()?
            } else {
                as_list
            };
            let mut values = Map::new();
            values.extend(
                listed
                    .iter()
                    .map(|value| (value.to_string(), value.clone())),
            );
            values.retain(|json, _| {
                node.values
                    .as_ref()
                    .is_none_or(|other| other.contains_key(json))
            });
            node.cost += values.keys().map(|json| json.len() / 64).sum::<usize>();
            node.values = Some(values);
            return Some(());
        }
        "default" => {
            node.default = Some(value.to_string());
            return Some(());
        }
        "required" => return require(node, None, value),
        "minimum" | "maximum" | "exclusiveMinimum" | "exclusiveMaximum" => value.is_number(),
        "multipleOf" => value.as_f64()? > 0.0,
        "minLength" | "maxLength" | "minItems" | "maxItems" | "minProperties" | "maxProperties"
        | "minContains" | "maxContains" => value.is_u64(),
        "uniqueItems" if *value != false => *value == true,
        "pattern" | "$ref" | "$dynamicRef" | "$recursiveRef" => value.is_string(),
        _ => return Some(()),
    };
    node.cost += value.as_str().map_or(0, |text| text.len() / 64);
    node.plain.insert(keyword.into(), value.clone());
    is_valid.then_some(())
}

/// Adds required properties. `condition` is the property whose presence requires them, if any.
fn require(node: &mut Node, condition: Option<String>, names: &Value) -> Option<()> {
    node.cost += condition.as_ref().map_or(0, |name| 1 + name.len() / 64);
    let required = node.required.entry(condition).or_default();
    for name in names.as_array()? {
        let name = name.as_str()?;
        node.cost += 1 + name.len() / 64;
        required.insert(name.into());
    }
    Some(())
}

/// Refuses a schema that applies itself to the same value, through `$ref`, `allOf` or a union: its
/// validation would never end.
fn check_cycles(
    nodes: &[Node],
    id: Id,
    depth: usize,
    is_checked: &mut [bool],
) -> Result<(), String> {
    if depth > DEPTH_MAX {
        return Err(format!(
            "A $ref leads to itself, or is nested more than {DEPTH_MAX} levels deep."
        ));
    }
    if !is_checked[id] {
        for keyword in ["allOf", "anyOf", "oneOf"] {
            nodes[id]
                .all(keyword)
                .try_for_each(|(_, id)| check_cycles(nodes, id, depth + 1, is_checked))?;
        }
        is_checked[id] = true;
    }
    Ok(())
}

fn id_of(source: &Value) -> &str {
    source["$id"]
        .as_str()
        .or(source["id"].as_str())
        .unwrap_or_default()
}

fn split_fragment(uri: &str) -> (&str, &str) {
    uri.split_once('#').unwrap_or((uri, ""))
}

/// Resolves a relative address (RFC 3986, section 5.2).
fn join(base: &str, relative: &str) -> Result<String, String> {
    if base.len() + relative.len() > ADDRESS_BYTES_MAX {
        return Err(format!(
            "The address of {:?} is longer than {ADDRESS_BYTES_MAX} bytes.",
            excerpt(relative)
        ));
    }
    if relative.contains(':') {
        return Ok(relative.into());
    }

    let mut segments: Vec<_> = base.split('/').collect();
    let origin_segments = if base.contains("://") { 3 } else { 0 };
    segments.truncate(if relative.starts_with('/') {
        origin_segments
    } else {
        origin_segments.max(segments.len() - 1)
    });
    for segment in relative.trim_start_matches('/').split('/') {
        match segment {
            "." => {}
            ".." if segments.len() > origin_segments && segments.last() != Some(&"..") => {
                _ = segments.pop()
            }
            _ => segments.push(segment),
        }
    }
    Ok(segments.join("/"))
}
