//! Reads the journal into new queues.
//!
//! A pass must not see a value and miss its tombstone, or an acknowledged message would come back.
//! Compaction removes a tombstone `delete.retention.ms` after the value at the earliest, and each
//! replica compacts by itself. So a pass begins anew when the leader changes. A pass that takes
//! longer than that time counts only if the one before has seen as many records, since then none
//! was removed.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant, Skew};
use tabmq_client::net::{Net, Tag};
use tabmq_client::{EARLIEST, LATEST};
use tabmq_protocol::ApiKey;
use tabmq_queues::{LoadError, Options, Queues};

use super::damage::Reports;
use super::fatal::{FatalError, SALVAGE};
use super::records::{FENCE_KEY, Page, Pages};
use crate::JOURNAL_TOPIC;
use crate::partition::{LeaderAndEpoch, Partition, listed};
use crate::retry::{RequestResult, Retry};

const FETCH_BYTES: i32 = 4 << 20;

/// The state machine that replays the journal at a start.
#[derive(Debug, Clone)]
pub(crate) struct Load {
    options: Options,
    /// `delete.retention.ms`.
    tombstones_kept: Duration,
    /// The offset after the last record to load. If it is not given, the leader is asked with
    /// ListOffsets, which a new leader refuses while its high watermark lags (KIP-207).
    until: Option<i64>,
    /// True if another server may be writing. Then `until` is the high watermark of the last
    /// response.
    is_following: bool,
    term: Option<LeaderAndEpoch>,
    pass: Option<Pass>,
    /// The number of records that the last whole pass has seen at this leader.
    last_count: Option<u64>,
    pages: Pages,
    /// The request for the log's start or for records.
    pub retry: Retry,
}

/// One attempt to read the journal from its beginning.
#[derive(Debug, Clone)]
struct Pass {
    queues: Queues,
    began_at: Instant,
    /// Brokers remove tombstones by the wall clock, so a jump of the date makes a pass a slow one.
    skew: Skew,
    next: i64,
    count: u64,
    start: i64,
    reports: Reports,
    /// The keys of the migrations that have not ended.
    markers: Vec<Bytes>,
}

impl Load {
    /// A load of the records before `until`, or of all that are committed.
    pub(crate) fn new(
        options: Options,
        tombstones_kept: Duration,
        until: Option<i64>,
        pages: Pages,
    ) -> Self {
        let retry = Retry::default();
        Self {
            options,
            tombstones_kept,
            until,
            is_following: false,
            term: None,
            pass: None,
            last_count: None,
            pages,
            retry,
        }
    }

    /// A load beside a running server. That server writes live records again before it trims them,
    /// so a fixed end could miss them. The result is only good for checks: a slow pass may miss
    /// tombstones.
    pub(crate) fn following(options: Options, pages: Pages) -> Self {
        Self {
            is_following: true,
            ..Self::new(options, Duration::MAX, Some(i64::MAX), pages)
        }
    }

    /// Sends the next request. At the end, returns the queues, the offset after their records, and
    /// what was skipped.
    pub(crate) fn advance(
        &mut self,
        now: Instant,
        net: &mut Net,
        partition: &Partition,
    ) -> Result<Option<(Queues, i64, Reports)>, FatalError> {
        let until = self.until.unwrap_or(i64::MAX);
        if let Some(Pass {
            mut queues,
            began_at,
            skew,
            count,
            start,
            mut reports,
            markers,
            ..
        }) = self.pass.take_if(|pass| pass.next >= until)
            && (self.last_count.replace(count) == Some(count)
                || skew == net.skew() && now.since(began_at) < self.tombstones_kept)
        {
            if !markers.is_empty() {
                return Err(half_moved());
            }

            queues.set_skew(net.skew());
            queues.loaded(now).map_err(unreadable)?;
            queues
                .take_repairs()
                .iter()
                .for_each(|repair| reports.repaired(start..until, repair));
            return Ok(Some((queues, until, reports)));
        }

        let Some(term) = partition.term(now, net) else {
            return Ok(None);
        };
        if self.term.replace(term) != Some(term) {
            self.pass = None;
            self.last_count = None;
            self.retry = Retry::default();
        }

        if self.retry.is_free(now) {
            self.retry.sent(match &self.pass {
                None if self.until.is_none() => partition.list_offset(now, net, LATEST),
                None => partition.list_offset(now, net, EARLIEST),
                Some(pass) => self
                    .pages
                    .fetch(now, net, partition, pass.next, FETCH_BYTES),
            });
        }
        Ok(None)
    }

