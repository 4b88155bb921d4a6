//! The controller answers a change of topics, configs, credentials or ACLs only when all active
//! brokers have replayed it. A client can then use the change at any broker, without a refusal and
//! a pause before its next attempt.
//!
//! A broker that replays such a change sends its next heartbeat at once, which tells the controller
//! its offset.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, Offset};
use tabmq_controller::MetadataRecord;
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::ControllerRequest;

use super::{Broker, Origin};

/// The longest wait after a change of topics or configs. It is short, because clients cope with a
/// broker that is behind.
const WAIT_MAX: Duration = Duration::from_millis(100);
/// The longest wait after a change of credentials or ACLs, for a broker that is active but does not
/// report its progress. It is long, because clients give up after a refusal.
const ACCESS_WAIT_MAX: Duration = Duration::from_secs(2);

/// At the controller: the responses to committed changes that some broker may not have replayed
/// yet.
#[derive(Clone, Default)]
pub(super) struct Propagation {
    /// The offset in each broker's last heartbeat.
    pub replayed: SortedMap<BrokerId, Offset>,
    /// The end of the last change that the brokers report.
    pub last_change: Offset,
    /// The replies that wait, oldest first.
    held: Vec<HeldReply>,
}

/// A reply that waits until all active brokers have replayed the metadata log up to `end`.
#[derive(Clone)]
struct HeldReply {
    end: Offset,
    deadline: Instant,
    token: ReplyToken,
    reply: Reply,
}

impl Propagation {
    /// Holds a reply until the brokers have replayed the log up to `end`, or until the deadline.
    pub(crate) fn hold(&mut self, deadline: Instant, end: Offset, token: ReplyToken, reply: Reply) {
        self.held.push(HeldReply {
            end,
            deadline,
            token,
            reply,
        });
    }

    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.held.iter().map(|held| held.deadline).min()
    }
}

/// How long the response to this request waits for the brokers at most. `None` if it does not wait.
pub(super) fn wait_for_propagation(request: &ControllerRequest) -> Option<Duration> {
    match request {
        ControllerRequest::CreateTopics(_)
        | ControllerRequest::CreatePartitions(_)
        | ControllerRequest::DeleteTopics(_)
        | ControllerRequest::AlterConfigs(_)
        | ControllerRequest::IncrementalAlterConfigs(_) => Some(WAIT_MAX),
        ControllerRequest::AlterUserScramCredentials(_)
        | ControllerRequest::CreateAcls(_)
        | ControllerRequest::DeleteAcls(_) => Some(ACCESS_WAIT_MAX),
        _ => None,
    }
}

/// True for the records that the requests of `wait_for_propagation` write.
pub(super) fn is_propagated_record(record: &MetadataRecord) -> bool {
    matches!(
        record,
        MetadataRecord::Partition { .. }
            | MetadataRecord::RemoveTopic { .. }
            | MetadataRecord::Config { .. }
    ) || changes_access(record)
}

/// True for the records of credentials and ACLs.
pub(super) fn changes_access(record: &MetadataRecord) -> bool {
    matches!(
        record,
        MetadataRecord::Credential(_)
            | MetadataRecord::Acl { .. }
            | MetadataRecord::RemoveAcl { .. }
    )
}

impl Broker {
    /// A token whose reply goes to `outer` when the brokers have replayed these records, which are
    /// appended next.
    pub(super) fn after_propagation(
        &mut self,
        outer: ReplyToken,
        records: &[MetadataRecord],
        wait: Duration,
    ) -> ReplyToken {
        let log_end = Offset(self.quorum.log_end_offset().0 + records.len() as i64);
        let propagation = &mut self.control.propagation;
        if records.iter().any(is_propagated_record) {
            propagation.last_change = log_end;
        }

        // A request that changes nothing waits too: another one may just have created the same
        // topic.
        let end = propagation.last_change.min(log_end);
        if wait == WAIT_MAX && self.has_lost_a_broker() {
            return outer;
        }
        self.token(Origin::Propagating { outer, end, wait })
    }

    /// True if an active broker has no connection, so that waiting for it would be in vain.
    fn has_lost_a_broker(&self) -> bool {
        let is_lost = |id| id != self.config.node_id && !self.connections.has_peer(id);
        self.image
            .brokers()
            .any(|(id, broker)| broker.is_active() && is_lost(id))
    }

    /// Passes on the replies whose wait is over. True if there were any.
    pub(super) fn release_propagated(&mut self, now: Instant) -> bool {
        let Propagation { replayed, held, .. } = &mut self.control.propagation;
        if held.is_empty() {
            return false;
        }

        let offset_of = |id| match id == self.config.node_id {
            true => self.replayed,
            false => replayed.get(&id).copied().unwrap_or(Offset::ZERO),
        };
        let active = self
            .image
            .brokers()
            .filter(|(_, broker)| broker.is_active());
        let slowest = active.map(|(id, _)| offset_of(id)).min();

        let count = held.len();
        let is_due = |held: &mut HeldReply| {
            held.deadline <= now || slowest.is_none_or(|offset| offset >= held.end)
        };
        self.fx.replies.extend(
            held.extract_if(.., is_due)
                .map(|held| (held.token, held.reply)),
        );
        held.len() < count
    }
}
