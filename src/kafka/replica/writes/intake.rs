//! Validates the batches of a Produce (Kafka's `LogValidator`), and recompresses them if their
//! topics ask for another codec. This changes no log, so it may take several turns (`pacing`).
//! `produce` then appends all batches of the request in one turn.

use bytes::Bytes;

use tabmq_base::config::{BATCH_BYTES_MAX, TopicConfig};
use tabmq_base::types::{Compression, LogId, Offset};
use tabmq_effects::{Call, ReplyToken, Turn};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::batch::{self, BatchError, BatchHeader};
use tabmq_protocol::compression::Meter;
use tabmq_protocol::messages::ProduceRequest;
use tabmq_protocol::records::{CheckedRecords, check_records as check_batch_records, recompress};

use super::record_errors::{self, Refusal};
use super::transactions::Verified;
use crate::state::directory::is_internal;
use crate::state::partition::Partition;
use crate::state::replicas::Replicas;

/// The first version whose batches may be compressed with zstd.
const ZSTD_VERSION: i16 = 7;
/// The first version with topic ids.
const TOPIC_ID_VERSION: i16 = 13;
/// The most bytes to which the topics' codecs may expand the batches of one request.
const STORED_BYTES_MAX: usize = 2 * BATCH_BYTES_MAX;
/// After this many invalid records, a response lists only the first one of each batch.
const RECORD_ERRORS_MAX: usize = 10_000;

/// A batch that has passed validation, and may be appended.
#[derive(Debug, Clone)]
pub(crate) struct CheckedBatch {
    pub(crate) log: LogId,
    pub(crate) records: CheckedRecords,
    /// The batch to store, if it differs from the received one.
    pub(crate) stored: Option<Bytes>,
}

/// A Produce whose batches are being checked.
#[derive(Debug, Clone)]
pub(crate) struct ProduceValidation {
    pub(crate) token: ReplyToken,
    pub(crate) version: i16,
    pub(crate) request: ProduceRequest,
    pub(crate) verified: Verified,
    /// The results so far, in the order of the request.
    pub(crate) batches: Vec<Result<CheckedBatch, Refusal>>,
    /// The partition and the records of each batch of the request.
    received: Vec<Result<(LogId, Bytes), ErrorCode>>,
    stored_bytes: usize,
    record_errors: usize,
}

impl ProduceValidation {
    pub(crate) fn new(
        replicas: &Replicas,
        call: &Call<'_>,
        mut request: ProduceRequest,
        verified: Verified,
    ) -> Self {
        let &Call { token, version, .. } = call;

        let mut received = Vec::new();
        for topic in &mut request.topic_data {
            for data in &mut topic.partition_data {
                let found = match request.acks {
                    -1..=1 => replicas.directory.resolve(
                        by_id(version),
                        &topic.name,
                        topic.topic_id,
                        data.index,
                    ),
                    _ => Err(ErrorCode::InvalidRequiredAcks),
                };
                received.push(found.map(|(log, _)| (log, data.records.take().unwrap_or_default())));
            }
        }

        Self {
            token,
            version,
            request,
            verified,
            batches: Vec::new(),
            received,
            stored_bytes: 0,
            record_errors: 0,
        }
    }

    /// The partitions of the request.
    pub(crate) fn logs(&self) -> impl Iterator<Item = LogId> {
        self.received.iter().flatten().map(|(log, _)| *log)
    }

    /// Checks batches until `budget`, in bytes of work, is used up. True if all are checked.
    pub(crate) fn check(
        &mut self,
        replicas: &Replicas,
        turn: &Turn<'_>,
        budget: &mut usize,
    ) -> bool {
        while let Some(received) = self.received.get(self.batches.len()).cloned() {
            if *budget == 0 {
                return false;
            }

            let meter = Meter::start();
            let bytes = received.as_ref().map_or(0, |(_, records)| records.len());
            let batch = received
                .map_err(Refusal::from)
                .and_then(|(log, records)| self.check_one(replicas, turn, log, records));

            self.record_errors += batch
                .as_ref()
                .err()
                .map_or(0, |refusal| refusal.records.len());
            self.batches.push(batch);
            *budget = budget.saturating_sub(bytes.saturating_add(meter.work()));
        }
        true
    }

