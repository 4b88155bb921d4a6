//! The clients of a run. Each connects again when it has lost its connection.

use std::collections::BTreeMap;

use tabmq_amqp::method::Method;
use tabmq_base::rng::Rng;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::Compression;
use tabmq_client::{CallId, ClientInput, Producer, ProducerCall, ProducerRecord};
use tabmq_queue_server::SocketId;
use tabmq_sim::World;

use super::consumer::Consumer;
use super::declarer::Declarer;
use super::invariants::QueueChecker;
use super::layout::{SOURCE, SOURCE_PARTITIONS, one_in, pick};
use super::ledger::{Number, PublishStatus, Published, Sender};
use super::link::{BEAT, Context, Link, Phase, Role};
use super::plan::Plan;
use super::publisher::{Mode, Publisher};
use crate::kafka::{self, KafkaClient};
use crate::{Host, Received, methods};

struct Client {
    role: Box<dyn Role>,
    link: Option<Link>,
    acts_at: Instant,
}

impl Client {
    fn next_at(&self, phase: Phase) -> Option<Instant> {
        let beat_at = self
            .link
            .as_ref()
            .filter(|link| link.client.is_open())
            .map(|link| link.sent_at + BEAT);
        self.role
            .is_active(phase)
            .then(|| beat_at.map_or(self.acts_at, |at| at.min(self.acts_at)))
    }
}

/// All AMQP 0-9-1 clients of a run, with the checker of what they see.
pub(super) struct Workload {
    pub(super) checker: QueueChecker,
    /// Writes the topic that a queue takes in.
    pub(super) producer: KafkaClient<Producer>,
    produces_at: Option<Instant>,
    phase: Phase,
    /// The declarer, then the publishers, then the consumers.
    clients: Vec<Client>,
    first_consumer: usize,
    by_socket: BTreeMap<SocketId, usize>,
    /// No client acts before this time.
    next_at: Option<Instant>,
    rng: Rng,
    next_channel: u64,
}

impl Workload {
    pub(super) fn new(plan: &Plan, world: &World, is_traced: bool) -> Self {
        let mut rng = Rng::new(plan.seed() ^ 0x77ad);
        let now = world.now();
        let mut roles: Vec<Box<dyn Role>> = vec![Box::new(Declarer::default())];
        let last = pick(
            &mut rng,
            &[Mode::Plain, Mode::Transactions, Mode::Transactions],
        );
        for (mode, large_bodies) in [
            (Mode::Confirms, plan.large_bodies),
            (Mode::Confirms, 0),
            (last, plan.large_bodies / 2),
        ] {
            roles.push(Box::new(Publisher::new(
                mode,
                200 + rng.below(800),
                plan.body_bytes,
                large_bodies,
            )));
        }
        let first_consumer = roles.len();
        for (at, queue) in plan.layout.queues.iter().enumerate() {
            for _ in 0..queue.consumers {
                let is_late = one_in(&mut rng, if queue.origin.is_some() { 2 } else { 8 });
                roles.push(Box::new(Consumer::new(
                    at,
                    pick(&mut rng, &[100, 300, 700]),
                    is_late,
                )));
            }
        }
        Self {
            checker: QueueChecker::new(now, plan.layout.clone(), is_traced),
            producer: kafka::producer(world, plan.seed()),
            produces_at: None,
            phase: Phase::Rest,
            clients: roles
                .into_iter()
                .map(|role| Client {
                    role,
                    link: None,
                    acts_at: now,
                })
                .collect(),
            first_consumer,
            by_socket: BTreeMap::new(),
            next_at: None,
            rng,
            next_channel: 0,
        }
    }

