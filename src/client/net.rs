//! The connections and the cluster metadata of one client. It finds all brokers from any one, negotiates API versions,
//! matches responses to requests, and times requests out. Every request ends with a response or a `NetError`.

use std::cmp::Ordering;
use std::collections::VecDeque;

use bytes::Bytes;

use crate::mutation::{Mutation, mutated};
use crate::protocol::frame::{FRAME_BYTES_MAX_DEFAULT, FrameReader};
use crate::protocol::messages::metadata_request::MetadataRequestTopic;
use crate::protocol::messages::{
    self, ApiVersionsRequest, MetadataRequest, MetadataResponse, ProduceResponse,
};
use crate::protocol::{
    ApiKey, ErrorCode, Request, Response, StrBytes, decode_response, encode_request, supported_versions,
};
use crate::sorted::{SortedMap, SortedSet};
use crate::time::{Duration, Instant, earliest};
use crate::types::{BrokerId, TopicName, TopicPartition, Uuid};

use super::{CallId, ClientInput};

/// The pause before a failed request or connection is tried again.
pub const RETRY: Duration = Duration::from_millis(50);
/// `metadata.max.age.ms`: the age at which metadata is refreshed, to find new partitions and brokers.
const METADATA_AGE_MAX: Duration = Duration::from_secs(10);
/// The pause before metadata is requested again because something was missing in it.
const INCOMPLETE_RETRY: Duration = Duration::from_millis(500);
/// For this long after a broker closed a connection or refused one, requests that any broker can serve go to others.
const UNREACHABLE_PAUSE: Duration = Duration::from_millis(500);
/// The first requests of a series for metadata follow each other after `RETRY`, this many. An election takes a second
/// or two, and longer pauses would lengthen the failover.
const QUICK_QUESTIONS: u32 = 28;
/// After this long without a request for metadata, a new series begins.
const SERIES_GAP: Duration = Duration::from_secs(1);
/// The largest response, in bytes: a fetch brings many batches.
const RESPONSE_BYTES_MAX: usize = 8 * FRAME_BYTES_MAX_DEFAULT;

/// Identifies a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConnId(pub u64);

/// The purpose of a connection. A broker answers the requests of a connection in order, so requests that may take long
/// have their own connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Lane {
    /// Metadata and calls of an admin client.
    Meta,
    /// Produce, which may wait for replicas.
    Produce,
    /// Fetch and ShareFetch, which may wait for records. ShareAcknowledge, too: a broker ends a share session with its
    /// connection.
    Fetch,
    /// JoinGroup and SyncGroup, which may wait for a whole rebalance.
    Join,
    /// Heartbeats and commits.
    Group,
}

/// Identifies a request of the client, and names the part of the client that gets the result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tag {
    /// The request's API.
    pub api: ApiKey,
    number: u64,
}

impl Ord for Tag {
    fn cmp(&self, other: &Self) -> Ordering {
        self.number.cmp(&other.number)
    }
}

impl PartialOrd for Tag {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Why a request has no response. Except for `Unreachable`, the request may still have taken effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NetError {
    /// There was no connection, and the request was not sent.
    Unreachable,
    /// The connection closed before the response.
    Disconnected,
    /// The request timed out.
    TimedOut,
    /// The broker and this client have no common version of the API.
    Unsupported(ApiKey),
    /// The response could not be decoded.
    Undecodable,
}

/// An operation for the host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NetOutput {
    /// Open a connection. The host answers with `opened` or `closed`.
    Connect {
        /// The connection's id from now on.
        conn: ConnId,
        /// The broker's host name.
        host: String,
        /// The broker's port.
        port: u16,
    },
    /// Close a connection. The host does not answer.
    Disconnect(ConnId),
    /// Send these bytes.
    Send {
        /// The connection.
        conn: ConnId,
        /// One request, with its length prefix.
        bytes: Bytes,
    },
}

