//! Why a request was refused.

use tabmq_base::excerpt::short_message;
use tabmq_queues::ErrorKind;

/// The exception that a Java client throws.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "named by their classes")]
pub enum Exception {
    Jms,
    InvalidClientId,
    InvalidDestination,
    InvalidSelector,
    MessageFormat,
    ResourceAllocation,
    TransactionRolledBack,
    DestinationDoesNotExist,
}

/// A refusal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    /// Its kind.
    pub exception: Exception,
    /// The reason, in ActiveMQ's words where it has any.
    pub text: String,
}

impl Exception {
    /// A refusal of this kind.
    pub fn because(self, text: impl Into<String>) -> Error {
        Error {
            exception: self,
            text: short_message(&text.into()),
        }
    }

    /// The name of the class, as OpenWire sends it.
    pub fn class(self) -> &'static str {
        match self {
            Self::Jms => "javax.jms.JMSException",
            Self::InvalidClientId => "javax.jms.InvalidClientIDException",
            Self::InvalidDestination => "javax.jms.InvalidDestinationException",
            Self::InvalidSelector => "javax.jms.InvalidSelectorException",
            Self::MessageFormat => "javax.jms.MessageFormatException",
            Self::ResourceAllocation => "javax.jms.ResourceAllocationException",
            Self::TransactionRolledBack => "javax.jms.TransactionRolledBackException",
            Self::DestinationDoesNotExist => "org.apache.activemq.DestinationDoesNotExistException",
        }
    }
}

impl Error {
    /// A refusal without a kind of its own.
    pub fn new(text: impl Into<String>) -> Self {
        Exception::Jms.because(text)
    }

    pub(crate) fn no_room() -> Self {
        Exception::ResourceAllocation
            .because("The messages were refused: a queue would exceed its length limit")
    }

    pub(crate) fn too_many(what: &str, most: usize) -> Self {
        Exception::ResourceAllocation.because(format!("The limit of {most} {what} is reached"))
    }
}

impl From<tabmq_queues::Error> for Error {
    fn from(error: tabmq_queues::Error) -> Self {
        match error.kind {
            ErrorKind::NotFound => Exception::DestinationDoesNotExist,
            _ => Exception::Jms,
        }
        .because(error.text)
    }
}
