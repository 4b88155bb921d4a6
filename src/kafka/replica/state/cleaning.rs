//! The cleaning (compaction) of one log, and the events about its progress.

use tabmq_base::config::{BrokerConfig, TopicConfig};
use tabmq_base::event::ClusterEvent;
use tabmq_base::time::Instant;
use tabmq_base::types::{Offset, TopicPartition};
use tabmq_effects::Effects;
use tabmq_log::{DirtyRatio, PartitionLog};

/// An event is emitted each time the cleaning advances by this much, in thousandths.
const REPORT_STEP_PERMILLE: u32 = 50;
/// The upper limit for `log.cleaner.dedupe.buffer.size`. Configs written for Kafka ask for more
/// memory than a broker here should use.
const KEYS_BYTES_MAX: i64 = 64 << 20;

/// The most bytes of keys that a cleaning holds.
pub(crate) fn keys_budget(config: &BrokerConfig) -> usize {
    config
        .log_cleaner_dedupe_buffer_size()
        .min(KEYS_BYTES_MAX)
        .unsigned_abs() as usize
}

/// The cleaning of a log, from its start until the event about its end; `None` otherwise.
#[derive(Debug, Clone, Default)]
pub(crate) struct Cleaning(Option<CleaningState>);

/// A cleaning in progress.
#[derive(Debug, Clone, Copy)]
struct CleaningState {
    /// How dirty the log was at the start.
    dirty_ratio: DirtyRatio,
    /// The progress in the last event, in thousandths.
    reported: Option<u32>,
}

/// True if a log that is this dirty should be cleaned.
pub(crate) fn is_worth_cleaning(dirty_ratio: DirtyRatio, config: &TopicConfig) -> bool {
    dirty_ratio.permille > config.min_cleanable_dirty_permille || dirty_ratio.overdue
}

impl Cleaning {
    /// Begins to clean `log`. `budget`: maximum size of the map of its keys, in bytes.
    pub(crate) fn begin(
        &mut self,
        date: Instant,
        log: &mut PartitionLog,
        high_watermark: Offset,
        budget: usize,
        dirty_ratio: DirtyRatio,
    ) {
        log.begin_cleaning(date, high_watermark, budget);
        self.0 = log.is_cleaning().then_some(CleaningState {
            dirty_ratio,
            reported: None,
        });
    }

    /// Follows a cleaning that was begun for lack of space, however clean the log is.
    pub(crate) fn follow(&mut self, log: &PartitionLog) {
        let dirty_ratio = DirtyRatio {
            permille: 1000,
            overdue: true,
        };
        self.0 = log.is_cleaning().then_some(CleaningState {
            dirty_ratio,
            reported: None,
        });
    }

    /// Aborts the cleaning if the topic's new configs don't call for it, as Kafka does when
    /// `cleanup.policy` changes.
    pub(crate) fn reconsider(
        &mut self,
        tp: &TopicPartition,
        log: &mut PartitionLog,
        config: &TopicConfig,
        fx: &mut Effects,
    ) {
        let Some(CleaningState {
            mut dirty_ratio, ..
        }) = self.0
        else {
            return;
        };
        dirty_ratio.overdue &= log
            .config()
            .compaction
            .is_some_and(|rules| rules.max_lag.is_some());
        if log.config().compaction.is_none() || !is_worth_cleaning(dirty_ratio, config) {
            log.abort_cleaning();
            self.report_progress(tp, log, fx);
        }
    }

    /// Emits an event if the cleaning has advanced. Returns true if it has finished; a cleaning
    /// that was stopped early does not count.
    pub(crate) fn report_progress(
        &mut self,
        tp: &TopicPartition,
        log: &mut PartitionLog,
        fx: &mut Effects,
    ) -> bool {
        let Some(cleaning) = &mut self.0 else {
            return false;
        };

        let TopicPartition { topic, partition } = tp.clone();
        if let Some(progress) = log.cleaning_progress() {
            if cleaning
                .reported
                .is_none_or(|reported| progress.permille >= reported + REPORT_STEP_PERMILLE)
            {
                cleaning.reported = Some(progress.permille);
                let permille = progress.permille;
                let to = progress.to;
                fx.event(ClusterEvent::LogCompacting {
                    topic,
                    partition,
                    permille,
                    to,
                });
            }
            return false;
        }

        self.0 = None;
        let Some(cleaned) = log.take_cleaned() else {
            fx.event(ClusterEvent::LogCompactionStopped {
                topic,
                partition,
                to: log.first_dirty(),
            });
            return false;
        };
        fx.event(ClusterEvent::LogCompacted {
            topic,
            partition,
            from: cleaned.from,
            to: cleaned.to,
            bytes_before: cleaned.bytes_before,
            bytes_after: cleaned.bytes_after,
            records_removed: cleaned.records_removed,
        });
        true
    }
}
