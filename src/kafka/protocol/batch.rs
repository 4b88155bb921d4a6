//! The record batch of magic 2, as bytes: its header, its validation, and the few fields a broker
//! may set.
//!
//! ```text
//!  0  base offset             i64   set by the leader
//!  8  batch length            i32   bytes after this field
//! 12  partition leader epoch  i32   set by the leader
//! 16  magic                   i8    2
//! 17  CRC-32C                 u32   of all bytes from 21 on
//! 21  attributes              i16   bits 0-2 compression, 3 timestamp type, 4 transactional, 5 control, 6 delete horizon
//! 23  last offset delta       i32
//! 27  base timestamp          i64   with bit 6: from when on tombstones may go (KIP-534)
//! 35  max timestamp           i64
//! 43  producer id             i64   -1 without
//! 51  producer epoch          i16
//! 53  base sequence           i32
//! 57  record count            i32
//! 61  records
//! ```
//!
//! The CRC leaves out the base offset and the leader epoch, so that a leader sets both without
//! touching it.

use std::ops::Range;

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::types::{Compression, LeaderEpoch, Offset, ProducerEpoch, ProducerId};

use super::ErrorCode;
use super::checksum::crc32c;

/// Bytes before the first record.
pub const BATCH_HEADER_BYTES: usize = 61;
/// The position of the magic, which is the same in older messages.
pub const MAGIC_AT: usize = 16;
/// The position after the length field. The batch length counts the bytes from here on.
const LENGTH_STARTS: usize = 12;
/// The position of the first byte that the checksum covers.
const CRC_STARTS: usize = 21;

/// The attribute of batches of transactions, in the second byte of the attributes.
const TRANSACTIONAL: u8 = 0x10;
/// The attribute that makes the base timestamp a delete horizon.
pub(super) const DELETE_HORIZON: i16 = 0x40;

/// Why a batch is invalid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BatchError {
    /// The batch is shorter than its length field says, or shorter than a header.
    CutShort,
    /// There are bytes after the only batch.
    TrailingBytes,
    /// The batch does not have magic 2.
    Magic(i8),
    /// The checksum is wrong: the bytes have changed.
    Crc {
        /// The checksum in the header.
        stored: u32,
        /// The checksum of the bytes.
        computed: u32,
    },
    /// Two fields contradict each other.
    Inconsistent(&'static str),
    /// The records are malformed, or larger than the limit when decompressed.
    Records(&'static str),
}

impl BatchError {
    /// Kafka's error code (`ByteBufferLogInputStream`, `ProduceRequest.validateRecords`,
    /// `LogValidator`).
    pub fn code(&self) -> ErrorCode {
        match self {
            // A magic that Kafka never had means corruption, not an old client.
            BatchError::Magic(magic) if !(0..=1).contains(magic) => ErrorCode::CorruptMessage,
            BatchError::Magic(_)
            | BatchError::Inconsistent(_)
            | BatchError::Records(_)
            | BatchError::TrailingBytes => ErrorCode::InvalidRecord,
            BatchError::CutShort | BatchError::Crc { .. } => ErrorCode::CorruptMessage,
        }
    }
}

impl BatchError {
    /// This error as a code with its parameters and an English message.
    pub fn coded(&self) -> Coded {
        match self {
            BatchError::CutShort => coded!("batchShort", "the batch is cut short"),
            BatchError::TrailingBytes => coded!("batchTrailing", "bytes follow the batch"),
            BatchError::Magic(magic) => {
                coded!("batchMagic", "magic {magic} is not served, only 2", magic)
            }
            BatchError::Crc { stored, computed } => {
                let stored = format!("{stored:08x}");
                let computed = format!("{computed:08x}");
                coded!(
                    "batchCrc",
                    "the checksum is {stored}, the bytes give {computed}",
                    stored,
                    computed
                )
            }
            BatchError::Inconsistent(what) | BatchError::Records(what) => {
                coded!("batchMalformed", "{detail}", detail = what)
            }
        }
    }
}

impl std::fmt::Display for BatchError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.coded().text)
    }
}

/// A batch's header.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BatchHeader {
    /// Offset of the first record.
    pub base_offset: Offset,
    /// Bytes after the length field.
    pub batch_length: i32,
    /// The epoch of the leader that appended the batch; -1 before that.
    pub partition_leader_epoch: LeaderEpoch,
    /// CRC-32C of the bytes from the attributes on.
    pub crc: u32,
    /// The bits in the table above.
    pub attributes: i16,
    /// The last record's offset minus the base offset.
    pub last_offset_delta: i32,
    /// The first record's timestamp, ms since the Unix epoch.
    pub base_timestamp: i64,
    /// The largest timestamp of the records, ms since the Unix epoch.
    pub max_timestamp: i64,
    /// The idempotent producer, if any.
    pub producer_id: Option<ProducerId>,
    /// Its epoch.
    pub producer_epoch: ProducerEpoch,
    /// The sequence number of the first record; -1 without a producer id.
    pub base_sequence: i32,
    /// The number of records.
    pub record_count: i32,
}

