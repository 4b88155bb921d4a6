//! gzip (RFC 1952):
//!
//! ```text
//!  0  magic     0x1f 0x8b
//!  2  method    8, deflate
//!  3  flags     which of the optional fields there are
//!  4  time, level, operating system: 6 bytes
//! 10  optional  extra field, file name, comment, checksum of the header
//!     records   deflated
//!     crc       u32, CRC-32 of the records
//!     length    u32, of the records
//! ```
//!
//! Numbers are little-endian.

use std::io::Write;

use flate2::bufread::DeflateDecoder;
use flate2::write::DeflateEncoder;

use crate::batch::BatchError;
use crate::checksum::crc32;

const BROKEN: BatchError = BatchError::Records("the gzip data is broken");
/// No optional fields, no time, an unknown operating system.
const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255];
const HEADER_CRC: u8 = 2;
const EXTRA: u8 = 4;
const NAME: u8 = 8;
const COMMENT: u8 = 16;

pub(super) fn compress(records: &[u8]) -> Result<Vec<u8>, BatchError> {
    let mut encoder = DeflateEncoder::new(HEADER.to_vec(), flate2::Compression::default());
    let written = encoder.write_all(records).and_then(|()| encoder.finish());
    let mut bytes = written.map_err(|_| BatchError::Records("gzip refused the records"))?;
    bytes.extend_from_slice(&trailer(records));
    Ok(bytes)
}

pub(super) fn decompress(bytes: &[u8]) -> Result<Vec<u8>, BatchError> {
    let mut decoder = DeflateDecoder::new(after_header(bytes).ok_or(BROKEN)?);
    // If the data is cut short, this is no error, but then the trailer is missing.
    let records = super::read_bounded(&mut decoder, BROKEN)?;
    if decoder.get_ref().starts_with(&trailer(&records)) { Ok(records) } else { Err(BROKEN) }
}

fn trailer(records: &[u8]) -> [u8; 8] {
    (u64::from(crc32(records)) | (records.len() as u64) << 32).to_le_bytes()
}

fn after_header(bytes: &[u8]) -> Option<&[u8]> {
    let (&[0x1f, 0x8b, 8, flags, ..], mut rest) = bytes.split_first_chunk::<{ HEADER.len() }>()? else {
        return None;
    };
    if flags & EXTRA != 0 {
        let (length, after) = rest.split_first_chunk()?;
        rest = after.get(usize::from(u16::from_le_bytes(*length))..)?;
    }
    for text in [NAME, COMMENT] {
        if flags & text != 0 {
            let end = rest.iter().position(|byte| *byte == 0)?;
            rest = rest.get(end + 1..)?;
        }
    }
    if flags & HEADER_CRC != 0 {
        let header = bytes.get(..bytes.len() - rest.len())?;
        rest = rest.strip_prefix(&(crc32(header) as u16).to_le_bytes())?;
    }
    // The higher flags are reserved.
    (flags < 2 * COMMENT).then_some(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn optional_fields_are_skipped() {
        let records = b"some records, some records";
        let builder = flate2::GzBuilder::new().extra([1, 0, 2]).filename("a").comment("b");
        let mut encoder = builder.write(Vec::new(), flate2::Compression::default());
        encoder.write_all(records).unwrap();
        let mut bytes = encoder.finish().unwrap();
        assert_eq!(decompress(&bytes).unwrap(), records);

        // Add the header's checksum, which follows the comment.
        let header_bytes = 10 + 2 + 3 + 2 + 2;
        bytes[3] |= HEADER_CRC;
        let crc = (crc32(&bytes[..header_bytes]) as u16).to_le_bytes();
        bytes.splice(header_bytes..header_bytes, crc);
        assert_eq!(decompress(&bytes).unwrap(), records);
        bytes[header_bytes] ^= 1;
        assert!(decompress(&bytes).is_err(), "the header's checksum is wrong");
    }

    #[test]
    fn other_implementations_read_what_is_written() {
        let records = b"some records, some records";
        let bytes = compress(records).unwrap();
        let mut read = Vec::new();
        std::io::Read::read_to_end(&mut flate2::read::GzDecoder::new(&bytes[..]), &mut read).unwrap();
        assert_eq!(read, records);
        for end in 0..bytes.len() {
            assert!(decompress(&bytes[..end]).is_err(), "cut short to {end} bytes");
        }
    }
}
