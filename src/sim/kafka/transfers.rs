//! The transactional producers of a run. Each transaction sends a record to every partition of
//! `pairs`, and a group's offset. A producer's process may end at any moment, and another one takes
//! over its transactional id, possibly while the old process still works.

use std::collections::BTreeMap;

use tabmq_base::rng::Rng;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{Compression, TopicName};
use tabmq_client::{
    CallId, ClientError, FailureKind, Producer, ProducerCall, ProducerOptions, ProducerRecord,
    ProducerReply, TransactionalOptions,
};
use tabmq_protocol::ErrorCode;

use super::clients::{Clients, Handle};
use super::invariants::{Checked, Checker, Ended, Violation};
use super::records::{RecordName, TraceLines};
use super::world::World;

/// The topic to which transactions write.
pub(super) const PAIRS: &str = "pairs";
/// The number of its partitions.
pub(super) const PARTITIONS: i32 = 2;
/// The group whose offsets are part of the transactions.
const GROUP: &str = "movers";
const TIMEOUT: Duration = Duration::from_secs(3);
const PAUSE_MAX_MS: u64 = 400;

/// One producer's process.
struct Process {
    name: String,
    handle: Handle<Producer>,
    step: Step,
    next_at: Instant,
}

/// How far a producer is with its current transaction.
enum Step {
    Idle,
    Beginning(CallId),
    /// The calls that have no result yet, and whether all others have succeeded.
    Sending {
        open: Vec<CallId>,
        whole: bool,
        record: RecordName,
    },
    Ending {
        call: CallId,
        commit: bool,
        record: RecordName,
    },
}

/// All transactional producers.
pub(super) struct Transfers {
    rng: Rng,
    options: ProducerOptions,
    /// The last process has the transactional id. The others have not noticed yet that it replaced
    /// them.
    processes: Vec<Process>,
    started: u64,
    sent: u64,
    outcomes: BTreeMap<RecordName, Ended>,
    /// The first refusal that no producer may get.
    refused: Option<String>,
    running: bool,
}

impl Transfers {
    /// Starts no process yet. `options` are those of all producers in the run.
    pub(super) fn new(rng: Rng, options: ProducerOptions) -> Self {
        let transactional = Some(TransactionalOptions {
            id: "mover".to_owned(),
            timeout: TIMEOUT,
        });
        let options = ProducerOptions {
            transactional,
            idempotent: true,
            ..options
        };
        let processes = Vec::new();
        let outcomes = BTreeMap::new();
        Self {
            rng,
            options,
            processes,
            started: 0,
            sent: 0,
            outcomes,
            refused: None,
            running: false,
        }
    }

    /// Starts a process that takes over the transactional id.
    fn start_process(&mut self, clients: &mut Clients, now: Instant) {
        self.started += 1;
        let name = format!("mover {}", self.started);
        let handle = clients.add_producer(Producer::new(self.options.clone(), self.rng.next_u64()));
        self.processes.push(Process {
            name,
            handle,
            step: Step::Idle,
            next_at: now,
        });
    }

    pub(super) fn start(&mut self, clients: &mut Clients, now: Instant) {
        self.running = true;
        self.start_process(clients, now);
    }

    /// Begins no more transactions, except one that must succeed.
    pub(super) fn stop(&mut self) {
        self.running = false;
    }

    pub(super) fn next_at(&self) -> Option<Instant> {
        let idle = self
            .processes
            .iter()
            .filter(|process| matches!(process.step, Step::Idle));
        idle.map(|process| process.next_at)
            .min()
            .filter(|_| self.running)
    }

    /// Begins the transactions that are due, and sometimes replaces a process.
    pub(super) fn act(&mut self, world: &mut World, clients: &mut Clients) {
        let now = world.now();
        let mut replaced = false;
        for process in &mut self.processes {
            if matches!(process.step, Step::Idle) && process.next_at <= now && self.running {
                process.step = Step::Beginning(process.handle.call(world, ProducerCall::Begin));
                replaced |= self.rng.below(8) == 0;
            }
        }
        if replaced {
            // Half of the replaced processes keep working.
            if self.rng.below(2) == 0
                && let Some(process) = self.processes.pop()
            {
                clients.kill(world, &process.handle);
                self.outcomes.extend(process.step.abandoned());
            }
            let pause = Duration::from_millis(self.rng.below(PAUSE_MAX_MS));
            self.start_process(clients, now + pause);
        }
    }