    /// Takes a response.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
    ) -> Result<(), FatalError> {
        if !self.retry.ends(tag) {
            return Ok(());
        }

        let has_advanced = if tag.api == ApiKey::ListOffsets {
            self.begin(now, net.skew(), answer)?
        } else {
            self.read(net, answer)?
        };
        if !has_advanced {
            self.retry.failed(now, net);
        }
        Ok(())
    }

    /// Takes an offset from ListOffsets. The log's start begins a pass. False if it must be asked
    /// again.
    fn begin(
        &mut self,
        now: Instant,
        skew: Skew,
        answer: RequestResult,
    ) -> Result<bool, FatalError> {
        if self.is_following {
            self.until = Some(i64::MAX);
        }
        match listed(answer) {
            Ok(end) if self.until.is_none() => {
                self.until = Some(end);
                Ok(true)
            }
            // Only a successor trims beyond the fence.
            Ok(start) if self.until.is_some_and(|until| start > until) => Err(FatalError::Fenced),
            Ok(next) => {
                let queues = Queues::new(now, self.options.clone());
                self.pass = Some(Pass {
                    queues,
                    began_at: now,
                    skew,
                    next,
                    count: 0,
                    start: next,
                    reports: Reports::default(),
                    markers: Vec::new(),
                });
                Ok(true)
            }
            Err(failure) => FatalError::unless_retriable(&failure, "read").map(|()| false),
        }
    }

    /// Takes the response to a Fetch. False if it has brought no progress.
    fn read(&mut self, net: &Net, answer: RequestResult) -> Result<bool, FatalError> {
        let (Some(pass), Some(until)) = (&mut self.pass, self.until) else {
            return Ok(false);
        };
        let until = if self.is_following { i64::MAX } else { until };
        match self.pages.read(net, answer, pass.next..until)? {
            Page::Damaged(offsets) => {
                pass.next = offsets.end;
                pass.queues.damaged(offsets.clone());
                pass.reports.unreadable(offsets);
                Ok(true)
            }
            Page::Searching => Ok(true),
            Page::Records {
                records,
                foreign,
                markers,
                offsets,
                high_watermark,
                ..
            } => {
                let until = *self.until.insert(if self.is_following {
                    high_watermark
                } else {
                    until
                });

                for (key, is_set) in markers {
                    pass.markers.retain(|own| *own != key);
                    pass.markers
                        .extend(is_set.then(|| Bytes::copy_from_slice(&key)));
                }
                foreign
                    .into_iter()
                    .for_each(|offsets| pass.reports.foreign(offsets));

                pass.count += records.len() as u64;
                pass.next = offsets.end;
                for (offset, record) in records
                    .into_iter()
                    .filter(|(_, record)| record.key != FENCE_KEY)
                {
                    pass.queues.load(offset, record).map_err(unreadable)?;
                }
                Ok(!offsets.is_empty() || pass.next >= until)
            }
            Page::OutOfRange => {
                // The predecessor has trimmed, and with the records their tombstones may be gone.
                self.pass = None;
                Ok(false)
            }
            Page::Failed => Ok(false),
        }
    }
}

fn half_moved() -> FatalError {
    FatalError::Failed(format!(
        "The topic {JOURNAL_TOPIC} has only a part of the queues, because a migration is still running or was interrupted. \
         Wait for `tabmq migrate` to finish, or run it again. To start without these queues, delete the topic."
    ))
}

fn unreadable(LoadError(reason): LoadError) -> FatalError {
    FatalError::Failed(format!(
        "Can't load the topic {JOURNAL_TOPIC}: {reason}. {SALVAGE}"
    ))
}
