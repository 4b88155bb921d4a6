//! A page of the server's rows, and its cursor.

use js_sys::{Array, JSON, Object, Uint8Array};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use wasm_bindgen::JsValue;

use crate::error::{Error, ErrorKind};
use crate::web::js;
use crate::web::messages::decode;
use crate::web::rows::encode_row;

/// The field that holds the JSON of a cursor that JavaScript would change, such as a large u64.
const EXACT_CURSOR: &str = "__exactJson";

/// Rows that an outbox's [`pull`](crate::OutboxBuilder::pull) has fetched. They are stored with
/// the cursor, all or nothing.
///
/// A server without a feed returns all rows of all tables, and no cursor. The rows that it leaves
/// out are then deleted.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[must_use]
pub struct Page {
    rows: Vec<Row>,
    cursor: Option<Cursor>,
    has_more: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Row {
    topic: Option<String>,
    key: String,
    /// `None` for a deleted row.
    json: Option<Vec<u8>>,
}

#[derive(Deserialize)]
struct PageJson<'a> {
    #[serde(borrow)]
    rows: Vec<RowJson<'a>>,
    #[serde(borrow)]
    cursor: Option<&'a RawValue>,
    more: Option<bool>,
}

#[derive(Deserialize)]
struct RowJson<'a> {
    topic: Option<String>,
    key: String,
    /// No `Option`, so that a misspelt field deletes nothing.
    #[serde(borrow)]
    value: &'a RawValue,
}

impl Page {
    /// A page without rows or a cursor.
    pub fn new() -> Self {
        Self::default()
    }

    /// Parses `{ "rows": [{ "topic", "key", "value" }], "cursor", "more" }`, and keeps each value
    /// as the server has written it. A `value` of `null` deletes its row. `cursor` and `more` are
    /// optional, and with only one table, so is `topic`.
    pub fn from_json(json: impl AsRef<[u8]>) -> Result<Self, Error> {
        let page: PageJson = decode(Some(json.as_ref()), format_args!("the page"))?;
        let rows = page.rows.into_iter().map(|row| Row {
            topic: row.topic,
            key: row.key,
            json: (row.value.get() != "null").then(|| row.value.get().into()),
        });
        Ok(Self {
            rows: rows.collect(),
            cursor: page.cursor.map(|json| Cursor(json.get().to_owned())),
            has_more: page.more.unwrap_or_default(),
        })
    }

    /// Adds a row. This fails where [`Table::put`](crate::Table::put) would.
    pub fn put<T: Serialize + DeserializeOwned>(
        self,
        topic: &str,
        key: &str,
        row: &T,
    ) -> Result<Self, Error> {
        Ok(self.with(topic, key, Some(encode_row(topic, key, row)?)))
    }

    /// Adds a row that the server has deleted.
    pub fn delete(self, topic: &str, key: &str) -> Self {
        self.with(topic, key, None)
    }

    /// Sets the cursor that the next pull gets.
    pub fn cursor(mut self, cursor: &impl Serialize) -> Result<Self, Error> {
        self.cursor = Cursor::new(cursor)?;
        Ok(self)
    }

    /// Sets whether the next page is pulled at once.
    pub fn more(mut self, has_more: bool) -> Self {
        self.has_more = has_more;
        self
    }

    fn with(mut self, topic: &str, key: &str, json: Option<Vec<u8>>) -> Self {
        self.rows.push(Row {
            topic: Some(topic.to_owned()),
            key: key.to_owned(),
            json,
        });
        self
    }

    pub(super) fn into_js(self) -> Result<JsValue, JsValue> {
        let rows = self.rows.into_iter().map(|Row { topic, key, json }| {
            let row = Object::new();
            js::set(&row, "topic", topic.into());
            js::set(&row, "key", key.into());
            let bytes = json.as_deref().map(Uint8Array::from);
            js::set(&row, "value", bytes.map_or(JsValue::NULL, JsValue::from));
            row
        });
        let page = Object::new();
        js::set(&page, "rows", rows.collect::<Array>().into());
        js::set(&page, "more", self.has_more.into());
        if let Some(cursor) = self.cursor {
            js::set(&page, "cursor", cursor.into_js()?);
        }
        Ok(page.into())
    }
}

/// The JSON of a cursor, other than `null`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Cursor(String);

impl Cursor {
    pub fn new(cursor: &impl Serialize) -> Result<Option<Self>, Error> {
        let json = serde_json::to_string(cursor).map_err(|cause| {
            let message = format!("cannot store the cursor as JSON: {cause}");
            Error::new(ErrorKind::InvalidInput, message)
        })?;
        Ok((json != "null").then_some(Self(json)))
    }

    pub fn json(&self) -> &[u8] {
        self.0.as_bytes()
    }

    pub fn from_js(cursor: &JsValue) -> Result<Option<Self>, JsValue> {
        if cursor.is_null_or_undefined() {
            return Ok(None);
        }
        let json = match js::get(cursor, EXACT_CURSOR).as_string() {
            Some(exact) => exact,
            None => JSON::stringify(cursor)?.into(),
        };
        Ok(Some(Self(json)))
    }

    /// The cursor stays a plain value where it can, because a tab with the npm package may be the
    /// next to pull.
    fn into_js(self) -> Result<JsValue, JsValue> {
        let plain = JSON::parse(&self.0)?;
        if !may_be_rounded(&self.0) || JSON::stringify(&plain)? == self.0 {
            return Ok(plain);
        }
        let exact = Object::new();
        js::set(&exact, EXACT_CURSOR, self.0.into());
        Ok(exact.into())
    }
}

/// JavaScript keeps every integer of up to 15 digits.
fn may_be_rounded(json: &str) -> bool {
    json.split(|letter: char| !letter.is_ascii_digit())
        .any(|digits| digits.len() > 15)
}
