//! A harness for tests that read from top to bottom. Each call advances virtual time until its
//! result is there, and panics if that takes longer than `patience`.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use tabmq_amqp::method::Method;
use tabmq_base::config::{BrokerConfig, Profile};
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, Compression, TopicPartition};
use tabmq_client::{
    Admin, AdminCall, AdminReply, CallId, ClientError, ClientInput, Producer, ProducerCall,
    ProducerRecord, ProducerReply,
};
use tabmq_management::{Request, Response};
use tabmq_protocol::records::Record;
use tabmq_queue_server::{SocketId, State};
use tabmq_queues::{Event, Message};
use tabmq_sim::{Latencies, World};

use crate::client::{AmqpClient, Login, Received};
use crate::host::{Host, HostEvent, ServerId};
use crate::kafka::{self, KafkaClient};

/// The channel that `Harness::connect` opens, and that calls without a channel use.
pub const CHANNEL: u16 = 1;

/// A client's connection.
#[derive(Debug, Clone)]
pub struct Peer {
    client: AmqpClient,
    /// What has arrived and was not taken.
    pub received: VecDeque<Received>,
    /// True when the server's end has closed.
    pub is_closed: bool,
}

/// A message that a consumer or a get has received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Delivered {
    /// The delivery tag.
    pub tag: u64,
    /// True if it may have been delivered before.
    pub redelivered: bool,
    /// The message.
    pub message: Message,
}

impl Delivered {
    /// The delivery in a deliver or a get-ok.
    pub(crate) fn of(received: Received) -> Option<Self> {
        match received.method {
            Method::BasicDeliver {
                delivery_tag: tag,
                redelivered,
                ..
            }
            | Method::BasicGetOk {
                delivery_tag: tag,
                redelivered,
                ..
            } => Some(Self {
                tag,
                redelivered,
                message: received.message?,
            }),
            _ => None,
        }
    }
}

/// A simulated cluster with a queue server, AMQP clients, and a Kafka producer and admin client.
#[derive(Clone)]
pub struct Harness {
    /// The brokers: `crash`, `start`, `pause`, …
    pub world: World,
    /// The queue servers and the sockets.
    pub host: Host,
    /// The longest wait of a call, in virtual time.
    pub patience: Duration,
    /// Each change of a server's state.
    pub states: Vec<(ServerId, State)>,
    /// The events since `Host::set_tracing`.
    pub events: Vec<Event>,
    /// The responses to `Host::request` that were not taken.
    pub responses: BTreeMap<CallId, Option<Response>>,
    /// For each socket that was opened with `Host::connect_to`: the bytes that were not taken, and
    /// whether it is closed.
    pub received: BTreeMap<SocketId, (Vec<u8>, bool)>,
    peers: BTreeMap<SocketId, Peer>,
    admin: KafkaClient<Admin>,
    producer: KafkaClient<Producer>,
}

impl Harness {
    /// A cluster of `brokers` brokers, and a queue server that runs.
    pub fn new(seed: u64, brokers: i32) -> Self {
        let mut harness = Self::without_server(seed, brokers, &[]);
        harness.start_server();
        harness
    }

    /// A running cluster whose brokers have these configs, and the short timeouts of the profile
    /// `lab`.
    pub fn without_server(seed: u64, brokers: i32, configs: &[(&str, &str)]) -> Self {
        let replicas = brokers.min(3).to_string();
        let config = |id| {
            let voters = (1..=brokers.min(3)).map(BrokerId).collect();
            let mut config = BrokerConfig::new(Profile::Lab, BrokerId(id), voters);
            config.cluster_id = "harness".to_owned();
            let defaults = [
                ("transaction.state.log.num.partitions", "1"),
                ("transaction.state.log.replication.factor", &replicas),
                ("default.replication.factor", &replicas),
            ];
            for (name, value) in defaults.iter().chain(configs) {
                config
                    .set(name, value)
                    .unwrap_or_else(|error| panic!("{error}"));
            }
            config
        };

        let start = Instant(1_800_000_000_000);
        let mut world = World::new(
            seed,
            start,
            (1..=brokers).map(config).collect(),
            Latencies::default(),
        );
        world.forget_frequent_events();

        let patience = Duration::from_secs(60);
        world.run_until(patience, "the brokers run", |world| {
            world
                .ids()
                .into_iter()
                .all(|id| world.broker(id).is_some_and(|broker| broker.is_running()))
        });

        Self {
            admin: kafka::admin(&world),
            producer: kafka::producer(&world, seed),
            world,
            host: Host::new(seed),
            patience,
            states: Vec::new(),
            events: Vec::new(),
            responses: BTreeMap::new(),
            received: BTreeMap::new(),
            peers: BTreeMap::new(),
        }
    }

