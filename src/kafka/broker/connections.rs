//! A broker's connections: they turn bytes into requests, and send the responses.
//!
//! A client's bytes may arrive in pieces of any size; a peer's arrive as whole frames. As in Kafka,
//! responses leave in the order of the requests.
//!
//! A client that stops reading costs at most the send buffer and one response, as in Kafka, which
//! reads the next request of a connection only after it has sent the response to the previous one.
//! Here a client's next request waits, undecoded, while
//!
//! - another request of the connection is being served. Produces are served together: their
//!   responses are small, and their writes share a storage transaction;
//! - a Produce waits for the transaction coordinator, and the next one could overtake it;
//! - a request is deferred (`deferred`);
//! - more than `SEND_BUFFER_BYTES` of responses wait for the client to take them (hosts report this
//!   with `Input::Taken`);
//! - the client is throttled because it exceeded its quota;
//! - the host holds the clients (`held_clients`).

use std::collections::VecDeque;

use bytes::Bytes;

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::BrokerId;
use tabmq_controller::ANONYMOUS;
use tabmq_effects::{Lane, PeerError, PeerRequest, PeerRequester, PeerResult, Reply, RequestId};
use tabmq_protocol::frame::{FrameError, FrameReader};
use tabmq_protocol::{
    ApiKey, DecodeError, RequestFrame, StrBytes, decode_request, decode_response,
    describe_unserved_version, encode_request, encode_response, newest_version,
};

use super::api_versions;
use super::endpoints::{Endpoints, ListenerAddress};
use super::held_clients::Hold;

/// While a client has more bytes of responses than this still to take, its next request waits.
/// Kafka's `socket.send.buffer.bytes`.
pub const SEND_BUFFER_BYTES: usize = 102_400;
/// Maximum number of produce requests of one connection that are served at the same time.
const PRODUCES_MAX: usize = 100;
/// A longer name of a client's software is cut short.
const SOFTWARE_CHARS_MAX: usize = 100;
/// Maximum number of inbound connections.
const CONNECTIONS_MAX: usize = 10_000;
/// Maximum bytes of requests that are incomplete or wait, over all clients. Above it the client
/// with the most is closed.
const HELD_BYTES_MAX: usize = 512 * 1024 * 1024;
/// `HELD_BYTES_MAX` is checked each time that this many bytes have arrived, because the check
/// visits every connection.
const HELD_CHECK_BYTES: usize = 16 * 1024 * 1024;

/// One end of a connection, as the host and the broker name it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Conn {
    /// A client's connection to this broker.
    Client(u64),
    /// A connection between this broker and another.
    Peer {
        /// The other broker.
        broker: BrokerId,
        /// The purpose of the connection.
        lane: Lane,
        /// True when this broker sends the requests and the other the responses.
        outbound: bool,
    },
}

/// An instruction for the host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ConnOutput {
    /// Send these bytes.
    Send(Conn, Bytes),
    /// Close the connection.
    Close(Conn),
}

/// Identifies a request that waits for its reply, and so its position among its connection's
/// responses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RequestSlot {
    /// The connection.
    pub conn: Conn,
    /// Unique over all connections. If a peer closes its connection and opens another, a late reply
    /// to a request of the first one matches no request of the second.
    pub number: u64,
}

/// A client's request that is being served.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Request<'a> {
    /// The user of its connection.
    pub user: &'a str,
    /// The client's id, which it chooses itself.
    pub client_id: &'a str,
    /// The request's size.
    pub bytes: usize,
    /// True for a Produce.
    pub is_produce: bool,
}

/// A connection on which this broker receives requests, from a client or a peer.
#[derive(Clone)]
struct Inbound {
    host: String,
    /// The name of the client's library, or empty if it has not said it.
    software: String,
    user: StrBytes,
    /// For a client that came through TCP.
    reached: Option<ListenerAddress>,
    /// False for brokers and for the clients in the cluster's process, which are trusted.
    is_external: bool,
    reader: FrameReader,
    /// A whole request that may not be served yet.
    next: Option<Bytes>,
    /// Requests that are being served.
    waiting: VecDeque<PendingRequest>,
    /// Bytes of responses that the client still has to take.
    untaken: usize,
    throttled_until: Option<Instant>,
    /// See `Connections::hold`.
    is_held: bool,
    /// True if the client has closed the connection. Requests that came before, except fetches, are
    /// still served, but get no response.
    is_closed: bool,
}

