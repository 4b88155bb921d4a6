//! Fetches journal records that the queues need and no longer have in memory.

use tabmq_base::sorted::SortedSet;
use tabmq_base::time::Instant;
use tabmq_client::EARLIEST;
use tabmq_client::net::{Net, Tag};
use tabmq_protocol::ApiKey;
use tabmq_queues::Queues;

use super::damage::Reports;
use super::fatal::FatalError;
use super::records::{FENCE_KEY, Page, Pages};
use crate::partition::{Partition, listed};
use crate::retry::{RequestResult, Retry};

const FETCH_BYTES: i32 = 1 << 20;

/// Fetches the contents of messages that have left memory.
#[derive(Debug, Clone)]
pub(crate) struct Paging {
    /// The offsets that the request may give to the queues.
    wanted: std::ops::Range<i64>,
    /// True if the last offset was not in the log, so that the log's start is needed.
    is_out_of_range: bool,
    pages: Pages,
    /// The end offsets of the damaged ranges that have been reported.
    reported: SortedSet<i64>,
    /// The request for records or for the log's start.
    pub retry: Retry,
}

impl Paging {
    pub(crate) fn new(pages: Pages) -> Self {
        Self {
            wanted: 0..0,
            is_out_of_range: false,
            pages,
            reported: SortedSet::new(),
            retry: Retry::default(),
        }
    }

    /// Requests the records that the queues need. `end` is how far they know the journal.
    pub(crate) fn advance(
        &mut self,
        now: Instant,
        net: &mut Net,
        partition: &Partition,
        queues: &Queues,
        end: i64,
    ) {
        if self.retry.is_free(now)
            && let Some(from) = queues.wanted_offset()
        {
            self.wanted = from..end;
            self.retry
                .sent(match std::mem::take(&mut self.is_out_of_range) {
                    true => partition.list_offset(now, net, EARLIEST),
                    false => self.pages.fetch(now, net, partition, from, FETCH_BYTES),
                });
        }
    }

    /// Takes a response.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
        queues: &mut Queues,
        reports: &mut Reports,
    ) -> Result<(), FatalError> {
        if !self.retry.ends(tag) {
            return Ok(());
        }

        let mut read = 0..0;
        if tag.api == ApiKey::ListOffsets {
            read = self.wanted.start..listed(answer).unwrap_or(0).min(self.wanted.end);
        } else {
            match self.pages.read(net, answer, self.wanted.clone())? {
                Page::Records {
                    records, offsets, ..
                } => {
                    for (offset, record) in records
                        .into_iter()
                        .filter(|(_, record)| record.key != FENCE_KEY)
                    {
                        queues.read(offset, record);
                    }
                    read = offsets;
                }
                Page::Damaged(offsets) => {
                    if self.reported.insert(offsets.end) {
                        reports.unreadable(offsets.clone());
                    }
                    queues.damaged(offsets.clone());
                    read = offsets;
                }
                Page::Searching => return Ok(()),
                Page::OutOfRange => self.is_out_of_range = true,
                Page::Failed => {}
            }
        }

        if read.is_empty() {
            self.retry.failed(now, net);
        } else {
            queues.read_range(read);
        }
        Ok(())
    }
}
