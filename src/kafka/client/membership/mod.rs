//! A client's membership in a group: which partitions are assigned to it, and for how long. Each
//! group protocol is a state machine of its own behind the trait `Membership`.
//!
//! | protocol | machine | the client learns of its assignment by |
//! |---|---|---|
//! | classic | `classic` | JoinGroup and SyncGroup; one of the members divides the partitions |
//! | consumer (KIP-848) | `incremental` | ConsumerGroupHeartbeat; the coordinator divides them |
//! | share (KIP-932) | `incremental` | ShareGroupHeartbeat; members may have the same partitions |

mod classic;
mod incremental;
mod leader;
#[cfg(test)]
mod tests;

use bytes::Bytes;

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{Generation, TopicName};
use tabmq_protocol::{ErrorCode, Response, StrBytes};

use super::assignor::{Assignment, Strategy};
use super::coordinator::Turn;
use super::net::Tag;
use super::{ClientError, NetError};

pub use classic::Classic;
pub(crate) use incremental::Incremental;

/// A member's settings.
#[derive(Debug, Clone)]
pub(crate) struct MemberOptions {
    /// The assignors that this member supports, the preferred one first.
    pub assignors: Vec<Strategy>,
    /// `session.timeout.ms`.
    pub session_timeout: Duration,
    /// `heartbeat.interval.ms`.
    pub heartbeat_interval: Duration,
    /// How long a rebalance waits for this member: `max.poll.interval.ms`.
    pub rebalance_timeout: Duration,
    /// `request.timeout.ms`.
    pub request_timeout: Duration,
}

/// Who a member is, for requests in its name.
#[derive(Debug, Clone, Default)]
pub(crate) struct Member {
    /// Its id; empty before the coordinator has given it one.
    pub id: String,
    /// `None` while it is not in the group.
    pub generation: Option<Generation>,
    /// `group.instance.id` of a static member (KIP-345).
    pub instance_id: Option<StrBytes>,
}

impl Member {
    pub(super) fn wire_id(&self) -> StrBytes {
        StrBytes::from_string(self.id.clone())
    }

    pub(super) fn wire_generation(&self) -> i32 {
        self.generation.map_or(-1, |generation| generation.0)
    }
}

/// What a member needs to know of its host.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct HostState {
    /// The host works on batches of revoked partitions, or their finished offsets are not committed
    /// yet. A rebalance waits for both.
    pub unfinished: bool,
    /// The host has had a batch for too long (KIP-62): the member is out until the host gives it
    /// back.
    pub overdue: bool,
    /// The client is closing: the member doesn't join again.
    pub closing: bool,
}

/// What happens to a member.
#[derive(Debug, Clone, PartialEq)]
pub enum Event {
    /// These partitions are assigned to the member, in addition to those that it has. An earlier
    /// revocation is complete.
    Assigned {
        /// The generation of the assignment.
        generation: Generation,
        /// The member that divided the partitions, if one did.
        leader_id: String,
        /// The assignor.
        assignor: String,
        /// The new partitions.
        partitions: Assignment,
    },
    /// The member has to give up these partitions. Their finished offsets can still be committed.
    Revoked(Assignment),
    /// The member is out of the group. Others may have its partitions already, and commits fail
    /// with this error.
    Lost {
        /// The partitions that it had.
        partitions: Assignment,
        /// The reason.
        error: ErrorCode,
    },
    /// The host's assignor is to divide the partitions. `Membership::assign` takes its answer.
    Assign {
        /// The generation of the assignment.
        generation: Generation,
        /// The assignor's name.
        assignor: String,
        /// Each member's id, with the data that its assignor sent when it joined.
        members: Vec<(String, Bytes)>,
        /// The topics that any member is subscribed to, each with the number of partitions that
        /// the assignment must cover. The leader joins again only when a topic has more.
        topics: Vec<(TopicName, i32)>,
    },
    /// The coordinator answered a heartbeat.
    Heartbeat,
    /// The coordinator refuses this member for good.
    Refused(ClientError),
}

/// A member of a group, by one of Kafka's group protocols. It owns its requests and timers; the
/// client gives it the responses and acts on its events after each call.
pub(crate) trait Membership: dyn_clone::DynClone {
    /// Who the member is.
    fn member(&self) -> &Member;
    /// Makes it a static member (KIP-345), before it joins.
    fn make_static(&mut self, instance_id: StrBytes);
    /// Joins the group, or tells it that the member subscribes to other topics.
    fn subscribe(&mut self, now: Instant, topics: Vec<TopicName>);
    /// Does what is due.
    fn act(&mut self, turn: &mut Turn<'_>, host: HostState);
    /// Looks for changes in the cluster's metadata that need a rebalance.
    fn check_metadata(&mut self, turn: &Turn<'_>);
    /// Takes the response to one of its requests.
    fn on_response(&mut self, turn: &mut Turn<'_>, tag: Tag, result: Result<Response, NetError>);
    /// Takes the error with which the coordinator has answered a commit of this member.
    fn on_error(&mut self, now: Instant, error: ErrorCode);
    /// Takes the answer to `Event::Assign`: each member's assignment, encoded as the assignor's
    /// members read it.
    fn assign(
        &mut self,
        turn: &mut Turn<'_>,
        generation: Generation,
        assignments: Vec<(String, Bytes)>,
    );
    /// Sends the next heartbeat now.
    fn heartbeat_now(&mut self, now: Instant);
    /// True while a rebalance waits until the host has finished.
    fn waits_for_host(&self) -> bool;
    /// Leaves the group. A static member keeps its partitions until its session ends.
    fn leave(&mut self, turn: &mut Turn<'_>);
    /// True if the group has other members. `None` if the protocol doesn't tell.
    fn has_peers(&self) -> Option<bool>;
    /// True if the member has left, or never joined.
    fn is_out(&self) -> bool;
    /// The next event.
    fn next_event(&mut self) -> Option<Event>;
    /// When `act` is to be called next. `connected` is true while the coordinator is known.
    fn next_deadline(&self, now: Instant, connected: bool) -> Option<Instant>;
}

dyn_clone::clone_trait_object!(Membership);
