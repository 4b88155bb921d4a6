//! A program in a consumer group.
//!
//! For each batch it goes through these phases, and waits for the results of its calls between
//! them:
//!
//! | phase | the program |
//! |---|---|
//! | poll | asks for a batch; or closes its consumer, after the command `stopClient` |
//! | prepare | commits the batch, with `commit: before`; or begins a transaction |
//! | work | processes the records. At a poison record it gives up the rest of the batch, and gets it again |
//! | commit | commits what it has processed, with `commit: after`; or ends the transaction |
//! | finish | tells the consumer how far it has processed the batch |

use std::rc::Rc;

use tabmq_base::types::TopicName;
use tabmq_client::{
    Assignor, CallId, Consumer, ConsumerCall, ConsumerOptions, ConsumerReply, GroupProtocol,
    ProducerCall,
};
use tabmq_sim::ClientNotification;

use super::kafka_client::{KafkaClient, client_options, fail};
use super::processor::Processor;
use super::status::Status;
use crate::command::{Commit, ConsumerSpec, Protocol};
use crate::fact::{Process, duration};
use crate::observed::ObservedWorld;

const SESSION_TIMEOUT_MS: i32 = 2000;
const HEARTBEAT_MS: i32 = 300;
pub(crate) const FETCH_WAIT_MS: i32 = 500;
pub(crate) const POLL_WAIT_MS: i32 = 100;

/// A running member of a consumer group.
#[derive(Clone)]
pub(crate) struct Reader {
    pub kafka_client: KafkaClient<Consumer>,
    pub processor: Processor,
    topic: TopicName,
    phase: Phase,
    awaited: Option<CallId>,
    /// The partition of the current batch.
    batch_partition: i32,
    /// The offset at which to go on after the current batch.
    next_offset: i64,
}

/// How far a reader is with its current batch.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Poll,
    Prepare,
    Work,
    Commit,
    Finish,
    Closed,
}

impl Reader {
    pub(crate) fn start(lab: &mut ObservedWorld, spec: Rc<ConsumerSpec>) -> Self {
        let topic = TopicName::from(&*spec.topic);
        let mut kafka_client =
            KafkaClient::new(spec.client.clone(), Consumer::new(options(lab, &spec)));
        kafka_client.call(
            lab,
            ConsumerCall::Subscribe {
                topics: vec![topic.clone()],
                from_beginning: spec.from_beginning,
            },
        );
        kafka_client.call(lab, ConsumerCall::Start);
        Self {
            kafka_client,
            processor: Processor::new(lab, spec),
            topic,
            phase: Phase::Poll,
            awaited: None,
            batch_partition: 0,
            next_offset: 0,
        }
    }

    pub(crate) fn seek(&mut self, lab: &mut ObservedWorld, partition: i32, offset: i64) {
        self.kafka_client.call(
            lab,
            ConsumerCall::Seek {
                topic: self.topic.clone(),
                partition,
                offset,
            },
        );
    }

    pub(crate) fn act(&mut self, lab: &mut ObservedWorld, status: &mut Status) {
        self.listen(lab, status);
        if self.processor.flush(lab, status)
            && self.awaited.is_none()
            && status.state != Process::Crashed
        {
            self.phase = self.run_phase(lab, status);
        }
    }

    fn listen(&mut self, lab: &mut ObservedWorld, status: &mut Status) {
        while let Some(notification) = self.kafka_client.next(lab) {
            if let ClientNotification::Reply(call, _) = &notification {
                self.awaited.take_if(|awaited| awaited == call);
            }
            match notification {
                ClientNotification::Reply(_, Ok(ConsumerReply::Batches(batches))) => {
                    let Some(batch) = batches.first() else {
                        continue;
                    };
                    self.processor.put(lab, batch, 0);
                    self.batch_partition = batch.partition;
                    self.next_offset = batch.records.last().map_or(0, |last| last.offset.0 + 1);
                    self.phase = Phase::Prepare;
                }
                ClientNotification::Reply(_, Ok(_)) => {}
                ClientNotification::Reply(_, Err(error)) => {
                    fail(lab, &self.kafka_client.name, None, &error)
                }
                ClientNotification::Event(event) => self.processor.hear(lab, status, event),
            }
        }
    }