    /// Starts a server, and waits until it has loaded or ended. An earlier one is not killed.
    pub fn start_server(&mut self) -> ServerId {
        let id = self.host.start(&mut self.world);
        self.run_until("the server has loaded", |harness| {
            harness.host.state(id) != Some(&State::Loading)
        });
        id
    }

    /// Kills the newest server.
    pub fn kill_server(&mut self) {
        self.host.kill(&mut self.world, self.host.newest());
    }

    /// Kills the newest server, and starts another.
    pub fn restart_server(&mut self) -> ServerId {
        self.kill_server();
        self.start_server()
    }

    /// The last state that a server has reported, also after its end.
    pub fn state_of(&self, id: ServerId) -> State {
        let last = self.states.iter().rfind(|(server, _)| *server == id);
        last.map_or(State::Loading, |(_, state)| state.clone())
    }

    /// Lets each broker's next write use up its storage quota, or lifts the quotas.
    pub fn set_disks_full(&mut self, is_full: bool) {
        for id in self.world.ids() {
            if let Some(storage) = self.world.storage_mut(id) {
                storage.fill_after(is_full.then_some(1));
            }
        }
    }

    /// The running broker that leads a partition.
    pub fn leader(&self, topic: &str, partition: i32) -> Option<BrokerId> {
        kafka::leader(&self.world, &partition_of(topic, partition))
    }

    /// The committed records that a partition's leader has.
    pub fn records(&self, topic: &str, partition: i32) -> Vec<Record> {
        kafka::committed(&self.world, &partition_of(topic, partition))
            .expect("the partition has a leader")
            .1
    }

    /// A call of Kafka's admin client.
    pub fn admin(&mut self, call: AdminCall) -> Result<AdminReply, ClientError> {
        self.admin
            .give(&mut self.world, ClientInput::Call(CallId(0), call));
        self.wait_for("the admin client's result", |harness| {
            harness.admin.replies.pop_front()
        })
        .1
    }

    /// Produces records with acks=all. The topic is created if it is missing.
    pub fn produce(
        &mut self,
        topic: &str,
        records: Vec<ProducerRecord>,
    ) -> Result<ProducerReply, ClientError> {
        let topics = vec![(topic.into(), records)];
        self.call_producer(ProducerCall::Send {
            topics,
            acks: -1,
            compression: Compression::None,
            timeout: None,
        })
    }

    /// Replaces Kafka's producer by a transactional one.
    pub fn use_transactions(&mut self) {
        self.producer = kafka::producer_with(&self.world, 0, Some("harness"));
    }

    /// Any call of Kafka's producer.
    pub fn call_producer(&mut self, call: ProducerCall) -> Result<ProducerReply, ClientError> {
        self.producer
            .give(&mut self.world, ClientInput::Call(CallId(0), call));
        self.wait_for("the producer's result", |harness| {
            harness.producer.replies.pop_front()
        })
        .1
    }

    /// A request of the management API, as the program that runs the server. Returns the status and
    /// the JSON.
    pub fn api(&mut self, method: &str, path: &str, body: &str) -> (u16, serde_json::Value) {
        let request = Request {
            method: method.into(),
            path: path.into(),
            body: body.into(),
            login: None,
        };
        let call = self.host.request(request);

        let response = self.wait_for(path, |harness| harness.responses.remove(&call));
        let response = response.expect("the server answers before it ends");
        (
            response.status,
            serde_json::from_str(&response.body).unwrap_or_default(),
        )
    }

    /// Connects as guest, and opens `CHANNEL`.
    pub fn connect(&mut self) -> SocketId {
        let socket = self.dial(Login::default());
        assert_eq!(self.reply(socket, 0).method, Method::ConnectionOpenOk);
        assert_eq!(
            self.call(socket, Method::ChannelOpen),
            Method::ChannelOpenOk
        );
        socket
    }