/// A partition in the cluster's metadata.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionMeta {
    /// The partition's error, such as LEADER_NOT_AVAILABLE.
    pub error: Option<ErrorCode>,
    /// The partition's leader.
    pub leader: Option<BrokerId>,
    /// The leader epoch; `None` if the broker did not send one.
    pub leader_epoch: Option<i32>,
    /// The brokers that have a replica.
    pub replicas: Vec<BrokerId>,
    /// The in-sync replicas.
    pub isr: Vec<BrokerId>,
    /// Replicas on brokers that are down, or whose storage failed.
    pub offline: Vec<BrokerId>,
}

/// A topic in the cluster's metadata.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TopicMeta {
    /// The topic's error.
    pub error: Option<ErrorCode>,
    /// The topic id; nil if the broker did not send one.
    pub id: Uuid,
    /// True for an internal topic.
    pub internal: bool,
    /// The partitions by number.
    pub partitions: SortedMap<i32, PartitionMeta>,
}

#[derive(Debug, Clone)]
struct Connection {
    place: (String, u16, Lane),
    reader: FrameReader,
    /// The broker's API versions; `None` until it has sent them.
    versions: Option<SortedMap<i16, (i16, i16)>>,
    /// Requests that wait until the connection is ready.
    queued: VecDeque<Queued>,
    in_flight: VecDeque<InFlight>,
    ready_by: Instant,
}

#[derive(Debug, Clone)]
struct Queued {
    tag: Tag,
    body: Request,
    version_max: i16,
    deadline: Instant,
}

#[derive(Debug, Clone)]
struct InFlight {
    tag: Option<Tag>,
    correlation_id: i32,
    key: ApiKey,
    version: i16,
    deadline: Instant,
}

/// See the module's head.
#[derive(Debug, Clone)]
pub struct Net {
    client_id: String,
    bootstrap: Vec<(String, u16)>,
    request_timeout: Duration,
    next_conn: u64,
    next_tag: u64,
    next_correlation_id: i32,
    /// The broker that gets the next request that any broker can serve.
    next_any: usize,
    /// Brokers whose connection was lost, with the time until which requests that any broker can serve go to others.
    lost: SortedMap<(String, u16), Instant>,
    connections: SortedMap<ConnId, Connection>,
    brokers: SortedMap<BrokerId, (String, u16)>,
    controller: Option<BrokerId>,
    topics: SortedMap<TopicName, TopicMeta>,
    /// The newest leader epoch seen of each partition, with its topic's id (nil until that is known). It is not a part of
    /// `topics`, because a broker that lags behind may leave the topic or the partition out.
    newest_epochs: SortedMap<TopicPartition, (Uuid, i32)>,
    metadata_version: u64,
    wanted: SortedSet<TopicName>,
    allow_create: bool,
    /// True if the last request for metadata named only some of the wanted topics.
    asked_in_part: bool,
    /// Topics that a call needs and the metadata lacks. A request for metadata creates topics only if this is not
    /// empty. Otherwise a client that is merely open would bring deleted topics back.
    missing: SortedSet<TopicName>,
    refresh_at: Option<Instant>,
    refreshing: Option<Tag>,
    /// The time of the last request for metadata, and the number of requests in its series.
    asked_at: Instant,
    series: u32,
    closed: bool,
    outputs: VecDeque<NetOutput>,
    results: VecDeque<(Tag, Result<Response, NetError>)>,
}

impl Net {
    /// A new client's network, which knows only the bootstrap servers.
    pub fn new(client_id: String, bootstrap: Vec<(String, u16)>, request_timeout: Duration) -> Self {
        Self {
            client_id,
            bootstrap,
            request_timeout,
            next_conn: 0,
            next_tag: 0,
            next_correlation_id: 0,
            next_any: 0,
            lost: SortedMap::new(),
            connections: SortedMap::new(),
            brokers: SortedMap::new(),
            controller: None,
            topics: SortedMap::new(),
            newest_epochs: SortedMap::new(),
            metadata_version: 0,
            wanted: SortedSet::new(),
            allow_create: true,
            asked_in_part: false,
            missing: SortedSet::new(),
            refresh_at: None,
            refreshing: None,
            asked_at: Instant::default(),
            series: 0,
            closed: false,
            outputs: VecDeque::new(),
            results: VecDeque::new(),
        }
    }

