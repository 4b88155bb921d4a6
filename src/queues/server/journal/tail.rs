//! Makes sure that the journal ends with this server's records.
//!
//! A broker refuses the writes of a fenced server, but only while it remembers the successor, and
//! an idle server would never learn of it. So a server reads what follows its last record: when it
//! is idle, when a batch of its own does not follow the last one, and before it writes or trims
//! after a silence. It ends if it finds another server's fence. Tombstones that a replaced server
//! has written ahead are not fenced, so it applies them.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_client::net::{Net, Tag};
use tabmq_queues::Queues;

use super::damage::Reports;
use super::fatal::FatalError;
use super::records::{FENCE_KEY, Page, Pages};
use crate::partition::Partition;
use crate::retry::{RequestResult, Retry};

/// The time between two checks of an idle server.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
const FETCH_BYTES: i32 = 1 << 20;

/// Polls the end of the journal for the records of a successor.
#[derive(Debug, Clone)]
pub(crate) struct Tail {
    /// The value of this server's fence.
    fence: Bytes,
    /// False until that fence is committed. Until then the predecessor can write, which outdates
    /// what was loaded.
    has_fenced: bool,
    /// The offset after this server's last commit, or after what it has loaded.
    end: i64,
    /// No other server has written before this offset. At least `end`.
    checked_to: i64,
    /// The last time at which the journal was known to have no record of another server.
    checked_at: Option<Instant>,
    /// The send time of the last Fetch that has found only this server's records.
    proven_at: Option<Instant>,
    /// The Fetch in flight.
    in_flight: Check,
    /// True if a check has been asked for.
    is_wanted: bool,
    pages: Pages,
    retry: Retry,
}

/// A Fetch of what follows the records that were checked.
#[derive(Debug, Clone, Copy, Default)]
struct Check {
    from: i64,
    sent_at: Instant,
}

impl Tail {
    /// The tail of a journal that was loaded up to `end`.
    pub(crate) fn new(fence: Bytes, has_fenced: bool, end: i64, pages: Pages) -> Self {
        Self {
            fence,
            has_fenced,
            end,
            checked_to: end,
            checked_at: None,
            proven_at: None,
            in_flight: Check::default(),
            is_wanted: false,
            pages,
            retry: Retry::default(),
        }
    }

    /// The offset after this server's last commit, or after what it has loaded.
    pub(crate) fn end(&self) -> i64 {
        self.end
    }

    /// True once this server's fence is committed, and all records before it were read.
    pub(crate) fn has_fenced(&self) -> bool {
        self.has_fenced
    }

    /// Takes a committed batch. False if the records before it must be read first.
    pub(crate) fn follows(
        &mut self,
        now: Instant,
        base_offset: i64,
        count: i32,
    ) -> Result<bool, FatalError> {
        if base_offset < self.end {
            // The log has lost committed records.
            return Err(FatalError::Fenced);
        }
        if base_offset > self.checked_to {
            self.is_wanted = true;
            return Ok(false);
        }

        self.end = base_offset + i64::from(count);
        self.has_fenced = true;
        self.checked_to = self.checked_to.max(self.end);
        self.checked_at = Some(now);
        Ok(true)
    }

    /// True if no successor has begun before this offset. Otherwise that is checked.
    pub(crate) fn is_own_before(&mut self, offset: i64) -> bool {
        self.is_wanted |= offset > self.checked_to;
        offset <= self.checked_to
    }

    /// True if the journal was this server's within this time. Otherwise it is checked.
    pub(crate) fn was_checked_within(&mut self, now: Instant, time: Duration) -> bool {
        let was_checked = self.checked_at.is_some_and(|at| now.since(at) < time);
        self.is_wanted |= !was_checked;
        was_checked
    }

    /// True if a Fetch that was sent at `time` or later has found no successor. Otherwise that is
    /// checked.
    pub(crate) fn was_unfenced_at(&mut self, time: Instant) -> bool {
        let was_unfenced = self.proven_at >= Some(time);
        self.is_wanted |= !was_unfenced;
        was_unfenced
    }

    /// Sends a check if one is due.
    pub(crate) fn advance(&mut self, now: Instant, net: &mut Net, partition: &Partition) {
        self.was_checked_within(now, CHECK_INTERVAL);
        if std::mem::take(&mut self.is_wanted) && self.retry.is_free(now) {
            self.in_flight = Check {
                from: self.checked_to,
                sent_at: now,
            };
            self.retry.sent(
                self.pages
                    .fetch(now, net, partition, self.checked_to, FETCH_BYTES),
            );
        }
    }

    /// True if this is the request in flight, whose response `handle_response` takes.
    pub(crate) fn ends(&mut self, tag: Tag) -> bool {
        self.retry.ends(tag)
    }

    /// Takes a response.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        answer: RequestResult,
        queues: &mut Queues,
        reports: &mut Reports,
    ) -> Result<(), FatalError> {
        let Check { from, sent_at } = self.in_flight;
        match self.pages.read(net, answer, from..i64::MAX)? {
            // A successor's fence may have been there. A new server reports the damage.
            Page::Damaged(_) => return Err(FatalError::Fenced),
            Page::Searching => self.is_wanted = true,
            Page::Records {
                records,
                foreign,
                has_ordered,
                removals,
                offsets,
                high_watermark,
                ..
            } => {
                let mut fences = records.iter().filter(|(_, record)| record.key == FENCE_KEY);
                if fences.any(|(_, fence)| fence.value.as_ref() != Some(&self.fence))
                    || has_ordered && !self.has_fenced
                {
                    return Err(FatalError::Fenced);
                }

                queues.removals_found(&removals);
                foreign
                    .into_iter()
                    .for_each(|offsets| reports.foreign(offsets));

                self.checked_to = self.checked_to.max(offsets.end);
                if offsets.end >= high_watermark {
                    self.proven_at = Some(sent_at);
                    // On a slow link the time of the response counts, but not across a pause of
                    // this process.
                    self.checked_at = self
                        .checked_at
                        .max(Some(now.min(sent_at + 2 * CHECK_INTERVAL)));
                } else if offsets.is_empty() {
                    self.retry.failed(now, net);
                }
            }
            // A successor has trimmed the log, or the log has lost committed records.
            Page::OutOfRange if from >= self.end => return Err(FatalError::Fenced),
            Page::OutOfRange | Page::Failed => self.retry.failed(now, net),
        }
        Ok(())
    }

    /// When `advance` is due.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        let check = self
            .checked_at
            .map(|at| at + CHECK_INTERVAL)
            .filter(|at| *at > now);
        earliest(check, self.retry.deadline(now))
    }
}