impl Inbound {
    fn new(host: String, frame_bytes_max: usize) -> Self {
        let reader = FrameReader::new(frame_bytes_max);
        let waiting = VecDeque::new();
        Self {
            host,
            software: String::new(),
            user: ANONYMOUS.into(),
            reached: None,
            is_external: false,
            reader,
            next: None,
            waiting,
            untaken: 0,
            throttled_until: None,
            is_held: false,
            is_closed: false,
        }
    }

    /// True when a client's request may be served now.
    fn may_serve(&self, frame: &Bytes) -> bool {
        let is_produce = is_request_of(ApiKey::Produce, frame);
        let may_join = |last: &PendingRequest| {
            is_produce && last.is_produce && self.waiting.len() < PRODUCES_MAX
        };
        self.untaken <= SEND_BUFFER_BYTES
            && self.throttled_until.is_none()
            && !self.is_held
            && self.waiting.back().is_none_or(may_join)
    }
}

/// True if `frame` is a request of the API `key`.
fn is_request_of(key: ApiKey, frame: &Bytes) -> bool {
    frame.starts_with(&(key as i16).to_be_bytes())
}

/// A request that has been decoded, and whose response has not been sent.
#[derive(Debug, Clone)]
struct PendingRequest {
    number: u64,
    is_produce: bool,
    client_id: Option<StrBytes>,
    /// Size of the request.
    bytes: usize,
    version: i16,
    correlation_id: i32,
    /// The reply, while it waits for the replies to earlier requests.
    reply: Option<Reply>,
}

/// A connection on which this broker sends requests to a peer.
#[derive(Debug, Clone, Default)]
struct Outbound {
    in_flight: VecDeque<InFlight>,
}

/// A request to a peer that waits for its response.
#[derive(Debug, Clone)]
struct InFlight {
    correlation_id: i32,
    id: RequestId,
    key: ApiKey,
    version: i16,
    timeout: Duration,
    deadline: Instant,
}

/// True for the requests that brokers repeat while nothing happens: heartbeats and fetches.
pub(super) fn is_poll(id: RequestId) -> bool {
    matches!(
        id.requester,
        PeerRequester::Quorum | PeerRequester::Followers | PeerRequester::Lifecycle
    )
}

/// All connections of one broker. It has no `Debug`, because unread requests may contain keys.
#[derive(Clone)]
pub(crate) struct Connections {
    frame_bytes_max: usize,
    inbound: SortedMap<Conn, Inbound>,
    outbound: SortedMap<(BrokerId, Lane), Outbound>,
    /// For clients that come through TCP.
    pub(super) endpoints: Endpoints,
    /// Inbound connections that may have a request to serve.
    ready: VecDeque<Conn>,
    /// `RequestSlot::number` of the next request.
    next_number: u64,
    next_correlation_id: i32,
    /// The earliest deadline of a request in flight, or the earliest end of throttling. Stored
    /// because it is read after each turn.
    next_deadline: Option<Instant>,
    outputs: VecDeque<ConnOutput>,
    /// The reasons for refusals that the broker has not reported yet.
    refusals: VecDeque<String>,
    /// Bytes received since `limit_held`.
    unchecked_bytes: usize,
    hold: Option<Hold>,
}

impl Connections {
    /// A frame larger than `frame_bytes_max` closes its connection.
    pub(crate) fn new(frame_bytes_max: usize) -> Self {
        Self {
            frame_bytes_max,
            inbound: SortedMap::new(),
            outbound: SortedMap::new(),
            endpoints: Endpoints::default(),
            ready: VecDeque::new(),
            next_number: 0,
            next_correlation_id: 0,
            next_deadline: None,
            outputs: VecDeque::new(),
            refusals: VecDeque::new(),
            unchecked_bytes: 0,
            hold: None,
        }
    }