    /// Adds a topic to those whose metadata is kept.
    pub fn want_topic(&mut self, now: Instant, topic: &TopicName) {
        if self.topics.get(topic).is_none_or(|known| known.error.is_some()) {
            self.is_missing(topic);
        }
        if self.wanted.insert(topic.clone()) || !self.topics.contains_key(topic) {
            self.refresh(now);
        }
    }

    /// Notes that a call waits for a topic that does not exist. The next request for metadata may create it.
    pub fn is_missing(&mut self, topic: &TopicName) {
        if !self.missing.contains(topic) {
            self.missing.insert(topic.clone());
        }
    }

    /// No request for metadata creates this topic, until another call needs it.
    pub fn do_not_create(&mut self, topic: &TopicName) {
        self.missing.remove(topic);
    }

    /// Forbids requests for metadata to create unknown topics.
    pub fn forbid_creation(&mut self) {
        self.allow_create = false;
    }

    /// Forgets a topic's metadata.
    pub fn forget_topic(&mut self, topic: &TopicName) {
        self.wanted.remove(topic);
        self.missing.remove(topic);
        self.topics.remove(topic);
        self.newest_epochs.retain(|tp, _| tp.topic != *topic);
    }

    /// Requests metadata, unless a request is in flight. Later requests of a series wait longer.
    pub fn refresh(&mut self, now: Instant) {
        if self.refreshing.is_none() && !self.closed {
            let at = now.max(self.asked_at + self.pause());
            self.refresh_at = earliest(self.refresh_at, Some(at));
        }
    }

    /// Requests metadata after a pause, because something was missing in the last response.
    pub fn refresh_soon(&mut self, now: Instant) {
        if self.refreshing.is_none() && !self.closed {
            let at = (now + RETRY).max(self.asked_at + self.pause());
            self.refresh_at = earliest(self.refresh_at, Some(at));
        }
    }

    fn pause(&self) -> Duration {
        match self.series {
            0 => Duration::ZERO,
            series => RETRY * (1 + series.saturating_sub(QUICK_QUESTIONS) / 4).min(10),
        }
    }

    /// Grows with each metadata response. While it stays the same, no topic appears, and no topic changes its error or
    /// its number of partitions.
    pub fn metadata_version(&self) -> u64 {
        self.metadata_version
    }

    /// A topic's metadata.
    pub fn topic(&self, topic: &TopicName) -> Option<&TopicMeta> {
        self.topics.get(topic)
    }

    /// A partition's leader, if its address is known.
    pub fn leader(&self, topic: &TopicName, partition: i32) -> Option<BrokerId> {
        let leader = self.topics.get(topic)?.partitions.get(&partition)?.leader?;
        self.brokers.contains_key(&leader).then_some(leader)
    }

    /// The partition's leader epoch; -1 if it is unknown. Requests carry it, so that a deposed leader, which may lack
    /// records that were already read, refuses them (KIP-320).
    pub fn leader_epoch(&self, topic: &TopicName, partition: i32) -> i32 {
        let meta = self.topics.get(topic).and_then(|topic| topic.partitions.get(&partition));
        let meta = meta.filter(|_| !mutated(Mutation::FetchWithoutLeaderEpoch));
        meta.and_then(|meta| meta.leader_epoch).unwrap_or(-1)
    }

