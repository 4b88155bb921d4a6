//! The JSON of a table's rows.

use serde::Serialize;
use serde::de::{self, DeserializeOwned};

use super::messages::decode;
use crate::error::{Error, ErrorKind};

/// Refuses a row that would not read back.
pub(super) fn encode_row<T: Serialize + DeserializeOwned>(
    topic: &str,
    key: &str,
    row: &T,
) -> Result<Vec<u8>, Error> {
    let readable = |json: Vec<u8>| {
        // A JavaScript table and `OutboxRecord::json` would take it for a deletion.
        if json == b"null" {
            return Err(de::Error::custom(
                "it is null. To remove a row, call delete",
            ));
        }
        // serde_json writes NaN as `null`, so an unreadable row could replace a good one.
        serde_json::from_slice::<T>(&json).map(|_| json)
    };
    serde_json::to_vec(row).and_then(readable).map_err(|cause| {
        let message = format!("cannot store row '{key}' of '{topic}' as JSON: {cause}");
        Error::new(ErrorKind::InvalidInput, message)
    })
}

pub(super) fn decode_row<T: DeserializeOwned>(
    topic: &str,
    key: &str,
    json: &[u8],
) -> Result<T, Error> {
    decode(Some(json), format_args!("row '{key}' of '{topic}'"))
}
