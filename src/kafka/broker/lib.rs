//! A Kafka broker, as a state machine that does no I/O. Its host, which is a worker or the
//! simulator, passes inputs to `handle` and takes instructions from `poll_output`. The time and the
//! random seed are arguments, so the same inputs always give the same outputs.
//!
//! In each turn, `handle` passes one input to the part that it concerns (the quorum, the replicas,
//! a coordinator…). The parts leave requests, replies and storage operations in `Effects`. `settle`
//! delivers these until none is left. Parts never call each other.
//!
//! A client's request goes from `connections`, which decodes it, to `dispatch`, which passes it to
//! the part that serves it. Its reply returns through `Broker::deliver_reply`.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod access;
mod acls;
mod additions;
mod api_versions;
mod connections;
mod control;
mod coordinators;
mod credentials;
mod deferred;
mod describe;
mod describe_topic_partitions;
mod dispatch;
mod endpoints;
mod faults;
mod forward;
mod held_clients;
mod items;
mod lifecycle;
mod log_queries;
mod logins;
mod markers;
mod metadata;
mod metrics;
mod pause;
mod producer_hosts;
mod producer_ids;
mod progress;
mod propagation;
mod quotas;
mod repeats;
mod replay;
mod senders;
mod shares;
mod shutdown;
mod sleep;
mod test_profile;
#[cfg(test)]
mod tests;
mod trimming;
mod verifier;

use std::collections::VecDeque;

use bytes::Bytes;

pub use connections::{Conn, SEND_BUFFER_BYTES};
pub use faults::{Fault, FaultFilters, FaultHit, FaultRule, FaultRules};
pub use metrics::{Gauges, Meters, MetricsReport, RequestStats};
pub use progress::{GROUPLESS_SOFTWARE, Probe, Progress};
pub use senders::Sender;
pub use tabmq_controller::ANONYMOUS;
pub use tabmq_replica::Trim;
pub use test_profile::TEST_PROFILE_CONFIGS;
pub use trimming::LogList;

use tabmq_base::config::BrokerConfig;
use tabmq_base::event::ClusterEvent;
use tabmq_base::rng::Rng;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant, Skew, earliest};
use tabmq_base::types::{BrokerId, Offset, TopicName};
use tabmq_controller::{Changes, Controller, MetadataImage};
use tabmq_coordinator::{ClientInfo, GroupCoordinator, ShareCoordinator, TransactionCoordinator};
use tabmq_effects::{
    Effects, PeerError, PeerRequester, PeerResult, Reply, ReplyToken, RequestId, StorageUser, Turn,
};
use tabmq_log::Opened;
use tabmq_log::io::{IoId, IoOp, IoResult};
use tabmq_protocol::{StrBytes, newest_version};
use tabmq_quorum::Quorum;
use tabmq_replica::{ReplicaManager, Space};
use tabmq_share::Shares;

use access::Access;
use additions::WaitingAdditions;
use connections::{ConnOutput, Connections, RequestSlot, is_poll};
use control::ControlPlane;
use coordinators::Coordinators;
use deferred::DeferredRequests;
use faults::Faults;
use forward::Forwarder;
use lifecycle::{CLEAN_SHUTDOWN_KEY, Lifecycle};
use logins::Logins;
use markers::Markers;
use metrics::Metrics;
use producer_ids::ProducerIds;
use quotas::Quotas;
use senders::Senders;
use verifier::Verifier;

