//! The RabbitMQ-compatible management API. It answers requests with JSON, and leaves HTTP's framing
//! to the host.
//!
//! A request that only reads is answered at once, with exact counts. One that changes something is
//! answered after the commit. `routes.rs` lists the endpoints. Statuses, fields and errors are
//! those of RabbitMQ 4.2.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod definitions;
mod messages;
mod migration;
mod page;
mod request;
mod resources;
mod routes;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_queues::{ConnectionId, Output, Queues, SessionId};

use crate::messages::transfer::Transfer;
pub use crate::migration::{add_messages, exported_definitions};
pub use crate::page::jms::scene::jms_scene;
pub use crate::page::scene::scene;
use crate::request::call::Call;
use crate::request::login::Caller;
use crate::request::rates::Rates;
pub use crate::request::response::Response;
use crate::request::url::Url;
use crate::routes::HandlerResult;

/// The most requests that wait for the journal. Further ones that would change something get 503.
const WAITING_MAX: usize = 10_000;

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

/// The requests that are under way.
#[derive(Debug, Clone, Default)]
pub struct Management {
    waiting: SortedMap<ConnectionId, PendingRequest>,
    responses: VecDeque<(ConnectionId, Response)>,
    blocked: Option<&'static str>,
    connection_states: SortedMap<ConnectionId, &'static str>,
}

/// A request that has no response yet, by what it waits for.
#[derive(Debug, Clone)]
enum PendingRequest {
    /// It waits for messages or a confirm, and has a connection to the queues.
    Transfer(Transfer),
    /// It waits for the commit of its changes.
    Commit(Response),
    /// It waits only for the commit of a purge, which a full disk takes ahead of the changes of
    /// others.
    Purge(Response),
}

impl Management {
    /// Begins a request. `id` is a new number, which no other connection has.
    pub fn request(
        &mut self,
        _now: Instant,
        id: ConnectionId,
        request: Request,
        queues: &mut Queues,
    ) {
        match self.answer(id, &request, queues) {
            Ok(HandlerResult::Begun(transfer)) => {
                self.waiting.insert(id, PendingRequest::Transfer(transfer));
            }
            Ok(HandlerResult::Purged(response)) => {
                queues.barrier(session_of(id), true);
                self.waiting.insert(id, PendingRequest::Purge(response));
            }
            Ok(HandlerResult::Changed(response)) if queues.connection(id).is_some() => {
                queues.barrier(session_of(id), true);
                self.waiting
                    .insert(id, PendingRequest::Transfer(Transfer::Declare(response)));
            }
            Ok(HandlerResult::Changed(response)) => self.finish(id, response, queues),
            Ok(HandlerResult::Read(response)) | Err(response) => {
                queues.disconnect(id);
                self.responses.push_back((id, response));
            }
        }
    }

    /// Takes an output of the queues for the connection of a request.
    pub fn output(&mut self, output: Output, queues: &mut Queues) {
        let id = connection_of(&output);
        match self.waiting.get_mut(&id) {
            Some(PendingRequest::Transfer(transfer)) => {
                let Some(response) = transfer.output(session_of(id), output, queues) else {
                    return;
                };
                if transfer.is_change() {
                    return self.finish(id, response, queues);
                }
                self.waiting.remove(&id);
                queues.disconnect(id);
                self.responses.push_back((id, response));
            }
            Some(PendingRequest::Purge(_)) => {
                let Some(PendingRequest::Purge(response)) = self.waiting.remove(&id) else {
                    return;
                };
                if self.blocked.is_some() && matches!(output, Output::Barrier(_)) {
                    queues.disconnect(id);
                    self.responses.push_back((id, response));
                } else {
                    self.finish(id, response, queues);
                }
            }
            Some(PendingRequest::Commit(_)) if matches!(output, Output::Barrier(it) if it == commit_of(id)) => {
                if let Some(PendingRequest::Commit(response)) = self.waiting.remove(&id) {
                    self.responses.push_back((id, response));
                }
            }
            _ => {}
        }
    }

    /// The next response. Each request gets one, after the commit of what it has changed.
    pub fn pop_response(&mut self) -> Option<(ConnectionId, Response)> {
        self.responses.pop_front()
    }

    /// Sets the reason why publishers are blocked, or `None` once they no longer are. The health
    /// checks report this.
    pub fn set_blocked(&mut self, reason: Option<&'static str>) {
        self.blocked = reason;
    }

    /// Sets the state of each connection that is not `running`.
    pub fn set_connection_states(
        &mut self,
        states: impl Iterator<Item = (ConnectionId, &'static str)>,
    ) {
        self.connection_states = states.collect();
    }

    fn answer(
        &self,
        id: ConnectionId,
        request: &Request,
        queues: &mut Queues,
    ) -> Result<HandlerResult, Response> {
        let caller = Caller::log_in(request.login.as_ref(), queues)?;
        let url = Url::parse(&request.path)?;

        if request.method != "GET" && self.waiting.len() >= WAITING_MAX {
            let reason = format!("{WAITING_MAX} requests wait for the journal. Try again later.");
            return Err(Response::error(503, "service_unavailable", reason));
        }

        let session = session_of(id);
        let blocked = self.blocked;
        let mut call = Call {
            rates: Rates::asked_by(&url, queues.now(), queues.skew())?,
            queues,
            session,
            caller,
            url: &url,
            body: &request.body,
            blocked,
            connection_states: &self.connection_states,
        };
        routes::answer(&request.method, &url.path(), &mut call)
    }

    /// Ends a request's work, and holds its response back until its changes are committed.
    fn finish(&mut self, id: ConnectionId, response: Response, queues: &mut Queues) {
        queues.disconnect(id);
        queues.sync(commit_of(id));
        self.waiting.insert(id, PendingRequest::Commit(response));
    }
}

fn connection_of(output: &Output) -> ConnectionId {
    match output {
        Output::Barrier(session)
        | Output::Delivery(session, _)
        | Output::Cancelled(session, _)
        | Output::Failed(session, _)
        | Output::Confirm { session, .. } => session.connection,
        Output::Evicted { connection, .. } => *connection,
    }
}

/// The session in which a request works.
fn session_of(connection: ConnectionId) -> SessionId {
    SessionId {
        connection,
        number: 1,
    }
}

/// The session that only waits for the commit. It is separate so that its barrier is not mistaken
/// for one of the request's work.
fn commit_of(connection: ConnectionId) -> SessionId {
    SessionId {
        connection,
        number: 0,
    }
}
