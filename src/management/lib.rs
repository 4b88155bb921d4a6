//! The RabbitMQ-compatible management API, without HTTP's framing: requests in, JSON out.
#![allow(unused)]
// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

use tabmq_base::time::Instant;
use tabmq_queues::{ConnectionId, Output, Queues};

/// A request.
#[derive(Debug, Clone, Default)]
pub struct Request {
    /// `GET`, `PUT`, `POST` or `DELETE`.
    pub method: String,
    /// With its query and escapes: `/api/queues/%2F/orders?if-empty=true`.
    pub path: String,
    /// JSON, or nothing.
    pub body: String,
    /// User and password. `None` for the program that runs the server, which may do everything.
    pub login: Option<(String, String)>,
}

/// A response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Response {
    /// HTTP's status.
    pub status: u16,
    /// JSON, or nothing.
    pub body: String,
}

/// The requests that are under way.
#[derive(Debug, Clone, Default)]
pub struct Management {}

impl Management {
    /// Begins a request. `id` is a new number, which no other connection has.
    pub fn request(&mut self, now: Instant, id: ConnectionId, request: Request, queues: &mut Queues) {
        todo!()
    }
    /// An output of the queues for the connection of a request.
    pub fn output(&mut self, output: Output, queues: &mut Queues) {
        todo!()
    }
    /// The next response. Each request gets one, after the commit of what it has changed.
    pub fn pop_response(&mut self) -> Option<(ConnectionId, Response)> {
        todo!()
    }
}