    /// Begins to connect, and does not wait.
    pub fn dial(&mut self, login: Login) -> SocketId {
        let socket = self.host.connect(self.world.now());
        let peer = Peer {
            client: AmqpClient::new(login),
            received: VecDeque::new(),
            is_closed: false,
        };
        self.peers.insert(socket, peer);
        self.flush(socket);
        socket
    }

    /// Closes a client's socket without sending connection.close.
    pub fn hang_up(&mut self, socket: SocketId) {
        self.host.close(self.world.now(), socket);
    }

    /// A client's connection.
    pub fn peer(&mut self, socket: SocketId) -> &mut Peer {
        self.peers
            .get_mut(&socket)
            .expect("the socket is one of this harness")
    }

    /// Sends a method, and does not wait.
    pub fn send(&mut self, socket: SocketId, method: Method) {
        self.send_on(socket, CHANNEL, method);
    }

    /// Like `send`, on any channel.
    pub(crate) fn send_on(&mut self, socket: SocketId, channel: u16, method: Method) {
        self.peer(socket).client.send(channel, &method);
        self.flush(socket);
    }

    /// Sends a method, and returns its reply, or the close of the channel or the connection.
    pub fn call(&mut self, socket: SocketId, method: Method) -> Method {
        self.call_on(socket, CHANNEL, method)
    }

    /// Like `call`, on any channel.
    pub(crate) fn call_on(&mut self, socket: SocketId, channel: u16, method: Method) -> Method {
        self.send_on(socket, channel, method);
        self.reply(socket, channel).method
    }

    /// Waits for a channel's next reply, or the close of the channel or the connection.
    pub fn reply(&mut self, socket: SocketId, channel: u16) -> Received {
        self.next(socket, "a reply", |received| match received.method {
            Method::ConnectionClose { .. } => true,
            Method::BasicDeliver { .. }
            | Method::BasicReturn { .. }
            | Method::BasicAck { .. }
            | Method::BasicNack { .. }
            | Method::BasicCancel { .. }
            | Method::ConnectionBlocked { .. }
            | Method::ConnectionUnblocked => false,
            _ => received.channel == channel,
        })
    }

    /// Publishes, and does not wait.
    pub fn publish(&mut self, socket: SocketId, message: &Message) {
        self.publish_on(socket, CHANNEL, message, false);
    }

    /// Like `publish`, on any channel.
    pub(crate) fn publish_on(
        &mut self,
        socket: SocketId,
        channel: u16,
        message: &Message,
        mandatory: bool,
    ) {
        self.peer(socket)
            .client
            .publish(channel, message, mandatory);
        self.flush(socket);
    }

    /// Waits for the confirm of the publish with this number, counted from 1. It takes that confirm
    /// and all earlier ones out of `received`, and returns false for a nack.
    pub fn confirmed(&mut self, socket: SocketId, number: u64) -> bool {
        self.wait_for("a confirm", |harness| {
            let mut is_accepted = None;
            let peer = harness.peer(socket);
            peer.received.retain(|received| match received.method {
                Method::BasicAck {
                    delivery_tag,
                    multiple,
                }
                | Method::BasicNack {
                    delivery_tag,
                    multiple,
                    ..
                } => {
                    if delivery_tag == number || (multiple && delivery_tag > number) {
                        is_accepted
                            .get_or_insert(matches!(received.method, Method::BasicAck { .. }));
                    }
                    delivery_tag > number || is_accepted.is_none()
                }
                _ => true,
            });
            assert!(
                is_accepted.is_some() || !peer.is_closed,
                "the socket closed before confirm {number}"
            );
            is_accepted
        })
    }

    /// Waits for a consumer's next message.
    pub fn next_delivery(&mut self, socket: SocketId) -> Delivered {
        let is_delivery =
            |received: &Received| matches!(received.method, Method::BasicDeliver { .. });
        Delivered::of(self.next(socket, "a delivery", is_delivery))
            .expect("a deliver has a message")
    }

    /// Sends basic.get, and returns the message, or `None` if the queue is empty.
    pub fn get(&mut self, socket: SocketId, queue: &str, no_ack: bool) -> Option<Delivered> {
        self.send(socket, crate::methods::get(queue, no_ack));
        let reply = self.reply(socket, CHANNEL);
        assert!(
            matches!(
                reply.method,
                Method::BasicGetOk { .. } | Method::BasicGetEmpty
            ),
            "{reply:?}"
        );
        Delivered::of(reply)
    }

