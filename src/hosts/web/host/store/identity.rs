//! Ties a broker's folder to its cluster and broker id, like Kafka's `meta.properties`. A broker
//! that opened another one's folder would delete the logs that are not its own, or mix the metadata
//! of two clusters.

use bytes::Bytes;
use wasm_bindgen::JsValue;

use tabmq_log::Opened;
use tabmq_log::io::{IoError, IoOp};

use crate::args::field;

/// Its value is the text `broker ID of cluster ID`.
const KEY: &str = "identity";

/// Fails if the folder is another broker's. Returns the write that marks a folder without an
/// identity as this broker's.
pub(crate) fn check(config: &JsValue, opened: &Opened) -> Result<Option<IoOp>, IoError> {
    let broker: i32 = field(config, "nodeId").unwrap_or_default();
    let cluster: String = field(config, "clusterId").unwrap_or_default();
    let identity = format!("broker {broker} of cluster {cluster}");
    match opened.meta.get(KEY) {
        None => Ok(Some(IoOp::WriteMeta {
            key: KEY.to_owned(),
            value: Bytes::from(identity),
            flush: false,
        })),
        Some(stored) if *stored == identity => Ok(None),
        Some(stored) => Err(IoError::Other(format!(
            "its folder belongs to {}, not to {identity}; the files stay as they are",
            String::from_utf8_lossy(stored)
        ))),
    }
}
