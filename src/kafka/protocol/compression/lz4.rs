//! lz4 in the standard frame format. It is written in independent blocks of 64 KiB, as by Kafka's
//! own client, because Kafka's reader (`Lz4BlockInputStream`) refuses blocks that refer to earlier
//! ones. Such blocks can be read here, because other clients write them (aiokafka, for example).

use std::io::{Read, Write};

use lz4_flex::frame::{BlockMode, BlockSize, FrameDecoder, FrameEncoder, FrameInfo};

use crate::batch::BatchError;

const BROKEN: BatchError = BatchError::Records("the lz4 data is broken");
const MAGIC: [u8; 4] = [0x04, 0x22, 0x4d, 0x18];
/// The end mark of a frame.
const END_MARK: [u8; 4] = [0; 4];

pub(super) fn compress(records: &[u8]) -> Result<Vec<u8>, BatchError> {
    let info = FrameInfo::new()
        .block_size(BlockSize::Max64KB)
        .block_mode(BlockMode::Independent);
    let mut encoder = FrameEncoder::with_frame_info(info, Vec::new());
    let refused = BatchError::Records("lz4 refused the records");
    if encoder.write_all(records).is_err() {
        return Err(refused);
    }
    encoder.finish().map_err(|_| refused)
}

pub(super) fn decompress(bytes: &[u8]) -> Result<Vec<u8>, BatchError> {
    // The decoder also accepts an older format, which Kafka does not.
    if !bytes.starts_with(&MAGIC) {
        return Err(BROKEN);
    }
    // If the input ends between two blocks, the decoder accepts it as a whole frame. To notice
    // this, an end mark is added: the decoder reads it only if the frame has none.
    let mut decoder = FrameDecoder::new(bytes.chain(&END_MARK[..]));
    let records = super::read_bounded(&mut decoder, BROKEN)?;
    let (rest, mark) = decoder.get_ref().get_ref();
    if !rest.is_empty() || mark.len() != END_MARK.len() {
        Err(BROKEN)
    } else {
        Ok(records)
    }
}