/// What a host reports to its broker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Input {
    /// Bytes received: from a client a piece of any size, from a peer one whole frame.
    Frame {
        /// The connection that they came in on.
        from: Conn,
        /// The bytes. A frame begins with its length.
        bytes: Bytes,
    },
    /// A client has consumed bytes of its responses. A host may report them in sums of at most half
    /// of `SEND_BUFFER_BYTES`.
    Taken {
        /// The client's connection.
        by: Conn,
        /// Number of bytes since the last report.
        bytes: usize,
    },
    /// A connection was opened.
    Opened {
        /// The connection's id from now on.
        conn: Conn,
        /// The client's address as Java writes it (`/127.0.0.1`): DescribeGroups shows it for group
        /// members. Empty for a peer.
        host: String,
    },
    /// A connection was closed by its other end, or lost.
    Closed(Conn),
    /// A storage operation ended, successfully or not.
    Completed {
        /// The operation, as named in `Output::Submit`.
        io: IoId,
        /// The data read, or the error.
        result: IoResult,
    },
    /// The size of the storage as the host knows it. The host may report it again when it changes.
    Measured(Space),
    /// The storage begins (true) or ceases to refuse clients' records because it is full. The
    /// broker then refuses them before it writes anything: each refused write would need another
    /// one that cuts the log back.
    StorageFull(bool),
    /// How long the previous turn kept this broker's thread busy. The host reports it after each
    /// turn while `Broker::counts_time` is true: clients may have quotas for it.
    Worked(Duration),
    /// Shut down cleanly. First the controller moves leadership to other brokers; then the broker
    /// emits `ClusterEvent::ReadyToStop`.
    ShutDown,
    /// Time has passed.
    Tick,
}

/// An instruction for the host.
#[derive(Debug, Clone, PartialEq)]
pub enum Output {
    /// Send a frame.
    Send {
        /// The connection to send it on.
        to: Conn,
        /// The frame, beginning with its length.
        bytes: Bytes,
    },
    /// Close a connection; no `Closed` follows.
    Close(Conn),
    /// Perform a storage operation and report its end with `Input::Completed`.
    Submit {
        /// Names the operation in `Input::Completed`.
        io: IoId,
        /// The operation.
        op: IoOp,
    },
    /// Show this event in the web UI.
    Event(ClusterEvent),
    /// There are no more outputs. Call `handle` with `Input::Tick` at this time, unless a later
    /// `Wait` replaces it.
    Wait(Option<Instant>),
}

/// The context of a request that the broker serves itself.
#[derive(Debug, Clone)]
struct RequestContext {
    now: Instant,
    /// Identifies the request in `Effects::reply`.
    token: ReplyToken,
    /// The version of the response.
    version: i16,
    /// `None` for a request of a broker.
    client: Option<ClientInfo>,
}

/// The receiver of a response.
#[derive(Debug, Clone)]
enum Origin {
    /// A connection.
    Conn(RequestSlot),
    /// The forwarded request in the envelope of `outer`.
    Envelope {
        outer: ReplyToken,
        version: i16,
        correlation_id: i32,
        user: StrBytes,
    },
    /// The reply for `outer`, once all brokers have replayed the metadata log up to `end`, or after
    /// `wait`.
    Propagating {
        outer: ReplyToken,
        end: Offset,
        wait: Duration,
    },
    /// This broker itself: it sent the request to its own address.
    Loopback(RequestId),
    /// No receiver: this broker creates topics that a client's Metadata request named.
    Creating {
        topics: Vec<TopicName>,
        user: StrBytes,
    },
}

/// One broker of a cluster, in combined mode: broker and, if it is one of the voters, controller.
#[derive(Clone)]
pub struct Broker {
    config: BrokerConfig,
    fx: Effects,
    outputs: VecDeque<Output>,
    connections: Connections,
    logins: Logins,
    /// Where the reply goes, for each request that is being served.
    origins: SortedMap<ReplyToken, Origin>,
    next_token: u64,
    /// Storage operations under way.
    ios: SortedMap<IoId, StorageUser>,
    /// This broker's responses to its own requests.
    loopback: VecDeque<(RequestId, PeerResult)>,
    quorum: Quorum,
    /// The committed metadata that this broker has replayed.
    image: MetadataImage,
    /// The next offset of the metadata log to replay.
    replayed: Offset,
    /// Changes that were replayed and not yet acted on.
    unapplied: Changes,
    /// True once this broker has replayed its own registration.
    caught_up: bool,
    control: ControlPlane,
    replicas: ReplicaManager,
    coordinators: Coordinators,
    lifecycle: Lifecycle,
    deferred: DeferredRequests,
    forwarder: Forwarder,
    producer_ids: ProducerIds,
    verifier: Verifier,
    additions: WaitingAdditions,
    markers: Markers,
    shares: Shares,
    metrics: Metrics,
    access: Access,
    senders: Option<Senders>,
    activity: progress::ClientActivity,
    probes: progress::Probes,
    quotas: Quotas,
    faults: Faults,
    test_profile: Option<test_profile::TestProfile>,
    /// The controller that the other parts of this broker were last informed of.
    known_controller: Option<BrokerId>,
    /// Topics that a client's Metadata request named, and that are being created.
    creating: SortedSet<TopicName>,
    /// True once the controlled shutdown is complete.
    stopped: bool,
    /// The time of the last `Output::Wait`.
    wake_at: Option<Instant>,
    /// The time of the last input.
    turn_at: Instant,
    /// When this broker last had work that its peers may take part in: see `sleep`.
    active_at: Instant,
    is_asleep: bool,
}

