//! One run: starts a cluster, a queue server and its clients, lets the faults happen, and then
//! expects everything to recover and each queue to be emptied. Kafka's invariants are checked after
//! every step, and those of queues whenever a client sees something.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, LogId, Offset, TopicPartition};
use tabmq_client::{Admin, AdminCall, CallId, ClientInput, NewTopic};
use tabmq_queue_server::JOURNAL_TOPIC;
use tabmq_sim::invariants::{Checked, Checker, Violation, metadata_caught_up};
use tabmq_sim::{Affected, Schedule, World};

use super::intruder::Intruder;
use super::invariants::{journal_matches_memory, length_limit, progress};
use super::layout::{SOURCE, SOURCE_PARTITIONS};
use super::link::Phase;
use super::plan::Plan;
use super::servers::{self, Servers};
use super::workload::Workload;
use super::{amqp1, jms};
use crate::kafka::{self, KafkaClient};
use crate::{Host, HostEvent};

/// Each phase without faults ends within this time.
const PHASE_MAX: Duration = Duration::from_secs(40);
/// How often the end of a phase and the length limits are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(25);
/// A run with more turns between two such checks is in a loop.
const TURNS_MAX: u64 = 20_000;

/// The result of a run.
#[derive(Debug, Clone)]
pub struct Outcome {
    /// The number of events of brokers and their networks.
    pub events: u64,
    /// A hash of these events, and of all bytes that clients of queues got.
    pub digest: u64,
    /// The run's duration in virtual time.
    pub duration: Duration,
    /// How often the run has reached each situation of interest.
    pub reached: BTreeMap<&'static str, u64>,
    /// The broken invariant, if any.
    pub violation: Option<Violation>,
    /// The events of the run, a line each.
    pub trace: Vec<String>,
}

/// Runs a plan to its end, or to the first violation, of which the outcome has the trace. A panic
/// is a violation as well.
pub fn run(plan: &Plan) -> Outcome {
    let outcome = run_and_trace(plan, false);
    if outcome.violation.is_some() {
        run_and_trace(plan, true)
    } else {
        outcome
    }
}

/// Runs a plan, with a trace or without.
pub fn run_and_trace(plan: &Plan, is_traced: bool) -> Outcome {
    let mut run = Run::new(plan, is_traced);
    let begin = run.world.now();
    let violation = catch_unwind(AssertUnwindSafe(|| run.go().err())).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
        Some(Violation {
            invariant: "assertions",
            what: text.unwrap_or("a panic without a message").to_owned(),
        })
    });
    run.workload.checker.reached.extend(run.schedule.reached());
    Outcome {
        events: run.world.steps(),
        digest: run.world.digest() ^ run.digest,
        duration: run.world.now().since(begin),
        violation,
        trace: if is_traced {
            run.trace(begin)
        } else {
            Vec::new()
        },
        reached: run.workload.checker.reached,
    }
}

/// The state of a run in progress.
struct Run<'a> {
    plan: &'a Plan,
    world: World,
    host: Host,
    admin: KafkaClient<Admin>,
    intruder: Intruder,
    workload: Workload,
    jms: jms::Workload,
    amqp1: amqp1::Workload,
    servers: Servers,
    schedule: Schedule,
    kafka_checker: Checker,
    digest: u64,
    turns: u64,
}

/// The clients, as the faults of the cluster see them.
struct Clients<'a> {
    workload: &'a mut Workload,
    host: &'a mut Host,
}

impl Affected for Clients<'_> {
    fn kill_consumer(&mut self, _: &mut World, index: usize, silent: bool) {
        self.workload.kill_consumer(index, silent, self.host);
    }

    fn storage_is_lost(&mut self, _: &World, _: BrokerId) {
        self.workload.checker.reach("a broker's storage lost");
    }

    fn is_idle(&self) -> bool {
        true
    }
}

impl<'a> Run<'a> {
    fn new(plan: &'a Plan, is_traced: bool) -> Self {
        let world = plan.cluster.world();
        let mut host = Host::new(plan.seed());
        host.cache_bytes = plan.cache_bytes;
        Self {
            plan,
            host,
            admin: kafka::admin(&world),
            intruder: Intruder::new(&world, plan.seed()),
            workload: Workload::new(plan, &world, is_traced),
            jms: jms::Workload::new(plan),
            amqp1: amqp1::Workload::new(plan),
            servers: Servers::default(),
            schedule: Schedule::new(Vec::new(), Vec::new()),
            kafka_checker: Checker::default(),
            world,
            digest: 0,
            turns: 0,
        }
    }

