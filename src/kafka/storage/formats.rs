//! The decoders that `tabmq-salvage` shares with the storages. They are no part of the API.

pub use crate::bundle::unbundle;
pub use crate::wal::entry::decode as decode_entry;