    /// A connection was opened. `host`: the client's address.
    pub(crate) fn opened(&mut self, conn: Conn, host: String) {
        match conn {
            Conn::Peer {
                broker,
                lane,
                outbound: true,
            } => {
                self.outbound.insert((broker, lane), Outbound::default());
                self.find_next_deadline();
            }
            _ => {
                self.inbound
                    .insert(conn, Inbound::new(host, self.frame_bytes_max));
                if matches!(conn, Conn::Client(_)) && self.inbound.len() > CONNECTIONS_MAX {
                    self.refuse(
                        conn,
                        format!("the broker has its limit of {CONNECTIONS_MAX} connections"),
                    );
                }
            }
        }
    }

    /// A client has reached this broker through a listener, at the address `host`. See `endpoints`.
    pub(crate) fn reached(&mut self, conn: Conn, listener: u8, host: String) {
        if let Some(inbound) = self.inbound.get_mut(&conn) {
            inbound.reached = Some(ListenerAddress {
                listener,
                host: host.into(),
            });
            inbound.is_external = true;
        }
    }

    /// A client has logged in, or its host has named its user.
    pub(crate) fn logged_in(&mut self, conn: Conn, user: String) {
        if let Some(inbound) = self.inbound.get_mut(&conn) {
            inbound.user = user.into();
            inbound.is_external = true;
        }
    }

    /// The user that has logged in on a connection, or `ANONYMOUS`.
    pub(crate) fn user(&self, conn: Conn) -> StrBytes {
        self.inbound
            .get(&conn)
            .map_or(ANONYMOUS.into(), |inbound| inbound.user.clone())
    }

    /// False for an inbound connection that was refused.
    pub(crate) fn is_open(&self, conn: Conn) -> bool {
        self.inbound.contains_key(&conn)
    }

    /// True while a client must take some of its responses before it gets more.
    pub(crate) fn has_full_send_buffer(&self, conn: Conn) -> bool {
        self.inbound
            .get(&conn)
            .is_some_and(|inbound| inbound.untaken > SEND_BUFFER_BYTES)
    }

    /// The address of a connection's client, as passed to `opened`.
    pub(crate) fn host(&self, conn: Conn) -> &str {
        self.inbound.get(&conn).map_or("", |inbound| &inbound.host)
    }

    /// A client has named its software in ApiVersions (KIP-511).
    pub(super) fn set_software(&mut self, conn: Conn, name: &str) {
        if let Some(inbound) = self.inbound.get_mut(&conn) {
            inbound.software = name.chars().take(SOFTWARE_CHARS_MAX).collect();
        }
    }

    pub(super) fn software(&self, conn: Conn) -> &str {
        self.inbound
            .get(&conn)
            .map_or("", |inbound| &inbound.software)
    }

    pub(super) fn is_own_client(&self, conn: Conn) -> bool {
        matches!(self.software(conn), "tabmq" | crate::GROUPLESS_SOFTWARE)
    }

    pub(super) fn is_external(&self, conn: Conn) -> bool {
        self.inbound
            .get(&conn)
            .is_none_or(|inbound| inbound.is_external)
    }

    /// A connection was closed. Returns this broker's requests that will get no response.
    pub(crate) fn closed(&mut self, conn: Conn) -> Vec<RequestId> {
        match conn {
            Conn::Peer {
                broker,
                lane,
                outbound: true,
            } => {
                let outbound = self.outbound.remove(&(broker, lane)).unwrap_or_default();
                self.find_next_deadline();
                outbound.in_flight.iter().map(|flight| flight.id).collect()
            }
            Conn::Peer { .. } => {
                self.inbound.remove(&conn);
                Vec::new()
            }
            Conn::Client(_) => {
                if let Some(inbound) = self.inbound.get_mut(&conn) {
                    inbound.is_closed = true;
                    self.ready.push_back(conn);
                }
                Vec::new()
            }
        }
    }

