//! Forwards requests that need the active controller, each in an Envelope (KIP-590).
//!
//! If an attempt gets no response or is refused, the request is sent again, to the controller known
//! by then, until its deadline. If only the response was lost, the request has already taken
//! effect: CreateTopics then answers TOPIC_ALREADY_EXISTS, as in Kafka.

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::BrokerId;
use tabmq_controller::ANONYMOUS;
use tabmq_effects::{Lane, PeerRequester, PeerResult, Reply, RequestId, Turn};
use tabmq_protocol::compact::{Reader, Writer};
use tabmq_protocol::messages::{EnvelopeRequest, EnvelopeResponse};
use tabmq_protocol::{
    ErrorCode, Request, Response, StrBytes, decode_response, encode_request, encode_response,
};

use super::RequestContext;

/// Time between two attempts.
const RETRY: Duration = Duration::from_millis(50);

/// The message of REQUEST_TIMED_OUT.
const TIMED_OUT: &str = "The controller did not answer in time.";

/// Requests on their way to the controller.
#[derive(Clone, Default)]
pub(crate) struct Forwarder {
    next: u64,
    requests: SortedMap<u64, Forwarded>,
    in_flight: SortedMap<RequestId, u64>,
    /// Without a controller, no attempt is due. The turn that learns of one calls `tick`.
    has_controller: bool,
}

/// A request that is being forwarded, with the time of its next attempt.
#[derive(Clone)]
struct Forwarded {
    context: RequestContext,
    user: StrBytes,
    body: Request,
    deadline: Instant,
    /// When to try next; `None` while an attempt is under way.
    retry_at: Option<Instant>,
}

impl Forwarder {
    /// Forwards a request. The client gets a response by `deadline` at the latest.
    pub(super) fn accept(
        &mut self,
        context: RequestContext,
        user: StrBytes,
        body: Request,
        deadline: Instant,
    ) {
        self.next += 1;
        let retry_at = Some(context.now);
        let forwarded = Forwarded {
            context,
            user,
            body,
            deadline,
            retry_at,
        };
        self.requests.insert(self.next, forwarded);
    }

    /// Sends the requests that are due. Answers those past their deadline with REQUEST_TIMED_OUT.
    pub(crate) fn tick(&mut self, turn: &mut Turn<'_>, controller: Option<BrokerId>) {
        self.has_controller = controller.is_some();
        let numbers: Vec<u64> = self.requests.keys().copied().collect();
        for number in numbers {
            let Some(request) = self.requests.get_mut(&number) else {
                continue;
            };
            if request.deadline <= turn.now {
                let response = request.body.refuse(
                    request.context.version,
                    ErrorCode::RequestTimedOut,
                    TIMED_OUT,
                );
                turn.fx
                    .replies
                    .push_back((request.context.token, Reply::Response(response)));
                self.requests.remove(&number);
                self.in_flight.retain(|_, waiting| *waiting != number);
                continue;
            }

            if request.retry_at.is_none_or(|at| at > turn.now) {
                continue;
            }
            let Some(controller) = controller else {
                continue;
            };
            let time_left = request.deadline.since(turn.now);
            let envelope = envelope(request);
            request.retry_at = None;
            let id = turn.fx.request(
                PeerRequester::Forwarder,
                controller,
                Lane::Forward,
                envelope.into(),
                time_left,
            );
            self.in_flight.insert(id, number);
        }
    }

    /// The time at which `tick` must be called next.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.requests.values().fold(None, |next, request| {
            let retry_at = request.retry_at.filter(|_| self.has_controller);
            earliest(next, earliest(retry_at, Some(request.deadline)))
        })
    }

    /// Handles the controller's response.
    pub(crate) fn on_response(&mut self, turn: &mut Turn<'_>, id: RequestId, result: PeerResult) {
        let Some(number) = self.in_flight.remove(&id) else {
            return;
        };
        let Some(request) = self.requests.get_mut(&number) else {
            return;
        };
        match unwrap_response(&request.context, &request.body, result) {
            Some(response) => {
                turn.fx
                    .replies
                    .push_back((request.context.token, Reply::Response(response)));
                self.requests.remove(&number);
            }
            None => request.retry_at = Some(turn.now + RETRY),
        }
    }
}

/// The request in its own version and with the client's id and user: the controller needs them for
/// the client's quota.
fn envelope(
    Forwarded {
        context,
        user,
        body,
        ..
    }: &Forwarded,
) -> EnvelopeRequest {
    let client_id = context
        .client
        .as_ref()
        .map(|client| client.client_id.as_str());
    let bytes = match encode_request(context.version, 0, client_id, body.clone()) {
        Ok(bytes) => bytes,
        Err(error) => panic!("a request that was read can't be written: {error}"),
    };
    // Kafka's `DefaultPrincipalData`: the version 0, the type, the name, and whether it has used a
    // delegation token.
    let mut principal = Writer::default();
    if user.as_str() != ANONYMOUS {
        principal.i16(0);
        principal.string("User");
        principal.string(user);
        principal.bool(false);
        principal.no_tags();
    }
    EnvelopeRequest::default()
        .with_request_data(bytes.slice(4..).into())
        .with_request_principal(Some(principal.finish().into()))
        .with_client_host_address(Bytes::from_static(&[127, 0, 0, 1]))
}

/// The user that `envelope` has named.
pub(crate) fn user_of(envelope: &EnvelopeRequest) -> StrBytes {
    let mut principal = Reader::new(envelope.request_principal.as_deref().unwrap_or_default());
    let name = principal
        .i16()
        .and_then(|_| principal.string())
        .and_then(|_| principal.string());
    name.map_or(ANONYMOUS.into(), StrBytes::from)
}

/// Wraps the controller's response in an Envelope response.
pub(crate) fn wrap(reply: Reply, version: i16, correlation_id: i32) -> Reply {
    let Reply::Response(response) = reply else {
        return reply;
    };
    let envelope = match encode_response(version, correlation_id, response) {
        Ok(bytes) => EnvelopeResponse::default().with_response_data(Some(bytes.slice(4..))),
        Err(_) => EnvelopeResponse::default().with_error_code(ErrorCode::UnknownServerError.code()),
    };
    Reply::Response(envelope.into())
}

/// The response in the envelope, or `None` if the request must be sent again.
fn unwrap_response(
    context: &RequestContext,
    body: &Request,
    result: PeerResult,
) -> Option<Response> {
    let Ok(Response::Envelope(envelope)) = result else {
        return None;
    };
    if envelope.error_code != 0 {
        return None;
    }
    let (_, response) =
        decode_response(body.key(), context.version, envelope.response_data?).ok()?;
    // Few clients repeat a change of credentials or ACLs themselves.
    let is_lost = |code: i16| code == ErrorCode::NotController.code();
    let must_repeat = match &response {
        Response::AlterUserScramCredentials(it) => {
            it.results.iter().any(|it| is_lost(it.error_code))
        }
        Response::CreateAcls(it) => it.results.iter().any(|it| is_lost(it.error_code)),
        Response::DeleteAcls(it) => it.filter_results.iter().any(|it| is_lost(it.error_code)),
        _ => false,
    };
    (!must_repeat).then_some(response)
}