    /// Notes that records up to leader epoch `epoch` were read. Older leaders may lack these records (KIP-320), so the
    /// partition has no leader until the metadata names one that is at least as new.
    pub fn leader_epoch_is(&mut self, now: Instant, tp: &TopicPartition, epoch: i32) {
        let (_, newest) = self.newest_epochs.entry(tp.clone()).or_default();
        *newest = epoch.max(*newest);
        let meta = self.topics.get_mut(&tp.topic);
        let meta = meta.and_then(|topic| topic.partitions.get_mut(&tp.partition.0));
        if let Some(meta) = meta.filter(|meta| meta.leader_epoch.is_some_and(|known| known < epoch)) {
            meta.leader = None;
            meta.leader_epoch = Some(epoch);
            self.refresh(now);
        }
    }

    /// The error in a partition's metadata.
    pub fn partition_error(&self, topic: &TopicName, partition: i32) -> Option<ErrorCode> {
        self.topics.get(topic)?.partitions.get(&partition)?.error
    }

    /// True while there is a connection to any broker.
    pub fn is_connected(&self) -> bool {
        self.connections.values().any(|connection| connection.versions.is_some())
    }

    /// The broker that takes requests for the controller.
    pub fn controller(&self) -> Option<BrokerId> {
        self.controller.filter(|id| self.brokers.contains_key(id))
    }

    /// All known brokers.
    pub fn brokers(&self) -> &SortedMap<BrokerId, (String, u16)> {
        &self.brokers
    }

    /// Adds a broker that a response named, such as a coordinator.
    pub fn learn_broker(&mut self, id: BrokerId, host: String, port: u16) {
        self.brokers.insert(id, (host, port));
    }

    /// Sends a request to a broker. `pop_result` will give its result.
    pub fn send(
        &mut self,
        now: Instant,
        to: BrokerId,
        lane: Lane,
        body: Request,
        version_max: i16,
        timeout: Duration,
    ) -> Tag {
        let place = self.brokers.get(&to).cloned();
        self.send_to_place(now, place, lane, body, version_max, timeout)
    }

    /// Sends a request to any broker, in rotation. Brokers whose connection was just lost come last.
    pub fn send_to_any(&mut self, now: Instant, body: Request, version_max: i16, timeout: Duration) -> Tag {
        let known: Vec<(String, u16)> = match self.brokers.is_empty() {
            true => self.bootstrap.clone(),
            false => self.brokers.values().chain(&self.bootstrap).cloned().collect(),
        };
        self.lost.retain(|_, until| *until > now);
        let count = known.len().max(1);
        let mut in_turn = (0..count).map(|ahead| (self.next_any + ahead) % count);
        let reachable = |at: &usize| known.get(*at).is_some_and(|place| !self.lost.contains_key(place));
        let at = in_turn.find(reachable).unwrap_or(self.next_any % count);
        self.next_any = at + 1;
        self.send_to_place(now, known.get(at).cloned(), Lane::Meta, body, version_max, timeout)
    }

    fn send_to_place(
        &mut self,
        now: Instant,
        place: Option<(String, u16)>,
        lane: Lane,
        body: Request,
        version_max: i16,
        timeout: Duration,
    ) -> Tag {
        self.next_tag += 1;
        let tag = Tag { api: body.key(), number: self.next_tag };
        let Some((host, port)) = place.filter(|_| !self.closed) else {
            self.results.push_back((tag, Err(NetError::Unreachable)));
            return tag;
        };
        let place = (host, port, lane);
        let open = self.connections.iter().find(|(_, connection)| connection.place == place);
        let conn = match open.map(|(conn, _)| *conn) {
            Some(conn) => conn,
            None => self.open(now, place),
        };
        let queued = Queued { tag, body, version_max, deadline: now + timeout };
        if let Some(connection) = self.connections.get_mut(&conn) {
            connection.queued.push_back(queued);
        }
        self.flush(conn);
        tag
    }