    /// Does what the phase asks for, and returns the next phase.
    fn run_phase(&mut self, lab: &mut ObservedWorld, status: &mut Status) -> Phase {
        let spec = self.processor.spec.clone();
        let topic = self.topic.clone();
        let partition = self.batch_partition;
        let next = self.next_offset;
        let commit = |when| {
            (spec.commit == when)
                .then(|| ConsumerCall::Commit(vec![(topic.clone(), partition, next, None)]))
        };
        let (call, phase) = match (
            self.phase,
            self.processor
                .writer
                .as_mut()
                .filter(|_| spec.transactional),
        ) {
            (Phase::Poll, _) if status.state == Process::Stopping => {
                (Some(ConsumerCall::Close), Phase::Closed)
            }
            (Phase::Poll, _) => (
                Some(ConsumerCall::Poll {
                    batches_max: 1,
                    wait: duration(POLL_WAIT_MS),
                }),
                Phase::Poll,
            ),
            (Phase::Prepare, Some(transaction)) => {
                transaction.call(lab, ProducerCall::Begin);
                (None, Phase::Work)
            }
            (Phase::Prepare, None) => (commit(Commit::Before), Phase::Work),
            (Phase::Work, _) => {
                if let Some(task) = self
                    .processor
                    .work(lab, status)
                    .filter(|task| task.is_poison)
                {
                    self.processor.tasks.clear();
                    self.next_offset = task.place.offset.0;
                }
                (
                    None,
                    if self.processor.tasks.is_empty() {
                        Phase::Commit
                    } else {
                        Phase::Work
                    },
                )
            }
            (Phase::Commit, Some(transaction)) => {
                let offsets = vec![(topic, partition, next)];
                let group = spec.group.to_string();
                transaction.call(
                    lab,
                    ProducerCall::SendOffsets {
                        group,
                        member: None,
                        offsets,
                    },
                );
                transaction.call(lab, ProducerCall::End { commit: true });
                (None, Phase::Finish)
            }
            (Phase::Commit, None) => (commit(Commit::After), Phase::Finish),
            (Phase::Finish, _) => (
                Some(ConsumerCall::Processed {
                    topic,
                    partition,
                    next,
                }),
                Phase::Poll,
            ),
            (Phase::Closed, _) => {
                status.state = Process::Stopped;
                (None, Phase::Closed)
            }
        };
        self.awaited = call.map(|call| self.kafka_client.call(lab, call));
        phase
    }
}

fn options(lab: &mut ObservedWorld, spec: &ConsumerSpec) -> ConsumerOptions {
    ConsumerOptions {
        client: client_options(&spec.client, lab.world.ids()),
        group_id: Some(spec.group.to_string()),
        protocol: match spec.protocol {
            Protocol::Consumer => GroupProtocol::Consumer {
                member_id: lab.rng.uuid().to_string(),
                assignor: None,
            },
            _ => GroupProtocol::Classic,
        },
        assignors: vec![match spec.protocol {
            Protocol::Cooperative => Assignor::CooperativeSticky.into(),
            _ => Assignor::Range.into(),
        }],
        session_timeout: duration(SESSION_TIMEOUT_MS),
        max_poll_interval: duration(spec.max_poll_ms.0),
        max_poll_records: Some(spec.batch.0 as usize),
        heartbeat_interval: duration(HEARTBEAT_MS),
        auto_commit: None,
        fetch_min_bytes: 1,
        fetch_bytes: 1 << 20,
        partition_bytes: 1 << 16,
        fetch_wait: duration(FETCH_WAIT_MS),
        read_committed: spec.read_committed,
        create_topics: false,
    }
}
