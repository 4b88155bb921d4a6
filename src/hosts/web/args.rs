//! Reads what JavaScript passes. The SDK has already checked what a person wrote, so an error here
//! is a bug between the two.
//!
//! This could be serde's work, but its code for these types is a tenth of the wasm.

use bytes::Bytes;
use js_sys::{Array, Reflect, TypeError, Uint8Array};
use wasm_bindgen::{JsCast, JsValue};

use tabmq_base::time::Duration;
use tabmq_base::types::{TopicName, Uuid};
use tabmq_client::ClientOptions;

/// Why a value from JavaScript can't be read, with the path to it: `topics: 0: not a text`.
#[derive(Debug)]
pub struct ArgumentError(String);

impl ArgumentError {
    pub fn new(reason: impl Into<String>) -> Self {
        Self(reason.into())
    }

    fn at(self, name: &str) -> Self {
        Self(format!("{name}: {}", self.0))
    }
}

impl From<ArgumentError> for JsValue {
    fn from(ArgumentError(reason): ArgumentError) -> Self {
        TypeError::new(&reason).into()
    }
}

/// A type that can be read from a value of JavaScript.
pub(crate) trait FromJs: Sized {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError>;
}

/// Reads a field of an object. A field that is missing is `undefined`.
pub(crate) fn field<T: FromJs>(object: &JsValue, name: &str) -> Result<T, ArgumentError> {
    let value =
        Reflect::get(object, &name.into()).map_err(|_| ArgumentError::new("not an object"))?;
    T::from_js(&value).map_err(|error| error.at(name))
}

/// Reads an item of a list.
fn item<T: FromJs>(list: &JsValue, index: u32) -> Result<T, ArgumentError> {
    let value = Reflect::get_u32(list, index).map_err(|_| ArgumentError::new("not a list"))?;
    T::from_js(&value).map_err(|error| error.at(&index.to_string()))
}

fn whole_number(value: &JsValue) -> Result<i64, ArgumentError> {
    let number = value.as_f64().filter(|number| number.trunc() == *number);
    number
        .map(|number| number as i64)
        .ok_or_else(|| ArgumentError::new("not a whole number"))
}

macro_rules! whole_numbers {
    ($($type:ty)*) => {
        $(impl FromJs for $type {
            fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
                Self::try_from(whole_number(value)?).map_err(|_| ArgumentError::new("out of range"))
            }
        })*
    };
}
whole_numbers!(i8 i16 i32 i64 u16 u32 usize);

impl FromJs for f64 {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        value
            .as_f64()
            .ok_or_else(|| ArgumentError::new("not a number"))
    }
}

impl FromJs for bool {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        value
            .as_bool()
            .ok_or_else(|| ArgumentError::new("neither true nor false"))
    }
}

impl FromJs for String {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        value
            .as_string()
            .ok_or_else(|| ArgumentError::new("not a text"))
    }
}

impl FromJs for TopicName {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        String::from_js(value).map(|name| name.as_str().into())
    }
}

/// An invalid text becomes the nil UUID, which the broker refuses.
impl FromJs for Uuid {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        String::from_js(value).map(|text| Uuid::try_parse(&text).unwrap_or_default())
    }
}

/// A number of ms.
impl FromJs for Duration {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        u32::from_js(value).map(|ms| Duration::from_millis(ms.into()))
    }
}

impl FromJs for Bytes {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        let bytes = value
            .dyn_ref::<Uint8Array>()
            .map(|bytes| bytes.to_vec().into());
        bytes.ok_or_else(|| ArgumentError::new("not a Uint8Array"))
    }
}

/// `None` for `null` and `undefined`.
impl<T: FromJs> FromJs for Option<T> {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        if value.is_null() || value.is_undefined() {
            Ok(None)
        } else {
            T::from_js(value).map(Some)
        }
    }
}

impl<T: FromJs> FromJs for Vec<T> {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        let list = value
            .dyn_ref::<Array>()
            .ok_or_else(|| ArgumentError::new("not a list"))?;
        (0..list.length()).map(|index| item(list, index)).collect()
    }
}

impl<A: FromJs, B: FromJs> FromJs for (A, B) {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        Ok((item(value, 0)?, item(value, 1)?))
    }
}

impl<A: FromJs, B: FromJs, C: FromJs> FromJs for (A, B, C) {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        Ok((item(value, 0)?, item(value, 1)?, item(value, 2)?))
    }
}

impl<A: FromJs, B: FromJs, C: FromJs, D: FromJs> FromJs for (A, B, C, D) {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        Ok((
            item(value, 0)?,
            item(value, 1)?,
            item(value, 2)?,
            item(value, 3)?,
        ))
    }
}

/// The options of every client. `brokers`: `[host, port]` of each.
impl FromJs for ClientOptions {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        Ok(ClientOptions {
            client_id: field(value, "clientId")?,
            bootstrap: field(value, "brokers")?,
            request_timeout: field(value, "requestTimeoutMs")?,
        })
    }
}
