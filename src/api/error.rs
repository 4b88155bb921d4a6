//! The one error type of the API.

use std::fmt;

/// Why a call failed. `Display` gives a sentence that names the cause.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    pub(crate) kind: ErrorKind,
    pub(crate) message: String,
    pub(crate) code: Option<String>,
    pub(crate) is_retriable: bool,
    pub(crate) outcomes: Vec<SendOutcome>,
    pub(crate) status: Option<u16>,
    pub(crate) body: Option<String>,
}

/// What has become of a record of a failed send: see [`Error::outcomes`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum SendOutcome {
    /// The record is acknowledged.
    Stored,
    /// The record is not stored, and never will be.
    Failed,
    /// The record was sent without an acknowledgement, so it may be stored now or later.
    Unknown,
}

/// The category of an [`Error`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// An option or argument is not valid.
    InvalidInput,
    /// The cluster or a broker could not start.
    Start,
    /// The cluster is closed.
    Closed,
    /// A broker refused the request. [`Error::code`] has Kafka's name for the error.
    Kafka,
    /// No broker could be reached, or none answered in time.
    Unavailable,
    /// Your server has not accepted a record of an outbox, which now counts as failed.
    Refused,
    /// Any other failure.
    Other,
}

impl Error {
    #[cfg(any(feature = "web", not(target_arch = "wasm32")))]
    pub(crate) fn new(kind: ErrorKind, message: impl ToString) -> Self {
        Self {
            kind,
            message: tabmq_base::excerpt::short_message(&message.to_string()),
            code: None,
            is_retriable: false,
            outcomes: Vec::new(),
            status: None,
            body: None,
        }
    }

    /// A refusal that has Kafka's name, although no broker has sent it.
    #[cfg(feature = "web")]
    pub(crate) fn kafka(code: &str, message: String) -> Self {
        Self {
            code: Some(code.into()),
            ..Self::new(ErrorKind::Kafka, message)
        }
    }

    #[cfg(any(feature = "web", not(target_arch = "wasm32")))]
    pub(crate) fn of_config(cause: tabmq_base::config::ConfigError) -> Self {
        let coded = cause.coded();
        let message = match cause {
            tabmq_base::config::ConfigError::ReadOnly { name } => {
                format!("{name}: the cluster sets this config for each broker")
            }
            _ => coded.text,
        };
        Self {
            code: Some(coded.code.into()),
            ..Self::new(ErrorKind::InvalidInput, message)
        }
    }

    /// The category of this error.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// Kafka's name for the error, such as `MESSAGE_TOO_LARGE`, or the npm package's code, such as
    /// `inUse`. Unlike the message, it stays the same in later releases.
    pub fn code(&self) -> Option<&str> {
        self.code.as_deref()
    }

    /// Whether the same call may succeed later.
    pub fn is_retriable(&self) -> bool {
        self.is_retriable
    }

    /// For a failed send, what has become of each record, in the order of the call. It is empty if
    /// the call was invalid, which stores nothing. It may also be empty if the cluster was closed,
    /// where any of the records may be stored.
    pub fn outcomes(&self) -> &[SendOutcome] {
        &self.outcomes
    }

    /// For an error of an outbox's `send` or `pull`, the HTTP status, if your server has answered.
    pub fn status(&self) -> Option<u16> {
        self.status
    }

    /// The body of that answer, unless it is empty, late or over 64 KiB. JSON has passed through
    /// JavaScript, which rounds integers above 2^53.
    pub fn body(&self) -> Option<&str> {
        self.body.as_deref()
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}