    fn go(&mut self) -> Checked {
        self.set_up()?;
        self.faults_happen()?;
        self.sleep_until_due()?;
        self.phase(Phase::Recover, |run| {
            metadata_caught_up(&run.world).map_or(Ok(()), Err)?;
            progress::settled(&run.host).map(drop)
        })?;
        self.phase(Phase::Rest, |run| progress::at_rest(&run.host))?;
        self.count_journal();
        if self.plan.reloads {
            self.reload()?;
        }
        self.phase(Phase::Drain, |run| {
            jms::drained(progress::settled(&run.host)?)?;
            progress::drained(&run.host, &run.workload.checker.ledger)
        })?;
        self.workload.checker.at_the_end(self.host.newest())?;
        self.jms.at_the_end()
    }

    fn set_up(&mut self) -> Checked {
        self.until("a new cluster starts", |run| {
            metadata_caught_up(&run.world).map_or(Ok(()), Err)
        })?;
        if self.plan.layout.queues.iter().any(|queue| queue.has_source) {
            let topic = NewTopic {
                topic: SOURCE.to_owned(),
                partitions: Some(SOURCE_PARTITIONS),
                configs: vec![("min.insync.replicas".to_owned(), "2".to_owned())],
                ..NewTopic::default()
            };
            self.administer(AdminCall::CreateTopics {
                topics: vec![topic],
                validate_only: false,
            })?;
        }
        servers::start(&mut self.world, &mut self.host, &mut self.workload.checker);
        self.phase(Phase::Setup, |run| {
            metadata_caught_up(&run.world).map_or(Ok(()), Err)
        })?;
        if let Some(log) = self.journal_log().filter(|_| self.plan.compacts) {
            self.kafka_checker.compacts(log);
            self.administer(kafka::compact_eagerly(JOURNAL_TOPIC))?;
        }
        Ok(())
    }

    fn administer(&mut self, call: AdminCall) -> Checked {
        self.admin.replies.clear();
        self.admin
            .give(&mut self.world, ClientInput::Call(CallId(0), call));
        self.until("the admin client's call succeeds", |run| {
            match run.admin.replies.front() {
                Some((_, Ok(_))) => Ok(()),
                other => Err(format!("{other:?}")),
            }
        })
    }

    fn faults_happen(&mut self) -> Checked {
        let begin = self.world.now();
        let leader = kafka::leader(&self.world, &journal()).unwrap_or(BrokerId(1));
        let mut faults = self.plan.cluster.faults.clone();
        faults.extend(
            self.plan
                .faults
                .iter()
                .flat_map(|fault| fault.of_brokers(leader, &self.world.ids())),
        );
        self.schedule = Schedule::new(faults, self.plan.computer.clone());
        self.workload.checker.ledger.long_delay_ms = self.plan.long_delay_ms();
        self.schedule.start(begin);
        self.servers.schedule(begin, &self.plan.faults);
        self.begin(Phase::Work);
        let end = begin + self.plan.cluster.span;
        if self.plan.has_intruder {
            self.intruder.until = end;
        }
        self.until("the faults end", |run| {
            let is_over = run.world.now() >= end
                && run.schedule.next_at().or(run.servers.next_at()).is_none();
            if is_over { Ok(()) } else { Err(String::new()) }
        })
    }

    /// Expects confirms at the date that the faults have left. Then the computer sleeps until all
    /// delays are nearly over.
    fn sleep_until_due(&mut self) -> Checked {
        let long_delay_ms = std::mem::take(&mut self.workload.checker.ledger.long_delay_ms);
        if long_delay_ms == 0 {
            return Ok(());
        }
        self.phase(Phase::Recover, |run| {
            metadata_caught_up(&run.world).map_or(Ok(()), Err)
        })?;
        let ms = self.world.wall_clock().set_back().as_millis() as u64 + long_delay_ms;
        self.workload
            .checker
            .log(format_args!("the computer sleeps ({ms} ms)"));
        self.world.jump_date(ms as i64);
        self.workload
            .checker
            .ledger
            .wall_clock
            .clone_from(self.world.wall_clock());
        Ok(())
    }