    /// Takes all messages of a queue with gets, and returns their bodies.
    pub fn drain(&mut self, socket: SocketId, queue: &str) -> Vec<Bytes> {
        std::iter::from_fn(|| self.get(socket, queue, true))
            .map(|delivered| delivered.message.body)
            .collect()
    }

    /// Waits for the first method that is `wanted`, and takes it. Others stay.
    pub fn next(
        &mut self,
        socket: SocketId,
        what: &str,
        wanted: impl Fn(&Received) -> bool,
    ) -> Received {
        self.wait_for(what, |harness| {
            let peer = harness.peer(socket);
            let found = peer
                .received
                .iter()
                .position(&wanted)
                .and_then(|at| peer.received.remove(at));
            assert!(
                found.is_some() || !peer.is_closed,
                "the socket closed before {what}: {:?}",
                peer.received.back()
            );
            found
        })
    }

    /// Runs until `condition` holds.
    pub fn run_until(&mut self, what: &str, mut condition: impl FnMut(&mut Self) -> bool) {
        self.wait_for(what, |harness| condition(harness).then_some(()));
    }

    /// Runs until `found` gives a value.
    pub fn wait_for<T>(&mut self, what: &str, mut found: impl FnMut(&mut Self) -> Option<T>) -> T {
        let until = self.world.now() + self.patience;
        loop {
            self.handle_host_events();
            if let Some(value) = found(self) {
                return value;
            }
            assert!(
                self.step(until),
                "not within {:?}: {what}; states: {:?}",
                self.patience,
                self.states
            );
        }
    }

    /// Runs for `duration` of virtual time.
    pub fn run_for(&mut self, duration: Duration) {
        let until = self.world.now() + duration;
        while self.step(until) {}
    }

    /// Runs the next event. If that is later than `until`, this only moves the time to `until` and
    /// returns false.
    pub(crate) fn step(&mut self, until: Instant) -> bool {
        let wake_at = [self.admin.wake_at, self.producer.wake_at]
            .into_iter()
            .fold(self.host.next_at(), earliest);

        let world = &mut self.world;
        let has_stepped = world.step(wake_at.map_or(until, |at| at.min(until)).max(world.now()));
        while let Some(what) = world.pop_inbox() {
            let _ = self.host.take(world, &what)
                || self.admin.take(world, &what)
                || self.producer.take(world, &what);
        }

        let is_due = !has_stepped && wake_at.is_some_and(|at| at <= world.now());
        if is_due {
            self.host.wake(world);
            self.admin.wake(world);
            self.producer.wake(world);
        }

        self.handle_host_events();
        has_stepped || is_due
    }

    fn handle_host_events(&mut self) {
        while let Some(host_event) = self.host.pop() {
            match host_event {
                HostEvent::Bytes(socket, bytes) if !self.peers.contains_key(&socket) => {
                    let (unread, _) = self.received.entry(socket).or_default();
                    unread.extend(bytes);
                }
                HostEvent::Closed(socket) if !self.peers.contains_key(&socket) => {
                    let (_, is_closed) = self.received.entry(socket).or_default();
                    *is_closed = true;
                }
                HostEvent::Bytes(socket, bytes) => {
                    let peer = self.peer(socket);
                    peer.client.receive(bytes);
                    peer.received
                        .extend(std::iter::from_fn(|| peer.client.pop()));
                    self.flush(socket);
                }
                HostEvent::Closed(socket) => self.peer(socket).is_closed = true,
                HostEvent::Response(call, response) => drop(self.responses.insert(call, response)),
                HostEvent::State(id, state) => self.states.push((id, state)),
                HostEvent::Event(_, event) => self.events.push(event),
            }
        }
    }

    fn flush(&mut self, socket: SocketId) {
        if let Some(bytes) = self.peer(socket).client.take_bytes() {
            self.host.send(self.world.now(), socket, bytes);
        }
    }
}

fn partition_of(topic: &str, partition: i32) -> TopicPartition {
    TopicPartition {
        topic: topic.into(),
        partition: partition.into(),
    }
}
