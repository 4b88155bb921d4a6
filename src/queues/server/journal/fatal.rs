//! Why a server can't go on with its journal.

use tabmq_protocol::ErrorCode;

use crate::JOURNAL_TOPIC;
use crate::partition::Failure;

/// The advice at the end of an error about a journal that can't be read.
pub(crate) const SALVAGE: &str = "Its records are unchanged. To save all that is readable, run `tabmq salvage DIR OUT.zip`, or call salvage() in a browser.";

/// An error after which the server can't use its journal, and ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum FatalError {
    /// The journal no longer matches what the server has in memory. A new server can load it.
    Fenced,
    /// The journal can't be used, for this reason.
    Failed(String),
}

impl FatalError {
    /// `Ok` if the request is to be repeated. `action` completes "Can't … the topic".
    pub(crate) fn unless_retriable(failure: &Failure, action: &str) -> Result<(), Self> {
        if failure.is_retriable() {
            return Ok(());
        }
        let operation = match action {
            "create" => "Create",
            "describe the configs of" => "DescribeConfigs",
            "read" => "Read",
            "write to" => "Write",
            _ => "Describe",
        };
        let reason = format!(
            "Can't {action} the topic {JOURNAL_TOPIC}: {}",
            failure.naming(operation, JOURNAL_TOPIC)
        );
        let is_denied = *failure == Failure::Code(ErrorCode::TopicAuthorizationFailed);
        Err(Self::Failed(if action == "read" && !is_denied {
            format!("{reason}. {SALVAGE}")
        } else {
            reason
        }))
    }
}