    /// Replaces a server at rest, and compares the two.
    fn reload(&mut self) -> Checked {
        let durable_part = |run: &Self| {
            let queues = run.host.queues();
            queues
                .map(|queues| journal_matches_memory::durable_part(&run.plan.layout, queues))
                .unwrap_or_default()
        };
        if self.was_trimmed_by_predecessor() {
            self.workload
                .checker
                .reach("journal trimmed by a predecessor");
            self.replace_server()?;
        }
        let before = durable_part(self);
        self.replace_server()?;
        journal_matches_memory::compare(&before, &durable_part(self))
    }

    fn replace_server(&mut self) -> Checked {
        servers::kill(&mut self.world, &mut self.host, &mut self.workload.checker);
        servers::start(&mut self.world, &mut self.host, &mut self.workload.checker);
        self.until("a new server loads the journal", |run| {
            progress::at_rest(&run.host)
        })
    }

    /// On a full disk, a server trims messages whose removal it can't store. If the trim takes
    /// effect after the next server has loaded them, that one rightly has more than the journal.
    /// `confirmed_kept` still asks for the reason of each removal.
    fn was_trimmed_by_predecessor(&self) -> bool {
        let start =
            kafka::committed(&self.world, &journal()).map_or(0, |(offsets, _)| offsets.start.0);
        self.workload
            .checker
            .ledger
            .blocked
            .first()
            .is_some_and(|first| *first < self.host.newest())
            && self
                .host
                .queues()
                .is_some_and(|queues| queues.trim_offset() < start)
    }

    fn journal_log(&self) -> Option<LogId> {
        let leader = self.world.broker(kafka::leader(&self.world, &journal())?)?;
        leader.replicas().log(&journal()).map(|log| log.id())
    }

    fn count_journal(&mut self) {
        let Some((offsets, records)) = kafka::committed(&self.world, &journal()) else {
            return;
        };
        if self
            .intruder
            .producer
            .replies
            .iter()
            .any(|(_, result)| result.is_ok())
        {
            self.workload.checker.reach("foreign record in the journal");
        }
        if offsets.start > Offset::ZERO {
            self.workload.checker.reach("journal trimmed");
        }
        if (records.len() as i64) < offsets.end.0 - offsets.start.0 {
            self.workload.checker.reach("journal compacted");
        }
    }

    fn begin(&mut self, phase: Phase) {
        self.workload.begin(phase, &mut self.host);
        self.jms
            .begin(phase, &mut self.host, &mut self.workload.checker);
        self.amqp1
            .begin(phase, &mut self.host, &mut self.workload.checker);
    }

    /// Begins a phase, and runs until no client waits and `is_done`.
    fn phase(&mut self, phase: Phase, is_done: impl Fn(&Self) -> Result<(), String>) -> Checked {
        self.begin(phase);
        self.until(&format!("the phase {phase:?} ends"), |run| {
            is_done(run)?;
            let awaited = run.workload.waits_for().or_else(|| run.jms.waits_for());
            awaited
                .or_else(|| run.amqp1.waits_for())
                .map_or(Ok(()), Err)
        })
    }

    /// Runs until `is_done`. If that takes too long, what it says is missing is a violation.
    fn until(&mut self, what: &str, is_done: impl Fn(&Self) -> Result<(), String>) -> Checked {
        let end = self.world.now() + PHASE_MAX;
        loop {
            let until = self.world.now() + POLL_INTERVAL;
            self.turns = 0;
            while self.step(until)? {}
            if let Some(queues) = self.host.queues() {
                length_limit::check(&self.plan.layout, queues)?;
            }
            match is_done(self) {
                Ok(()) => return Ok(()),
                Err(missing) if until >= end => {
                    let what = format!("not within {PHASE_MAX:?}: {what}: {missing}");
                    return Err(Violation {
                        invariant: "progress",
                        what,
                    });
                }
                Err(_) => {}
            }
        }
    }

