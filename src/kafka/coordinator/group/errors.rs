//! Errors of requests that don't depend on the group's state, and of writes.

use tabmq_base::time::Duration;
use tabmq_protocol::{ErrorCode, GroupRequest};

pub(super) use super::super::fits_schema;
use super::Settings;

/// The most protocols (assignors) of a member. Each is compared with those of all other members.
const PROTOCOLS_MAX: usize = 100;
/// The most bytes that copies of the group id may take in one commit. The record of each offset
/// repeats the id.
const GROUP_ID_COPIES_BYTES_MAX: usize = 8 * 1024 * 1024;

/// The group that a request is for. `None` for requests that can name several.
pub(super) fn group_of(request: &GroupRequest) -> Option<&str> {
    Some(match request {
        GroupRequest::JoinGroup(request) => request.group_id.as_str(),
        GroupRequest::SyncGroup(request) => request.group_id.as_str(),
        GroupRequest::Heartbeat(request) => request.group_id.as_str(),
        GroupRequest::LeaveGroup(request) => request.group_id.as_str(),
        GroupRequest::OffsetCommit(request) => request.group_id.as_str(),
        GroupRequest::OffsetDelete(request) => request.group_id.as_str(),
        GroupRequest::ConsumerGroupHeartbeat(request) => request.group_id.as_str(),
        GroupRequest::ShareGroupHeartbeat(request) => request.group_id.as_str(),
        GroupRequest::ConsumerGroupDescribe(_)
        | GroupRequest::ShareGroupDescribe(_)
        | GroupRequest::OffsetFetch(_)
        | GroupRequest::DescribeGroups(_)
        | GroupRequest::ListGroups(_)
        | GroupRequest::DeleteGroups(_) => return None,
    })
}

/// The error if the group of a classic request is a share group.
pub(super) fn for_share_group(request: &GroupRequest) -> Option<ErrorCode> {
    match request {
        GroupRequest::JoinGroup(_) => Some(ErrorCode::InconsistentGroupProtocol),
        GroupRequest::SyncGroup(_) | GroupRequest::Heartbeat(_) | GroupRequest::LeaveGroup(_) => {
            Some(ErrorCode::UnknownMemberId)
        }
        GroupRequest::OffsetDelete(_) => Some(ErrorCode::GroupIdNotFound),
        _ => None,
    }
}

/// The error of a request that is invalid in any state of its group.
pub(super) fn unservable(
    request: &GroupRequest,
    version: i16,
    settings: &Settings,
) -> Option<ErrorCode> {
    match request {
        // Only offset requests may use the empty group id, for old simple consumers.
        GroupRequest::JoinGroup(_)
        | GroupRequest::SyncGroup(_)
        | GroupRequest::Heartbeat(_)
        | GroupRequest::LeaveGroup(_)
        | GroupRequest::OffsetDelete(_)
            if group_of(request) == Some("") =>
        {
            return Some(ErrorCode::InvalidGroupId);
        }
        _ if group_of(request).is_some_and(|group| !fits_schema(group)) => {
            return Some(ErrorCode::InvalidGroupId);
        }
        _ => {}
    }
    match request {
        GroupRequest::JoinGroup(join) => {
            let timeout = Duration::from_millis(join.session_timeout_ms.max(0) as u64);
            if timeout < settings.session_timeout_min || timeout > settings.session_timeout_max {
                return Some(ErrorCode::InvalidSessionTimeout);
            }
            let names = join.protocols.iter().map(|protocol| &protocol.name);
            let texts = names
                .chain([&join.protocol_type])
                .chain(&join.group_instance_id);
            // The limit leaves room for a member id, which is the instance id and 37 more
            // characters.
            let fit = texts
                .into_iter()
                .all(|text| fits_schema(text) && text.len() < 30_000);
            (!fit || join.protocols.len() > PROTOCOLS_MAX).then_some(ErrorCode::InvalidRequest)
        }
        GroupRequest::SyncGroup(sync) if version >= 5 => {
            let named = sync.protocol_type.is_some() && sync.protocol_name.is_some();
            (!named).then_some(ErrorCode::InconsistentGroupProtocol)
        }
        GroupRequest::OffsetCommit(commit) => {
            let fit = commit.topics.iter().all(|topic| fits_schema(&topic.name));
            let offsets: usize = commit
                .topics
                .iter()
                .map(|topic| topic.partitions.len())
                .sum();
            let is_large =
                offsets.saturating_mul(commit.group_id.len()) > GROUP_ID_COPIES_BYTES_MAX;
            (!fit)
                .then_some(ErrorCode::InvalidTopicException)
                .or(is_large.then_some(ErrorCode::InvalidCommitOffsetSize))
        }
        _ => None,
    }
}

/// The error that a client gets when a write has failed. The log's errors are mapped to ones that
/// make clients retry, or look for the coordinator again.
pub(super) fn append_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::UnknownTopicOrPartition
        | ErrorCode::NotEnoughReplicas
        | ErrorCode::NotEnoughReplicasAfterAppend
        | ErrorCode::RequestTimedOut => ErrorCode::CoordinatorNotAvailable,
        ErrorCode::NotLeaderOrFollower
        | ErrorCode::FencedLeaderEpoch
        | ErrorCode::KafkaStorageError => ErrorCode::NotCoordinator,
        ErrorCode::MessageTooLarge
        | ErrorCode::RecordListTooLarge
        | ErrorCode::InvalidFetchSize => ErrorCode::UnknownServerError,
        other => other,
    }
}
