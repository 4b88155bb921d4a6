//! zstd (RFC 8878): one frame.

use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};
use ruzstd::encoding::{CompressionLevel, compress_to_vec};

use crate::batch::BatchError;

use super::DECOMPRESSED_BYTES_MAX;

const BROKEN: BatchError = BatchError::Records("the zstd data is broken");

/// How many bytes are decompressed at a time. It may be one block more, which is up to 128 KiB.
const STEP_BYTES: usize = 1024 * 1024;

/// Compresses at about zstd's level 1, the only one that the encoder has.
pub(super) fn compress(records: &[u8]) -> Vec<u8> {
    compress_to_vec(records, CompressionLevel::Fastest)
}

pub(super) fn decompress(mut bytes: &[u8]) -> Result<Vec<u8>, BatchError> {
    // The decoder does not allocate the window size in the frame's header, and refuses one above
    // 128 MiB, zstd's own limit. The output is taken in steps, so that the decoder itself has at
    // most one window in memory.
    let mut decoder = FrameDecoder::new();
    decoder.init(&mut bytes).map_err(|_| BROKEN)?;
    let mut records = Vec::new();
    for _ in 0..=DECOMPRESSED_BYTES_MAX / STEP_BYTES {
        let step = BlockDecodingStrategy::UptoBytes(STEP_BYTES);
        let finished = decoder
            .decode_blocks(&mut bytes, step)
            .map_err(|_| BROKEN)?;
        records.extend(decoder.collect().unwrap_or_default());
        if records.len() > DECOMPRESSED_BYTES_MAX {
            break;
        }
        if finished {
            return if bytes.is_empty() {
                Ok(records)
            } else {
                Err(BROKEN)
            };
        }
    }
    Err(super::TOO_LARGE)
}