    fn open(&mut self, now: Instant, place: (String, u16, Lane)) -> ConnId {
        self.next_conn += 1;
        let conn = ConnId(self.next_conn);
        let (host, port, _) = place.clone();
        self.outputs.push_back(NetOutput::Connect { conn, host, port });
        let connection = Connection {
            place,
            reader: FrameReader::new(RESPONSE_BYTES_MAX),
            versions: None,
            queued: VecDeque::new(),
            in_flight: VecDeque::new(),
            ready_by: now + self.request_timeout,
        };
        self.connections.insert(conn, connection);
        conn
    }

    /// Handles an input that concerns the network. A call is returned, because other parts of the client handle it.
    pub fn take<C>(&mut self, now: Instant, input: ClientInput<C>) -> Option<(CallId, C)> {
        match input {
            ClientInput::Call(id, call) => return Some((id, call)),
            ClientInput::Opened(conn) => self.opened(now, conn),
            ClientInput::Closed(conn) => self.closed(now, conn),
            ClientInput::Bytes(conn, bytes) => self.received(now, conn, bytes),
            ClientInput::Tick => {}
        }
        None
    }

    /// Asks the broker of a new connection for its API versions, in version 0, which every broker serves.
    pub fn opened(&mut self, now: Instant, conn: ConnId) {
        if let Some(connection) = self.connections.get(&conn) {
            let (host, port, _) = connection.place.clone();
            self.lost.remove(&(host, port));
        }
        let deadline = now + self.request_timeout;
        self.write(conn, None, ApiVersionsRequest::default().into(), 0, deadline);
    }

    /// Handles a connection that was closed or could not be opened.
    pub fn closed(&mut self, now: Instant, conn: ConnId) {
        self.lose(now, conn);
        self.fail(conn, &NetError::Disconnected);
        self.refresh_soon(now);
    }

    fn lose(&mut self, now: Instant, conn: ConnId) {
        if let Some(connection) = self.connections.get(&conn) {
            let (host, port, _) = connection.place.clone();
            self.lost.insert((host, port), now + UNREACHABLE_PAUSE);
        }
    }

    fn fail(&mut self, conn: ConnId, error: &NetError) {
        let Some(connection) = self.connections.remove(&conn) else { return };
        let sent = connection.in_flight.into_iter().filter_map(|flight| flight.tag);
        self.results.extend(sent.map(|tag| (tag, Err(error.clone()))));
        let unsent = connection.queued.into_iter().map(|queued| queued.tag);
        self.results.extend(unsent.map(|tag| (tag, Err(NetError::Unreachable))));
    }

    /// Handles bytes that a connection received, in pieces of any size.
    pub fn received(&mut self, now: Instant, conn: ConnId, bytes: Bytes) {
        if let Some(connection) = self.connections.get_mut(&conn) {
            connection.reader.push(bytes);
        }
        while let Some(connection) = self.connections.get_mut(&conn) {
            match connection.reader.next() {
                None => return,
                Some(Ok(frame)) => self.response(now, conn, frame),
                Some(Err(_)) => self.drop_connection(conn, &NetError::Undecodable),
            }
        }
    }

    fn response(&mut self, now: Instant, conn: ConnId, frame: Bytes) {
        let Some(connection) = self.connections.get_mut(&conn) else { return };
        let expected = connection.in_flight.pop_front();
        let Some(flight) = expected else { return self.drop_connection(conn, &NetError::Undecodable) };
        let response = match decode_response(flight.key, flight.version, frame) {
            Ok((id, response)) if id == flight.correlation_id => response,
            // The response does not match the request, so nothing after it can be trusted.
            _ => {
                self.results.extend(flight.tag.map(|tag| (tag, Err(NetError::Undecodable))));
                return self.drop_connection(conn, &NetError::Undecodable);
            }
        };
        match (flight.tag, response) {
            (None, Response::ApiVersions(body)) => {
                let ranges =
                    body.api_keys.iter().map(|api| (api.api_key, (api.min_version, api.max_version)));
                connection.versions = Some(ranges.collect());
                self.flush(conn);
            }
            (None, _) => {}
            (Some(tag), Response::Metadata(body)) if self.refreshing == Some(tag) => {
                self.refreshing = None;
                self.learn(now, body);
            }
            (Some(tag), response) => self.results.push_back((tag, Ok(response))),
        }
    }