    /// Takes bytes of an inbound connection; `next_request` returns the requests in them.
    pub(crate) fn received(&mut self, conn: Conn, bytes: Bytes) {
        if let Some(inbound) = self.inbound.get_mut(&conn) {
            self.unchecked_bytes += bytes.len();
            inbound.reader.push(bytes);
            self.ready.push_back(conn);
        }

        if self.unchecked_bytes >= HELD_CHECK_BYTES {
            self.limit_held();
        }
    }

    /// Closes the client with the most buffered bytes, if all clients together exceed
    /// `HELD_BYTES_MAX`.
    fn limit_held(&mut self) {
        self.unchecked_bytes = 0;

        let clients = self
            .inbound
            .iter()
            .filter(|(conn, _)| matches!(conn, Conn::Client(_)));
        let held = clients.map(|(conn, inbound)| {
            let served: usize = inbound.waiting.iter().map(|waiting| waiting.bytes).sum();
            (
                inbound.reader.held_bytes() + inbound.next.as_ref().map_or(0, Bytes::len) + served,
                *conn,
            )
        });

        let (total, largest) = held.fold((0, None), |(total, largest), (bytes, conn)| {
            (total + bytes, largest.max(Some((bytes, conn))))
        });
        if let Some((_, conn)) = largest.filter(|_| total > HELD_BYTES_MAX) {
            self.refuse(
                conn,
                format!(
                    "clients' unanswered requests are above the limit of {HELD_BYTES_MAX} bytes"
                ),
            );
        }
    }

    /// The client has consumed `bytes` more bytes of its responses.
    pub fn taken(&mut self, conn: Conn, bytes: usize) {
        if let Some(inbound) = self.inbound.get_mut(&conn) {
            inbound.untaken = inbound.untaken.saturating_sub(bytes);
            self.ready.push_back(conn);
        }
    }

    /// True while a request of the client may not be served yet. Until then a host should read no
    /// more bytes from the client, if it can.
    pub fn is_behind(&self, conn: Conn) -> bool {
        self.inbound
            .get(&conn)
            .is_some_and(|inbound| inbound.next.is_some())
    }

    /// The next request that may be served. A request that can't be decoded closes its client's
    /// connection; `pop_refusal` says why.
    pub fn next_request(&mut self) -> Option<(RequestSlot, RequestFrame)> {
        while let Some(&conn) = self.ready.front() {
            match self.next_frame(conn) {
                Some(Ok(frame)) => {
                    if let Some(request) = self.decode_request(conn, frame) {
                        return Some(request);
                    }
                }
                Some(Err(error)) => self.refuse(conn, error.to_string()),
                None => {
                    self.ready.pop_front();
                    if self
                        .inbound
                        .get(&conn)
                        .is_some_and(|inbound| inbound.is_closed && inbound.next.is_none())
                    {
                        self.inbound.remove(&conn);
                    }
                }
            }
        }
        None
    }

    /// The next whole frame of a connection, unless it has to wait.
    fn next_frame(&mut self, conn: Conn) -> Option<Result<Bytes, FrameError>> {
        let inbound = self.inbound.get_mut(&conn)?;
        let frame = match inbound.next.take() {
            Some(frame) => frame,
            None => match inbound.reader.next()? {
                Ok(frame) => frame,
                Err(error) => return Some(Err(error)),
            },
        };

        let is_held = self.hold.as_ref().is_some_and(|hold| hold.stops(&frame));
        if matches!(conn, Conn::Client(_))
            && (is_held || !inbound.is_closed && !inbound.may_serve(&frame))
        {
            inbound.next = Some(frame);
            return None;
        }
        Some(Ok(frame))
    }

