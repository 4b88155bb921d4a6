//! Errors as AMQP reports them: the reply code and text that close a channel or a connection.

use std::fmt::Write;

use bytes::Bytes;
use tabmq_queues::codec::DecodeError;
use tabmq_queues::{Error, ErrorKind};

use crate::frame::{Frame, FrameError, OVERHEAD};
use crate::method::{Method, MethodError};

/// A reply code and its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Code(u16, &'static str);

impl Code {
    pub(crate) const CONNECTION_FORCED: Self = Self(320, "CONNECTION_FORCED");
    pub(crate) const ACCESS_REFUSED: Self = Self(403, "ACCESS_REFUSED");
    pub(crate) const NOT_FOUND: Self = Self(404, "NOT_FOUND");
    pub(crate) const RESOURCE_LOCKED: Self = Self(405, "RESOURCE_LOCKED");
    pub(crate) const PRECONDITION_FAILED: Self = Self(406, "PRECONDITION_FAILED");
    pub(crate) const FRAME_ERROR: Self = Self(501, "FRAME_ERROR");
    pub(crate) const SYNTAX_ERROR: Self = Self(502, "SYNTAX_ERROR");
    pub(crate) const COMMAND_INVALID: Self = Self(503, "COMMAND_INVALID");
    pub(crate) const CHANNEL_ERROR: Self = Self(504, "CHANNEL_ERROR");
    pub(crate) const UNEXPECTED_FRAME: Self = Self(505, "UNEXPECTED_FRAME");
    pub(crate) const RESOURCE_ERROR: Self = Self(506, "RESOURCE_ERROR");
    pub(crate) const NOT_ALLOWED: Self = Self(530, "NOT_ALLOWED");
    pub(crate) const NOT_IMPLEMENTED: Self = Self(540, "NOT_IMPLEMENTED");

    /// An exception with this code that names no method.
    pub(crate) fn because(self, text: impl Into<String>) -> Exception {
        Exception {
            code: self,
            text: text.into(),
            method: (0, 0),
        }
    }
}

/// Why a channel or a connection closes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Exception {
    pub code: Code,
    pub text: String,
    method: (u16, u16),
}

impl Exception {
    /// Names the class and number of the method that has failed, unless one is named.
    pub(crate) fn in_method(self, id: (u16, u16)) -> Self {
        if self.method == (0, 0) {
            Self { method: id, ..self }
        } else {
            self
        }
    }

    /// True if it closes only its channel.
    pub(crate) fn is_soft(&self) -> bool {
        (400..500).contains(&self.code.0)
    }

    pub(crate) fn channel_close(&self) -> Method {
        let (class_id, method_id) = self.method;
        Method::ChannelClose {
            reply_code: self.code.0,
            reply_text: self.reply_text(),
            class_id,
            method_id,
        }
    }

    pub(crate) fn connection_close(&self) -> Method {
        let (class_id, method_id) = self.method;
        Method::ConnectionClose {
            reply_code: self.code.0,
            reply_text: self.reply_text(),
            class_id,
            method_id,
        }
    }

    /// At most 255 bytes, cut between characters.
    fn reply_text(&self) -> Bytes {
        let mut text = format!("{} - {}", self.code.1, self.text);
        if text.len() > 255 {
            text.truncate(text.floor_char_boundary(252));
            text.push_str("...");
        }
        text.into()
    }

    /// For a frame that may not come now, or not on its channel.
    pub(crate) fn unexpected(frame: &Frame) -> Self {
        Code::UNEXPECTED_FRAME.because(describe(frame))
    }

    /// For a frame of no known type, or too short for its type.
    pub(crate) fn unknown(frame: &Frame) -> Self {
        Code::FRAME_ERROR.because(format!("{}: unknown_frame", describe(frame)))
    }

    /// For a frame that the splitter has refused.
    pub(crate) fn broken(error: FrameError, frame_max: u32) -> Self {
        Code::FRAME_ERROR.because(match error {
            FrameError::TooLarge {
                kind,
                channel,
                size,
            } => {
                let frame = describe(&Frame {
                    kind,
                    channel,
                    payload: Bytes::new(),
                });
                format!(
                    "{frame}: {{frame_too_large,{size},{}}}",
                    frame_max - OVERHEAD as u32
                )
            }
            FrameError::BadEnd(frame, end) => {
                format!("{}: {{invalid_frame_end_marker,{end}}}", describe(&frame))
            }
        })
    }

    /// For a method frame that can't be read.
    pub(crate) fn undecodable(error: MethodError, frame: &Frame) -> Self {
        match error {
            MethodError::NoId => Self::unknown(frame),
            MethodError::Unknown(class, id) => Self::unimplemented().in_method((class, id)),
            MethodError::Fields(class, id, cause) => {
                let text = match cause {
                    None | Some(DecodeError::Cut) => {
                        format!(
                            "cannot decode {}",
                            as_numbers(frame.payload.get(4..).unwrap_or_default())
                        )
                    }
                    Some(cause) => format!("cannot decode a table: {cause}"),
                };
                Code::FRAME_ERROR.because(text).in_method((class, id))
            }
        }
    }

    /// For a method that no client may send on a channel.
    pub(crate) fn unimplemented() -> Self {
        Code::COMMAND_INVALID.because("unimplemented method")
    }
}

impl From<Error> for Exception {
    fn from(error: Error) -> Self {
        let code = match error.kind {
            ErrorKind::AccessRefused => Code::ACCESS_REFUSED,
            ErrorKind::NotFound => Code::NOT_FOUND,
            ErrorKind::Locked => Code::RESOURCE_LOCKED,
            ErrorKind::PreconditionFailed => Code::PRECONDITION_FAILED,
            ErrorKind::Exhausted => Code::RESOURCE_ERROR,
            ErrorKind::NotAllowed => Code::NOT_ALLOWED,
            ErrorKind::NotImplemented => Code::NOT_IMPLEMENTED,
        };
        code.because(error.text)
    }
}

/// A short string that must be text.
pub(crate) fn utf8(text: &[u8]) -> Result<&str, Exception> {
    std::str::from_utf8(text).map_err(|_| Code::FRAME_ERROR.because("Malformed UTF-8 in shortstr"))
}

/// The type and the first bytes of a frame, as Erlang prints them.
fn describe(frame: &Frame) -> String {
    let start = frame.payload.get(..16).unwrap_or(&frame.payload);
    let which = if start.len() < frame.payload.len() {
        "first 16"
    } else {
        "all"
    };
    let bytes = match std::str::from_utf8(start) {
        Ok(text) if !text.is_empty() && text.bytes().all(|byte| matches!(byte, b' '..=b'~')) => {
            format!(
                "<<\"{}\">>",
                text.replace('\\', "\\\\").replace('"', "\\\"")
            )
        }
        _ => as_numbers(start),
    };
    format!("type {}, {which} octets = {bytes}", frame.kind.number())
}

/// `<<1,2,3>>`, with as many bytes as a reply text can show.
fn as_numbers(bytes: &[u8]) -> String {
    let mut text = String::new();
    for byte in bytes.iter().take(128) {
        let _ = write!(text, "{byte},");
    }
    format!("<<{}>>", text.trim_end_matches(','))
}