    fn drop_connection(&mut self, conn: ConnId, error: &NetError) {
        self.outputs.push_back(NetOutput::Disconnect(conn));
        self.fail(conn, error);
    }

    /// Sends the waiting requests of a connection that is ready.
    fn flush(&mut self, conn: ConnId) {
        while let Some(connection) = self.connections.get_mut(&conn) {
            let Some(versions) = &connection.versions else { return };
            let Some(queued) = connection.queued.pop_front() else { return };
            let key = queued.body.key();
            let theirs = versions.get(&(key as i16)).copied();
            let common = theirs.and_then(|(low, high)| {
                let (min, max) = supported_versions(key);
                let best = high.min(max).min(queued.version_max);
                (best >= low.max(min)).then_some(best)
            });
            let Some(version) = common else {
                self.results.push_back((queued.tag, Err(NetError::Unsupported(key))));
                continue;
            };
            self.write(conn, Some(queued.tag), queued.body, version, queued.deadline);
        }
    }

    fn write(&mut self, conn: ConnId, tag: Option<Tag>, body: Request, version: i16, deadline: Instant) {
        self.next_correlation_id = self.next_correlation_id.wrapping_add(1);
        let correlation_id = self.next_correlation_id;
        let unanswered = matches!(&body, Request::Produce(produce) if produce.acks == 0);
        let key = body.key();
        match encode_request(version, correlation_id, Some(&self.client_id), body) {
            Ok(bytes) => {
                if let Some(connection) = self.connections.get_mut(&conn) {
                    self.outputs.push_back(NetOutput::Send { conn, bytes });
                    if unanswered {
                        // A request that gets no response succeeds as soon as the host has it.
                        let nothing = ProduceResponse::default().into();
                        self.results.extend(tag.map(|tag| (tag, Ok(nothing))));
                    } else {
                        let flight = InFlight { tag, correlation_id, key, version, deadline };
                        connection.in_flight.push_back(flight);
                    }
                }
            }
            Err(_) => self.results.extend(tag.map(|tag| (tag, Err(NetError::Unsupported(key))))),
        }
    }

    /// Applies a metadata response.
    pub fn learn(&mut self, now: Instant, body: MetadataResponse) {
        self.metadata_version += 1;
        self.brokers = body
            .brokers
            .iter()
            .map(|broker| (BrokerId(broker.node_id.0), (broker.host.to_string(), broker.port as u16)))
            .collect();
        self.controller = (body.controller_id.0 >= 0).then_some(BrokerId(body.controller_id.0));
        for topic in body.topics {
            let Some(name) = topic.name.as_ref().map(|name| TopicName::from(name.as_str())) else { continue };
            let ids = |ids: &[messages::BrokerId]| ids.iter().map(|id| BrokerId(id.0)).collect();
            let partitions = topic.partitions.iter().map(|partition| {
                let meta = PartitionMeta {
                    error: ErrorCode::try_from_code(partition.error_code),
                    leader: (partition.leader_id.0 >= 0).then_some(BrokerId(partition.leader_id.0)),
                    leader_epoch: (partition.leader_epoch >= 0).then_some(partition.leader_epoch),
                    replicas: ids(&partition.replica_nodes),
                    isr: ids(&partition.isr_nodes),
                    offline: ids(&partition.offline_replicas),
                };
                (partition.partition_index, meta)
            });
            // A broker that lags behind may name an earlier leader. The one with the higher epoch is kept (KIP-320).
            let known = self.topics.get(&name).filter(|known| known.id == topic.topic_id);
            let latest = |(partition, meta): (i32, PartitionMeta)| {
                let known = known.and_then(|known| known.partitions.get(&partition));
                let later = known.filter(|known| known.leader_epoch > meta.leader_epoch);
                (partition, later.cloned().unwrap_or(meta))
            };
            let partitions = partitions.map(latest);
            let mut meta = TopicMeta {
                error: ErrorCode::try_from_code(topic.error_code),
                id: topic.topic_id,
                internal: topic.is_internal,
                partitions: partitions.collect(),
            };
            if meta.error.is_none() {
                self.missing.remove(&name);
            }
            self.drop_old_leaders(&name, &mut meta);
            self.topics.insert(name, meta);
        }
        let incomplete = |name: &TopicName| {
            self.topics.get(name).is_none_or(|topic| {
                topic.error.is_some_and(|error| error.is_retriable())
                    || topic.partitions.values().any(|partition| partition.leader.is_none())
            })
        };
        let age = match self.asked_in_part || self.wanted.iter().any(incomplete) || self.brokers.is_empty() {
            true => INCOMPLETE_RETRY,
            false => METADATA_AGE_MAX,
        };
        self.refresh_at = earliest(self.refresh_at, Some(now + age));
    }