impl Broker {
    /// The last skew that was set. At first both clocks are the same.
    pub fn skew(&self) -> Skew {
        self.fx.skew()
    }

    /// Sets how dates differ from `now`. A host calls it before each input.
    pub fn set_skew(&mut self, skew: Skew) {
        self.fx.set_skew(skew);
    }

    /// Starts a broker with the contents of its storage. `seed` determines its random numbers.
    pub fn new(config: BrokerConfig, found: impl Into<Opened>, seed: u64, now: Instant) -> Self {
        Self::with_skew(config, found.into(), seed, now, Skew::default())
    }

    /// Like `new`, for a host whose two clocks may differ already.
    pub fn with_skew(
        config: BrokerConfig,
        mut recovered: Opened,
        seed: u64,
        now: Instant,
        skew: Skew,
    ) -> Self {
        let mut rng = Rng::new(seed);
        let mut fx = Effects::default();
        fx.set_skew(skew);

        let clean_shutdown = recovered.meta.remove(CLEAN_SHUTDOWN_KEY);
        let mut turn = Turn { now, fx: &mut fx };
        let quorum = Quorum::open(&mut turn, &config, &mut recovered, Rng::new(rng.next_u64()));
        let replicas_rng = Rng::new(rng.next_u64());
        let mut replicas = ReplicaManager::new(&config, recovered, replicas_rng, &mut turn);
        let is_intact = replicas.check_storage(quorum.log_end_offset() > Offset::ZERO);
        let clean_shutdown = clean_shutdown.filter(|_| is_intact);

        let mut broker = Self {
            connections: Connections::new(config.socket_request_max_bytes() as usize),
            control: ControlPlane::new(Controller::new(&config, Rng::new(rng.next_u64()))),
            coordinators: Coordinators::new(
                GroupCoordinator::new(&config, Rng::new(rng.next_u64())),
                TransactionCoordinator::new(&config),
                ShareCoordinator::new(&config),
            ),
            lifecycle: Lifecycle::new(rng, now, clean_shutdown),
            access: Access::new(&config),
            config,
            fx,
            outputs: VecDeque::new(),
            logins: Logins::default(),
            origins: SortedMap::new(),
            next_token: 0,
            ios: SortedMap::new(),
            loopback: VecDeque::new(),
            quorum,
            image: MetadataImage::default(),
            replayed: Offset::ZERO,
            unapplied: Changes::default(),
            caught_up: false,
            replicas,
            deferred: DeferredRequests::default(),
            forwarder: Forwarder::default(),
            producer_ids: ProducerIds::default(),
            verifier: Verifier::default(),
            additions: WaitingAdditions::default(),
            markers: Markers::default(),
            shares: Shares::default(),
            metrics: Metrics::default(),
            senders: None,
            activity: progress::ClientActivity::default(),
            probes: progress::Probes::default(),
            quotas: Quotas::default(),
            faults: Faults::default(),
            test_profile: None,
            known_controller: None,
            creating: SortedSet::new(),
            stopped: false,
            wake_at: None,
            turn_at: now,
            active_at: now,
            is_asleep: false,
        };
        broker.settle(now);
        broker
    }