    /// Takes the results of all calls, and makes the next calls.
    pub(super) fn gather(
        &mut self,
        world: &mut World,
        clients: &mut Clients,
        trace: &mut TraceLines,
    ) {
        let mut gone = Vec::new();
        for (at, process) in self.processes.iter_mut().enumerate() {
            for (when, call, result) in process.handle.take_replies() {
                trace.push((when, format!("{}: {result:?}", process.name)));
                let error = result.as_ref().err();
                // A partition refuses records of a producer that was replaced, or that took too
                // long, because its epoch is old. Only the coordinator may say that there is no
                // such transaction.
                let invalid = FailureKind::Protocol(ErrorCode::InvalidTxnState);
                let wrong =
                    error.filter(|error| error.kind == invalid && error.partition.is_some());
                if let Some(error) = wrong {
                    self.refused.get_or_insert(format!(
                        "{} was refused at {when:?}: {error:?}",
                        process.name
                    ));
                }
                let fenced = error.is_some_and(is_fatal);
                if fenced {
                    gone.push(at);
                    break;
                }
                process.answered(
                    world,
                    &mut self.rng,
                    &mut self.sent,
                    &mut self.outcomes,
                    call,
                    result,
                );
            }
        }
        let newest = self.processes.len().saturating_sub(1);
        for at in gone.into_iter().rev() {
            let process = self.processes.remove(at);
            clients.kill(world, &process.handle);
            self.outcomes.extend(process.step.abandoned());
            if at == newest {
                // The coordinator aborted the newest process's transaction, because it took too
                // long.
                self.start_process(clients, world.now());
            }
        }
    }

    /// The work that is still missing; `None` when every transaction has ended.
    pub(super) fn waits_for(&self, checker: &Checker) -> Option<String> {
        let busy = self
            .processes
            .iter()
            .find(|process| !matches!(process.step, Step::Idle));
        let busy = busy.map(|process| format!("{} has not ended its transaction", process.name));
        busy.or_else(|| checker.transactions.is_open())
    }

    pub(super) fn at_the_end(&self, checker: &Checker) -> Checked {
        if let Some(what) = self.refused.clone() {
            return Err(Violation {
                invariant: "transactions_whole",
                what,
            });
        }
        checker
            .transactions
            .at_the_end(&self.outcomes, PARTITIONS as usize)
    }
}

/// True if the process can't go on: another one has its transactional id, or its transaction took
/// too long.
fn is_fatal(error: &ClientError) -> bool {
    matches!(
        error.kind,
        FailureKind::Protocol(
            ErrorCode::ProducerFenced
                | ErrorCode::InvalidProducerEpoch
                | ErrorCode::InvalidProducerIdMapping
                | ErrorCode::InvalidTxnState
        )
    )
}

impl Step {
    /// The result of a transaction whose process ends at this step.
    fn abandoned(self) -> Option<(RecordName, Ended)> {
        match self {
            Step::Idle | Step::Beginning(_) => None,
            Step::Sending { record, .. }
            | Step::Ending {
                commit: false,
                record,
                ..
            } => Some((record, Ended::Aborted)),
            Step::Ending {
                commit: true,
                record,
                ..
            } => Some((record, Ended::Unknown)),
        }
    }
}

impl Process {
    fn answered(
        &mut self,
        world: &mut World,
        rng: &mut Rng,
        sent: &mut u64,
        outcomes: &mut BTreeMap<RecordName, Ended>,
        call: CallId,
        result: Result<ProducerReply, ClientError>,
    ) {
        self.step = match std::mem::replace(&mut self.step, Step::Idle) {
            Step::Beginning(asked) if asked == call => match result {
                Ok(_) => self.send(world, sent),
                Err(_) => Step::Beginning(self.handle.call(world, ProducerCall::Begin)),
            },
            Step::Sending {
                mut open,
                whole,
                record,
            } => {
                open.retain(|asked| *asked != call);
                let whole = whole && result.is_ok();
                match open.is_empty() {
                    false => Step::Sending {
                        open,
                        whole,
                        record,
                    },
                    true => {
                        let commit = whole && rng.below(4) > 0;
                        let call = self.handle.call(world, ProducerCall::End { commit });
                        Step::Ending {
                            call,
                            commit,
                            record,
                        }
                    }
                }
            }
            Step::Ending {
                call: asked,
                commit,
                record,
            } if asked == call => match result {
                Ok(_) => {
                    outcomes.insert(
                        record,
                        if commit {
                            Ended::Committed
                        } else {
                            Ended::Aborted
                        },
                    );
                    self.next_at = world.now() + Duration::from_millis(rng.below(PAUSE_MAX_MS));
                    Step::Idle
                }
                // Tries again with the same decision: the coordinator may already have taken it.
                Err(_) => {
                    let call = self.handle.call(world, ProducerCall::End { commit });
                    Step::Ending {
                        call,
                        commit,
                        record,
                    }
                }
            },
            step => step,
        };
    }

    /// Sends the same record to each partition, and an offset.
    fn send(&mut self, world: &mut World, sent: &mut u64) -> Step {
        *sent += 1;
        let record = RecordName {
            idempotent: false,
            producer: self.name.clone(),
            number: *sent,
        };
        let records = (0..PARTITIONS).map(|partition| ProducerRecord {
            value: Some(record.value(10)),
            partition: Some(partition),
            ..ProducerRecord::default()
        });
        let send = ProducerCall::Send {
            topics: vec![(TopicName::from(PAIRS), records.collect())],
            acks: -1,
            compression: Compression::None,
            timeout: None,
        };
        let offsets = vec![(TopicName::from(PAIRS), 0, *sent as i64)];
        let offsets = ProducerCall::SendOffsets {
            group: GROUP.to_owned(),
            member: None,
            offsets,
        };
        let open = vec![
            self.handle.call(world, send),
            self.handle.call(world, offsets),
        ];
        Step::Sending {
            open,
            whole: true,
            record,
        }
    }
}
