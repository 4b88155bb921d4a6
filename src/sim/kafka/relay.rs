//! A consume-transform-produce program, which some runs have. It reads the topic `ledger` in a
//! group. In one transaction, it sends a result for each record and commits the group's offset
//! (`invariants/exactly_once.rs`).
//!
//! ```text
//! Beginning ──► Reading ──► Sending ──► Committing ──► Beginning ...
//! ```
//!
//! After each step a new process may take over the transactional id. The old process ends, or works
//! on as a zombie. A process ends at its first error. The last process of a run ends within a
//! transaction, which only the timeout aborts.

use tabmq_base::rng::Rng;
use tabmq_base::time::Duration;
use tabmq_base::types::{Compression, TopicName, TopicPartition};
use tabmq_client::{
    CallId, Consumer, ConsumerCall, ConsumerOptions, ConsumerReply, FetchedBatch, GroupProtocol,
    Producer, ProducerCall, ProducerOptions, ProducerRecord, TransactionalOptions,
};

use super::clients::{Clients, Handle};
use super::invariants::{Checker, RESULTS};
use super::records::TraceLines;
use super::workers::LEDGER;
use super::world::World;

/// The id of the group, and also the transactional id.
const RELAY: &str = "relay";
const TIMEOUT: Duration = Duration::from_millis(1500);
const WAIT: Duration = Duration::from_millis(500);
/// One in this many steps starts a new process.
const STEPS_PER_PROCESS: u64 = 30;

/// How far a process is with its current transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Beginning,
    Reading(CallId),
    /// The number of calls without a result.
    Sending(u8),
    Committing,
    /// The process sends a result that it will never commit.
    Abandoning,
    Ended,
}

/// One instance of the program, with its consumer and its transactional producer.
struct Process {
    name: String,
    producer: Handle<Producer>,
    consumer: Handle<Consumer>,
    step: Step,
    has_joined: bool,
    /// The offset after the last record that this process has sent a result for.
    next: i64,
}

/// All processes of the program.
pub(super) struct Relay {
    rng: Rng,
    producer: ProducerOptions,
    consumer: ConsumerOptions,
    processes: Vec<Process>,
    processes_started: u64,
    running: bool,
    /// True once the workload has chosen a process to abandon its transaction.
    has_abandoned: bool,
}

impl Relay {
    /// Starts no process yet.
    pub(super) fn new(rng: Rng, producer: ProducerOptions, consumer: ConsumerOptions) -> Self {
        let transactional = Some(TransactionalOptions {
            id: RELAY.to_owned(),
            timeout: TIMEOUT,
        });
        let producer = ProducerOptions {
            transactional,
            idempotent: true,
            ..producer
        };
        let consumer = ConsumerOptions {
            group_id: Some(RELAY.to_owned()),
            ..consumer
        };
        Self {
            rng,
            producer,
            consumer,
            processes: Vec::new(),
            processes_started: 0,
            running: true,
            has_abandoned: false,
        }
    }

    /// Starts a process that takes over the transactional id.
    pub(super) fn start(&mut self, world: &mut World, clients: &mut Clients) {
        self.processes_started += 1;
        let name = format!("{RELAY} {}", self.processes_started);
        let protocol = GroupProtocol::Consumer {
            member_id: name.clone(),
            assignor: None,
        };
        let consumer = clients.add(Consumer::new(ConsumerOptions {
            protocol,
            ..self.consumer.clone()
        }));
        let producer = clients.add(Producer::new(self.producer.clone(), self.rng.next_u64()));
        producer.call(world, ProducerCall::Begin);
        let step = Step::Beginning;
        self.processes.push(Process {
            name,
            producer,
            consumer,
            step,
            has_joined: false,
            next: 0,
        });
    }

    /// Stops replacing processes at random.
    pub(super) fn stop(&mut self) {
        self.running = false;
    }

    /// Takes the results of all calls, and makes the next calls.
    pub(super) fn gather(
        &mut self,
        world: &mut World,
        clients: &mut Clients,
        trace: &mut TraceLines,
        checker: &Checker,
    ) {
        let mut needs_new_process = false;
        let newest = self.processes.len().saturating_sub(1);
        for (index, process) in self.processes.iter_mut().enumerate() {
            let previous_step = process.step;
            process.gather(world, trace);
            if process.step == previous_step || index != newest {
                continue;
            }

            if self.running && self.rng.below(STEPS_PER_PROCESS) == 0 {
                needs_new_process = true;
                if self.rng.below(2) == 0 {
                    process.step = Step::Ended;
                }
            }
            needs_new_process |= process.step == Step::Ended && previous_step != Step::Abandoning;

            // When all work is done, the last process leaves a transaction open, once.
            let is_idle =
                matches!(process.step, Step::Reading(_)) && first_without_result(checker).is_none();
            if is_idle && !self.running && !std::mem::replace(&mut self.has_abandoned, true) {
                process.send(world, -1..0);
                process.step = Step::Abandoning;
            }
        }

        for process in self
            .processes
            .extract_if(.., |process| process.step == Step::Ended)
        {
            trace.push((world.now(), format!("{}: its process ends", process.name)));
            clients.kill(world, &process.producer);
            clients.kill(world, &process.consumer);
        }

        // A record may arrive after the last process has ended.
        if needs_new_process
            || (self.has_abandoned
                && self.processes.is_empty()
                && first_without_result(checker).is_some())
        {
            self.start(world, clients);
        }
    }

