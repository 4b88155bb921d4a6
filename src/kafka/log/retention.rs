//! Deletes a log's oldest segments by age and by size (Kafka's `UnifiedLog.deleteOldSegments`).
//! Only whole segments below the high watermark are deleted. An active segment that is too old is
//! closed first.

use super::partition_log::PartitionLog;
use super::segment::Segment;
use tabmq_base::time::Instant;
use tabmq_base::types::Offset;

/// Why segments were deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RetentionReason {
    /// `retention.ms`.
    Time,
    /// `retention.bytes`.
    Size,
}

/// Segments that retention deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Expired {
    /// The log start offset before.
    pub from: Offset,
    /// The log start offset now.
    pub to: Offset,
    /// The bytes deleted.
    pub bytes: u64,
    /// Why the last of them was deleted.
    pub reason: RetentionReason,
}

impl PartitionLog {
    /// Deletes the segments that have expired, below `high_watermark`. `None` if there are none,
    /// and while storage fails or a truncation is in progress: call again later.
    pub fn retain(&mut self, now: Instant, high_watermark: Offset) -> Option<Expired> {
        if !self.config.delete {
            return None;
        }

        let from = self.log_start;
        let bytes_before = self.size_bytes();
        let mut excess = self
            .config
            .retention_bytes
            .map_or(0, |max| bytes_before.saturating_sub(max));

        let mut to = from;
        let mut reason = None;
        for (at, segment) in self.segments.iter().enumerate() {
            let next = self.segments.get(at + 1).map(|next| next.base);
            let end = next.unwrap_or(self.log_end);
            let size = segment.facts.size_bytes;
            if size == 0 {
                // Compaction may have emptied it. It is deleted together with the next segment that
                // expires.
                continue;
            }
            if end > high_watermark {
                break;
            }

            reason = match () {
                () if self.is_expired(segment, now) => Some(RetentionReason::Time),
                // This includes the active segment only with `retention.bytes=0`.
                () if excess >= size => Some(RetentionReason::Size),
                () => break,
            };
            excess = excess.saturating_sub(size);
            to = end;
        }

        let reason = reason.filter(|_| to > from)?;
        if self.delete_before(to, now) != to {
            return None;
        }
        Some(Expired {
            from,
            to,
            bytes: bytes_before - self.size_bytes(),
            reason,
        })
    }

    /// Removes idempotent producers that have not written for `producer.id.expiration.ms` (Kafka's
    /// `removeExpiredProducers`).
    pub fn expire_producers(&mut self, now: Instant) {
        self.producers
            .expire(now.as_timestamp(), self.config.producer_id_expiration);
    }

    fn is_expired(&self, segment: &Segment, now: Instant) -> bool {
        let Some(retention) = self.config.retention else {
            return false;
        };
        // If the batches have no timestamps, the time when the segment was opened counts.
        let newest = segment
            .facts
            .max_timestamp
            .unwrap_or_else(|| segment.created.as_timestamp());
        let age = now.as_timestamp().saturating_sub(newest);
        age > i64::try_from(retention.as_millis()).unwrap_or(i64::MAX)
    }
}
