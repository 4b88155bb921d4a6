//! The queue server and its clients in a run. They exist from the first command about queues on, so
//! a run without such a command has no trace of them.
//!
//! - `spec`: the fields of the commands. `admin` declares; a `client` is a `publisher` or a
//!   `worker`, with a `connection`.
//! - `jms`: what differs for a client that speaks STOMP.
//! - `ledger`: what became of each message. It notes each `step` as a fact. `scene`: what the page
//!   draws.

mod admin;
mod client;
mod connection;
pub mod jms;
mod ledger;
mod publisher;
mod scene;
pub mod spec;
mod status;
pub mod step;
mod worker;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

use serde_json::{Value, json};
use tabmq_base::coded;
use tabmq_management as management;
use tabmq_queue_server::State;
use tabmq_queue_sim::{Host, HostEvent};
use tabmq_queues::{ConnectionId, Event};
use tabmq_sim::ToClient;

use crate::command::{Command, Name};
use crate::fact::{FactId, FactKind, Node, Process, duration};
use crate::hosts::CommandResult;
use crate::observed::ObservedWorld;
use crate::recorder::Cause;
use crate::service::{Kind, Service};
use admin::Admin;
use client::{Client, Context, Spec};
use jms::spec::Destination;
use jms::subscriptions::{Subscriptions, rename_in_scene, subject_of};
use ledger::{Ledger, SERVER, number_in};
use step::{QueueFact, Step};

pub(crate) use admin::{BINDINGS_MAX, NAMES_MAX};
pub(crate) use ledger::Counter;

/// The Lab's one virtual host.
const VHOST: &str = "/";
/// How many events of the trace are kept for the picture's flights.
const EVENTS_MAX: usize = 100;
/// The most queues and topics that senders and receivers name.
pub(crate) const DESTINATIONS_MAX: usize = 8;
/// More messages than a queue of a run can have.
const MESSAGES_ALL: u16 = u16::MAX;

/// The queue server of a run, with its clients and their ledger.
#[derive(Clone)]
pub(crate) struct QueueSide {
    host: Host,
    state: Process,
    /// True once the running server has read its journal.
    is_loaded: bool,
    /// The facts of the server's last start and last end.
    started: FactId,
    ended: Option<FactId>,
    /// The server's scene at its end, until another server has loaded the journal.
    last_seen: Option<Rc<Value>>,
    admin: Admin,
    clients: Vec<Client>,
    /// The client of each connection of the running server that has got a delivery.
    receivers: BTreeMap<ConnectionId, Name>,
    /// What senders and receivers have named. The first use makes each.
    destinations: BTreeSet<Destination>,
    subscriptions: Subscriptions,
    pub ledger: Ledger,
    /// The last events, each with its time, and with positions in `clients` for its connection and
    /// consumer.
    events: VecDeque<Rc<Value>>,
}

impl QueueSide {
    /// Starts the server. A frame between it and a client takes from `latency_ms` to twice as long.
    pub(crate) fn start(lab: &mut ObservedWorld, latency_ms: i32) -> Self {
        let mut host = Host::new(lab.rng.next_u64());
        host.latency_min = duration(latency_ms);
        host.latency_spread = duration(latency_ms);
        host.set_tracing(true);
        let (is_loaded, started, ended, last_seen, clients, receivers, ledger, events) =
            Default::default();
        let state = Process::Running;
        let admin = Admin::new();
        let mut side = Self {
            host,
            state,
            is_loaded,
            started,
            ended,
            last_seen,
            admin,
            clients,
            receivers,
            destinations: BTreeSet::new(),
            subscriptions: Subscriptions::default(),
            ledger,
            events,
        };
        side.started = side.set(lab, Process::Running);
        side.host.start(&mut lab.world);
        side
    }

    pub(crate) fn client_names(&self) -> impl Iterator<Item = &Name> {
        self.clients.iter().map(|client| &client.status.name)
    }

    pub(crate) fn service_of(&self, name: &Name) -> Option<&Service> {
        self.clients
            .iter()
            .find(|client| client.status.name == *name)
            .map(|client| client.spec.service())
    }

    fn queue_names(&self) -> BTreeSet<&Name> {
        let used = self
            .destinations
            .iter()
            .filter(|one| !one.is_topic)
            .map(|queue| &queue.name);
        used.chain(&self.admin.queues).collect()
    }

    /// True if a client or a queue has a name that is `chosen`.
    pub(crate) fn has(&self, chosen: impl Fn(&str) -> bool) -> bool {
        self.client_names()
            .chain(self.queue_names())
            .any(|name| chosen(name))
    }

    /// True while a declaration, a message or a confirm is under way.
    pub(crate) fn is_busy(&self) -> bool {
        !self.admin.is_idle() || self.clients.iter().any(Client::is_busy)
    }

