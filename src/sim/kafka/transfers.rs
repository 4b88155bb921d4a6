//! The transactional producers of a run. Each transaction sends a record to every partition of the
//! topic `pairs`, and commits an offset for a group. A producer's process may end at any moment.
//! Another one then takes over its transactional id, possibly while the old process still runs.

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
    state: TransactionState,
    next_at: Instant,
}

/// How far a producer is with its current transaction.
enum TransactionState {
    Idle,
    Beginning(CallId),
    /// `pending_calls` have no result yet. `all_succeeded` is about the calls that have finished.
    Sending {
        pending_calls: Vec<CallId>,
        all_succeeded: bool,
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
    /// The last process owns the transactional id. The others have not noticed yet that it has
    /// replaced them.
    processes: Vec<Process>,
    processes_started: u64,
    transactions_sent: u64,
    outcomes: BTreeMap<RecordName, Ended>,
    /// The first error that a broker should never have returned to a producer.
    unexpected_error: Option<String>,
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
            processes_started: 0,
            transactions_sent: 0,
            outcomes,
            unexpected_error: None,
            running: false,
        }
    }

    /// Starts a process that takes over the transactional id.
    fn start_process(&mut self, clients: &mut Clients, now: Instant) {
        self.processes_started += 1;
        let name = format!("mover {}", self.processes_started);
        let handle = clients.add(Producer::new(self.options.clone(), self.rng.next_u64()));
        self.processes.push(Process {
            name,
            handle,
            state: TransactionState::Idle,
            next_at: now,
        });
    }

    pub(super) fn start(&mut self, clients: &mut Clients, now: Instant) {
        self.running = true;
        self.start_process(clients, now);
    }

    /// Begins no more transactions. Those that have begun still run to their end.
    pub(super) fn stop(&mut self) {
        self.running = false;
    }

    pub(super) fn next_at(&self) -> Option<Instant> {
        let idle = self
            .processes
            .iter()
            .filter(|process| matches!(process.state, TransactionState::Idle));
        idle.map(|process| process.next_at)
            .min()
            .filter(|_| self.running)
    }

    /// Begins the transactions that are due, and sometimes replaces a process.
    pub(super) fn act(&mut self, world: &mut World, clients: &mut Clients) {
        let now = world.now();
        let mut replaced = false;
        for process in &mut self.processes {
            if matches!(process.state, TransactionState::Idle)
                && process.next_at <= now
                && self.running
            {
                process.state =
                    TransactionState::Beginning(process.handle.call(world, ProducerCall::Begin));
                replaced |= self.rng.below(8) == 0;
            }
        }

        if replaced {
            // Half of the replaced processes keep working.
            if self.rng.below(2) == 0
                && let Some(process) = self.processes.pop()
            {
                clients.kill(world, &process.handle);
                self.outcomes.extend(process.state.outcome_if_abandoned());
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
        let mut fenced_indexes = Vec::new();
        for (index, process) in self.processes.iter_mut().enumerate() {
            for (when, call, result) in process.handle.take_replies() {
                trace.push((when, format!("{}: {result:?}", process.name)));
                let error = result.as_ref().err();

                // If a producer was replaced or took too long, a partition must refuse its records
                // because its epoch is old. Only the coordinator may answer with `InvalidTxnState`.
                let invalid_state = FailureKind::Protocol(ErrorCode::InvalidTxnState);
                let unexpected =
                    error.filter(|error| error.kind == invalid_state && error.partition.is_some());
                if let Some(error) = unexpected {
                    self.unexpected_error.get_or_insert(format!(
                        "{} was refused at {when:?}: {error:?}",
                        process.name
                    ));
                }

                let is_fenced = error.is_some_and(is_fatal);
                if is_fenced {
                    fenced_indexes.push(index);
                    break;
                }
                process.on_reply(
                    world,
                    &mut self.rng,
                    &mut self.transactions_sent,
                    &mut self.outcomes,
                    call,
                    result,
                );
            }
        }

        let newest = self.processes.len().saturating_sub(1);
        for index in fenced_indexes.into_iter().rev() {
            let process = self.processes.remove(index);
            clients.kill(world, &process.handle);
            self.outcomes.extend(process.state.outcome_if_abandoned());
            if index == newest {
                // The coordinator aborted the newest process's transaction, because it took too
                // long.
                self.start_process(clients, world.now());
            }
        }
    }

    /// Describes what the run still waits for, or returns `None` when every transaction has ended.
    pub(super) fn waits_for(&self, checker: &Checker) -> Option<String> {
        let busy = self
            .processes
            .iter()
            .find(|process| !matches!(process.state, TransactionState::Idle));
        let busy = busy.map(|process| format!("{} has not ended its transaction", process.name));
        busy.or_else(|| checker.transactions.is_open())
    }

    pub(super) fn at_the_end(&self, checker: &Checker) -> Checked {
        if let Some(what) = self.unexpected_error.clone() {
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

impl TransactionState {
    /// The outcome of a transaction whose process ends in this state.
    fn outcome_if_abandoned(self) -> Option<(RecordName, Ended)> {
        match self {
            TransactionState::Idle | TransactionState::Beginning(_) => None,
            TransactionState::Sending { record, .. }
            | TransactionState::Ending {
                commit: false,
                record,
                ..
            } => Some((record, Ended::Aborted)),
            TransactionState::Ending {
                commit: true,
                record,
                ..
            } => Some((record, Ended::Unknown)),
        }
    }
}

impl Process {
    fn on_reply(
        &mut self,
        world: &mut World,
        rng: &mut Rng,
        transactions_sent: &mut u64,
        outcomes: &mut BTreeMap<RecordName, Ended>,
        call: CallId,
        result: Result<ProducerReply, ClientError>,
    ) {
        self.state = match std::mem::replace(&mut self.state, TransactionState::Idle) {
            TransactionState::Beginning(awaited_call) if awaited_call == call => match result {
                Ok(_) => self.send(world, transactions_sent),
                Err(_) => TransactionState::Beginning(self.handle.call(world, ProducerCall::Begin)),
            },
            TransactionState::Sending {
                mut pending_calls,
                all_succeeded,
                record,
            } => {
                pending_calls.retain(|awaited_call| *awaited_call != call);
                let all_succeeded = all_succeeded && result.is_ok();
                match pending_calls.is_empty() {
                    false => TransactionState::Sending {
                        pending_calls,
                        all_succeeded,
                        record,
                    },
                    true => {
                        let commit = all_succeeded && rng.below(4) > 0;
                        let call = self.handle.call(world, ProducerCall::End { commit });
                        TransactionState::Ending {
                            call,
                            commit,
                            record,
                        }
                    }
                }
            }
            TransactionState::Ending {
                call: awaited_call,
                commit,
                record,
            } if awaited_call == call => match result {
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
                    TransactionState::Idle
                }
                // Retry with the same decision, because the coordinator may already have recorded
                // it.
                Err(_) => {
                    let call = self.handle.call(world, ProducerCall::End { commit });
                    TransactionState::Ending {
                        call,
                        commit,
                        record,
                    }
                }
            },
            state => state,
        };
    }

    /// Sends the same record to each partition, and an offset.
    fn send(&mut self, world: &mut World, transactions_sent: &mut u64) -> TransactionState {
        *transactions_sent += 1;
        let record = RecordName {
            idempotent: false,
            producer: self.name.clone(),
            number: *transactions_sent,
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

        let offsets = vec![(TopicName::from(PAIRS), 0, *transactions_sent as i64)];
        let offsets = ProducerCall::SendOffsets {
            group: GROUP.to_owned(),
            member: None,
            offsets,
        };

        let pending_calls = vec![
            self.handle.call(world, send),
            self.handle.call(world, offsets),
        ];
        TransactionState::Sending {
            pending_calls,
            all_succeeded: true,
            record,
        }
    }
}
