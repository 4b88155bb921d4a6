//! Reads the keys and values of a range of rows. A request costs about as much as 10 kB of
//! contents, so where the browser has `getAllRecords`, they come in one request instead of two.

use js_sys::{Array, Object, Reflect};
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{IdbObjectStore, IdbRequest};

use tabmq_log::io::IoError;

use super::connection::thrown;

#[wasm_bindgen]
extern "C" {
    /// An object store, with what web-sys lacks.
    type Store;
    #[wasm_bindgen(method, getter, js_name = getAllRecords)]
    fn method(this: &Store) -> JsValue;
    #[wasm_bindgen(method, catch, js_name = getAllRecords)]
    fn get_all_records(this: &Store, options: &Object) -> Result<IdbRequest, JsValue>;

    /// An `IDBRecord`, or a cursor. A key cursor has no value.
    pub type Record;
    #[wasm_bindgen(method, getter)]
    pub fn key(this: &Record) -> JsValue;
    #[wasm_bindgen(method, getter)]
    pub fn value(this: &Record) -> JsValue;
}

/// The requests for some rows.
pub(crate) enum Listing {
    Records(IdbRequest),
    KeysAndValues(IdbRequest, IdbRequest),
}

impl Listing {
    /// Asks for the first `count` rows in `range`. A count of 0 and an undefined range are no
    /// limits.
    pub(crate) fn of(
        store: &IdbObjectStore,
        range: &JsValue,
        count: u32,
    ) -> Result<Listing, JsValue> {
        let newer: &Store = store.unchecked_ref();
        if newer.method().is_undefined() {
            let keys = store.get_all_keys_with_key_and_limit(range, count)?;
            return Ok(Listing::KeysAndValues(
                keys,
                store.get_all_with_key_and_limit(range, count)?,
            ));
        }

        let options = Object::new();
        Reflect::set(&options, &"query".into(), range)?;
        if count > 0 {
            Reflect::set(&options, &"count".into(), &count.into())?;
        }
        newer.get_all_records(&options).map(Listing::Records)
    }

    /// The keys and the values, once the transaction has ended.
    pub(crate) fn lists(&self) -> Result<(Array, Array), IoError> {
        let list = |request: &IdbRequest| {
            request
                .result()
                .map(JsCast::unchecked_into::<Array>)
                .map_err(|error| thrown(&error))
        };

        match self {
            Listing::KeysAndValues(keys, values) => Ok((list(keys)?, list(values)?)),
            Listing::Records(records) => {
                let keys = Array::new();
                let values = Array::new();
                for record in list(records)?.iter().map(JsCast::unchecked_into::<Record>) {
                    keys.push(&record.key());
                    values.push(&record.value());
                }
                Ok((keys, values))
            }
        }
    }
}