    /// Takes one input. Bytes from outside never cause a panic; a broken invariant of this code
    /// does.
    pub fn handle(&mut self, now: Instant, input: Input) {
        if self.ignores(&input) {
            return;
        }

        if let Input::Frame { .. } = &input {
            self.metrics.frame_in();
        }

        self.notice_pause(now);
        if let Input::Opened {
            conn: Conn::Peer { .. },
            ..
        }
        | Input::Closed(Conn::Peer { .. })
        | Input::ShutDown = input
        {
            self.wake(now);
        }

        match input {
            Input::Frame {
                from:
                    Conn::Peer {
                        broker,
                        lane,
                        outbound: true,
                    },
                bytes,
            } => {
                if let Some((id, result)) = self.connections.receive_response(broker, lane, bytes) {
                    self.on_peer_response(now, broker, id, result);
                }
            }
            Input::Frame { from, bytes } if self.logins.is_pending(from) => {
                self.login_received(now, from, &bytes)
            }
            Input::Frame { from, bytes } => {
                self.connections.received(from, bytes);
                self.serve_waiting(now);
            }
            Input::Taken { by, bytes } => {
                self.connections.taken(by, bytes);
                self.resume_login(now, by);
                self.serve_waiting(now);
            }
            Input::Opened { conn, host } => self.opened(now, conn, host),
            Input::Closed(conn) => {
                self.logins.closed(conn);
                let unanswered = self.connections.closed(conn);
                // The client's last acknowledgements are served while its share session exists.
                self.serve_waiting(now);
                if let Some(conn) = shares::client_conn(conn) {
                    self.shares.disconnected(conn);
                }
                if let Conn::Peer { broker, .. } = conn {
                    for id in unanswered {
                        self.on_peer_response(now, broker, id, Err(PeerError::Disconnected));
                    }
                }
            }
            Input::Completed { io, result } => match self.ios.remove(&io) {
                Some(StorageUser::Quorum) => {
                    self.quorum.handle_io(
                        &mut Turn {
                            now,
                            fx: &mut self.fx,
                        },
                        io,
                        result,
                    );
                }
                Some(StorageUser::Replicas) => {
                    self.replicas.handle_io(
                        &mut Turn {
                            now,
                            fx: &mut self.fx,
                        },
                        io,
                        result,
                    );
                }
                // The event follows even if the write failed. The next start then counts as one
                // after a crash.
                Some(StorageUser::Lifecycle) => self.fx.event(ClusterEvent::ReadyToStop),
                None => panic!("storage completed {io:?}, which was not under way"),
            },
            Input::Measured(space) => self.replicas.set_space(space),
            Input::StorageFull(full) => self.replicas.set_storage_full(full),
            Input::Worked(took) => self.quotas.worked(now, &self.image, took),
            Input::ShutDown => self.lifecycle.shut_down(now),
            Input::Tick => {
                self.replicas.step(&mut Turn {
                    now,
                    fx: &mut self.fx,
                });
                self.derive_next_keys(now);
            }
        }

        self.settle(now);
    }

    /// Takes the results of several storage operations, as `handle` would one after another, but in
    /// fewer turns.
    pub fn handle_completed(&mut self, now: Instant, results: Vec<(IoId, IoResult)>) {
        let mut for_replicas = Vec::new();
        for (io, result) in results {
            if matches!(self.ios.get(&io), Some(StorageUser::Replicas)) {
                self.ios.remove(&io);
                for_replicas.push((io, result));
            } else {
                self.replicas_completed(now, std::mem::take(&mut for_replicas));
                self.handle(now, Input::Completed { io, result });
            }
        }
        self.replicas_completed(now, for_replicas);
    }

    fn replicas_completed(&mut self, now: Instant, results: Vec<(IoId, IoResult)>) {
        if !results.is_empty() && !self.lifecycle.is_halted() {
            self.notice_pause(now);
            self.replicas.handle_ios(
                &mut Turn {
                    now,
                    fx: &mut self.fx,
                },
                results,
            );
            self.settle(now);
        }
    }

    /// True while a request of the client may not be served yet. Until then a host should read no
    /// more bytes from the client, if it can.
    pub fn is_behind(&self, conn: Conn) -> bool {
        self.connections.is_behind(conn) || self.logins.is_behind(conn)
    }