    /// The sum of `ready` or `unacked` over the `chosen` queues, as the server counts.
    pub(crate) fn queue_count(&self, field: &str, chosen: impl Fn(&str) -> bool) -> i64 {
        let seen = self.seen(0);
        let queues = scene::each(&seen["queues"])
            .filter(|queue| queue["name"].as_str().map(subject_of).is_some_and(&chosen));
        queues.filter_map(|queue| queue[field].as_i64()).sum()
    }

    /// The time from the first publish to the last message that a `chosen` worker or queue has
    /// finished, in ms.
    pub(crate) fn drain_ms(&self, chosen: impl Fn(&str) -> bool) -> i32 {
        let last = self
            .ledger
            .finished_at
            .iter()
            .filter(|(name, _)| chosen(name))
            .map(|(_, at)| *at)
            .max();
        last.zip(self.ledger.messages.first())
            .map_or(0, |(last, first)| last - first.at)
    }

    /// The names of the publishers, the queues and the workers.
    pub(crate) fn subjects(&self) -> [Vec<&Name>; 3] {
        let (publishers, workers): (Vec<_>, Vec<_>) = self
            .clients
            .iter()
            .partition(|client| matches!(client.spec, Spec::Publisher(_)));
        let [publishers, workers] =
            [publishers, workers].map(|all| all.iter().map(|one| &one.status.name).collect());
        [
            publishers,
            self.queue_names().into_iter().collect(),
            workers,
        ]
    }

    /// The scene that the page draws.
    pub(crate) fn scene(&self) -> Value {
        let state = match (self.state, self.host.state(self.host.newest())) {
            (Process::Running, Some(State::Running)) => "running",
            (Process::Running, Some(State::Blocked(_))) => "blocked",
            (Process::Running, _) => "loading",
            (Process::Frozen, _) => "frozen",
            _ => "killed",
        };
        let mut scene = scene::scene(self.seen(scene::MESSAGES_MAX), &self.clients, &self.ledger);
        scene["state"] = state.into();
        scene["jms"] = self.is_jms().into();
        scene["events"] = self
            .events
            .iter()
            .map(|event| Value::clone(event))
            .collect();
        scene
    }

    /// Carries out a command about queues, or about a client of queues. `id` is its fact.
    pub(crate) fn carry_out(
        &mut self,
        lab: &mut ObservedWorld,
        id: FactId,
        command: &Command,
    ) -> CommandResult {
        match command {
            Command::Exchange(spec) => self.admin.declare_exchange(id, spec),
            Command::Queue(spec) => self.admin.declare_queue(id, spec),
            Command::Bind(spec) => self.admin.bind(id, spec),
            Command::Unbind(spec) => self.admin.unbind(id, spec),
            Command::Publisher(spec) => {
                self.admin.knows(spec.exchange.as_ref(), None)?;
                self.enter(lab, Spec::Publisher(spec.clone()))
            }
            Command::Worker(spec) => {
                self.admin.knows(None, Some(&spec.queue))?;
                self.admin.knows(None, spec.service.retry_queue.as_ref())?;
                for target in spec.service.targets() {
                    let named = |kind| (target.kind == kind).then_some(&target.name);
                    self.admin
                        .knows(named(Kind::Exchange), named(Kind::Queue))?;
                }
                self.enter(lab, Spec::Worker(spec.clone()))
            }
            Command::Sender(spec) => {
                self.admit(&spec.destination)?;
                self.enter(lab, Spec::Publisher(Rc::new(spec.publisher())))
            }
            Command::Receiver(spec) => {
                self.admit(&spec.destination)?;
                spec.service
                    .targets()
                    .try_for_each(|target| self.admit(&target.into()))?;
                self.enter(lab, Spec::Worker(Rc::new(spec.worker())))
            }
            Command::CrashQueueServer {} => self.change(lab, Process::Crashed),
            Command::FreezeQueueServer {} => self.change(lab, Process::Frozen),
            Command::StartQueueServer {} => self.change(lab, Process::Running),
            _ => self.command_client(lab, id, command),
        }
    }

    /// Takes what has arrived from a broker. Returns false if it is for somebody else.
    pub(crate) fn take(&mut self, lab: &mut ObservedWorld, what: &ToClient) -> bool {
        lab.recorder.client = Some(Name::of(SERVER));
        let is_taken = self.host.take(&mut lab.world, what);
        self.listen(lab);
        is_taken
    }

    /// Does what is due.
    pub(crate) fn act(&mut self, lab: &mut ObservedWorld) {
        lab.recorder.client = Some(Name::of(SERVER));
        lab.recorder.cause = Cause::Timer(Node::Client(Name::of(SERVER)));
        self.host.wake(&mut lab.world);
        self.listen(lab);
        self.admin.act(lab, &mut self.host);
        let (clients, mut context) = self.context(lab);
        clients
            .iter_mut()
            .for_each(|client| client.act(&mut context));
    }

