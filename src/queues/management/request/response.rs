//! Responses, and RabbitMQ's forms of a refusal.

use serde_json::{Value as Json, json};
use tabmq_base::excerpt::short_message;
use tabmq_queues::{Error, ErrorKind};

/// A response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Response {
    /// HTTP's status.
    pub status: u16,
    /// JSON, or nothing. With 201 it can be `{ location }`, which HTTP sends as a header.
    pub body: String,
}

/// The error is the response that refuses the request.
pub(crate) type Reply<T = Response> = Result<T, Response>;

impl Response {
    /// A refusal: `{ error, reason }`.
    pub fn error(status: u16, error: &str, reason: impl AsRef<str>) -> Self {
        Self::json(
            status,
            &json!({ "error": error, "reason": short_message(reason.as_ref()) }),
        )
    }

    pub(crate) fn json(status: u16, body: &Json) -> Self {
        Self {
            status,
            body: body.to_string(),
        }
    }

    pub(crate) fn empty(status: u16) -> Self {
        Self {
            status,
            body: String::new(),
        }
    }

    /// The answer to a `PUT`.
    pub(crate) fn put(is_new: bool) -> Self {
        Self::empty(if is_new { 201 } else { 204 })
    }
}

pub(crate) fn bad_request(reason: impl AsRef<str>) -> Response {
    Response::error(400, "bad_request", reason)
}

/// The response if the path is unknown, or if the object that it names does not exist.
pub(crate) fn not_found() -> Response {
    Response::error(404, "Object Not Found", "Not Found")
}

/// For a thing that a request needs.
pub(crate) fn missing(reason: &str) -> Response {
    Response::error(404, "not_found", reason)
}

pub(crate) fn not_authorised(reason: &str) -> Response {
    Response::error(401, "not_authorised", reason)
}

/// A refusal with the code and name that it has in AMQP, as RabbitMQ reports it when it uses a
/// channel for a request.
pub(crate) fn channel_error(error: Error) -> Response {
    let text = error.text;
    match error.kind {
        ErrorKind::NotFound => missing(&format!("NOT_FOUND - {text}")),
        ErrorKind::AccessRefused => not_authorised(&format!("ACCESS_REFUSED - {text}")),
        ErrorKind::NotAllowed => not_authorised("Access refused."),
        ErrorKind::Locked => bad_request(format!("405 RESOURCE_LOCKED - {text}")),
        ErrorKind::PreconditionFailed => bad_request(format!("406 PRECONDITION_FAILED - {text}")),
        ErrorKind::Exhausted => bad_request(format!("506 RESOURCE_ERROR - {text}")),
        ErrorKind::NotImplemented => bad_request(format!("540 NOT_IMPLEMENTED - {text}")),
    }
}

impl From<Error> for Response {
    fn from(error: Error) -> Self {
        match error.kind {
            ErrorKind::NotFound => missing(&error.text),
            ErrorKind::AccessRefused | ErrorKind::NotAllowed => not_authorised("Access refused."),
            _ => bad_request(error.text),
        }
    }
}