    /// Validates the batch for one partition.
    fn check_one(
        &mut self,
        replicas: &Replicas,
        turn: &Turn<'_>,
        log: LogId,
        records: Bytes,
    ) -> Result<CheckedBatch, Refusal> {
        let partition = replicas.partitions.get(&log);
        let log_start = partition.map(|partition| partition.log.log_start_offset());
        let refused = |refusal: Refusal| refusal.with_log_start(log_start);

        let records = with_create_time(partition, records);
        let header = only_batch(&records, self.version)?;
        let records = check_records(&header, &records, self.version).map_err(refused)?;

        if replicas.directory.topic_of(log).is_some_and(is_internal) {
            let message = "Cannot append to an internal topic.".to_owned();
            return Err(Refusal::new(ErrorCode::InvalidTopicException, message));
        }
        let partition = partition.ok_or(ErrorCode::NotLeaderOrFollower)?;
        let listed_max = RECORD_ERRORS_MAX.saturating_sub(self.record_errors);
        record_errors::check(&records, partition, turn, listed_max).map_err(refused)?;

        let stored = as_stored(&partition.config, &records)
            .map_err(|error| refused(batch_refusal(error)))?;
        if let Some(size) = stored.as_ref().map(Bytes::len) {
            if size > partition.config.max_message_bytes {
                return Err(too_large(size, partition.config.max_message_bytes));
            }
            if self.stored_bytes + size > STORED_BYTES_MAX {
                let message = format!(
                    "In their topics' codecs the request's batches have more than {STORED_BYTES_MAX} bytes."
                );
                return Err(Refusal::new(ErrorCode::MessageTooLarge, message));
            }
            self.stored_bytes += size;
        }

        Ok(CheckedBatch {
            log,
            records,
            stored,
        })
    }
}

/// True if requests of this version name topics by id.
pub(crate) fn by_id(version: i16) -> bool {
    version >= TOPIC_ID_VERSION
}

/// The refusal of a batch of `size` bytes, where its topic takes `max`.
pub(crate) fn too_large(size: usize, max: usize) -> Refusal {
    let limit = if max < BATCH_BYTES_MAX {
        "max.message.bytes"
    } else {
        "the limit for any batch"
    };
    Refusal::new(
        ErrorCode::MessageTooLarge,
        format!("The record batch has {size} bytes; {limit} is {max}."),
    )
}

/// Clears the flag "log append time" that a producer has set in its batch. As in Kafka the flag is
/// an error only if the topic uses log append time, or if the records have no timestamps.
fn with_create_time(partition: Option<&Partition>, records: Bytes) -> Bytes {
    let keeps_time = partition.is_some_and(|found| !found.config.log_append_time);
    let claims_append_time =
        |header: &BatchHeader| header.is_log_append_time() && header.max_timestamp >= 0;
    if !keeps_time || !BatchHeader::parse(&records).is_ok_and(|header| claims_append_time(&header))
    {
        return records;
    }

    match batch::validate_stored(&records) {
        Ok(_) => {
            let mut copy = records.to_vec();
            batch::set_create_time(&mut copy);
            copy.into()
        }
        // The later checks refuse the batch and name the error.
        Err(_) => records,
    }
}