    /// Decodes a frame, and reserves its turn among the responses. Returns `None` if the broker has
    /// nothing to serve.
    fn decode_request(&mut self, conn: Conn, frame: Bytes) -> Option<(RequestSlot, RequestFrame)> {
        if is_request_of(ApiKey::Fetch, &frame) && self.inbound.get(&conn)?.is_closed {
            return None;
        }

        let bytes = frame.len();
        let waiting = |version, correlation_id| PendingRequest {
            number: 0,
            is_produce: false,
            client_id: None,
            bytes,
            version,
            correlation_id,
            reply: None,
        };

        match decode_request(frame.clone()) {
            Ok(request) => {
                let waiting = PendingRequest {
                    is_produce: request.key == ApiKey::Produce,
                    client_id: request.client_id.clone(),
                    ..waiting(request.version, request.correlation_id)
                };
                let number = self.wait_for_reply(conn, waiting)?;
                Some((RequestSlot { conn, number }, request))
            }
            Err(DecodeError::UnsupportedVersion {
                key: ApiKey::ApiVersions,
                correlation_id,
                ..
            }) => {
                // This is the only response in a version that the client did not ask for: v0 with
                // the ranges, so that the client can fall back (KIP-511).
                let number = self.wait_for_reply(conn, waiting(0, correlation_id))?;
                self.reply(
                    RequestSlot { conn, number },
                    Reply::Response(api_versions::unsupported().into()),
                );
                None
            }
            // No response, as in Kafka: the version to respond in is unknown.
            Err(error) => {
                self.refuse(
                    conn,
                    describe_unserved_version(frame).unwrap_or_else(|| error.to_string()),
                );
                None
            }
        }
    }

    fn wait_for_reply(&mut self, conn: Conn, waiting: PendingRequest) -> Option<u64> {
        let inbound = self.inbound.get_mut(&conn)?;
        let number = self.next_number;
        self.next_number += 1;
        inbound
            .waiting
            .push_back(PendingRequest { number, ..waiting });
        Some(number)
    }