    /// Runs the next event, and checks it. Returns false if there is none until `until`.
    fn step(&mut self, until: Instant) -> Result<bool, Violation> {
        let Self {
            world,
            host,
            workload,
            jms,
            amqp1,
            admin,
            intruder,
            servers,
            schedule,
            ..
        } = self;
        let due = [
            host.next_at(),
            workload.next_at(),
            jms.next_at(),
            amqp1.next_at(),
            admin.wake_at,
            intruder.producer.wake_at,
            servers.next_at(),
            schedule.next_at(),
        ];
        let due = due.into_iter().flatten().min().filter(|at| *at <= until);
        let has_stepped = world.step(due.unwrap_or(until).max(world.now()));
        workload.checker.ledger.now = world.now();
        while let Some(what) = world.pop_inbox() {
            let _ = host.take(world, &what)
                || workload.producer.take(world, &what)
                || admin.take(world, &what)
                || intruder.producer.take(world, &what);
        }
        if !has_stepped && due.is_some() {
            if schedule.advance(
                world,
                &mut self.kafka_checker,
                &mut Clients { workload, host },
            ) {
                workload
                    .checker
                    .ledger
                    .wall_clock
                    .clone_from(world.wall_clock());
            }
            servers.advance(world, host, workload);
            admin.wake(world);
            intruder.act(world);
            if workload.next_at().is_some_and(|at| at <= world.now()) {
                workload.act(world, host);
            }
            jms.act(host, &mut workload.checker);
            amqp1.act(host, &mut workload.checker);
            host.wake(world);
        }
        self.hear();
        self.check()?;
        Ok(has_stepped || due.is_some())
    }

    fn hear(&mut self) {
        while let Some(host_event) = self.host.pop() {
            match host_event {
                HostEvent::Bytes(socket, bytes) => {
                    let checksum = u64::from(tabmq_protocol::checksum::crc32c(&bytes));
                    self.digest = (self.digest ^ checksum)
                        .wrapping_mul(0x0000_0100_0000_01b3)
                        .rotate_left(23);
                    self.jms.hear(
                        socket,
                        Some(&bytes),
                        &mut self.host,
                        &mut self.workload.checker,
                    );
                    self.amqp1.hear(
                        socket,
                        Some(&bytes),
                        &mut self.host,
                        &mut self.workload.checker,
                    );
                    self.workload.receive(socket, bytes, &mut self.host);
                }
                HostEvent::Closed(socket) => {
                    self.jms
                        .hear(socket, None, &mut self.host, &mut self.workload.checker);
                    self.amqp1
                        .hear(socket, None, &mut self.host, &mut self.workload.checker);
                    self.workload.closed(socket);
                }
                HostEvent::State(id, state) => {
                    self.servers.changed(id, &state, &mut self.workload.checker)
                }
                HostEvent::Response(..) | HostEvent::Event(..) => {}
            }
        }
        self.workload.gather();
    }

    fn check(&mut self) -> Checked {
        while let Some(id) = self.world.next_touched() {
            // A full disk compacts the journal, whatever its configs say.
            if self
                .world
                .storage(id)
                .is_some_and(|storage| storage.is_full())
                && let Some(log) = self.journal_log()
            {
                self.kafka_checker.compacts(log);
            }
            // So does a sleep that outlasts `min.compaction.lag.ms`.
            if self.plan.long_delay_ms() > 0
                && let Some(log) = self
                    .world
                    .broker(id)
                    .and_then(|broker| broker.replicas().log(&journal()))
                && log.is_cleaning()
            {
                self.kafka_checker.compacts(log.id());
            }
            self.kafka_checker.check_broker(&self.world, id)?;
        }
        self.turns += 1;
        if self.turns > TURNS_MAX {
            return Err(Violation {
                invariant: "progress",
                what: format!("more than {TURNS_MAX} turns within {POLL_INTERVAL:?}"),
            });
        }
        self.workload.checker.violation.take().map_or(Ok(()), Err)
    }

    fn trace(&self, begin: Instant) -> Vec<String> {
        let notes = self
            .schedule
            .told
            .iter()
            .chain(self.workload.checker.trace.iter().flatten());
        let notes = notes.map(|(at, text)| (*at, format!("-- {text}")));
        let events = self
            .world
            .events()
            .iter()
            .map(|(at, id, event)| (*at, format!("broker {id}: {event:?}")));
        let mut lines: Vec<(Instant, String)> = notes.chain(events).collect();
        lines.sort_by_key(|(at, _)| *at);
        lines
            .into_iter()
            .map(|(at, text)| format!("{:>6} ms  {text}", at.since(begin).as_millis()))
            .collect()
    }
}

fn journal() -> TopicPartition {
    TopicPartition {
        topic: JOURNAL_TOPIC.into(),
        partition: 0.into(),
    }
}