impl BatchHeader {
    /// Reads the header. Checks only the magic and the length.
    pub fn parse(bytes: &[u8]) -> Result<BatchHeader, BatchError> {
        // A message of an older magic may be shorter than a header.
        if let Some(magic) = bytes.get(MAGIC_AT).filter(|magic| **magic != 2) {
            return Err(BatchError::Magic(*magic as i8));
        }
        let header: &[u8; BATCH_HEADER_BYTES] = bytes.first_chunk().ok_or(BatchError::CutShort)?;
        let batch_length = i32_at(header, 8);
        if batch_length < (BATCH_HEADER_BYTES - LENGTH_STARTS) as i32 {
            return Err(BatchError::CutShort);
        }
        let producer_id = i64_at(header, 43);
        Ok(BatchHeader {
            base_offset: Offset(i64_at(header, 0)),
            batch_length,
            partition_leader_epoch: LeaderEpoch(i32_at(header, 12)),
            crc: i32_at(header, 17) as u32,
            attributes: i16_at(header, 21),
            last_offset_delta: i32_at(header, 23),
            base_timestamp: i64_at(header, 27),
            max_timestamp: i64_at(header, 35),
            producer_id: (producer_id >= 0).then_some(ProducerId(producer_id)),
            producer_epoch: ProducerEpoch(i16_at(header, 51)),
            base_sequence: i32_at(header, 53),
            record_count: i32_at(header, 57),
        })
    }

    /// Offset of the last record. Does not overflow, whatever the base offset is.
    pub fn last_offset(&self) -> Offset {
        Offset(
            self.base_offset
                .0
                .saturating_add(i64::from(self.last_offset_delta)),
        )
    }

    /// The offset after the last record.
    pub fn next_offset(&self) -> Offset {
        Offset(self.last_offset().0.saturating_add(1))
    }

    /// The whole batch in bytes, header included.
    pub fn size_in_bytes(&self) -> usize {
        LENGTH_STARTS + self.batch_length as usize
    }

    /// The codec; `None` if it is unknown.
    pub fn compression(&self) -> Option<Compression> {
        Compression::from_bits(self.attributes)
    }

    /// True if the broker has set the timestamps (LogAppendTime).
    pub fn is_log_append_time(&self) -> bool {
        self.attributes & 0x08 != 0
    }

    /// The time from which compaction may remove the batch's tombstones, ms. The first compaction
    /// that finds them sets it (KIP-534).
    pub fn delete_horizon(&self) -> Option<i64> {
        (self.attributes & DELETE_HORIZON != 0).then_some(self.base_timestamp)
    }

    /// True for a batch of a transaction.
    pub fn is_transactional(&self) -> bool {
        self.attributes & i16::from(TRANSACTIONAL) != 0
    }

    /// True for a control batch, such as a transaction marker or a leader change.
    pub fn is_control(&self) -> bool {
        self.attributes & 0x20 != 0
    }

    /// The sequence number of the last record, which wraps from `i32::MAX` to 0.
    pub fn last_sequence(&self) -> i32 {
        sequence_after(self.base_sequence, self.last_offset_delta)
    }
}

/// `sequence` plus `count`; 0 follows `i32::MAX`.
pub fn sequence_after(sequence: i32, count: i32) -> i32 {
    let sum = i64::from(sequence) + i64::from(count);
    if sum > i64::from(i32::MAX) {
        (sum - i64::from(i32::MAX) - 1) as i32
    } else {
        sum as i32
    }
}

/// The batches in `bytes`, each with its byte range. Ends with an error at an incomplete or invalid
/// batch.
pub fn batches(
    bytes: &[u8],
) -> impl Iterator<Item = Result<(BatchHeader, Range<usize>), BatchError>> + '_ {
    let mut at = 0;
    std::iter::from_fn(move || {
        let rest = bytes.get(at..).filter(|rest| !rest.is_empty())?;
        let parsed = BatchHeader::parse(rest).and_then(|header| {
            let size = header.size_in_bytes();
            if size > rest.len() {
                Err(BatchError::CutShort)
            } else {
                Ok((header, at..at + size))
            }
        });
        at = parsed.as_ref().map_or(bytes.len(), |(_, range)| range.end);
        Some(parsed)
    })
}

/// Checks one whole batch as a leader must before it appends it: like `validate_stored`, but every
/// offset must have a record.
pub fn validate_batch(bytes: &[u8]) -> Result<BatchHeader, BatchError> {
    let header = validate_stored(bytes)?;
    if header.record_count <= 0 || header.last_offset_delta != header.record_count - 1 {
        return Err(BatchError::Inconsistent(
            "the record count does not fit the last offset delta",
        ));
    }
    if header.delete_horizon().is_some() {
        return Err(BatchError::Inconsistent(
            "a delete horizon, which only compaction sets",
        ));
    }
    Ok(header)
}

