//! The records of `_schemas`, whose keys and values are JSON in Confluent's format.
//!
//! | `keytype` | value |
//! | --- | --- |
//! | SCHEMA | [`StoredSchema`], or none after a permanent deletion |
//! | CONFIG, MODE | the settings of the key's subject, or the global ones |
//! | DELETE_SUBJECT | `{subject, version}`: the versions up to this one are soft-deleted |
//! | CLEAR_SUBJECT | `{subject}`: the soft-deleted versions are gone. Only Confluent writes it |
//! | NOOP | under the subject [`HIGHEST_ID`], `{id}`: no id up to this one is free. Other registries skip it |

use apache_avro::Uuid;
use md5::{Digest, Md5};
use serde::{Deserialize, Deserializer, Serialize, de};
use serde_json::{Map, Value, json};

use crate::protobuf::NOTE;
use crate::response::to_json;
use crate::schema::AVRO;

pub const HIGHEST_ID: &str = "tabmq.highest-id";

pub type Fields = Map<String, Value>;

/// A record to write to `_schemas`. One without a value is a tombstone.
pub struct Record {
    pub key: String,
    pub value: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum KeyType {
    Schema,
    Config,
    Mode,
    DeleteSubject,
    ClearSubject,
    Noop,
}

/// Compaction compares keys as bytes, so the order of these fields matters.
#[derive(Serialize, Deserialize)]
pub struct Key {
    pub keytype: KeyType,
    pub subject: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<i32>,
    #[serde(skip_deserializing)]
    magic: u8,
}

impl Key {
    pub fn new(keytype: KeyType, subject: Option<&str>) -> Self {
        Self {
            keytype,
            subject: subject.map(Into::into),
            version: None,
            magic: 0,
        }
    }

    pub fn read(bytes: &[u8]) -> Option<Self> {
        let key: Self = serde_json::from_slice(bytes).ok()?;
        Some(Self {
            magic: (key.keytype == KeyType::Schema).into(),
            ..key
        })
    }

    pub fn record(&self, value: &impl Serialize) -> Record {
        Record {
            key: to_json(self),
            value: Some(to_json(value)),
        }
    }
}

/// A schema's reference to a version of another subject, under the name by which it imports it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Reference {
    pub name: String,
    pub subject: String,
    pub version: i32,
}

/// One version of a subject.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct StoredSchema {
    pub subject: String,
    pub version: i32,
    pub id: i32,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub guid: Option<Uuid>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schema_type: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub references: Option<Vec<Reference>>,
    pub schema: String,
    #[serde(default, deserialize_with = "flag")]
    pub deleted: bool,
    /// What other registries add, which is kept when the record is rewritten.
    #[serde(flatten)]
    pub others: Fields,
}

impl StoredSchema {
    pub fn key(&self) -> Key {
        Key {
            version: Some(self.version),
            magic: 1,
            ..Key::new(KeyType::Schema, Some(&self.subject))
        }
    }

    /// The record that stores this version. tabmq 0.5.0 would misread the message indexes of a text
    /// with [`NOTE`], so such a version is written with `deleted` as a number: 0.5.0 refuses that,
    /// while Confluent reads it as a boolean.
    pub fn record(&self) -> Record {
        if !self.schema.starts_with(NOTE) {
            return self.key().record(self);
        }
        let mut value = json!(self);
        value["deleted"] = u8::from(self.deleted).into();
        self.key().record(&value)
    }

    pub fn guid(&self) -> Uuid {
        self.guid
            .unwrap_or_else(|| digest(&self.schema, self.references()))
    }

    pub fn kind(&self) -> &str {
        self.schema_type.as_deref().unwrap_or(AVRO)
    }

    pub fn references(&self) -> &[Reference] {
        self.references.as_deref().unwrap_or_default()
    }

    pub fn has_contract(&self) -> bool {
        first_set(&self.others, &["metadata", "ruleSet"]).is_some()
    }
}

fn flag<'de, D: Deserializer<'de>>(input: D) -> Result<bool, D::Error> {
    match Value::deserialize(input)? {
        Value::Bool(flag) => Ok(flag),
        number if number == 0 || number == 1 => Ok(number == 1),
        _ => Err(de::Error::custom("expected a boolean")),
    }
}

/// The MD5 of a text and its references. Confluent makes a GUID from the text in this way.
pub fn digest(text: &str, references: &[Reference]) -> Uuid {
    let mut md5 = Md5::new_with_prefix(text);
    for Reference {
        name,
        subject,
        version,
    } in references
    {
        md5 = md5
            .chain_update(name)
            .chain_update(subject)
            .chain_update(version.to_be_bytes());
    }
    Uuid::from_bytes(md5.finalize().into())
}

/// True if a value is in use. Clients send the fields that they don't use as null, false or empty.
pub fn is_set(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => false,
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => fields.values().any(is_set),
        _ => true,
    }
}

pub fn first_set<'a>(fields: &Fields, names: &[&'a str]) -> Option<&'a str> {
    names
        .iter()
        .copied()
        .find(|name| fields.get(*name).is_some_and(is_set))
}

/// Finds the schema's id in a damaged value, which need not be valid JSON. Digits at the value's
/// very end don't count, because more may have been cut off.
pub fn salvaged_id(value: &[u8]) -> Option<i32> {
    let parse_id = |rest: &str| {
        let rest = rest
            .trim_start()
            .strip_prefix(':')?
            .trim_start_matches([' ', '"']);
        rest[..rest.find([',', '}', '"'])?]
            .trim()
            .parse()
            .ok()
            .filter(|id| *id > 0)
    };
    String::from_utf8_lossy(value)
        .split("\"id\"")
        .skip(1)
        .filter_map(parse_id)
        .max()
}
