//! The state of a run at one moment, and the commands that change it.

use std::rc::Rc;

use tabmq_base::coded;
use tabmq_base::rng::Rng;
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId;
use tabmq_client::AdminCall;
use tabmq_sim::{Impairment, Latencies, World};

use crate::actors::{Actor, Spec};
use crate::command::{Command, Name, TIME_MAX, Timed};
use crate::fact::{FactId, FactKind, Node, Process, duration, instant};
use crate::guests::{GUEST, Guests};
use crate::hosts::{CUT_PERMILLE, CommandResult, Hosts};
use crate::input::{InputError, InputResult};
use crate::observed::ObservedWorld;
use crate::operator::{GROUP, OPERATOR, Operator, TOPIC, configuration, refuse};
use crate::queues::QueueSide;
use crate::recorder::Cause;
use crate::script::{Cluster, Script};
use crate::service::Service;

/// The cluster starts this long before the run, in ms.
const BOOT_MS: i32 = 2500;
/// The most seeds that `Stage::boot` tries.
const BOOTS_MAX: u64 = 100;
/// The time in which the timer of the last voter starts the first election, and that election ends.
const HEAD_START_MS: i32 = 300;
/// A message or a storage operation takes from this time to twice as long, in ms. So a cause and
/// its effect on another node are never in the same ms, and a step of the clock can show each.
const LATENCY_MS: i32 = 3;
pub(crate) const CLIENTS_MAX: usize = 24;
const RECORDS_MAX: usize = 5000;
const FACTS_MAX: usize = 200_000;
/// The most events of a run. This also ends a run whose configs make a timer fire again and again
/// within one ms.
const EVENTS_MAX: u64 = 2_000_000;
const FRAME_BYTES_MAX: usize = 24 << 20;

/// Everything that exists at one moment of a run: the world, the brokers and the clients. A clone
/// continues exactly as the original would.
#[derive(Clone)]
pub(crate) struct Stage {
    pub lab: ObservedWorld,
    pub hosts: Hosts,
    pub actors: Vec<Actor>,
    pub operator: Operator,
    pub guests: Guests,
    /// `None` until the first command about queues.
    pub queues: Option<QueueSide>,
    cluster: Rc<Cluster>,
}

impl Stage {
    /// A running cluster, 1 ms before the run begins.
    ///
    /// The winner of an election depends on the seed, but the text of a lesson names brokers. So
    /// clusters are started with one seed after the other, until the last voter wins the first
    /// election.
    pub(crate) fn boot(script: &Script) -> InputResult<Self> {
        let wanted = script.cluster.voters().pop();
        for attempt in 0..BOOTS_MAX {
            let mut stage = Self::new(
                u64::from(script.seed) * BOOTS_MAX + attempt,
                script.cluster.clone(),
            )?;
            while stage.now() < -1
                && stage.controller().is_none_or(|id| Some(id) == wanted)
                && stage.limit().is_none()
            {
                stage.tick(&[]);
            }

            let runs = |id| {
                stage
                    .lab
                    .world
                    .broker(id)
                    .is_some_and(|broker| broker.is_running())
            };
            if stage.now() == -1 && stage.controller() == wanted && stage.hosts.ids().all(runs) {
                return Ok(stage);
            }
        }
        Err(InputError::new(
            "cluster.config",
            format!("with these configs the cluster does not start within {BOOT_MS} ms"),
        ))
    }

    fn new(seed: u64, cluster: Rc<Cluster>) -> InputResult<Self> {
        let latency = duration(LATENCY_MS);
        let mut world = World::new(seed, instant(-BOOT_MS), Vec::new(), Latencies::default());
        world.set_latencies(
            latency,
            Latencies {
                network_max: latency,
                storage_max: latency,
            },
        );

        let mut lab = ObservedWorld::new(world, Rng::new(!seed));
        let mut hosts = Hosts::default();
        lab.recorder.now = -BOOT_MS;

        // The voter with the lowest id becomes a candidate as soon as the others are connected, so
        // without a delay it would always win.
        delay_other_voters(&mut lab.world, &cluster, duration(HEAD_START_MS));
        for _ in 0..cluster.brokers.0 {
            hosts
                .add(&mut lab, &cluster)
                .map_err(|reason| InputError::new("cluster", reason))?;
        }
        delay_other_voters(&mut lab.world, &cluster, duration(0));
        lab.observe();

        let operator = Operator::new(lab.world.ids());
        Ok(Self {
            lab,
            hosts,
            actors: Vec::new(),
            operator,
            guests: Guests::default(),
            queues: None,
            cluster,
        })
    }