    /// A client has reached this broker through TCP, at the address `reached` without a port.
    /// Responses then name each broker by this address and its port on the listener. Call it right
    /// after `Input::Opened`. Listeners are numbered from 0.
    pub fn set_listener(&mut self, conn: Conn, listener: u8, reached: String) {
        self.connections.reached(conn, listener, reached);
    }

    /// Sets each broker's TCP port on a listener, and the host of each broker that advertises one.
    /// That host takes the place of the address that a client has reached.
    pub fn advertise(
        &mut self,
        listener: u8,
        ports: Vec<(BrokerId, u16)>,
        hosts: Vec<(BrokerId, String)>,
    ) {
        self.connections.endpoints.set_ports(listener, ports);
        self.connections.endpoints.set_hosts(listener, hosts);
    }

    /// Sets the message with which records are refused while the storage is full
    /// (`Input::StorageFull`). It must contain `tabmq_protocol::error::IS_FULL`.
    pub fn set_storage_full_message(&mut self, message: String) {
        self.replicas.set_storage_full_message(message);
    }

    /// True while a client has a quota for the time that its requests take. See `Input::Worked`.
    pub fn counts_time(&self) -> bool {
        quotas::counts_time(&self.image)
    }

    /// The next instruction for the host. Call it until it returns `Wait`.
    pub fn poll_output(&mut self) -> Output {
        self.outputs.pop_front().unwrap_or_else(|| {
            self.wake_at = self.next_deadline().filter(|_| !self.lifecycle.is_halted());
            Output::Wait(self.wake_at)
        })
    }

    /// The metadata this broker has replayed.
    pub fn image(&self) -> &MetadataImage {
        &self.image
    }

    /// The offset of the next metadata record to replay. The image reflects all records before it.
    pub fn replayed(&self) -> Offset {
        self.replayed
    }

    /// The quorum as this node knows it.
    pub fn quorum(&self) -> &Quorum {
        &self.quorum
    }

    /// This broker's replicas.
    pub fn replicas(&self) -> &ReplicaManager {
        &self.replicas
    }

    /// True while the controller lets this broker lead partitions.
    pub fn is_running(&self) -> bool {
        self.lifecycle.is_running()
    }

    fn opened(&mut self, now: Instant, conn: Conn, host: String) {
        self.connections.opened(conn, host);
        if let Conn::Peer {
            broker,
            outbound: true,
            ..
        } = conn
            && self.connections.has_all_lanes(broker)
        {
            let turn = &mut Turn {
                now,
                fx: &mut self.fx,
            };
            self.quorum
                .peer_connected(turn, broker, |other| self.connections.has_all_lanes(other));
        }
    }

    /// Creates the token for a request, and remembers where its reply goes.
    fn token(&mut self, origin: Origin) -> ReplyToken {
        self.next_token += 1;
        let token = ReplyToken(self.next_token);
        self.origins.insert(token, origin);
        token
    }

    /// Performs the work that is due, and then delivers the contents of `Effects` until nothing is
    /// left.
    fn settle(&mut self, now: Instant) {
        if self.lifecycle.is_halted() {
            self.deliver_effects(now);
            return;
        }

        for (broker, id) in self.connections.expire(now) {
            self.on_peer_response(now, broker, id, Err(PeerError::TimedOut));
        }
        self.fx
            .replies
            .extend(std::iter::from_fn(|| self.faults.pop_due(now)));

        self.quorum.tick(&mut Turn {
            now,
            fx: &mut self.fx,
        });
        self.replicas.tick(&mut Turn {
            now,
            fx: &mut self.fx,
        });
        self.coordinators.tick(&mut Turn {
            now,
            fx: &mut self.fx,
        });

        loop {
            self.follow_quorum(now);
            self.tick_controller(now);
            self.replay_committed(now);
            // The controller may have waited only for this replay.
            self.follow_quorum(now);
            self.tick_controller(now);
            self.serve_early_requests(now);
            self.end_recheck(now);

            self.tick_logins(now);
            self.drive_coordinators(now);
            self.end_transactions(now);
            self.replicas
                .take_changed_logs()
                .for_each(|log| self.shares.log_changed(log));
            self.with_shares(now, Shares::tick);

            let controller = self.quorum.leader();
            let turn = &mut Turn {
                now,
                fx: &mut self.fx,
            };
            if self.known_controller != controller {
                self.known_controller = controller;
                self.replicas.set_controller(turn, controller);
                self.lifecycle.controller_changed(now);
            }
            if self.replicas.take_steps_aside() {
                self.lifecycle.register_anew(now);
            }

            let epoch = self.lifecycle.broker_epoch();
            self.lifecycle
                .tick(turn, &self.config, controller, self.replayed);
            self.forwarder.tick(turn, controller);
            self.producer_ids
                .tick(turn, &self.config, controller, epoch);
            self.finish_shutdown(now);

            let has_resumed = self.release_heartbeats(now);
            let has_more_work = self.deliver_effects(now);
            let has_served = self.release_propagated(now) | self.serve_deferred(now);
            if !self.serve_waiting(now) && !has_more_work && !has_served && !has_resumed {
                break;
            }
        }
    }

