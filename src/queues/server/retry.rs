//! A request to a broker that is repeated, with growing pauses, until it succeeds.

use tabmq_base::time::Instant;
use tabmq_client::NetError;
use tabmq_client::net::{Backoff, BackoffPolicy, Net, Tag};
use tabmq_protocol::Response;

/// The response to a request to a broker, or the reason why there is none.
pub(crate) type RequestResult = Result<Response, NetError>;

/// At most one request in flight, and the pause after a failure.
#[derive(Debug, Clone, Default)]
pub struct Retry {
    tag: Option<Tag>,
    backoff: Backoff,
    not_before: Instant,
}

impl Retry {
    /// True if no request is in flight, and the pause is over.
    pub(crate) fn is_free(&self, now: Instant) -> bool {
        self.tag.is_none() && self.not_before <= now
    }

    /// Notes the request; `None` if it could not be sent.
    pub(crate) fn sent(&mut self, tag: Option<Tag>) {
        self.tag = tag;
    }

    /// True if this is the request in flight.
    pub(crate) fn has_sent(&self, tag: Tag) -> bool {
        self.tag == Some(tag)
    }

    /// Ends the request in flight if it has this tag, and returns true if so.
    pub(crate) fn ends(&mut self, tag: Tag) -> bool {
        self.tag.take_if(|sent| *sent == tag).is_some()
    }

    /// Begins a pause, and asks for metadata: most failures come from a leader that has changed.
    pub(crate) fn failed(&mut self, now: Instant, net: &mut Net) {
        self.not_before = self
            .backoff
            .retry_at(now, BackoffPolicy::LOOKUP, net.salt());
        net.refresh(now);
    }

    /// The end of the pause.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        Some(self.not_before).filter(|at| *at > now)
    }
}