    /// Removes the leaders that are older than one seen before. Without a topic id, a lower epoch may be that of a new topic.
    fn drop_old_leaders(&mut self, name: &TopicName, topic: &mut TopicMeta) {
        for (partition, meta) in &mut topic.partitions {
            let Some(epoch) = meta.leader_epoch.filter(|_| !topic.id.is_nil()) else { continue };
            let (id, newest) =
                self.newest_epochs.entry(TopicPartition::new(name.clone(), *partition)).or_default();
            if epoch < *newest && (id.is_nil() || *id == topic.id) {
                (meta.leader, meta.leader_epoch) = (None, Some(*newest));
            } else {
                *newest = epoch;
            }
            *id = topic.id;
        }
    }

    /// Times requests out, and refreshes metadata when it is due.
    pub fn tick(&mut self, now: Instant) {
        let late = |connection: &Connection| {
            connection.in_flight.iter().any(|flight| flight.deadline <= now)
                || (connection.versions.is_none() && connection.ready_by <= now)
        };
        let late: Vec<ConnId> = self
            .connections
            .iter()
            .filter(|(_, connection)| late(connection))
            .map(|(conn, _)| *conn)
            .collect();
        for conn in late {
            // Closes the connection: its next responses would be late as well.
            self.lose(now, conn);
            self.drop_connection(conn, &NetError::TimedOut);
            self.refresh_soon(now);
        }
        let is_late = |queued: &Queued| queued.deadline <= now;
        for connection in self.connections.values_mut().filter(|one| one.queued.iter().any(is_late)) {
            let (waiting, late) =
                connection.queued.drain(..).partition::<Vec<_>, _>(|queued| queued.deadline > now);
            connection.queued.extend(waiting);
            self.results.extend(late.into_iter().map(|queued| (queued.tag, Err(NetError::Unreachable))));
        }
        if self.refresh_at.is_some_and(|at| at <= now) && self.refreshing.is_none() {
            self.refresh_at = None;
            self.series = if now.since(self.asked_at) < SERIES_GAP { self.series + 1 } else { 0 };
            self.asked_at = now;
            // A request that may create topics names only the missing ones, or it would bring back deleted topics. The
            // request after it names all topics.
            let creates = self.allow_create && !self.missing.is_empty() && !self.asked_in_part;
            let asked = if creates { &self.missing } else { &self.wanted };
            self.asked_in_part = asked.len() < self.wanted.len();
            let topics = asked.iter().map(|topic| {
                let name = messages::TopicName(StrBytes::from_string(topic.to_string()));
                MetadataRequestTopic::default().with_name(Some(name))
            });
            let body = MetadataRequest::default()
                .with_topics(Some(topics.collect()))
                .with_allow_auto_topic_creation(creates);
            let timeout = self.request_timeout.min(Duration::from_secs(2));
            let tag = self.send_to_any(now, body.into(), 12, timeout);
            self.refreshing = Some(tag);
        }
    }

