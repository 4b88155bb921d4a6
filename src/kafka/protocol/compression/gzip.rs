//! gzip (RFC 1952).

use std::io::Write;

use flate2::bufread::GzDecoder;
use flate2::write::GzEncoder;

use crate::batch::BatchError;

pub(super) fn compress(records: &[u8]) -> Result<Vec<u8>, BatchError> {
    let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::default());
    let written = encoder.write_all(records).and_then(|()| encoder.finish());
    written.map_err(|_| BatchError::Records("gzip refused the records"))
}

pub(super) fn decompress(bytes: &[u8]) -> Result<Vec<u8>, BatchError> {
    super::read_bounded(
        &mut GzDecoder::new(bytes),
        BatchError::Records("the gzip data is broken"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEADER_CRC: u8 = 2;

    #[test]
    fn optional_fields_are_skipped() {
        let records = b"some records, some records";
        let builder = flate2::GzBuilder::new()
            .extra([1, 0, 2])
            .filename("a")
            .comment("b");
        let mut encoder = builder.write(Vec::new(), flate2::Compression::default());
        encoder.write_all(records).unwrap();
        let mut bytes = encoder.finish().unwrap();
        assert_eq!(decompress(&bytes).unwrap(), records);

        // Add the header's checksum, which follows the comment.
        let header_bytes = 10 + 2 + 3 + 2 + 2;
        bytes[3] |= HEADER_CRC;
        let mut crc = flate2::Crc::new();
        crc.update(&bytes[..header_bytes]);
        let crc = (crc.sum() as u16).to_le_bytes();
        bytes.splice(header_bytes..header_bytes, crc);
        assert_eq!(decompress(&bytes).unwrap(), records);
        bytes[header_bytes] ^= 1;
        assert!(
            decompress(&bytes).is_err(),
            "the header's checksum is wrong"
        );
    }

    #[test]
    fn other_implementations_read_what_is_written() {
        let records = b"some records, some records";
        let bytes = compress(records).unwrap();
        let mut read = Vec::new();
        std::io::Read::read_to_end(&mut flate2::read::GzDecoder::new(&bytes[..]), &mut read)
            .unwrap();
        assert_eq!(read, records);
        for end in 0..bytes.len() {
            assert!(
                decompress(&bytes[..end]).is_err(),
                "cut short to {end} bytes"
            );
        }
    }
}
