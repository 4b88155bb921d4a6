//! ERROR frames, with RabbitMQ's texts.

use std::str::FromStr;

use tabmq_queues::{Error, ErrorKind};

use super::headers;
use crate::frame::Frame;

/// The most bytes of a body, which may quote what the client has sent.
const BODY_BYTES_MAX: usize = 2000;

/// What an ERROR frame says.
#[derive(Debug, Clone)]
pub(crate) struct Refusal {
    message: &'static str,
    body: String,
    header: Option<(&'static str, String)>,
    /// True if the connection closes after it.
    pub is_fatal: bool,
}

impl Refusal {
    /// One that leaves the connection open.
    pub(crate) fn new(message: &'static str, body: impl Into<String>) -> Self {
        Self {
            message,
            body: body.into(),
            header: None,
            is_fatal: false,
        }
    }

    /// RabbitMQ's answer to a header that it can't parse. Since that names no cause, this adds the
    /// header `cause`.
    pub(crate) fn unparsable(cause: impl Into<String>) -> Self {
        Self::new("Processing error", "Processing error").with("cause", cause)
    }

    /// A limit of tabmq.
    pub(crate) fn too_many(what: &str, most: usize) -> Self {
        ErrorKind::Exhausted
            .because(format!("the limit of {most} {what} is reached"))
            .into()
    }

    /// One with the name of an AMQP reply code, which closes the connection.
    pub(crate) fn of_code(code: &'static str, text: &str) -> Self {
        Self::new(code, format!("{} - {text}", code.to_ascii_uppercase())).fatal()
    }

    #[must_use]
    pub(crate) fn fatal(self) -> Self {
        Self {
            is_fatal: true,
            ..self
        }
    }

    #[must_use]
    pub(crate) fn with(self, header: &'static str, value: impl Into<String>) -> Self {
        Self {
            header: Some((header, value.into())),
            ..self
        }
    }

    /// The frame.
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        let head = |frame: &mut crate::frame::Writer| {
            frame
                .header("message", self.message)
                .header("content-type", "text/plain");
            frame.header("version", "1.0,1.1,1.2");
            if let Some((name, value)) = &self.header {
                frame.header(name, shortened(value));
            }
        };
        headers::write(&mut bytes, "ERROR", head, shortened(&self.body));
        bytes
    }
}

fn shortened(text: &str) -> &[u8] {
    &text.as_bytes()[..text.floor_char_boundary(BODY_BYTES_MAX)]
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Self {
        let code = match error.kind {
            ErrorKind::AccessRefused => "access_refused",
            ErrorKind::NotFound => "not_found",
            ErrorKind::Locked => "resource_locked",
            ErrorKind::PreconditionFailed => "precondition_failed",
            ErrorKind::Exhausted => "resource_error",
            ErrorKind::NotAllowed => "not_allowed",
            ErrorKind::NotImplemented => "not_implemented",
        };
        Self::of_code(code, &error.text)
    }
}

/// The value of a header that must be a number, if the frame has it.
pub(crate) fn number_in<T: FromStr>(frame: &Frame, name: &str) -> Result<Option<T>, Refusal> {
    let wrong = || {
        Refusal::unparsable(format!(
            "The header {name} is not a whole number in its range"
        ))
    };
    frame
        .header(name)
        .map(|value| headers::number(value).ok_or_else(wrong))
        .transpose()
}

/// In double quotes, as Erlang prints a string.
pub(crate) fn quoted(text: impl AsRef<[u8]>) -> String {
    let text = String::from_utf8_lossy(text.as_ref());
    format!(
        "\"{}\"",
        text.replace('\\', "\\\\")
            .replace('"', "\\\"")
            .replace('\n', "\\n")
    )
}