    /// Serves the requests that may be served now. Returns false if there was none.
    fn serve_waiting(&mut self, now: Instant) -> bool {
        let mut served = false;
        while let Some((slot, request)) = self.connections.next_request() {
            if !self.begins_offered_login(now, slot, &request) {
                let token = self.token(Origin::Conn(slot));
                self.metrics.request(now, token, request.key);
                self.serve(now, token, slot.conn, request);
            }
            served = true;
        }
        served
    }

    /// Delivers the contents of `Effects`. Returns true if a part got a response, because it may
    /// have left more work.
    fn deliver_effects(&mut self, now: Instant) -> bool {
        let mut has_more_work = false;
        while let Some((token, reply)) = self.fx.replies.pop_front() {
            self.deliver_reply(now, token, reply);
        }

        while let Some((io, user, op)) = self.fx.ios.pop_front() {
            if !matches!(op, IoOp::Read { .. } | IoOp::WriteMeta { .. }) {
                self.wake(now);
            }
            self.ios.insert(io, user);
            self.outputs.push_back(Output::Submit { io, op });
        }

        while let Some(request) = self.fx.requests.pop_front() {
            let to = request.to;
            let id = request.id;
            if to != self.config.node_id && !is_poll(id) {
                self.wake(now);
            }
            if to == self.config.node_id {
                has_more_work = true;
                let token = self.token(Origin::Loopback(id));
                let version = newest_version(request.body.key());
                self.serve_peer(now, token, version, request.body);
            } else if let Err(error) = self.connections.send(now, request) {
                has_more_work = true;
                self.on_peer_response(now, to, id, Err(error));
            }
        }

        while let Some((id, result)) = self.loopback.pop_front() {
            has_more_work = true;
            self.on_peer_response(now, self.config.node_id, id, result);
        }

        // The host learns of a refusal before the client does, whose test may then end at once.
        while let Some(reason) = self.connections.pop_refusal() {
            self.outputs
                .push_back(Output::Event(ClusterEvent::ConnectionRefused { reason }));
        }
        while let Some(denial) = self.access.pop_denial() {
            self.outputs.push_back(Output::Event(denial));
        }

        while let Some(output) = self.connections.pop_output() {
            self.outputs.push_back(match output {
                ConnOutput::Send(to, bytes) => {
                    self.metrics.frame_out();
                    Output::Send { to, bytes }
                }
                ConnOutput::Close(conn) => Output::Close(conn),
            });
        }

        while let Some(event) = self.fx.events.pop_front() {
            if !self.is_frequent_in_test_profile(&event) {
                self.wake(now);
            }
            self.activity.note_event(self.fx.skew().date(now), &event);
            self.outputs.push_back(Output::Event(event));
        }

        has_more_work || !self.fx.is_empty()
    }