    pub(crate) fn now(&self) -> i32 {
        self.lab.now()
    }

    /// The running broker that leads the quorum, unless another voter is in a later epoch.
    pub(crate) fn controller(&self) -> Option<BrokerId> {
        let awake = self
            .hosts
            .ids()
            .filter(|id| self.hosts.states[id] != Process::Frozen);
        let quorums = awake.filter_map(|id| Some((id, self.lab.world.broker(id)?.quorum())));
        let (id, newest) =
            quorums.max_by_key(|(_, quorum)| (quorum.epoch(), quorum.is_leader()))?;
        newest.is_leader().then_some(id)
    }

    /// The voters, according to the broker that has replayed most of the metadata log.
    pub(crate) fn voters(&self) -> Vec<BrokerId> {
        let brokers = self.hosts.ids().filter_map(|id| self.lab.world.broker(id));
        let newest = brokers.max_by_key(|broker| broker.replayed());
        newest.map_or_else(
            || self.cluster.voters(),
            |broker| broker.quorum().voters().collect(),
        )
    }

    /// The limit that the run has reached, if any. It can't go on then.
    pub(crate) fn limit(&self) -> Option<&'static str> {
        let ObservedWorld {
            world,
            recorder,
            ledger,
            ..
        } = &self.lab;
        let messages = self
            .queues
            .as_ref()
            .map_or(0, |queues| queues.ledger.messages.len());

