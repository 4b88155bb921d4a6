//! The records that an outbox sends, and those that it has given up.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;
use js_sys::{Array, Object, Uint8Array};
use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize, Serializer};
use wasm_bindgen::{JsCast, JsValue};

use crate::error::Error;
use crate::web::js;
use crate::web::messages::{Message, decode};
use crate::web::producer::Record;

/// A record of an outbox. A unit test can make one with `OutboxRecord::from(record)`.
///
/// It is serialized like a record in JavaScript: `key`, `value`, `base`, `timestamp` and `offset`
/// are texts, and `headers` is a map. Only a table's change has the field `base`. Bytes that are
/// not UTF-8 stay bytes, which serde_json writes as an array of numbers.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct OutboxRecord {
    /// The same at each try, and different from any other record's. A server can use it to ignore
    /// duplicates.
    pub id: String,
    /// The record's topic, or the table's name.
    pub topic: String,
    /// The key, if the record has one.
    pub key: Option<Bytes>,
    /// The value, or `None` if a row was deleted.
    pub value: Option<Bytes>,
    /// For a table, the server's row on which the change rests, if there was one. A later pull does
    /// not change it, so the server can see a conflict.
    pub base: Option<Bytes>,
    /// The headers, grouped by name.
    pub headers: Vec<(String, Option<Bytes>)>,
    /// Milliseconds since the Unix epoch.
    pub timestamp: i64,
    /// How often the record was sent before, also before a reload.
    pub tries: u32,
    offset: String,
    is_of_table: bool,
}

/// A record that the server has refused, or that has used up its retries.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FailedRecord {
    /// Its `id` is the one for [`retry`](crate::Outbox::retry) and
    /// [`cancel`](crate::Outbox::cancel). For a table, its `base` is the server's present row.
    pub record: OutboxRecord,
    /// Why its last try has failed.
    pub reason: String,
    /// The same as an error, with the server's [`status`](Error::status) and [`body`](Error::body).
    pub error: Error,
}

/// The fields of the package's record that are no bytes.
#[derive(Deserialize)]
struct Fields {
    id: String,
    topic: String,
    offset: String,
    #[serde(deserialize_with = "js::parsed")]
    timestamp: i64,
    tries: u32,
}

impl OutboxRecord {
    /// The key as UTF-8 text, which is a table's key. Invalid bytes become U+FFFD, and a missing
    /// key gives an empty text.
    pub fn key_text(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(self.key.as_deref().unwrap_or_default())
    }

    /// Parses the value like [`Message::json`](crate::Message::json). Ask for an `Option`, which is
    /// `None` for a deleted row.
    pub fn json<'a, T: Deserialize<'a>>(&'a self) -> Result<T, Error> {
        decode(self.value.as_deref(), format_args!("record {}", self.id))
    }

    /// Parses the [`base`](Self::base). Ask for an `Option`, which is `None` if the server has had
    /// no such row.
    pub fn base_json<'a, T: Deserialize<'a>>(&'a self) -> Result<T, Error> {
        decode(
            self.base.as_deref(),
            format_args!("the base of record {}", self.id),
        )
    }

    /// True if all of its bytes are UTF-8.
    pub(super) fn is_text(&self) -> bool {
        let headers = self.headers.iter().map(|(_, value)| value);
        let all = [&self.key, &self.value, &self.base].into_iter();
        all.chain(headers)
            .flatten()
            .all(|bytes| str::from_utf8(bytes).is_ok())
    }

    pub(super) fn from_js(record: JsValue) -> Result<Self, Error> {
        let mut headers = Vec::new();
        for entry in Object::entries(js::get(&record, "headers").unchecked_ref::<Object>()) {
            let entry: Array = entry.unchecked_into();
            let name = entry.get(0).as_string().unwrap_or_default();
            // A repeated name has an array of values.
            let values = Array::of1(&entry.get(1)).flat(1);
            headers.extend(values.iter().map(|value| (name.clone(), bytes_of(value))));
        }

        let key = bytes_of(js::get(&record, "key"));
        let value = bytes_of(js::get(&record, "value"));
        let base = js::get(&record, "base");
        let Fields {
            id,
            topic,
            offset,
            timestamp,
            tries,
        } = js::from_js(record)?;
        Ok(Self {
            id,
            topic,
            key,
            value,
            is_of_table: !base.is_undefined(),
            base: bytes_of(base),
            headers,
            timestamp,
            tries,
            offset,
        })
    }
}

/// For unit tests. It has no `id`, no `base` and no tries, but you can set these fields.
impl From<Record> for OutboxRecord {
    fn from(record: Record) -> Self {
        let message = Message::from(record);
        Self {
            id: String::new(),
            topic: message.topic,
            key: message.key,
            value: message.value,
            base: None,
            headers: message.headers,
            timestamp: message.timestamp,
            tries: 0,
            offset: message.offset.to_string(),
            is_of_table: false,
        }
    }
}

impl Serialize for OutboxRecord {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut headers = BTreeMap::<&str, HeaderValues>::new();
        for (name, value) in &self.headers {
            headers.entry(name).or_default().0.push(Text(value));
        }

        let has_base = self.is_of_table || self.base.is_some();
        let mut record = serializer.serialize_struct("OutboxRecord", 8 + usize::from(has_base))?;
        record.serialize_field("id", &self.id)?;
        record.serialize_field("topic", &self.topic)?;
        record.serialize_field("key", &Text(&self.key))?;
        record.serialize_field("value", &Text(&self.value))?;
        if has_base {
            record.serialize_field("base", &Text(&self.base))?;
        }
        record.serialize_field("headers", &headers)?;
        record.serialize_field("timestamp", &self.timestamp.to_string())?;
        record.serialize_field("offset", &self.offset)?;
        record.serialize_field("tries", &self.tries)?;
        record.end()
    }
}

/// Bytes that are serialized as a text if they are UTF-8.
struct Text<'a>(&'a Option<Bytes>);

impl Serialize for Text<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Some(bytes) = self.0 else {
            return serializer.serialize_none();
        };
        match str::from_utf8(bytes) {
            Ok(text) => serializer.serialize_str(text),
            Err(_) => serializer.serialize_bytes(bytes),
        }
    }
}

/// The values of one header name. Only a repeated name has a list.
#[derive(Default)]
struct HeaderValues<'a>(Vec<Text<'a>>);

impl Serialize for HeaderValues<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0[..] {
            [only] => only.serialize(serializer),
            all => all.serialize(serializer),
        }
    }
}

impl FailedRecord {
    pub(super) fn from_js(record: JsValue) -> Result<Self, Error> {
        let error = js::error(&js::get(&record, "error"));
        Ok(Self {
            reason: error.to_string(),
            error,
            record: OutboxRecord::from_js(record)?,
        })
    }
}

fn bytes_of(value: JsValue) -> Option<Bytes> {
    Some(value.dyn_ref::<Uint8Array>()?.to_vec().into())
}