    /// Passes a reply to the sender of the request.
    fn deliver_reply(&mut self, now: Instant, token: ReplyToken, reply: Reply) {
        let Some(reply) = self.reply_in_test_profile(now, token, reply) else {
            return;
        };
        if let Some(senders) = &mut self.senders {
            senders.answered(&self.image, token, &reply);
        }

        let Some(mut reply) = self.faults.pass(now, token, reply) else {
            return;
        };
        self.access.finish(&self.image, token, &mut reply);

        self.note_delivery(now, token, &reply);
        self.metrics.answered(now, token);
        if let Some(Origin::Conn(slot)) = self.origins.get(&token).cloned() {
            self.throttle(now, slot, &mut reply);
        }
        if let (Reply::Response(response), Some(Origin::Conn(slot))) =
            (&reply, self.origins.get(&token))
        {
            self.metrics
                .served(response, matches!(slot.conn, Conn::Client(_)));
        }

        match self.origins.remove(&token) {
            Some(Origin::Conn(slot)) => self.connections.reply(slot, reply),
            Some(Origin::Propagating { outer, end, wait }) if self.control.is_active() => {
                self.control.propagation.hold(now + wait, end, outer, reply)
            }
            Some(Origin::Propagating { outer, .. }) => self.deliver_reply(now, outer, reply),
            Some(Origin::Envelope {
                outer,
                version,
                correlation_id,
                ..
            }) => {
                let reply = forward::wrap(reply, version, correlation_id);
                self.deliver_reply(now, outer, reply);
            }
            Some(Origin::Loopback(id)) => {
                let result = match reply {
                    Reply::Response(response) => Ok(response),
                    Reply::None | Reply::Close(_) => Err(PeerError::Disconnected),
                };
                self.loopback.push_back((id, result));
            }
            Some(Origin::Creating { topics, .. }) => self.creation_ended(topics, &reply),
            None => {}
        }
    }

    /// Throttles a client that exceeds its quotas.
    fn throttle(&mut self, now: Instant, slot: RequestSlot, reply: &mut Reply) {
        let Some(request) = self.connections.client_request(slot) else {
            return;
        };
        let time = self.quotas.throttle(now, &self.image, &request, reply);
        if time > Duration::ZERO {
            self.connections.throttle(slot.conn, now + time);
        }
    }

    /// Passes a peer's response to the part that sent the request.
    fn on_peer_response(
        &mut self,
        now: Instant,
        from: BrokerId,
        id: RequestId,
        result: PeerResult,
    ) {
        if self.is_log_query(from, id) {
            return self.log_query_ended(now, from, &result);
        }

        let turn = &mut Turn {
            now,
            fx: &mut self.fx,
        };
        match id.requester {
            PeerRequester::Quorum => self.quorum.handle_response(turn, id, from, result),
            PeerRequester::Followers => {
                if let Ok(response) = &result {
                    self.metrics.replicated(response);
                }
                self.replicas.leader_answered(turn, id, from, result);
            }
            PeerRequester::Leaders => self.replicas.controller_answered(turn, id, &result),
            PeerRequester::Lifecycle => self.lifecycle.on_response(turn, &self.config, id, &result),
            PeerRequester::ProducerIds => self.producer_ids.on_response(turn, id, &result),
            PeerRequester::Forwarder => self.forwarder.on_response(turn, id, result),
            PeerRequester::Verifier => self.coordinator_answered(now, id, &result),
            PeerRequester::Markers => self.markers.answered(now, id, &result),
            PeerRequester::Shares => {
                self.with_shares(now, |shares, cx| shares.answered(cx, id, result))
            }
        }
    }

    fn next_deadline(&mut self) -> Option<Instant> {
        [
            self.connections.next_deadline(),
            self.logins.next_deadline(),
            self.control.propagation.next_deadline(),
            self.quorum.next_deadline(),
            self.control.next_deadline(),
            self.replicas.next_deadline(),
            self.coordinators.next_deadline(),
            self.lifecycle.next_deadline(),
            self.deferred.next_deadline(),
            self.forwarder.next_deadline(),
            self.producer_ids.next_deadline(),
            self.verifier.next_deadline(),
            self.additions.next_deadline(),
            self.markers.next_deadline(),
            self.shares.next_deadline(),
            self.faults.next_deadline(),
            self.test_profile_deadline(),
        ]
        .into_iter()
        .fold(None, earliest)
    }
}
