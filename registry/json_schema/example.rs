//! Makes an example value for a user to fill in. It has the schema's properties and types, but may
//! violate its bounds.

use super::Schema;
use super::graph::{Id, Node, TYPES, UNIONS, type_bit};
use super::text::{compact, quoted};

const BYTES_MAX: usize = 32 << 10;
const LEVELS_MAX: usize = 20;

pub fn example(schema: &Schema) -> String {
    let json = Example {
        nodes: &schema.nodes,
        ancestors: Vec::new(),
        bytes: 0,
    }
    .value(schema.root);
    json.and_then(|json| compact(&json, "value").ok())
        .unwrap_or_else(|| "{}".into())
}

struct Example<'a> {
    nodes: &'a [Node],
    /// The nodes around the current one.
    ancestors: Vec<Id>,
    bytes: usize,
}

impl Example<'_> {
    fn value(&mut self, id: Id) -> Option<String> {
        self.bytes += 4;
        if self.bytes > BYTES_MAX
            || self.ancestors.len() > LEVELS_MAX
            || self.ancestors.contains(&id)
        {
            return None;
        }
        self.ancestors.push(id);
        let json = self.write(&self.nodes[id]);
        self.ancestors.pop();
        json
    }

    fn write(&mut self, node: &Node) -> Option<String> {
        if let Some(json) = node
            .default
            .as_ref()
            .or_else(|| node.values.as_ref()?.keys().next())
        {
            self.bytes += json.len();
            return Some(json.clone());
        }
        let kind = TYPES.into_iter().find(|kind| node.allows(kind))?;
        Some(match kind {
            "object" => return self.object(node),
            "array" => {
                let items = node.all("prefixItems").chain(node.all("items"));
                format!(
                    "[{}]",
                    Vec::from_iter(items.map_while(|(_, id)| self.value(id))).join(",")
                )
            }
            "string" => "\"\"".into(),
            "boolean" => "false".into(),
            "null" => "null".into(),
            _ => node
                .plain
                .get("minimum")
                .map_or("0".into(), ToString::to_string),
        })
    }

    /// Merges the node's properties with those of its parts, unless a part has another type.
    fn object(&mut self, node: &Node) -> Option<String> {
        let mut members = Vec::new();

        // For each union, take the first branch, or the second if the first only allows null.
        let choices = UNIONS.map(|union| {
            node.all(union)
                .take(2)
                .min_by_key(|&(_, id)| self.nodes[id].excluded == !type_bit("null"))
        });
        for (_, id) in node.all("allOf").chain(choices.into_iter().flatten()) {
            match self.value(id)? {
                json if json == "{}" => {}
                json if json.starts_with('{') => members.push(json[1..json.len() - 1].to_owned()),
                json => return Some(json),
            }
        }

        for (name, id) in node.all("properties") {
            self.bytes += name.len();
            members.extend(
                self.value(id)
                    .map(|json| format!("{}:{json}", quoted(name))),
            );
        }
        Some(format!("{{{}}}", members.join(",")))
    }
}
