//! Checks each produced record against its topic: a compacted topic requires a key, and the
//! timestamp must be neither too old nor too far ahead. The response names the records that fail
//! (KIP-467), so that a client can tell them from the others.

use tabmq_base::types::Offset;
use tabmq_effects::Turn;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::records::{CheckedRecords, Record, decode_records};

use crate::state::partition::Partition;

/// Timestamp of a record that has none.
const NO_TIMESTAMP: i64 = -1;
/// Maximum number of errors in the message for the batch as a whole.
const SHOWN_MAX: usize = 3;

/// Why the records of a partition were refused.
#[derive(Debug, Clone)]
pub(crate) struct Refusal {
    pub(crate) code: ErrorCode,
    pub(crate) message: Option<String>,
    /// The invalid records: index in the batch, and message (KIP-467). Empty if the batch as a
    /// whole is invalid.
    pub(crate) records: Vec<(i32, String)>,
    /// The log start offset in the response; `None` for -1.
    pub(crate) log_start: Option<Offset>,
}

impl Refusal {
    /// Refuses the batch as a whole.
    pub(crate) fn new(code: ErrorCode, message: String) -> Self {
        Refusal {
            message: Some(message),
            ..code.into()
        }
    }

    /// Adds the log start offset if the records or their producer are invalid. Kafka's responses
    /// have it only with these errors (`ReplicaManager.appendToLocalLog`).
    pub(crate) fn with_log_start(self, log_start: Option<Offset>) -> Refusal {
        let reports_log_start = matches!(
            self.code,
            ErrorCode::InvalidRecord
                | ErrorCode::InvalidTimestamp
                | ErrorCode::OutOfOrderSequenceNumber
                | ErrorCode::InvalidProducerEpoch
        );
        Refusal {
            log_start: log_start.filter(|_| reports_log_start),
            ..self
        }
    }
}

impl From<ErrorCode> for Refusal {
    fn from(code: ErrorCode) -> Self {
        Refusal {
            code,
            message: None,
            records: Vec::new(),
            log_start: None,
        }
    }
}

/// Refuses a batch with records that violate the configs of the partition's topic. Lists up to
/// `listed_max` of them.
pub(crate) fn check(
    checked: &CheckedRecords,
    partition: &Partition,
    turn: &Turn<'_>,
    listed_max: usize,
) -> Result<(), Refusal> {
    let config = &partition.config;
    let (oldest, newest) = match config.log_append_time {
        true => (i64::MIN, i64::MAX),
        false => (
            turn.date()
                .as_timestamp()
                .saturating_sub(config.timestamp_before_max_ms),
            turn.latest_date()
                .as_timestamp()
                .saturating_add(config.timestamp_after_max_ms),
        ),
    };

    // Most batches pass, and are not decoded again.
    let has_required_keys = checked.all_keyed || !config.compact;
    if has_required_keys && checked.min_timestamp >= oldest && checked.max_timestamp <= newest {
        return Ok(());
    }

    let lacks_key = |record: &Record| config.compact && record.key.is_none();
    let is_out_of_range = |record: &Record| {
        record.timestamp != NO_TIMESTAMP && !(oldest..=newest).contains(&record.timestamp)
    };
    let error_of = |record: &Record| match lacks_key(record) {
        true => {
            let of = format!("{}-{}", partition.tp.topic, partition.tp.partition);
            format!("Compacted topic cannot accept message without key in topic partition {of}")
        }
        false => format!(
            "Timestamp {} of message with offset {} is out of range. The timestamp should be within \
             [{oldest}, {newest}]",
            record.timestamp, record.offset
        ),
    };

    let records = decode_records(checked.batch()).map_err(|error| Refusal::from(error.code()))?;
    let invalid = || {
        records
            .iter()
            .zip(0..)
            .filter(|(record, _)| lacks_key(record) || is_out_of_range(record))
    };
    let has_bad_timestamp = invalid().any(|(record, _)| !lacks_key(record));
    let errors: Vec<(i32, String)> = invalid()
        .take(listed_max.max(1))
        .map(|(record, at)| (at, error_of(record)))
        .collect();
    if errors.is_empty() {
        return Ok(());
    }

    let (code, message) = match has_bad_timestamp {
        true => (
            ErrorCode::InvalidTimestamp,
            "One or more records have been rejected due to invalid timestamp".to_owned(),
        ),
        false => {
            let shown = errors
                .iter()
                .take(SHOWN_MAX)
                .map(|(at, error)| format!("RecordError(batchIndex={at}, message='{error}')"));
            let shown = shown.collect::<Vec<_>>().join(", ");
            let message = format!(
                "One or more records have been rejected due to {} record errors in total, and only showing the first \
                 three errors at most: [{shown}]",
                invalid().count()
            );
            (ErrorCode::InvalidRecord, message)
        }
    };
    Err(Refusal {
        records: errors,
        ..Refusal::new(code, message)
    })
}