    /// Begins a phase. Before `Rest` all clients close their sockets.
    pub(super) fn begin(&mut self, phase: Phase, host: &mut Host) {
        let now = self.checker.ledger.now;
        self.checker.log(format_args!("phase {phase:?}"));
        self.phase = phase;
        self.next_at = Some(now);
        let has_source = self
            .checker
            .ledger
            .layout
            .queues
            .iter()
            .any(|queue| queue.has_source);
        self.produces_at = (phase == Phase::Work && has_source).then_some(now);
        for at in 0..self.clients.len() {
            if let Some(socket) = (phase == Phase::Rest).then(|| self.drop_link(at)).flatten() {
                host.close(now, socket);
            }
            self.clients[at].acts_at = now;
        }
    }

    /// When `act` is due.
    pub(super) fn next_at(&self) -> Option<Instant> {
        [self.next_at, self.produces_at, self.producer.wake_at]
            .into_iter()
            .flatten()
            .min()
    }

    /// What a client still waits for in this phase.
    pub(super) fn waits_for(&self) -> Option<String> {
        self.clients.iter().find_map(|client| {
            let call = client.link.as_ref().filter(|link| link.calls > 0);
            let call = call.map(|link| {
                format!(
                    "channel {} waits for a reply of server {}",
                    link.channel, link.server.0
                )
            });
            call.or_else(|| client.role.waits_for(self.phase).map(str::to_owned))
        })
    }

    /// The socket of a client that `choice` picks, if that is connected.
    pub(super) fn socket(&self, choice: u64) -> Option<SocketId> {
        Some(
            self.clients[(choice % self.clients.len() as u64) as usize]
                .link
                .as_ref()?
                .socket,
        )
    }

    /// Ends a consumer's process; with `is_silent`, its socket stays open.
    pub(super) fn kill_consumer(&mut self, index: usize, is_silent: bool, host: &mut Host) {
        let at = self.first_consumer + index % (self.clients.len() - self.first_consumer);
        if let Some(socket) = self.drop_link(at).filter(|_| !is_silent) {
            host.close(self.checker.ledger.now, socket);
        }
    }

    /// Breaks a socket.
    pub(super) fn reset(&mut self, socket: SocketId, host: &mut Host) {
        if let Some(&at) = self.by_socket.get(&socket) {
            self.drop_link(at);
        }
        host.reset(socket);
    }

    /// Lets the clients act whose time has come.
    pub(super) fn act(&mut self, world: &mut World, host: &mut Host) {
        let now = world.now();
        self.producer.wake(world);
        if self.produces_at.is_some_and(|at| at <= now) {
            self.produce(world);
        }
        for at in 0..self.clients.len() {
            if self.clients[at]
                .next_at(self.phase)
                .is_some_and(|due| due <= now)
            {
                self.act_as(at, now, host);
            }
        }
        self.next_at = self
            .clients
            .iter()
            .filter_map(|client| client.next_at(self.phase))
            .min();
    }

    fn act_as(&mut self, at: usize, now: Instant, host: &mut Host) {
        let Self {
            checker,
            rng,
            phase,
            next_channel,
            ..
        } = self;
        let client = &mut self.clients[at];
        if client.acts_at <= now {
            let pause_ms = match &mut client.link {
                Some(link) if link.calls == 0 => client.role.act(
                    link,
                    &mut Context {
                        host,
                        checker,
                        rng,
                        phase: *phase,
                        next_channel,
                    },
                ),
                Some(_) => 20 + rng.below(100),
                None => {
                    self.by_socket
                        .insert(client.link.insert(Link::open(now, host, rng)).socket, at);
                    20 + rng.below(50)
                }
            };
            client.acts_at = now + Duration::from_millis(pause_ms);
        }
        let Some(link) = &mut client.link else { return };
        link.flush(now, host);
        if link.is_crashed {
            host.close(now, link.socket);
            self.drop_link(at);
        }
    }

