//! What a salvage needs of its host.

use std::ops::Range;

use bytes::Bytes;

/// The host's number for a file, or for a row of a database.
#[derive(Debug, Clone, Copy, serde::Deserialize)]
pub struct Blob(pub u32);

/// The host has ended the salvage, and knows why.
#[derive(Debug)]
pub struct Stopped;

/// Reads the damaged storage, and writes the snapshot.
#[expect(async_fn_in_trait, reason = "hosts have one thread")]
pub trait Host {
    /// A range of a blob. The result is shorter if the blob ends earlier, or can't be read.
    async fn read(&self, blob: Blob, range: Range<u32>) -> Result<Bytes, Stopped>;

    /// Writes a whole file of a topic, such as `orders-0/00000000000000000000.log`.
    async fn write(&self, topic: &str, path: &str, bytes: &[u8]) -> Result<(), Stopped>;
}

pub(crate) const WHOLE: Range<u32> = 0..u32::MAX;