/// The batch to store, if it differs from the received one: with the topic's codec, and with the
/// correct maximum timestamp (which Kafka, too, corrects silently).
fn as_stored(config: &TopicConfig, checked: &CheckedRecords) -> Result<Option<Bytes>, BatchError> {
    let batch = checked.batch();
    let header = &checked.header;
    let recompressed = match config.compression {
        // A batch that is too large before recompression is left to the log, which refuses it:
        // Kafka checks the size before and after.
        Some(codec)
            if header.compression() != Some(codec) && batch.len() <= config.max_message_bytes =>
        {
            Some(recompress(batch, codec)?)
        }
        _ => None,
    };

    if header.max_timestamp == checked.max_timestamp {
        return Ok(recompressed);
    }
    let mut corrected = recompressed.as_ref().unwrap_or(batch).to_vec();
    batch::set_max_timestamp(&mut corrected, checked.max_timestamp);
    Ok(Some(corrected.into()))
}

/// The header of the one batch, of magic 2, that a request must have for each partition, as Kafka's
/// `ProduceRequest` demands.
fn only_batch(records: &Bytes, version: i16) -> Result<BatchHeader, Refusal> {
    let not_one_batch = || {
        let message =
            format!("Produce requests with version {version} must have exactly one record batch.");
        Refusal::new(ErrorCode::InvalidRecord, message)
    };
    if records.is_empty() {
        return Err(not_one_batch());
    }

    let mut batches = batch::batches(records);
    let header: BatchHeader = match batches.next() {
        Some(Ok((header, _))) => header,
        // Kafka does not count a batch that claims more bytes than there are.
        Some(Err(BatchError::CutShort)) if is_incomplete(records) => return Err(not_one_batch()),
        Some(Err(error @ BatchError::Magic(magic))) => {
            let message = format!("Produce requests take record batches of magic 2, not {magic}.");
            return Err(Refusal::new(error.code(), message));
        }
        Some(Err(error)) => return Err(error.code().into()),
        None => return Err(not_one_batch()),
    };

    match batches.next() {
        None => Ok(header),
        Some(Ok(_)) => Err(not_one_batch()),
        Some(Err(error)) => Err(error.code().into()),
    }
}

/// Kafka's checks of a produced batch: base offset 0, the producer's own timestamps, and no control
/// batch. (`UnifiedLog.analyzeAndValidateRecords`, `LogValidator`.)
fn check_records(
    header: &BatchHeader,
    records: &Bytes,
    version: i16,
) -> Result<CheckedRecords, Refusal> {
    let invalid = |message: String| Refusal::new(ErrorCode::InvalidRecord, message);
    if header.is_control() {
        return Err(invalid(
            "Clients are not allowed to write control records.".to_owned(),
        ));
    }
    if header.base_offset != Offset::ZERO {
        return Err(invalid(format!(
            "The batch's base offset is to be 0, it is {}.",
            header.base_offset
        )));
    }
    if header.is_log_append_time() {
        let message = "Producers may not set the timestamp type to LogAppendTime.".to_owned();
        return Err(Refusal::new(ErrorCode::InvalidTimestamp, message));
    }
    if version < ZSTD_VERSION && header.compression() == Some(Compression::Zstd) {
        return Err(Refusal::new(
            ErrorCode::UnsupportedCompressionType,
            format!("zstd needs Produce {ZSTD_VERSION} or later, this is version {version}."),
        ));
    }

    check_batch_records(records).map_err(batch_refusal)
}

fn batch_refusal(error: BatchError) -> Refusal {
    match error {
        BatchError::Records(_) => Refusal::new(ErrorCode::InvalidRecord, format!("{error}.")),
        // An error in the batch as a whole is found again by the log, which names it.
        _ => error.code().into(),
    }
}

/// True if the batch claims more bytes than there are.
fn is_incomplete(records: &[u8]) -> bool {
    // A batch begins with its base offset (8 bytes) and the length of the rest (4 bytes).
    let length = records
        .get(8..12)
        .and_then(|bytes| bytes.try_into().ok())
        .map(i32::from_be_bytes);
    length.is_none_or(|length| i64::from(length) + 12 > records.len() as i64)
}