    /// Describes what the run still waits for, or returns `None` when each record has its result.
    pub(super) fn waits_for(&self, checker: &Checker) -> Option<String> {
        first_without_result(checker)
            .map(|offset| format!("record {offset} of {LEDGER} has no committed result"))
    }
}

/// The first record without a committed result.
fn first_without_result(checker: &Checker) -> Option<i64> {
    let next = checker.exactly_once.next();
    (next
        < checker
            .history
            .named(&TopicPartition::new(LEDGER, 0))?
            .end())
    .then_some(next.0)
}

impl Process {
    fn gather(&mut self, world: &mut World, trace: &mut TraceLines) {
        for (when, _, result) in self.producer.take_replies() {
            trace.push((when, format!("{}: {result:?}", self.name)));
            self.step = if result.is_ok() {
                self.proceed(world)
            } else {
                Step::Ended
            };
        }

        for (when, call, result) in self.consumer.take_replies() {
            if self.step != Step::Reading(call) {
                continue;
            }
            let batches = if let Ok(ConsumerReply::Batches(batches)) = result {
                batches
            } else {
                Vec::new()
            };
            self.step = match batches.first() {
                Some(batch) => {
                    trace.push((when, format!("{}: reads {:?}", self.name, batch.offsets())));
                    self.process(world, batch)
                }
                None => self.read(world),
            };
        }
    }

    /// The step after a call of the producer has succeeded.
    fn proceed(&mut self, world: &mut World) -> Step {
        match self.step {
            Step::Beginning => self.read(world),
            Step::Sending(1) => {
                self.producer
                    .call(world, ProducerCall::End { commit: true });
                Step::Committing
            }
            Step::Sending(pending) => Step::Sending(pending - 1),
            Step::Committing => {
                self.producer.call(world, ProducerCall::Begin);
                Step::Beginning
            }
            Step::Reading(_) | Step::Abandoning | Step::Ended => Step::Ended,
        }
    }

    fn read(&mut self, world: &mut World) -> Step {
        // Join the group only after the first `Begin`. Until the producer has fenced its
        // predecessors, they could still change the group's offset.
        if !std::mem::replace(&mut self.has_joined, true) {
            let topics = vec![TopicName::from(LEDGER)];
            self.consumer.call(
                world,
                ConsumerCall::Subscribe {
                    topics,
                    from_beginning: true,
                },
            );
            self.consumer.call(world, ConsumerCall::Start);
        }
        Step::Reading(self.consumer.call(
            world,
            ConsumerCall::Poll {
                batches_max: 1,
                wait: WAIT,
            },
        ))
    }

    fn process(&mut self, world: &mut World, batch: &FetchedBatch) -> Step {
        let (first, next) = batch.offsets();
        self.consumer.call(
            world,
            ConsumerCall::Processed {
                topic: batch.topic.clone(),
                partition: 0,
                next,
            },
        );

        // A consumer that joins again during a transaction gets that transaction's records again.
        let unprocessed = first.max(self.next)..next;
        if unprocessed.is_empty() {
            return self.read(world);
        }

        self.next = next;
        self.send(world, unprocessed);
        let offsets = vec![(batch.topic.clone(), 0, next)];
        self.producer.call(
            world,
            ProducerCall::SendOffsets {
                group: RELAY.to_owned(),
                member: None,
                offsets,
            },
        );
        Step::Sending(2)
    }

    fn send(&self, world: &mut World, offsets: std::ops::Range<i64>) {
        let results = offsets.map(|offset| ProducerRecord {
            value: Some(offset.to_string().into()),
            partition: Some(0),
            ..ProducerRecord::default()
        });
        let topics = vec![(TopicName::from(RESULTS), results.collect())];
        let send = ProducerCall::Send {
            topics,
            acks: -1,
            compression: Compression::None,
            timeout: None,
        };
        self.producer.call(world, send);
    }
}