    /// A client's request that is being served. `None` for a peer's request.
    pub(crate) fn client_request(&self, slot: RequestSlot) -> Option<Request<'_>> {
        let inbound = self.inbound.get(&slot.conn)?;
        let waiting = inbound
            .waiting
            .iter()
            .find(|waiting| waiting.number == slot.number)?;
        let client_id = waiting
            .client_id
            .as_ref()
            .map(StrBytes::as_str)
            .unwrap_or_default();
        let request = Request {
            user: &inbound.user,
            client_id,
            bytes: waiting.bytes,
            is_produce: waiting.is_produce,
        };
        matches!(slot.conn, Conn::Client(_)).then_some(request)
    }

    /// Serves no request of a connection before `until`.
    pub(crate) fn throttle(&mut self, conn: Conn, until: Instant) {
        if let Some(inbound) = self.inbound.get_mut(&conn) {
            inbound.throttled_until = inbound.throttled_until.max(Some(until));
            self.next_deadline = earliest(self.next_deadline, Some(until));
        }
    }

    /// Serves no further request of a client's connection while `is_held`.
    pub(crate) fn hold(&mut self, conn: Conn, is_held: bool) {
        if let Some(inbound) = self.inbound.get_mut(&conn) {
            inbound.is_held = is_held;
            self.ready.push_back(conn);
        }
    }

    /// Begins or ends a hold of all clients.
    pub(super) fn hold_clients(&mut self, hold: Option<Hold>) {
        self.hold = hold;
        self.ready.extend(self.inbound.keys());
    }

    /// True during a hold of all clients.
    pub(super) fn holds_clients(&self) -> bool {
        self.hold.is_some()
    }

    /// Answers a request. A reply to a closed connection is dropped.
    pub(crate) fn reply(&mut self, slot: RequestSlot, reply: Reply) {
        let Some(inbound) = self
            .inbound
            .get_mut(&slot.conn)
            .filter(|inbound| !inbound.is_closed)
        else {
            return;
        };
        if let Some(waiting) = inbound
            .waiting
            .iter_mut()
            .find(|waiting| waiting.number == slot.number)
        {
            waiting.reply = Some(reply);
        }
        self.flush(slot.conn);
    }

    /// Sends a frame, which begins with its length, to a client.
    pub(crate) fn send_frame(&mut self, conn: Conn, frame: Bytes) {
        if let Some(inbound) = self
            .inbound
            .get_mut(&conn)
            .filter(|inbound| !inbound.is_closed)
        {
            inbound.untaken += frame.len();
            self.outputs.push_back(ConnOutput::Send(conn, frame));
        }
    }

    /// Sends the replies that are ready, up to the first request that has none.
    fn flush(&mut self, conn: Conn) {
        loop {
            let Some(inbound) = self.inbound.get_mut(&conn) else {
                return;
            };
            let Some(waiting) = inbound
                .waiting
                .pop_front_if(|waiting| waiting.reply.is_some())
            else {
                return;
            };
            if inbound.next.is_some() {
                self.ready.push_back(conn);
            }

            match waiting.reply {
                Some(Reply::Response(mut response)) => {
                    if let Some(reached) = &inbound.reached {
                        self.endpoints.readdress(&mut response, reached);
                    }
                    match encode_response(waiting.version, waiting.correlation_id, response) {
                        Ok(bytes) => {
                            inbound.untaken += bytes.len();
                            self.outputs.push_back(ConnOutput::Send(conn, bytes));
                        }
                        Err(error) => {
                            self.refuse(conn, format!("no answer in this version: {error}"))
                        }
                    }
                }
                Some(Reply::None) | None => {}
                Some(Reply::Close(error)) => self.refuse(conn, error.to_string()),
            }
        }
    }

    /// Closes a client's connection. A peer's connection stays open, because nothing would open it
    /// again. The peer matches responses by correlation id, so a missing response does not disturb
    /// the others.
    pub(crate) fn refuse(&mut self, conn: Conn, reason: String) {
        self.refusals.push_back(reason);
        if let Conn::Peer { .. } = conn {
            if mutated(Mutation::RefusedRequestClosesPeer) {
                self.inbound.remove(&conn);
            } else if let Some(inbound) = self.inbound.get_mut(&conn) {
                inbound.reader = FrameReader::new(self.frame_bytes_max);
            }
            return;
        }
        if self
            .inbound
            .remove(&conn)
            .is_some_and(|inbound| !inbound.is_closed)
        {
            self.outputs.push_back(ConnOutput::Close(conn));
        }
    }

    /// Sends a request to a peer. Fails at once if there is no connection.
    pub(crate) fn send(&mut self, now: Instant, request: PeerRequest) -> Result<(), PeerError> {
        let outbound = self
            .outbound
            .get_mut(&(request.to, request.lane))
            .ok_or(PeerError::Disconnected)?;

        let key = request.body.key();
        // All brokers of a cluster are of the same build, so both know the same versions.
        let version = newest_version(key);
        self.next_correlation_id = self.next_correlation_id.wrapping_add(1);
        let correlation_id = self.next_correlation_id;
        let bytes = match encode_request(version, correlation_id, Some("broker"), request.body) {
            Ok(bytes) => bytes,
            Err(error) => panic!("a broker's request does not fit its version: {error}"),
        };

        let id = request.id;
        let timeout = request.timeout;
        let deadline = now + request.timeout;
        self.next_deadline = earliest(self.next_deadline, Some(deadline));
        outbound.in_flight.push_back(InFlight {
            correlation_id,
            id,
            key,
            version,
            timeout,
            deadline,
        });

        let conn = Conn::Peer {
            broker: request.to,
            lane: request.lane,
            outbound: true,
        };
        self.outputs.push_back(ConnOutput::Send(conn, bytes));
        Ok(())
    }

    /// Takes a response frame (with its length prefix) of an outbound connection.
    pub(crate) fn receive_response(
        &mut self,
        broker: BrokerId,
        lane: Lane,
        frame: Bytes,
    ) -> Option<(RequestId, PeerResult)> {
        let outbound = self.outbound.get_mut(&(broker, lane))?;
        let body = frame.get(4..).map(|_| frame.slice(4..))?;
        let correlation_id = i32::from_be_bytes(body.get(..4)?.try_into().ok()?);

        // The request of this response may have timed out. Then no request matches.
        let at = outbound
            .in_flight
            .iter()
            .position(|flight| flight.correlation_id == correlation_id)?;
        let flight = outbound.in_flight.remove(at)?;
        if self.next_deadline == Some(flight.deadline) {
            self.find_next_deadline();
        }

        let result = decode_response(flight.key, flight.version, body)
            .map(|(_, response)| response)
            .map_err(|_| PeerError::Undecodable);
        Some((flight.id, result))
    }

    /// Removes and returns the requests whose deadline has passed, and ends throttling that is
    /// over.
    pub(crate) fn expire(&mut self, now: Instant) -> Vec<(BrokerId, RequestId)> {
        let mut expired = Vec::new();
        if self.next_deadline.is_none_or(|at| at > now) {
            return expired;
        }

        for (&(broker, _), outbound) in &mut self.outbound {
            outbound.in_flight.retain(|flight| {
                let late = flight.deadline <= now;
                if late {
                    expired.push((broker, flight.id));
                }
                !late
            });
        }

        for (conn, inbound) in &mut self.inbound {
            if inbound.throttled_until.is_some_and(|until| until <= now) {
                inbound.throttled_until = None;
                self.ready.push_back(*conn);
            }
        }

        self.find_next_deadline();
        expired
    }

    /// Lets the timeouts of heartbeats and fetches begin again at `at`.
    pub(crate) fn renew_polls(&mut self, at: Instant) {
        for flight in self
            .outbound
            .values_mut()
            .flat_map(|outbound| &mut outbound.in_flight)
        {
            if is_poll(flight.id) {
                flight.deadline = at + flight.timeout;
            }
        }
        self.find_next_deadline();
    }

    /// True if a heartbeat or fetch that was sent or renewed before `at` has no response yet.
    pub(crate) fn awaits_poll_since(&self, at: Instant) -> bool {
        let mut in_flight = self
            .outbound
            .values()
            .flat_map(|outbound| &outbound.in_flight);
        in_flight.any(|flight| is_poll(flight.id) && flight.deadline < at + flight.timeout)
    }

    /// True if this broker is connected with that one.
    pub(crate) fn has_peer(&self, broker: BrokerId) -> bool {
        self.outbound.contains_key(&(broker, Lane::Control))
    }

    /// True if all connections on which this broker sends requests to a peer are open.
    pub(super) fn has_all_lanes(&self, broker: BrokerId) -> bool {
        Lane::ALL
            .into_iter()
            .all(|lane| self.outbound.contains_key(&(broker, lane)))
    }

    /// The time at which `expire` must be called next.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.next_deadline
    }

    fn find_next_deadline(&mut self) {
        let in_flight = self.outbound.values().flat_map(|out| &out.in_flight);
        let throttled = self
            .inbound
            .values()
            .filter_map(|inbound| inbound.throttled_until);
        self.next_deadline = in_flight
            .map(|flight| flight.deadline)
            .chain(throttled)
            .min();
    }

    /// The reason why this broker closed a connection.
    pub(crate) fn pop_refusal(&mut self) -> Option<String> {
        self.refusals.pop_front()
    }

    /// The next instruction for the host.
    pub(crate) fn pop_output(&mut self) -> Option<ConnOutput> {
        self.outputs.pop_front()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    use tabmq_protocol::Request;
    use tabmq_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
    use tabmq_protocol::messages::{
        EndQuorumEpochRequest, EndQuorumEpochResponse, FetchRequest, FetchResponse,
        HeartbeatRequest, HeartbeatResponse, LeaveGroupRequest, ProduceRequest, ProduceResponse,
    };

    const VOTES: Conn = Conn::Peer {
        broker: BrokerId(2),
        lane: Lane::Quorum,
        outbound: false,
    };

    fn receive_request(connections: &mut Connections, correlation_id: i32) -> RequestSlot {
        let request: Request = EndQuorumEpochRequest::default().into();
        let bytes = encode_request(0, correlation_id, Some("broker"), request).unwrap();
        connections.received(VOTES, bytes);
        connections.next_request().unwrap().0
    }

    fn answer() -> Reply {
        Reply::Response(EndQuorumEpochResponse::default().into())
    }

    #[test]
    fn a_reply_to_a_closed_peer_connection_answers_nothing_on_the_next_one() {
        let mut connections = Connections::new(1 << 20);
        connections.opened(VOTES, String::new());
        let before = receive_request(&mut connections, 7);
        connections.closed(VOTES);
        connections.opened(VOTES, String::new());
        let now = receive_request(&mut connections, 8);
        connections.reply(before, answer());
        assert_eq!(connections.pop_output(), None);
        connections.reply(now, answer());
        let Some(ConnOutput::Send(VOTES, bytes)) = connections.pop_output() else {
            panic!("no answer")
        };
        assert_eq!(bytes[4..8], 8_i32.to_be_bytes());
    }

    const CLIENT: Conn = Conn::Client(1);

    fn client(requests: &[Request]) -> Connections {
        let mut connections = Connections::new(1 << 20);
        connections.opened(CLIENT, String::new());
        let frames = requests.iter().zip(1..).map(|(request, correlation_id)| {
            encode_request(
                newest_version(request.key()),
                correlation_id,
                Some("c"),
                request.clone(),
            )
            .unwrap()
        });
        connections.received(CLIENT, Bytes::from(frames.flatten().collect::<Vec<u8>>()));
        connections
    }

    /// The next request, if it may be served.
    fn next(connections: &mut Connections) -> Option<RequestSlot> {
        connections.next_request().map(|(slot, _)| slot)
    }

    fn records(bytes: usize) -> Reply {
        let data = PartitionData::default().with_records(Some(Bytes::from(vec![0; bytes])));
        let topic = FetchableTopicResponse::default().with_partitions(vec![data]);
        Reply::Response(FetchResponse::default().with_responses(vec![topic]).into())
    }

    #[test]
    fn a_client_that_stops_reading_costs_one_response() {
        let mut connections = client(&vec![FetchRequest::default().into(); 6]);
        let first = next(&mut connections).unwrap();
        assert_eq!(
            next(&mut connections),
            None,
            "only one request is served at a time"
        );
        connections.reply(first, records(1_000_000));
        assert_eq!(
            next(&mut connections),
            None,
            "the client has taken nothing yet"
        );
        assert!(connections.is_behind(CLIENT));
        connections.taken(CLIENT, 1_000_000);
        let second = next(&mut connections).unwrap();
        // These 1,000 bytes fit the send buffer, so the next request need not wait for the client
        // to take them.
        connections.reply(second, records(1_000));
        assert!(next(&mut connections).is_some());
    }

    #[test]
    fn produces_are_served_together_and_no_other_request_passes_them() {
        let produce = ProduceRequest::default();
        let requests = [
            produce.clone().into(),
            produce.into(),
            FetchRequest::default().into(),
        ];
        let mut connections = client(&requests);
        let produces = [
            next(&mut connections).unwrap(),
            next(&mut connections).unwrap(),
        ];
        assert_eq!(next(&mut connections), None);
        for slot in produces {
            connections.reply(slot, Reply::Response(ProduceResponse::default().into()));
        }
        assert!(next(&mut connections).is_some());
    }

    #[test]
    fn requests_sent_before_a_client_closed_are_served() {
        let requests = [
            HeartbeatRequest::default().into(),
            LeaveGroupRequest::default().into(),
        ];
        let mut connections = client(&requests);
        let heartbeat = next(&mut connections).unwrap();
        assert_eq!(next(&mut connections), None);
        connections.closed(CLIENT);
        assert!(next(&mut connections).is_some(), "LeaveGroup is served");
        connections.reply(
            heartbeat,
            Reply::Response(HeartbeatResponse::default().into()),
        );
        assert_eq!(
            (next(&mut connections), connections.pop_output()),
            (None, None)
        );
    }

    #[test]
    fn a_throttled_client_is_served_when_its_throttle_time_is_over() {
        let mut connections = client(&[
            FetchRequest::default().into(),
            FetchRequest::default().into(),
        ]);
        let first = next(&mut connections).unwrap();
        connections.throttle(CLIENT, Instant(500));
        connections.reply(first, records(0));
        assert_eq!(
            (next(&mut connections), connections.next_deadline()),
            (None, Some(Instant(500)))
        );
        connections.expire(Instant(499));
        assert_eq!(next(&mut connections), None);
        connections.expire(Instant(500));
        assert!(next(&mut connections).is_some());
        assert_eq!(connections.next_deadline(), None);
    }
}
