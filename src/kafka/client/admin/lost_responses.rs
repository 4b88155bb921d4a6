//! Decides the result of a call that was repeated after an attempt without a response. If that
//! attempt has taken effect, the cluster refuses the next one. The call then succeeds if the
//! cluster is as the call wants it.

use tabmq_protocol::ErrorCode;
use tabmq_protocol::messages::MetadataResponse;

use super::super::{ClientError, FailureKind};
use super::AdminCall;

/// The topics that a response says don't exist.
pub(super) fn missing_in(body: &MetadataResponse) -> Vec<String> {
    body.topics
        .iter()
        .filter(|topic| topic.error_code == ErrorCode::UnknownTopicOrPartition.code())
        .filter_map(|topic| Some(topic.name.as_ref()?.as_str().to_owned()))
        .collect()
}

/// The errors of a repeated call that an earlier attempt does not explain. `were_missing` are the
/// topics that did not exist when the call began.
pub(super) fn unexplained(
    call: &AdminCall,
    were_missing: &[String],
    mut error: ClientError,
) -> Option<ClientError> {
    let others = std::mem::take(&mut error.others);
    let mut left = std::iter::once(error)
        .chain(others)
        .filter(|error| !is_done(call, were_missing, error));
    let first = left.next()?;
    Some(ClientError {
        others: left.collect(),
        ..first
    })
}

/// True if the error says that the cluster already is as the call wants it.
fn is_done(call: &AdminCall, were_missing: &[String], error: &ClientError) -> bool {
    let is_about = |topic: &String| error.topic.as_ref() == Some(topic);
    let done = match call {
        AdminCall::CreateTopics { .. } if were_missing.iter().any(is_about) => {
            ErrorCode::TopicAlreadyExists
        }
        // A topic with more partitions gets the same code. Only the message has the controller's
        // count.
        AdminCall::CreatePartitions {
            topics,
            validate_only: false,
        } if topics.iter().any(|(topic, count, _)| {
            is_about(topic) && error.message.contains(&format!(" has {count} partition"))
        }) =>
        {
            ErrorCode::InvalidPartitions
        }
        AdminCall::DeleteTopics(_) => ErrorCode::UnknownTopicOrPartition,
        AdminCall::DeleteGroups(_) => ErrorCode::GroupIdNotFound,
        AdminCall::UnregisterBroker(_) => ErrorCode::BrokerIdNotRegistered,
        AdminCall::AddRaftVoter { .. } => ErrorCode::DuplicateVoter,
        AdminCall::RemoveRaftVoter { .. } => ErrorCode::VoterNotFound,
        AdminCall::AlterPartitionReassignments(_) => ErrorCode::NoReassignmentInProgress,
        _ => return false,
    };
    error.kind == FailureKind::Protocol(done)
}

/// The last error of a call that has run out of time. A lost connection alone would read as if
/// nothing had changed.
pub(super) fn in_doubt(call: &AdminCall, mut error: ClientError) -> ClientError {
    let is_change = matches!(
        call,
        AdminCall::CreateTopics { .. }
            | AdminCall::CreatePartitions { .. }
            | AdminCall::DeleteTopics(_)
            | AdminCall::DeleteGroups(_)
            | AdminCall::DeleteRecords { .. }
            | AdminCall::AlterConfigs { .. }
            | AdminCall::CommitOffsets { .. }
            | AdminCall::CreateAcls(_)
            | AdminCall::DeleteAcls(_)
    );
    if is_change && error.kind == FailureKind::Connection {
        error.message.push_str(" The call may have taken effect.");
        if let Some(coded) = &mut error.own_code {
            coded.text.clone_from(&error.message);
        }
    }
    error
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(code: ErrorCode, topic: &str, message: &str) -> ClientError {
        ClientError::protocol(code, Some(message)).at(topic, None)
    }

    #[test]
    fn only_a_topic_that_was_missing_counts_as_created() {
        let call = AdminCall::CreateTopics {
            topics: Vec::new(),
            validate_only: false,
        };
        let exists = |topic| refusal(ErrorCode::TopicAlreadyExists, topic, "");
        let were_missing = ["new".to_owned()];
        assert_eq!(unexplained(&call, &were_missing, exists("new")), None);

        let both = ClientError {
            others: vec![exists("old")],
            ..exists("new")
        };
        assert_eq!(unexplained(&call, &were_missing, both), Some(exists("old")));
    }

    #[test]
    fn only_the_count_that_was_asked_for_counts_as_grown() {
        let call = AdminCall::CreatePartitions {
            topics: vec![("t".to_owned(), 3, Vec::new())],
            validate_only: false,
        };
        for (message, is_done) in [
            ("Topic already has 3 partition(s).", true),
            ("The topic t currently has 3 partition(s); 3 would", true),
            ("The topic t currently has 30 partition(s); 3 would", false),
        ] {
            let error = refusal(ErrorCode::InvalidPartitions, "t", message);
            let left = unexplained(&call, &[], error);
            assert_eq!(left.is_none(), is_done, "{message}");
        }
    }

    #[test]
    fn a_deleted_topic_hides_no_refusal_of_another() {
        let call = AdminCall::DeleteTopics(vec!["gone".to_owned(), "kept".to_owned()]);
        let denied = refusal(ErrorCode::TopicAuthorizationFailed, "kept", "");
        let both = ClientError {
            others: vec![denied.clone()],
            ..refusal(ErrorCode::UnknownTopicOrPartition, "gone", "")
        };
        assert_eq!(unexplained(&call, &[], both), Some(denied));
    }
}
