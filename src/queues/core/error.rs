//! Why a call on the queues was refused.

use tabmq_base::excerpt::short_message;

/// The kind of a refusal. Each protocol maps it to its own codes. The numbers below are AMQP's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ErrorKind {
    /// 403: the user may not do this, or the name is reserved.
    AccessRefused,
    /// 404: the queue or exchange does not exist.
    NotFound,
    /// 405: the queue is exclusive to another connection.
    Locked,
    /// 406: an argument is wrong, or differs from what was declared.
    PreconditionFailed,
    /// 506: a limit of the server is reached.
    Exhausted,
    /// 530: the virtual host does not exist or is not the user's.
    NotAllowed,
    /// 540: this type of queue can't do it.
    NotImplemented,
}

/// A refusal. The call has changed nothing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    /// Its kind.
    pub kind: ErrorKind,
    /// The reason, as programs match it: `no queue 'q' in vhost '/'`.
    pub text: String,
}

impl ErrorKind {
    /// A refusal of this kind.
    pub fn because(self, text: impl Into<String>) -> Error {
        Error {
            kind: self,
            text: short_message(&text.into()),
        }
    }
}

impl std::fmt::Display for Error {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.text)
    }
}

impl std::error::Error for Error {}
