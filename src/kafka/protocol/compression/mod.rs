//! Compression of record batches. A broker decompresses batches to check them, and stores them as
//! they came unless the topic's `compression.type` names another codec. Clients compress and
//! decompress.
//!
//! Compressed data may be hostile. Each codec stops when its output exceeds
//! `DECOMPRESSED_BYTES_MAX`, and allocates no memory for a size that the data only claims.

mod gzip;
mod lz4;
mod snappy;
mod zstd;

use std::borrow::Cow;
use std::cell::Cell;

use tabmq_base::types::Compression;

use super::batch::BatchError;

/// The largest size of a batch's records when decompressed, in bytes: a small batch must not fill
/// the memory.
pub const DECOMPRESSED_BYTES_MAX: usize = 64 * 1024 * 1024;

pub(super) const TOO_LARGE: BatchError =
    BatchError::Records("the records are larger than 64 MiB decompressed");

/// Compressing a byte counts as much as decompressing this many.
const COMPRESSING_WORK: usize = 4;
/// Setting up a codec counts as much as decompressing this many bytes.
const SETUP_WORK: usize = 4096;

thread_local! {
    static WORK: Cell<u64> = const { Cell::new(0) };
}

/// Measures the work of the codecs from its start on, in decompressed bytes. Read it within the
/// turn that has started it: then it does not depend on other brokers in the thread.
pub struct Meter(u64);

impl Meter {
    /// Starts to measure.
    pub fn start() -> Self {
        Self(WORK.get())
    }

    /// The work since the start.
    pub fn work(&self) -> usize {
        usize::try_from(WORK.get() - self.0).unwrap_or(usize::MAX)
    }
}

fn count_work(bytes: usize) {
    WORK.set(WORK.get() + bytes as u64);
}

/// True if these records can be read again after they were compressed with this codec.
pub(super) fn fits(codec: Compression, records: &[u8]) -> bool {
    codec == Compression::None || records.len() <= DECOMPRESSED_BYTES_MAX
}

/// Compresses a batch's records.
pub fn compress(codec: Compression, records: &[u8]) -> Result<Cow<'_, [u8]>, BatchError> {
    if codec != Compression::None {
        count_work(
            SETUP_WORK
                + records
                    .len()
                    .saturating_mul(COMPRESSING_WORK)
                    .min(i32::MAX as usize),
        );
    }
    match codec {
        Compression::None => Ok(Cow::Borrowed(records)),
        Compression::Gzip => gzip::compress(records).map(Cow::Owned),
        Compression::Snappy => snappy::compress(records).map(Cow::Owned),
        Compression::Lz4 => lz4::compress(records).map(Cow::Owned),
        Compression::Zstd => Ok(Cow::Owned(zstd::compress(records))),
    }
}

/// Decompresses a batch's records.
pub fn decompress(codec: Compression, bytes: &[u8]) -> Result<Vec<u8>, BatchError> {
    let records = match codec {
        Compression::None => Ok(bytes.to_vec()),
        Compression::Gzip => gzip::decompress(bytes),
        Compression::Snappy => snappy::decompress(bytes),
        Compression::Lz4 => lz4::decompress(bytes),
        Compression::Zstd => zstd::decompress(bytes),
    };
    // A failure counts as the most work possible, because broken data may fail at its very end.
    count_work(SETUP_WORK + records.as_ref().map_or(DECOMPRESSED_BYTES_MAX, Vec::len));
    records
}

/// Reads to the end. Fails if there are more than `DECOMPRESSED_BYTES_MAX` bytes.
fn read_bounded(reader: impl std::io::Read, broken: BatchError) -> Result<Vec<u8>, BatchError> {
    let mut records = Vec::new();
    let mut reader = reader.take(DECOMPRESSED_BYTES_MAX as u64 + 1);
    std::io::Read::read_to_end(&mut reader, &mut records).map_err(|_| broken)?;
    if records.len() > DECOMPRESSED_BYTES_MAX {
        Err(TOO_LARGE)
    } else {
        Ok(records)
    }
}
