//! A cluster's catalog: a small database that lists the cluster's brokers.

use bytes::Bytes;
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;
use web_sys::IdbObjectStore;

use tabmq_log::io::IoError;
use tabmq_storage::Storage;

use super::IndexedDb;
use super::connection::thrown;
use super::rows::value_of;
use super::turns::change;

const KEY: &str = "cluster";
const OWNER: &str = "owner";

/// The text of the catalog in database `name`, if there is one.
#[wasm_bindgen(js_name = readCatalog)]
pub async fn read_catalog(name: String) -> Result<Option<String>, JsValue> {
    let db = IndexedDb::open(&name).await.map_err(js_error)?;
    let inventory = db.inventory().await.map_err(js_error)?;
    db.close();
    Ok(inventory.meta.get(KEY).map(|bytes| String::from_utf8_lossy(bytes).into_owned()))
}

/// Writes the catalog as the owner with number `epoch`. Fails if there is a later owner.
#[wasm_bindgen(js_name = writeCatalog)]
pub async fn write_catalog(name: String, text: String, epoch: f64) -> Result<(), JsValue> {
    let db = IndexedDb::open(&name).await.map_err(js_error)?;
    let write = move |store: &IdbObjectStore, last: JsValue| {
        if last.as_f64().is_some_and(|last| last > epoch) {
            return Err(IoError::Other("another tab has taken the cluster over".to_owned()));
        }
        let value = value_of(&Bytes::copy_from_slice(text.as_bytes()));
        store.put_with_key(&value, &KEY.into()).map(drop).map_err(|error| thrown(&error))
    };
    let written = change(db.connection(), |store| store.get(&OWNER.into()), write).await;
    db.close();
    written.map_err(js_error)
}

/// Returns the number for a new owner of the cluster whose catalog is database `name`. It is greater than that of every
/// earlier owner, even if the cluster has been destroyed and created again since.
#[wasm_bindgen(js_name = beginOwnership)]
pub async fn begin_ownership(name: String) -> Result<f64, JsValue> {
    let db = IndexedDb::open(&name).await.map_err(js_error)?;
    let begin = |store: &IdbObjectStore, last: JsValue| {
        let epoch = js_sys::Date::now().max(last.as_f64().unwrap_or(0.0) + 1.0);
        store.put_with_key(&epoch.into(), &OWNER.into()).map_err(|error| thrown(&error))?;
        Ok(epoch)
    };
    let epoch = change(db.connection(), |store| store.get(&OWNER.into()), begin).await;
    db.close();
    epoch.map_err(js_error)
}

/// Makes the browser free some of the space of the rows that the broker with database `name` has deleted, and count
/// anew what is stored. For the time before the broker runs.
#[wasm_bindgen(js_name = reclaimSpace)]
pub async fn reclaim_space(name: String) -> Result<(), JsValue> {
    let db = IndexedDb::open(&name).await.map_err(js_error)?;
    db.reclaiming.begin_search();
    db.reclaim().await;
    db.close();
    Ok(())
}

/// Deletes a database.
#[wasm_bindgen(js_name = deleteDatabase)]
pub async fn delete_database(name: String) -> Result<(), JsValue> {
    IndexedDb::delete(&name).await.map_err(js_error)
}

fn js_error(error: IoError) -> JsValue {
    let made = crate::client::coded_error(&error.coded());
    if error == IoError::QuotaExceeded {
        made.set_name("QuotaExceededError");
    }
    made.into()
}