    /// Bytes have reached a client.
    pub(super) fn receive(&mut self, socket: SocketId, bytes: bytes::Bytes, host: &mut Host) {
        let Self {
            checker,
            rng,
            phase,
            next_channel,
            ..
        } = self;
        let Some(&at) = self.by_socket.get(&socket) else {
            return;
        };
        let Client {
            role,
            link: Some(link),
            ..
        } = &mut self.clients[at]
        else {
            return;
        };
        link.client.receive(bytes);
        let mut context = Context {
            host,
            checker,
            rng,
            phase: *phase,
            next_channel,
        };
        while let Some(received) = link.client.pop() {
            hear(role.as_mut(), link, received, &mut context, at == 0);
        }
        link.flush(self.checker.ledger.now, host);
    }

    /// The server's end of a socket has closed.
    pub(super) fn closed(&mut self, socket: SocketId) {
        let Some(&at) = self.by_socket.get(&socket) else {
            return;
        };
        if let Some(link) = self.clients[at]
            .link
            .as_ref()
            .filter(|link| link.client.is_open())
        {
            self.checker.closed(
                link.server,
                &format_args!("closing the socket of channel {}", link.channel),
            );
        }
        self.drop_link(at);
    }

    /// Takes the results of the Kafka producer.
    pub(super) fn gather(&mut self) {
        while let Some((call, result)) = self.producer.replies.pop_front() {
            if result.is_ok() {
                self.checker.answer(Number(call.0 as usize), true);
            }
        }
    }

    fn drop_link(&mut self, at: usize) -> Option<SocketId> {
        let client = &mut self.clients[at];
        let socket = client.link.take()?.socket;
        self.by_socket.remove(&socket);
        client.role.end(&mut self.checker);
        Some(socket)
    }

    fn produce(&mut self, world: &mut World) {
        let now = world.now();
        let number = self.checker.ledger.next_number();
        self.produces_at = Some(now + Duration::from_millis(1 + self.rng.below(400)));
        let partition = self.rng.below(SOURCE_PARTITIONS as u64) as i32;
        let message = methods::message("", SOURCE, number.body(10));
        let record = ProducerRecord {
            value: Some(message.body.clone()),
            partition: Some(partition),
            ..ProducerRecord::default()
        };
        self.checker.publish(Published {
            message,
            queues: self.checker.ledger.layout.find(|queue| queue.has_source),
            sender: Sender::Partition(partition),
            server: None,
            at: now,
            delay_ms: 0,
            transaction: None,
            status: PublishStatus::Unknown,
        });
        let topics = vec![(SOURCE.into(), vec![record])];
        let call = ProducerCall::Send {
            topics,
            acks: -1,
            compression: Compression::None,
            timeout: None,
        };
        self.producer
            .give(world, ClientInput::Call(CallId(number.0 as u64), call));
    }
}

/// Does what all roles do with a method of the server. Only the declarer `may_miss` a queue.
fn hear(
    role: &mut dyn Role,
    link: &mut Link,
    received: Received,
    context: &mut Context<'_>,
    may_miss: bool,
) {
    match &received.method {
        Method::ChannelOpenOk => {
            link.calls -= 1;
            *context.next_channel += 1;
            link.channel = *context.next_channel;
            context
                .checker
                .ledger
                .layout
                .transient_declarations()
                .for_each(|method| link.call(&method));
            return role.begin(link, context);
        }
        Method::ChannelClose {
            reply_code: 404,
            class_id: 50,
            method_id: 10,
            ..
        } if may_miss => link.calls -= 1,
        Method::ChannelClose { .. } | Method::ConnectionClose { .. } => {
            link.is_crashed = true;
            // It acts no more, and waits for the socket to close.
            link.calls += 1;
            return context.checker.closed(link.server, &received.method);
        }
        Method::ConnectionOpenOk
        | Method::ConnectionBlocked { .. }
        | Method::ConnectionUnblocked
        | Method::BasicDeliver { .. }
        | Method::BasicCancel { .. }
        | Method::BasicAck { .. }
        | Method::BasicNack { .. } => {}
        reply => {
            link.calls = link
                .calls
                .checked_sub(1)
                .unwrap_or_else(|| panic!("{reply:?} answers no call"))
        }
    }
    role.hear(link, received, context);
}
