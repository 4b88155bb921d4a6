//! Makes an injected error true. A real broker says that a member is unknown, or that a producer is
//! fenced, only when it is so. Clients rely on that: they join as a new member, or give the
//! transaction up, and the old one would block others until its timeout.

use tabmq_base::time::Instant;
use tabmq_effects::Turn;
use tabmq_protocol::{ErrorCode, Request, StrBytes};

use super::{Fault, InjectedFaults};
use crate::Broker;

const MEMBER_IS_GONE: [ErrorCode; 3] = [
    ErrorCode::UnknownMemberId,
    ErrorCode::FencedInstanceId,
    ErrorCode::GroupIdNotFound,
];
const PRODUCER_IS_FENCED: [ErrorCode; 2] =
    [ErrorCode::ProducerFenced, ErrorCode::InvalidProducerEpoch];

/// In whose name a request to a coordinator is sent.
pub(super) enum ClientIdentity {
    Member { group: StrBytes, id: StrBytes },
    Producer { transactional_id: StrBytes },
}

pub(super) fn identities_of(request: &Request) -> Vec<ClientIdentity> {
    let member = |group: &StrBytes, id: &StrBytes| ClientIdentity::Member {
        group: group.clone(),
        id: id.clone(),
    };
    let producer = |id: &StrBytes| ClientIdentity::Producer {
        transactional_id: id.clone(),
    };

    match request {
        Request::JoinGroup(it) => vec![member(&it.group_id, &it.member_id)],
        Request::SyncGroup(it) => vec![member(&it.group_id, &it.member_id)],
        Request::Heartbeat(it) => vec![member(&it.group_id, &it.member_id)],
        Request::ConsumerGroupHeartbeat(it) => vec![member(&it.group_id, &it.member_id)],
        Request::ShareGroupHeartbeat(it) => vec![member(&it.group_id, &it.member_id)],
        Request::OffsetCommit(it) => vec![member(&it.group_id, &it.member_id)],
        Request::TxnOffsetCommit(it) => vec![member(&it.group_id, &it.member_id)],
        Request::LeaveGroup(it) => {
            let ids = it
                .members
                .iter()
                .map(|leaving| &leaving.member_id)
                .chain([&it.member_id]);
            ids.map(|id| member(&it.group_id, id)).collect()
        }
        Request::OffsetFetch(it) => it
            .groups
            .iter()
            .filter_map(|group| Some(member(&group.group_id, group.member_id.as_ref()?)))
            .collect(),
        Request::AddPartitionsToTxn(it) => vec![producer(&it.v3_and_below_transactional_id)],
        Request::AddOffsetsToTxn(it) => vec![producer(&it.transactional_id)],
        Request::EndTxn(it) => vec![producer(&it.transactional_id)],
        _ => Vec::new(),
    }
}

impl InjectedFaults {
    /// True if the request, or a part of it that may be of `group`, has got one of these errors.
    fn has_error(&self, errors: &[ErrorCode], group: Option<&StrBytes>) -> bool {
        let mut parts = self.failures.iter().filter(|it| {
            it.target
                .group
                .as_ref()
                .is_none_or(|part_group| Some(part_group) == group)
        });
        matches!(self.rest, Some(Fault::Error(error)) if errors.contains(&error))
            || parts.any(|failure| errors.contains(&failure.error))
    }
}

impl Broker {
    pub(super) fn make_true(
        &mut self,
        now: Instant,
        injected: &InjectedFaults,
        identities: &[ClientIdentity],
    ) {
        let turn = &mut Turn {
            now,
            fx: &mut self.fx,
        };

        for identity in identities {
            match identity {
                ClientIdentity::Member { group, id }
                    if injected.has_error(&MEMBER_IS_GONE, Some(group)) =>
                {
                    self.coordinators
                        .groups
                        .remove_member(turn, group, id, "an injected fault");
                }
                ClientIdentity::Producer { transactional_id }
                    if injected.has_error(&PRODUCER_IS_FENCED, None) =>
                {
                    self.coordinators
                        .transactions
                        .fence_producer(turn, transactional_id);
                }
                _ => {}
            }
        }
    }
}