    fn context<'a>(&'a mut self, lab: &'a mut ObservedWorld) -> (&'a mut Vec<Client>, Context<'a>) {
        let Self {
            host,
            ledger,
            clients,
            admin,
            ended,
            ..
        } = self;
        (
            clients,
            Context {
                lab,
                host,
                ledger,
                may_connect: admin.is_idle(),
                server_end: *ended,
            },
        )
    }

    fn admit(&mut self, named: &Destination) -> CommandResult {
        if self.destinations.len() >= DESTINATIONS_MAX && !self.destinations.contains(named) {
            return Err(coded!(
                "labDestinationsMax",
                "a run has at most {max} destinations",
                max = DESTINATIONS_MAX
            ));
        }
        self.destinations.insert(named.clone());
        Ok(())
    }

    fn enter(&mut self, lab: &mut ObservedWorld, spec: Spec) -> CommandResult {
        let (clients, mut context) = self.context(lab);
        let mut client = Client::new(spec);
        for old in clients
            .iter_mut()
            .filter(|old| old.spec.service().name == client.status.name)
        {
            old.next = None;
            if old.status.state == Process::Running {
                old.change(&mut context, Process::Stopping)?;
            }
        }
        if let Some(old) = clients
            .iter_mut()
            .find(|old| old.status.name == client.status.name)
        {
            old.next = Some(client.spec);
            return Ok(());
        }
        client.change(&mut context, Process::Running)?;
        clients.push(client);
        Ok(())
    }

    fn command_client(
        &mut self,
        lab: &mut ObservedWorld,
        id: FactId,
        command: &Command,
    ) -> CommandResult {
        let (clients, mut context) = self.context(lab);
        let Some(client) = clients
            .iter_mut()
            .find(|client| Some(&client.status.name) == command.client())
        else {
            return Ok(());
        };
        match command {
            Command::Send { key, kind, .. } => client.send(id, key.clone(), *kind)?,
            Command::Pace { ms, .. } => client.status.pace_ms = ms.0,
            Command::KeepSending { .. } => client.status.count = None,
            Command::CrashClient { .. } => client.change(&mut context, Process::Crashed)?,
            Command::StopClient { .. } => client.change(&mut context, Process::Stopping)?,
            Command::StartClient { .. } => client.change(&mut context, Process::Running)?,
            _ => return Err(client.not_kafka()),
        }
        Ok(())
    }

    fn change(&mut self, lab: &mut ObservedWorld, to: Process) -> CommandResult {
        use Process::*;
        let server = self.host.newest();
        match (self.state, to) {
            (Running | Frozen, Crashed) => {
                self.last_seen = Some(Rc::new(self.seen(scene::MESSAGES_MAX)));
                self.host.kill(&mut lab.world, server);
                self.end(lab);
            }
            (Running, Frozen) | (Frozen, Running) => {
                self.set(lab, to);
                self.host.set_paused(server, to == Frozen);
            }
            (Crashed, Running) => {
                self.started = self.set(lab, to);
                self.host.start(&mut lab.world);
            }
            (state, _) => {
                let state = format!("{state:?}").to_lowercase();
                return Err(coded!(
                    "labServerState",
                    "the queue server is {state}",
                    state
                ));
            }
        }
        Ok(())
    }

    /// Notes the server's new state, and returns the fact.
    fn set(&mut self, lab: &mut ObservedWorld, state: Process) -> FactId {
        self.state = state;
        lab.recorder.client = Some(Name::of(SERVER));
        lab.recorder
            .note(
                Node::Client(Name::of(SERVER)),
                Vec::new(),
                FactKind::Process { state },
            )
            .id
    }

    fn end(&mut self, lab: &mut ObservedWorld) {
        let end = self.set(lab, Process::Crashed);
        self.ended = Some(end);
        self.is_loaded = false;
        self.receivers = Default::default();
        self.subscriptions = Default::default();
        self.ledger.cut_off(&mut lab.recorder, None, end);
    }

    /// True if the picture can be drawn in the terms of JMS, which has no exchanges.
    fn is_jms(&self) -> bool {
        let has_amqp = !self.admin.exchanges.is_empty()
            || self.clients.iter().any(|client| !client.spec.is_jms());
        !self.destinations.is_empty() && !has_amqp
    }

    /// The server's own scene, with the first `messages` of each queue and consumer.
    fn seen(&self, messages: u16) -> Value {
        match (self.host.queues(), &self.last_seen) {
            (Some(queues), None) => {
                let mut seen = if self.is_jms() {
                    management::jms_scene(queues, messages.into())
                } else {
                    management::scene(queues, VHOST, messages.into())
                };
                // The server offers each of Kafka's topics as a stream. The Lab draws those as
                // logs.
                if let Some(queues) = seen["queues"].as_array_mut() {
                    queues.retain(|queue| queue["type"] != "stream");
                }
                rename_in_scene(queues, &mut seen);
                seen
            }
            (_, last) => last.as_deref().cloned().unwrap_or_default(),
        }
    }

    /// Takes everything that the host has to tell.
    fn listen(&mut self, lab: &mut ObservedWorld) {
        while let Some(mut host_event) = self.host.pop() {
            let now = lab.now();
            if let HostEvent::Event(_, event) = &mut host_event {
                self.subscriptions
                    .rename_in_event(self.host.queues(), event);
            }
            match &host_event {
                HostEvent::Event(_, event) => self.trace(lab, event),
                HostEvent::State(_, state) => self.server_is(lab, state),
                _ if self.admin.connection.take(&mut self.host, now, &host_event) => {}
                _ => drop(
                    self.clients
                        .iter_mut()
                        .any(|client| client.take(&mut self.host, now, &host_event)),
                ),
            }
        }
        lab.observe();
    }

    fn server_is(&mut self, lab: &mut ObservedWorld, state: &State) {
        let node = Node::Client(Name::of(SERVER));
        match state {
            State::Loading => {}
            State::Running | State::Blocked(_) if self.is_loaded => {}
            State::Running | State::Blocked(_) => {
                self.is_loaded = true;
                self.last_seen = None;
                let fact = QueueFact {
                    messages: Vec::new(),
                    queue: None,
                    step: Step::Loaded,
                };
                lab.recorder
                    .add(node, Some(self.started), Vec::new(), FactKind::Queue(fact));
                let seen = self.seen(MESSAGES_ALL);
                let found = scene::each(&seen["queues"]).flat_map(|queue| {
                    scene::each(&queue["messages"]).filter_map(|message| {
                        let number = message["text"].as_str().and_then(number_in);
                        Some((
                            Name::of(queue["name"].as_str()?),
                            message["id"].as_u64()?,
                            number,
                        ))
                    })
                });
                self.ledger
                    .reload(&mut lab.recorder, found.collect(), self.ended);
            }
            State::Failed(_) | State::Fenced | State::Stopped => {
                let error = if let State::Failed(reason) = state {
                    reason
                } else {
                    "it has lost its journal"
                };
                lab.ledger.count("failures", SERVER);
                let failed = lab.recorder.note(
                    node,
                    Vec::new(),
                    FactKind::Failed {
                        error: error.to_owned(),
                    },
                );
                lab.recorder.cause = Cause::Fact(failed.id);
                self.end(lab);
            }
        }
    }

    fn trace(&mut self, lab: &mut ObservedWorld, event: &Event) {
        let worker = match event {
            Event::Delivered { connection, .. } => self.receiver(*connection),
            Event::Routed {
                connection: Some(connection),
                cause: None,
                ..
            } => self.receivers.get(connection).cloned(),
            _ => None,
        };
        let Some(number) = self.ledger.hear(&mut lab.recorder, event, worker.as_ref()) else {
            return;
        };
        let name = worker.as_ref().or(self.ledger.publisher_of(number));
        let position = self.client_names().position(|other| Some(other) == name);
        // The server has not yet noticed that this worker has ended.
        if let Some(Client {
            spec: Spec::Worker(spec),
            status,
            ..
        }) = position.map(|at| &self.clients[at])
            && matches!(status.state, Process::Crashed | Process::Stopped)
        {
            self.ledger.end_worker(
                &mut lab.recorder,
                &spec.client,
                spec.auto_ack,
                status.changed,
            );
        }
        let mut json = json!(event);
        json["at"] = lab.now().into();
        if let Event::Delivered {
            queue, redelivered, ..
        } = event
        {
            json["redelivered"] =
                (*redelivered && self.ledger.deliveries_of(number, queue) > 1).into();
        }
        for field in ["connection", "consumer"] {
            if !json[field].is_null() {
                json[field] = json!(position);
            }
        }
        self.events.push_back(Rc::new(json));
        self.events
            .drain(..self.events.len().saturating_sub(EVENTS_MAX));
    }

    fn receiver(&mut self, connection: ConnectionId) -> Option<Name> {
        if !self.receivers.contains_key(&connection) {
            let seen = self.seen(0);
            let known =
                scene::each(&seen["connections"]).find(|known| known["id"] == connection.0)?;
            self.receivers
                .insert(connection, Name::of(known["label"].as_str()?));
        }
        self.receivers.get(&connection).cloned()
    }
}
