//! Runs a salvage for `www/sdk/salvage/`, which reads the files or rows, and writes the .zip.

use std::cell::Cell;
use std::ops::Range;

use bytes::Bytes;
use js_sys::Uint8Array;
use serde::{Deserialize, Serialize};
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsCast, JsValue};

use tabmq_base::types::BrokerId;
use tabmq_salvage::{Blob, File, Host, Report, Row, Stopped, Survey, salvage};

#[wasm_bindgen]
extern "C" {
    /// The calls of `Host`.
    pub type SalvageIo;

    #[wasm_bindgen(method, catch)]
    async fn read(this: &SalvageIo, blob: u32, from: u32, to: u32) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(method, catch)]
    async fn write(
        this: &SalvageIo,
        topic: &str,
        path: &str,
        bytes: Uint8Array,
    ) -> Result<JsValue, JsValue>;
}

/// `StoredBroker` of `www/sdk/salvage/salvage.js`.
#[derive(Deserialize)]
struct StoredBroker {
    id: i32,
    index: Option<Blob>,
    files: Option<Vec<File>>,
    rows: Option<Vec<Row>>,
}

/// The JavaScript functions through which a salvage reads and writes.
struct JsHost {
    io: SalvageIo,
    error: Cell<JsValue>,
}

/// Resolves with the `Report`. Rejects with the first error of `io`.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = salvageStored, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = salvageStored))]
pub async fn salvage_stored(brokers: JsValue, io: SalvageIo) -> Result<JsValue, JsValue> {
    let host = JsHost {
        io,
        error: Cell::default(),
    };
    let report = host
        .run(serde_wasm_bindgen::from_value(brokers)?)
        .await
        .map_err(|Stopped| host.error.take())?;
    // The report has `Map`s instead of objects, because a topic may be called `__proto__`.
    Ok(report.serialize(&serde_wasm_bindgen::Serializer::new())?)
}

impl JsHost {
    async fn run(&self, brokers: Vec<StoredBroker>) -> Result<Report, Stopped> {
        let mut survey = Survey::default();
        for StoredBroker {
            id,
            index,
            files,
            rows,
        } in brokers
        {
            match rows {
                Some(rows) => survey.add_database(self, BrokerId(id), &rows).await?,
                None => {
                    survey
                        .add_folder(self, BrokerId(id), index, &files.unwrap_or_default())
                        .await?
                }
            }
        }
        salvage(self, survey).await
    }

    fn stop(&self, error: JsValue) -> Stopped {
        self.error.set(error);
        Stopped
    }
}

impl Host for JsHost {
    async fn read(&self, blob: Blob, range: Range<u32>) -> Result<Bytes, Stopped> {
        let bytes = self
            .io
            .read(blob.0, range.start, range.end)
            .await
            .map_err(|error| self.stop(error))?;
        Ok(bytes.unchecked_into::<Uint8Array>().to_vec().into())
    }

    async fn write(&self, topic: &str, path: &str, bytes: &[u8]) -> Result<(), Stopped> {
        self.io
            .write(topic, path, bytes.into())
            .await
            .map(drop)
            .map_err(|error| self.stop(error))
    }
}
