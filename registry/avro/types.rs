//! The types of a schema as a graph, in which names are resolved.

use super::decimal::Content;
use crate::json_schema::text::excerpt;
use std::collections::BTreeMap;

/// An index into a schema's types.
pub type Id = usize;
/// The positions of names in a list.
pub type Positions = BTreeMap<String, usize>;

/// One type in a schema. It refers to other types by their ids.
pub enum Type {
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    String,
    Bytes(Content),
    Fixed {
        name: Name,
        size: usize,
        content: Content,
    },
    Enum {
        name: Name,
        symbols: Vec<String>,
        positions: Positions,
        has_default: bool,
    },
    Record {
        name: Name,
        fields: Vec<Field>,
        positions: Positions,
    },
    Array(Id),
    Map(Id),
    Union(Union),
}

pub struct Name {
    pub full: apache_avro::schema::Name,
    /// Full names, sorted.
    pub aliases: Vec<String>,
}

pub struct Field {
    pub name: String,
    pub aliases: Vec<String>,
    pub id: Id,
    /// The default value as JSON. It need not fit the type.
    pub default: Option<String>,
}

#[derive(Default)]
pub struct Union {
    pub branches: Vec<Id>,
    /// The position of each branch, by its `Type::label`.
    pub by_label: Positions,
    /// For each `Shape`, the positions of its branches. Those that keep a value most exactly come
    /// first.
    pub by_shape: [Vec<usize>; 6],
}

/// The type of a JSON value.
#[derive(Clone, Copy, PartialEq)]
pub enum Shape {
    Null,
    Boolean,
    Number,
    String,
    Array,
    Object,
}

impl Shape {
    pub fn of(json: &str) -> Self {
        match json.as_bytes().first() {
            Some(b'n') => Self::Null,
            Some(b't' | b'f') => Self::Boolean,
            Some(b'"') => Self::String,
            Some(b'[') => Self::Array,
            Some(b'{') => Self::Object,
            _ => Self::Number,
        }
    }
}

impl Type {
    pub fn name(&self) -> Option<&Name> {
        match self {
            Self::Fixed { name, .. } | Self::Enum { name, .. } | Self::Record { name, .. } => {
                Some(name)
            }
            _ => None,
        }
    }

    /// The key that selects this branch of a union in Avro's JSON encoding.
    pub fn label(&self) -> &str {
        self.name().map_or(self.kind(), |name| name.full.as_ref())
    }

    pub fn kind(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Boolean => "boolean",
            Self::Int => "int",
            Self::Long => "long",
            Self::Float => "float",
            Self::Double => "double",
            Self::String => "string",
            Self::Bytes(_) => "bytes",
            Self::Fixed { .. } => "fixed",
            Self::Enum { .. } => "enum",
            Self::Record { .. } => "record",
            Self::Array(_) => "array",
            Self::Map(_) => "map",
            Self::Union(_) => "union",
        }
    }

    /// The type, for an error message.
    pub fn describe(&self, types: &[Type]) -> String {
        match self {
            Self::Union(union) => format!(
                "[{}]",
                list(union.branches.iter().map(|&id| types[id].label()))
            ),
            _ if self.name().is_some() => format!("{} {}", self.kind(), self.label()),
            _ => self.kind().into(),
        }
    }

    /// The usual shape of its values, and its rank among the types of that shape.
    fn shape(&self) -> (Shape, u8) {
        match self {
            Self::Null => (Shape::Null, 0),
            Self::Boolean => (Shape::Boolean, 0),
            Self::Int | Self::Long => (Shape::Number, 0),
            Self::Bytes(Content::Decimal(_))
            | Self::Fixed {
                content: Content::Decimal(_),
                ..
            } => (Shape::Number, 1),
            Self::Double => (Shape::Number, 2),
            Self::Float => (Shape::Number, 3),
            Self::String | Self::Enum { .. } => (Shape::String, 0),
            Self::Bytes(_) | Self::Fixed { .. } => (Shape::String, 1),
            Self::Array(_) => (Shape::Array, 0),
            Self::Record { .. } | Self::Map(_) | Self::Union(_) => (Shape::Object, 0),
        }
    }
}

impl Union {
    pub fn new(branches: Vec<Id>, types: &[Type]) -> Result<Self, String> {
        let mut union = Self::default();
        for rank in 0..4 {
            for (position, branch) in branches.iter().map(|&id| &types[id]).enumerate() {
                if branch.shape().1 != rank {
                    continue;
                }
                if union
                    .by_label
                    .insert(branch.label().into(), position)
                    .is_some()
                {
                    return Err(format!(
                        "A union has two branches with the name {}.",
                        branch.label()
                    ));
                }
                union.by_shape[branch.shape().0 as usize].push(position);
            }
        }
        Ok(Self { branches, ..union })
    }
}

/// The first few names, for an error message.
pub fn list<'a>(mut names: impl Iterator<Item = &'a str>) -> String {
    let first: Vec<_> = names.by_ref().take(10).map(excerpt).collect();
    first.join(", ") + if names.next().is_some() { ", …" } else { "" }
}
