//! Parses a schema's outline (see `canonical`) with apache-avro, and adds the attributes that the
//! outline lacks from the source.

use super::Schema;
use super::canonical::Rewriter;
use super::decimal::Content;
use super::identity::identity;
use super::types::{Field, Id, Name, Positions, Type, Union};
use crate::format::Import;
use crate::json_schema::text::{excerpt, read_schema, without_comments};
use apache_avro::error::Details;
use apache_avro::{AvroResult, Schema as Parsed, validator};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub fn parse(text: &str, imports: &[Import]) -> Result<Schema, String> {
    JavaNames::install();

    let mut rewriter = Rewriter::default();
    let mut sources = Vec::new();
    let mut fields = Vec::new();
    let mut compact = String::new();
    for text in imports.iter().map(|import| import.text).chain([text]) {
        let mut source;
        // Java accepts comments, and many .avsc files begin with a license.
        (compact, source) = read_schema(&without_comments(text))?;
        let mut field = json!({ "name": format!("f{}", fields.len()) });
        field["type"] = rewriter.rewrite(&mut source, "")?;
        fields.push(field);
        sources.push(source);
    }

    // Wrap the schemas as the fields of one record, so that they are parsed in order. apache-avro's
    // `parse_list` would take them in the order of a hash map.
    let mut wrapper = json!({ "type": "record", "name": "tabmq.Schemas" });
    wrapper["fields"] = fields.into();
    let wrapper = Parsed::parse(wrapper)
        .map_err(|e| format!("{}.", excerpt(&e.to_string()).trim_end_matches('.')))?;

    let mut graph = Graph::default();
    let mut root = 0;
    if let Parsed::Record(wrapper) = &wrapper {
        for (field, source) in wrapper.fields.iter().zip(&sources) {
            root = graph.add(&field.schema, source)?;
        }
    }

    let source = &sources[imports.len()];
    let is_primitive = source.is_string() && graph.types[root].name().is_none();
    let text = if is_primitive {
        source.to_string()
    } else {
        compact
    };
    let types = graph.types;
    Ok(Schema {
        text,
        identity: identity(sources),
        types,
        root,
    })
}

#[derive(Default)]
struct Graph<'a> {
    types: Vec<Type>,
    /// Each named type with the source that defines it, by its full name.
    named: BTreeMap<&'a str, (Id, &'a Value)>,
}

impl<'a> Graph<'a> {
    fn add(&mut self, parsed: &'a Parsed, source: &'a Value) -> Result<Id, String> {
        if let Some(name) = parsed.name() {
            match self.named.get(name.as_ref()) {
                // A type may be named again, and two imported schemas may both define it in the
                // same way.
                Some(&(id, first)) if source.is_string() || source == first => return Ok(id),
                Some(_) => return Err(format!("The type {name} is defined twice.")),
                None => self.named.insert(name.as_ref(), (self.types.len(), source)),
            };
        }

        let name = |full: &apache_avro::schema::Name| Name {
            full: full.clone(),
            aliases: aliases(source),
        };
        let added = match parsed {
            Parsed::Null => Type::Null,
            Parsed::Boolean => Type::Boolean,
            Parsed::Int => Type::Int,
            Parsed::Long => Type::Long,
            Parsed::Float => Type::Float,
            Parsed::Double => Type::Double,
            Parsed::String => Type::String,
            Parsed::Bytes => Type::Bytes(Content::of(source, None)),
            Parsed::Fixed(fixed) if i32::try_from(fixed.size).is_err() => {
                return Err(format!("The size of {} is too large.", fixed.name));
            }
            Parsed::Fixed(fixed) => {
                let content = Content::of(source, Some(fixed.size));
                Type::Fixed {
                    name: name(&fixed.name),
                    size: fixed.size,
                    content,
                }
            }
            Parsed::Enum(parsed) => {
                let mut positions = Positions::new();
                positions.extend(parsed.symbols.iter().cloned().zip(0..));
                let symbols = parsed.symbols.clone();
                let has_default = parsed.default.is_some();
                Type::Enum {
                    name: name(&parsed.name),
                    symbols,
                    positions,
                    has_default,
                }
            }
            Parsed::Record(record) => Type::Record {
                name: name(&record.name),
                fields: Vec::new(),
                positions: record.lookup.clone(),
            },
            Parsed::Array(array) => Type::Array(self.add(&array.items, &source["items"])?),
            Parsed::Map(map) => Type::Map(self.add(&map.types, &source["values"])?),
            Parsed::Union(union) => {
                let branches = union.variants().iter().enumerate();
                let branches: Result<_, _> = branches
                    .map(|(at, branch)| self.add(branch, &source[at]))
                    .collect();
                Type::Union(Union::new(branches?, &self.types)?)
            }
            _ => {
                return Err(format!(
                    "The type {} is not defined.",
                    excerpt(&source.to_string())
                ));
            }
        };

        let added_id = self.types.len();
        self.types.push(added);

        // Fields come after their record, since they may refer to it.
        if let Parsed::Record(record) = parsed {
            for (at, field) in record.fields.iter().enumerate() {
                let source = &source["fields"][at];
                let id = self.add(&field.schema, &source["type"])?;
                let default = source.get("default").map(Value::to_string);
                if let Type::Record { fields, .. } = &mut self.types[added_id] {
                    fields.push(Field {
                        name: field.name.clone(),
                        aliases: aliases(source),
                        id,
                        default,
                    });
                }
            }
        }
        Ok(added_id)
    }
}

fn aliases(source: &Value) -> Vec<String> {
    source["aliases"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .map(Into::into)
        .collect()
}

/// Validates names as Java does. Java accepts the letters of every script. Before Avro 1.12 it
/// accepted any namespace, so many namespaces have hyphens.
struct JavaNames;

impl JavaNames {
    fn install() {
        // Only the first call has an effect.
        _ = validator::set_schema_name_validator(Box::new(Self));
        _ = validator::set_record_field_name_validator(Box::new(Self));
        _ = validator::set_enum_symbol_name_validator(Box::new(Self));
    }

    fn check(name: &str, error: fn(String) -> Details) -> AvroResult<()> {
        let is_valid = name.starts_with(|c: char| c.is_alphabetic() || c == '_')
            && name.chars().all(|c| c.is_alphanumeric() || c == '_');
        if is_valid {
            Ok(())
        } else {
            Err(error(format!("{name:?}")).into())
        }
    }
}

impl validator::SchemaNameValidator for JavaNames {
    fn validate(&self, full: &str) -> AvroResult<usize> {
        let start = full.rfind('.').map_or(0, |dot| dot + 1);
        let error = |name| Details::InvalidSchemaName(name, "[A-Za-z_][A-Za-z0-9_]*");
        // Full names are printed without escapes.
        if full.contains(|c: char| c.is_control() || c == '"' || c == '\\') {
            return Err(error(format!("{full:?}")).into());
        }
        Self::check(&full[start..], error).map(|()| start)
    }
}

impl validator::RecordFieldNameValidator for JavaNames {
    fn validate(&self, name: &str) -> AvroResult<()> {
        Self::check(name, Details::FieldName)
    }
}

impl validator::EnumSymbolNameValidator for JavaNames {
    fn validate(&self, name: &str) -> AvroResult<()> {
        Self::check(name, Details::EnumSymbolName)
    }
}