/// Checks one whole batch of a log. Some or all of its records may be missing after compaction.
pub fn validate_stored(bytes: &[u8]) -> Result<BatchHeader, BatchError> {
    let header = BatchHeader::parse(bytes)?;
    let size = header.size_in_bytes();
    if size > bytes.len() {
        return Err(BatchError::CutShort);
    }
    if size < bytes.len() {
        return Err(BatchError::TrailingBytes);
    }

    let computed = crc32c(bytes.get(CRC_STARTS..).unwrap_or_default());
    if computed != header.crc {
        return Err(BatchError::Crc {
            stored: header.crc,
            computed,
        });
    }

    if header.compression().is_none() {
        return Err(BatchError::Inconsistent("the compression codec is unknown"));
    }
    let records_max = i64::from(header.last_offset_delta) + 1;
    if header.last_offset_delta < 0 || !(0..=records_max).contains(&i64::from(header.record_count))
    {
        return Err(BatchError::Inconsistent("more records than offsets"));
    }
    if header.producer_id.is_some() && header.producer_epoch.0 < 0 {
        return Err(BatchError::Inconsistent("a producer id without an epoch"));
    }
    if header.is_transactional() && header.producer_id.is_none() {
        return Err(BatchError::Inconsistent(
            "a transactional batch without a producer id",
        ));
    }
    Ok(header)
}

/// Sets the base offset of a whole batch.
pub fn set_base_offset(batch: &mut [u8], offset: Offset) {
    put(batch, 0, &offset.0.to_be_bytes());
}

/// Sets the leader epoch of a whole batch.
pub fn set_leader_epoch(batch: &mut [u8], epoch: LeaderEpoch) {
    put(batch, 12, &epoch.0.to_be_bytes());
}

/// Sets the timestamp of a whole batch to the broker's time (LogAppendTime), and updates its
/// checksum.
pub fn set_log_append_time(batch: &mut [u8], timestamp: i64) {
    if let Some(low) = batch.get_mut(22) {
        *low |= 0x08;
    }
    put(batch, 35, &timestamp.to_be_bytes());
    renew_crc(batch);
}

/// Gives the records of a whole batch their own timestamps again (CreateTime), and updates its
/// checksum.
pub fn set_create_time(batch: &mut [u8]) {
    if let Some(low) = batch.get_mut(22) {
        *low &= !0x08;
    }
    renew_crc(batch);
}

/// Sets the largest timestamp of a whole batch, and updates its checksum.
pub fn set_max_timestamp(batch: &mut [u8], timestamp: i64) {
    put(batch, 35, &timestamp.to_be_bytes());
    renew_crc(batch);
}

/// Moves all timestamps of a whole batch so that the largest becomes `latest`, and updates its
/// checksum.
pub fn move_timestamps(batch: &mut [u8], header: &BatchHeader, latest: i64) {
    let base = header
        .base_timestamp
        .wrapping_add(latest.wrapping_sub(header.max_timestamp));
    put(batch, 27, &base.to_be_bytes());
    set_max_timestamp(batch, latest);
}

/// Sets codec, length and checksum of a batch whose records were replaced.
pub(super) fn set_compression(batch: &mut [u8], header: &BatchHeader, codec: Compression) {
    put(
        batch,
        8,
        &((batch.len() - LENGTH_STARTS) as i32).to_be_bytes(),
    );
    put(
        batch,
        21,
        &((header.attributes & !7) | codec.bits()).to_be_bytes(),
    );
    renew_crc(batch);
}

/// Sets the producer fields and the transactional flag of a whole batch, and updates its checksum.
pub fn set_producer(
    batch: &mut [u8],
    (id, epoch, base_sequence): (ProducerId, ProducerEpoch, i32),
    transactional: bool,
) {
    if let Some(attributes) = batch.get_mut(22) {
        *attributes = if transactional {
            *attributes | TRANSACTIONAL
        } else {
            *attributes & !TRANSACTIONAL
        };
    }
    put(batch, 43, &id.0.to_be_bytes());
    put(batch, 51, &epoch.0.to_be_bytes());
    put(batch, 53, &base_sequence.to_be_bytes());
    renew_crc(batch);
}

/// Computes and sets the checksum of a whole batch.
pub(super) fn renew_crc(batch: &mut [u8]) {
    let crc = crc32c(batch.get(CRC_STARTS..).unwrap_or_default());
    put(batch, 17, &crc.to_be_bytes());
}

/// Writes a field of a header.
pub(super) fn put(bytes: &mut [u8], at: usize, value: &[u8]) {
    if let Some(field) = bytes.get_mut(at..at + value.len()) {
        field.copy_from_slice(value);
    }
}

fn i16_at(header: &[u8; BATCH_HEADER_BYTES], at: usize) -> i16 {
    i16::from_be_bytes(fixed(header, at))
}

fn i32_at(header: &[u8; BATCH_HEADER_BYTES], at: usize) -> i32 {
    i32::from_be_bytes(fixed(header, at))
}

fn i64_at(header: &[u8; BATCH_HEADER_BYTES], at: usize) -> i64 {
    i64::from_be_bytes(fixed(header, at))
}

fn fixed<const N: usize>(header: &[u8; BATCH_HEADER_BYTES], at: usize) -> [u8; N] {
    std::array::from_fn(|index| header.get(at + index).copied().unwrap_or_default())
}