    /// When `tick` is to be called next.
    pub fn next_deadline(&self) -> Option<Instant> {
        if self.has_results() {
            return Some(Instant::default());
        }
        let connections = self.connections.values().fold(None, |next, connection| {
            let flight = connection.in_flight.iter().map(|flight| flight.deadline).min();
            let queued = connection.queued.iter().map(|queued| queued.deadline).min();
            let ready = connection.versions.is_none().then_some(connection.ready_by);
            earliest(next, earliest(flight, earliest(queued, ready)))
        });
        earliest(connections, self.refresh_at.filter(|_| self.refreshing.is_none()))
    }

    /// The next result of a request that `send` or `send_to_any` sent.
    pub fn pop_result(&mut self, now: Instant) -> Option<(Tag, Result<Response, NetError>)> {
        let (tag, result) = self.results.pop_front()?;
        if self.refreshing == Some(tag) {
            self.refreshing = None;
            self.refresh_soon(now);
            return self.pop_result(now);
        }
        Some((tag, result))
    }

    /// Takes the requests that no connection has sent yet, so that a test can answer them.
    #[cfg(test)]
    pub fn take_unsent(&mut self) -> Vec<(Tag, Request)> {
        let queues = self.connections.values_mut().flat_map(|connection| connection.queued.drain(..));
        let mut unsent: Vec<(Tag, Request)> = queues.map(|queued| (queued.tag, queued.body)).collect();
        unsent.sort_by_key(|(tag, _)| *tag);
        unsent
    }

    /// True if `pop_result` has a result.
    pub fn has_results(&self) -> bool {
        !self.results.is_empty()
    }

    /// The next operation for the host.
    pub fn pop_output(&mut self) -> Option<NetOutput> {
        self.outputs.pop_front()
    }

    /// Closes all connections.
    pub fn close(&mut self) {
        let conns: Vec<ConnId> = self.connections.keys().copied().collect();
        for conn in conns {
            self.drop_connection(conn, &NetError::Disconnected);
        }
        self.refresh_at = None;
        self.refreshing = None;
        self.closed = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::messages::metadata_response::{
        MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
    };

    /// True if partition 0 has a leader after metadata with this topic id and leader epoch. `None` leaves the partition out.
    fn is_led(net: &mut Net, id: u128, epoch: Option<i32>) -> bool {
        let partition = epoch.map(|epoch| MetadataResponsePartition::default().with_leader_epoch(epoch));
        let topic = MetadataResponseTopic::default()
            .with_name(Some(super::super::wire_topic("t")))
            .with_topic_id(Uuid::from_u128(id))
            .with_partitions(partition.into_iter().collect());
        let body = MetadataResponse::default().with_brokers(vec![MetadataResponseBroker::default()]);
        net.learn(Instant(0), body.with_topics(vec![topic]));
        net.leader(&"t".into(), 0).is_some()
    }

    #[test]
    fn an_old_leader_is_not_used_even_if_the_partition_was_unknown_in_between() {
        let net = &mut Net::new(String::new(), Vec::new(), RETRY);
        net.leader_epoch_is(Instant(0), &TopicPartition::new("t", 0), 2);
        assert!(!is_led(net, 7, Some(1)), "the group's commit is of a later epoch");
        // The topic is unknown, or only the partition.
        for id in [0, 7] {
            assert!(is_led(net, 7, Some(3)));
            assert!(!is_led(net, id, None));
            assert!(!is_led(net, 7, Some(2)));
        }
        assert!(is_led(net, 8, Some(0)), "a new topic with the same name");
    }
}
