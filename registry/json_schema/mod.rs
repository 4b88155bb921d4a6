//! Schemas of the type JSON, from draft 4 to 2020-12. Records are only checked to be JSON.

mod bounds;
mod compatibility;
mod example;
mod graph;
mod members;
mod parse;
mod pattern;
pub mod text;

use crate::format::{Format, Import, Payload, Problem};
use graph::{Id, Node};

/// A parsed JSON schema.
pub struct Schema {
    text: String,
    identity: String,
    nodes: Vec<Node>,
    root: Id,
}

impl Format for Schema {
    fn parse(text: &str, imports: &[Import]) -> Result<Self, String> {
        parse::parse(text, imports)
    }

    fn text(&self) -> String {
        self.text.clone()
    }

    fn identity(&self, _normalize: bool) -> String {
        self.identity.clone()
    }

    fn problems(&self, writer: &Self) -> Result<Vec<Problem>, String> {
        compatibility::problems(self, writer)
    }

    fn decode(&self, bytes: &[u8], _: Payload) -> Result<String, String> {
        text::compact(
            str::from_utf8(bytes).map_err(|_| "The value is not UTF-8.")?,
            "value",
        )
    }

    fn encode(&self, json: &str, _: Payload) -> Result<Vec<u8>, String> {
        text::compact(json, "value").map(String::into_bytes)
    }

    fn example(&self, _message: Option<&str>) -> String {
        example::example(self)
    }
}