        let limits = [
            (self.now() >= TIME_MAX, "time"),
            (ledger.records.len() + messages >= RECORDS_MAX, "records"),
            (
                recorder.count >= FACTS_MAX
                    || recorder.bytes >= FRAME_BYTES_MAX
                    || world.steps() >= EVENTS_MAX,
                "facts",
            ),
        ];
        limits
            .into_iter()
            .find_map(|(is_reached, limit)| is_reached.then_some(limit))
    }

    /// Lets one ms pass, with the commands of that ms.
    pub(crate) fn tick(&mut self, commands: &[Rc<Timed>]) {
        self.lab.recorder.now += 1;
        self.run_world();

        for timed in commands {
            let what = FactKind::Command {
                command: timed.clone(),
            };
            let id = self
                .lab
                .recorder
                .add(Node::Client(Name::of(OPERATOR)), None, Vec::new(), what)
                .id;
            self.lab.recorder.cause = Cause::Fact(id);
            self.lab.reported.clear();
            let mut instances = [&timed.command].into_iter().chain(&timed.instances);
            if let Err(reason) = instances.try_for_each(|command| self.carry_out(id, command)) {
                refuse(&mut self.lab, id, reason);
            }
            self.lab.observe();
        }

        self.lab.recorder.cause =
            Cause::Timer(Node::Client(self.operator.kafka_client.name.clone()));
        let seeks = self.operator.act(&mut self.lab);
        for actor in &mut self.actors {
            self.lab.recorder.cause = Cause::Timer(Node::Client(actor.name.clone()));
            for seek in &seeks {
                if seek.consumer == actor.name {
                    actor.seek(&mut self.lab, seek.partition, seek.offset);
                }
            }
            actor.act(&mut self.lab);
        }
        if let Some(queues) = &mut self.queues {
            queues.act(&mut self.lab);
        }

        self.run_world();
        self.hosts.notice_stops(&mut self.lab);
    }

    fn run_world(&mut self) {
        let lab = &mut self.lab;
        while lab.world.steps() < EVENTS_MAX && lab.world.step(instant(lab.now())) {
            lab.observe();
            while let Some(what) = lab.world.pop_inbox() {
                if !self.operator.kafka_client.take(lab, &what)
                    && !self.actors.iter_mut().any(|actor| actor.take(lab, &what))
                    && !self
                        .queues
                        .as_mut()
                        .is_some_and(|queues| queues.take(lab, &what))
                {
                    self.guests.take(&what);
                }
            }
        }
    }

    fn carry_out(&mut self, id: FactId, command: &Command) -> CommandResult {
        if let Some((name, service)) = command.new_client()
            && !self.is_replaced(command, name, service)
        {
            self.check_new_client(name)?;
        }

        let Self {
            lab,
            hosts,
            actors,
            operator,
            guests,
            queues,
            cluster,
        } = self;
        if let Some(queues) = queues
            && queues
                .client_names()
                .any(|name| Some(name) == command.client())
        {
            return queues.carry_out(lab, id, command);
        }

        match command {
            Command::Crash { broker } => hosts.change(lab, *broker, Process::Crashed)?,
            Command::Stop { broker } => hosts.change(lab, *broker, Process::Stopping)?,
            Command::Start { broker } => hosts.change(lab, *broker, Process::Running)?,
            Command::Freeze { broker } => hosts.change(lab, *broker, Process::Frozen)?,
            Command::RemoveBroker { broker } => hosts.change(lab, *broker, Process::Removed)?,
            Command::AddBroker {} => hosts.add(lab, cluster)?,
            Command::Link {
                from,
                to,
                cut,
                delay_ms,
                loss_percent,
            } => {
                let ends = (hosts.known(*from)?, hosts.known(*to)?);
                let loss_permille = if *cut {
                    CUT_PERMILLE
                } else {
                    loss_percent.0 as u64 * 10
                };
                let faults = Impairment {
                    delay: duration(delay_ms.0),
                    loss_permille,
                    loses_replication: false,
                };
                hosts.impair(lab, |from, to| (from, to) == ends, |link| *link = faults);
            }
            Command::Isolate { brokers } => {
                let side = hosts.all_known(brokers)?;
                hosts.impair(
                    lab,
                    |a, b| side.contains(&a) != side.contains(&b),
                    |link| link.loss_permille = CUT_PERMILLE,
                );
            }
            Command::HoldReplication { broker } => {
                let held = hosts.known(*broker)?;
                hosts.impair(
                    lab,
                    |a, b| a == held || b == held,
                    |link| link.loses_replication = true,
                );
            }
            Command::Heal {} => {
                hosts.impair(lab, |_, _| true, |link| *link = Impairment::default())
            }

            Command::Topic(spec) => {
                let call = operator.creation(id, hosts, spec)?;
                operator.call(lab, id, call);
            }
            Command::Partitions { topic, count } => {
                let topics = vec![(topic.to_string(), count.0, Vec::new())];
                operator.call(
                    lab,
                    id,
                    AdminCall::CreatePartitions {
                        topics,
                        validate_only: false,
                    },
                );
            }
            Command::ConfigureTopic { topic, config } => {
                operator.call(lab, id, configuration(TOPIC, topic, config))
            }
            Command::ConfigureGroup { group, config } => {
                operator.call(lab, id, configuration(GROUP, group, config))
            }
            Command::Reassign {
                topic,
                partition,
                on,
            } => {
                let moved = vec![(
                    partition.0,
                    Some(on.iter().map(|broker| broker.0).collect()),
                )];
                operator.call(
                    lab,
                    id,
                    AdminCall::AlterPartitionReassignments(vec![(topic.to_string(), moved)]),
                );
            }
            Command::ElectPreferred {} => operator.call(
                lab,
                id,
                AdminCall::ElectLeaders {
                    unclean: false,
                    partitions: None,
                },
            ),
            Command::AddVoter { broker } => {
                let new = lab
                    .world
                    .broker(hosts.known(*broker)?)
                    .ok_or_else(|| coded!("voterDown", "a new voter must be running"))?;
                let directory = new.quorum().directory();
                let host = format!("broker-{}", broker.0);
                operator.call(
                    lab,
                    id,
                    AdminCall::AddRaftVoter {
                        id: broker.0,
                        directory,
                        host,
                        port: 9092,
                    },
                );
            }

            Command::Producer(spec) => self.add_actor(Spec::Producer(spec.clone()), Vec::new())?,
            Command::Consumer(spec) => {
                self.add_actor(Spec::Consumer(spec.clone()), spec.written().collect())?
            }
            Command::Send { client, key, kind } => {
                actor_named(actors, client)?.send(lab, key.clone(), *kind)?
            }
            Command::Seek {
                client,
                offset,
                time,
            } => {
                let actor = actor_named(actors, client)?;
                let partitions = actor.seekable()?;
                match offset {
                    Some(offset) => partitions
                        .iter()
                        .for_each(|partition| actor.seek(lab, *partition, offset.0.into())),
                    None => {
                        operator.look_up(lab, id, client, &actor.topic, time.unwrap_or_default().0)
                    }
                }
            }
            Command::Pace { client, ms } => actor_named(actors, client)?.status.pace_ms = ms.0,
            Command::KeepSending { client } => actor_named(actors, client)?.status.count = None,
            Command::LoseAck { client } => actor_named(actors, client)?.loses_ack = true,
            Command::CrashClient { client } => {
                actor_named(actors, client)?.change(lab, Process::Crashed)?
            }
            Command::StopClient { client } => {
                actor_named(actors, client)?.change(lab, Process::Stopping)?
            }
            Command::StartClient { client } => {
                actor_named(actors, client)?.change(lab, Process::Running)?
            }

            Command::Exchange(_)
            | Command::Queue(_)
            | Command::Bind(_)
            | Command::Unbind(_)
            | Command::Publisher(_)
            | Command::Worker(_)
            | Command::Sender(_)
            | Command::Receiver(_)
            | Command::CrashQueueServer {}
            | Command::FreezeQueueServer {}
            | Command::StartQueueServer {} => {
                let is_new = queues.is_none();
                let queues = queues.get_or_insert_with(|| QueueSide::start(lab, LATENCY_MS));
                if !(is_new && matches!(command, Command::StartQueueServer {})) {
                    queues.carry_out(lab, id, command)?;
                }
            }

            Command::Request {
                conn,
                broker,
                frame,
            } => guests.send(lab, *conn, hosts.known(*broker)?, frame),
            Command::HangUp { conn } => guests.hang_up(lab, *conn),
        }
        Ok(())
    }

    /// True if the command takes the place of an instance of the same service.
    fn is_replaced(&self, command: &Command, name: &Name, service: &Service) -> bool {
        let known = if let Command::Producer(_) | Command::Consumer(_) = command {
            self.actors
                .iter()
                .find(|actor| actor.name == *name)
                .map(Actor::service)
        } else {
            self.queues
                .as_ref()
                .and_then(|queues| queues.service_of(name))
        };
        service.replaces && known.is_some_and(|known| known.name == service.name)
    }

    /// Fails unless the run can have one more client of this name.
    fn check_new_client(&self, name: &Name) -> CommandResult {
        let queue_clients = self.queues.iter().flat_map(QueueSide::client_names);
        let names: Vec<&Name> = self
            .actors
            .iter()
            .map(|actor| &actor.name)
            .chain(queue_clients)
            .collect();

        if [OPERATOR, GUEST].contains(&&**name) || names.contains(&name) {
            return Err(coded!("nameTaken", "the name {name} is taken", name));
        }
        if names.len() >= CLIENTS_MAX {
            return Err(coded!(
                "clientsMax",
                "a run has at most {max} clients",
                max = CLIENTS_MAX
            ));
        }
        Ok(())
    }

    /// Starts a producer or a consumer. Its topic and those in `written` must exist or be
    /// requested. The instances of a service that it replaces are stopped. If one of them has the
    /// same name, the new actor starts when that one has stopped.
    fn add_actor(&mut self, spec: Spec, written: Vec<&Name>) -> CommandResult {
        let mut actor = Actor::new(spec);
        for topic in written.into_iter().chain([&actor.topic]) {
            if !self
                .operator
                .topics
                .values()
                .any(|requested| requested == topic)
                && self.lab.ledger.partitions_of(topic).next().is_none()
            {
                return Err(coded!("noTopic", "there is no topic {topic}", topic));
            }
        }

        for old in self
            .actors
            .iter_mut()
            .filter(|old| old.service().name == actor.name)
        {
            old.next = None;
            if old.status.state == Process::Running {
                old.change(&mut self.lab, Process::Stopping)?;
            }
        }

        if let Some(old) = self.actors.iter_mut().find(|old| old.name == actor.name) {
            old.next = Some(actor.spec);
            return Ok(());
        }

        actor.change(&mut self.lab, Process::Running)?;
        self.actors.push(actor);
        Ok(())
    }
}

fn actor_named<'a>(actors: &'a mut [Actor], name: &Name) -> CommandResult<&'a mut Actor> {
    actors
        .iter_mut()
        .find(|actor| actor.name == *name)
        .ok_or_else(|| coded!("noClient", "there is no client {name}", name))
}

/// Delays what all voters but the last send to other voters from now on.
fn delay_other_voters(world: &mut World, cluster: &Cluster, delay: Duration) {
    let voters = cluster.voters();
    for from in voters.iter().rev().skip(1) {
        for to in voters.iter().filter(|to| *to != from) {
            world.impair(
                *from,
                *to,
                Impairment {
                    delay,
                    ..Impairment::default()
                },
            );
        }
    }
}
