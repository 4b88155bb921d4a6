//! Finds out whether the last server that wrote the journal was a member of the group. The group
//! can't tell whether a server outside it is alive.

use tabmq_base::time::{Instant, earliest};
use tabmq_client::LATEST;
use tabmq_client::net::{Net, Tag};

use super::fatal::FatalError;
use super::identity::{Identity, Reply};
use crate::JOURNAL_TOPIC;
use crate::partition::{Partition, listed};
use crate::retry::{RequestResult, Retry};

/// The server with the last epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Predecessor {
    /// It has joined the group.
    Member,
    /// It has not joined the group.
    Outsider,
    /// The coordinator does not know. `end` is the journal's end offset.
    Unknown { end: i64 },
}

/// One request for the state of the predecessor.
#[derive(Debug, Clone, Default)]
pub(crate) struct PredecessorQuery {
    identity: Identity,
    needs_end: bool,
    listing: Retry,
    found: Option<Predecessor>,
}

impl PredecessorQuery {
    /// Sends what is due. Returns the result once there is one.
    pub(crate) fn advance(&mut self, now: Instant, net: &mut Net) -> Option<Predecessor> {
        if self.found.is_some() {
            return self.found;
        }
        if !self.needs_end {
            self.identity.describe(now, net);
        } else if self.listing.is_free(now) {
            let topic = JOURNAL_TOPIC.into();
            let Some(meta) = net.topic(&topic).filter(|meta| !meta.partitions.is_empty()) else {
                return Some(Predecessor::Unknown { end: 0 });
            };
            self.listing.sent(
                Partition {
                    topic_id: meta.id,
                    topic,
                    index: 0,
                }
                .list_offset(now, net, LATEST),
            );
        }
        None
    }

    /// Takes a response.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
    ) -> Result<(), FatalError> {
        if self.listing.ends(tag) {
            match listed(answer) {
                Ok(end) => self.found = Some(Predecessor::Unknown { end }),
                Err(failure) => {
                    self.listing.failed(now, net);
                    FatalError::unless_retriable(&failure, "describe")?;
                }
            }
        } else if let Some(Reply::IsOutsider(verdict)) =
            self.identity.handle_response(now, net, tag, answer)?
        {
            self.needs_end = verdict.is_none();
            self.found = verdict.map(|is_outsider| {
                if is_outsider {
                    Predecessor::Outsider
                } else {
                    Predecessor::Member
                }
            });
        }
        Ok(())
    }

    /// When `advance` is due.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        earliest(
            self.identity.retry.deadline(now),
            self.listing.deadline(now),
        )
    }
}
