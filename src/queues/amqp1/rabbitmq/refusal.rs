//! The refusals of the queues, as errors of AMQP 1.0.

use tabmq_queues::ErrorKind;

use crate::error::{Condition, Error};

pub(crate) const CONNECTION_FORCED: Condition = Condition::new("connection:forced");
pub(crate) const INTERNAL_ERROR: Condition = Condition::new("internal-error");
pub(crate) const NOT_FOUND: Condition = Condition::new("not-found");
pub(crate) const PRECONDITION_FAILED: Condition = Condition::new("precondition-failed");
pub(crate) const RESOURCE_DELETED: Condition = Condition::new("resource-deleted");
pub(crate) const UNAUTHORIZED_ACCESS: Condition = Condition::new("unauthorized-access");

/// Why a link ends.
#[derive(Debug, Clone)]
pub(crate) struct Refusal {
    pub error: Error,
    /// As in RabbitMQ, a user who lacks a permission loses the whole session.
    pub ends_session: bool,
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Self {
        Self {
            error,
            ends_session: false,
        }
    }
}

impl From<tabmq_queues::Error> for Refusal {
    fn from(error: tabmq_queues::Error) -> Self {
        let ends_session = lacks_permission(&error);
        let condition = match error.kind {
            ErrorKind::AccessRefused => UNAUTHORIZED_ACCESS,
            ErrorKind::NotFound => NOT_FOUND,
            ErrorKind::Locked => Condition::new("resource-locked"),
            ErrorKind::PreconditionFailed if error.text.starts_with("user_id ") => {
                UNAUTHORIZED_ACCESS
            }
            ErrorKind::PreconditionFailed => PRECONDITION_FAILED,
            ErrorKind::Exhausted => Condition::RESOURCE_LIMIT_EXCEEDED,
            ErrorKind::NotAllowed => Condition::new("not-allowed"),
            ErrorKind::NotImplemented => Condition::NOT_IMPLEMENTED,
        };
        Self {
            error: condition.because(error.text),
            ends_session,
        }
    }
}

/// The same kind also refuses reserved names and internal exchanges.
pub(crate) fn lacks_permission(error: &tabmq_queues::Error) -> bool {
    error.kind == ErrorKind::AccessRefused && error.text.contains("' refused for user '")
}

/// For a queue of which it is enough that it exists, even if it is exclusive to another connection.
pub(crate) fn unless_locked(error: tabmq_queues::Error) -> Result<(), tabmq_queues::Error> {
    if error.kind == ErrorKind::Locked {
        Ok(())
    } else {
        Err(error)
    }
}
