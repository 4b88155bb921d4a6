//! A fact: one thing that happened in a run. `www/js/lab/types.d.ts` has the same shapes for the
//! page.

use std::rc::Rc;

use bytes::Bytes;
use serde::{Serialize, Serializer};
use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::event::ClusterEvent;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, Offset, TopicPartition};
use tabmq_protocol::ApiKey;

use crate::command::{Command, Name, Timed};
use crate::queues::step::QueueFact;

/// What brokers' clocks show at the start of a run: 2027-01-01, 00:00 UTC.
const ORIGIN: u64 = 1_798_761_600_000;

/// Converts `ms` since the start of the run to the brokers' time.
pub(crate) fn instant(ms: i32) -> Instant {
    Instant(ORIGIN.saturating_add_signed(ms.into()))
}

/// The reverse of `instant`.
pub(crate) fn run_time(at: Instant) -> i32 {
    (at.0 as i64 - ORIGIN as i64) as i32
}

pub(crate) fn duration(ms: i32) -> Duration {
    Duration::from_millis(ms.unsigned_abs().into())
}

/// A fact's position among the facts of its run.
pub type FactId = usize;
/// A record's position in the ledger.
pub type RecordId = usize;

/// One event of a run, with its time and its cause.
#[derive(Debug, Serialize)]
pub struct Fact {
    pub id: FactId,
    /// In ms since the start of the run. The cluster starts before 0.
    pub at: i32,
    /// Who acted.
    pub node: Node,
    /// The input that the node was handling when it acted.
    pub cause: Option<FactId>,
    /// The records concerned.
    pub records: Vec<RecordId>,
    #[serde(flatten)]
    pub what: FactKind,
}

/// The broker or client at which a fact happens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Node {
    Broker(BrokerId),
    Client(Name),
}

/// Where a record is.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct RecordLocation {
    #[serde(flatten)]
    pub tp: TopicPartition,
    pub offset: Offset,
}

#[derive(Debug, Serialize)]
#[serde(
    tag = "kind",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
/// What happened in a fact, with its details.
pub enum FactKind {
    Command {
        #[serde(serialize_with = "as_written")]
        command: Rc<Timed>,
    },
    /// A command could not be carried out. That command is the fact's cause.
    Refused {
        reason: String,
        coded: Coded,
    },
    /// A timer was due.
    Timer,
    Frame(Frame),
    /// A frame did not reach its receiver. That frame is the fact's cause.
    Dropped,
    /// A storage operation has completed, which was submitted at `since`.
    Stored {
        op: &'static str,
        since: i32,
        partition: Option<TopicPartition>,
    },
    Event {
        event: Box<ClusterEvent>,
    },
    /// A broker's or a client's process has a new state.
    Process {
        state: Process,
    },
    /// An invariant of the simulator is broken.
    Violation {
        invariant: &'static str,
        what: String,
    },

    /// A program gave a record to its producer.
    Sent,
    /// The producer reported success. With acks=0 it does not know the record's location.
    Acked {
        place: Option<RecordLocation>,
    },
    /// A client reported an error to its program.
    Failed {
        error: String,
    },
    /// The leader appended records, the first one at `place`.
    Appended {
        place: RecordLocation,
    },
    /// The high watermark has passed the records, and is at `place`.
    Committed {
        place: RecordLocation,
    },
    /// A new leader lacks these records, the first one at `place`. `acked` of them were
    /// acknowledged.
    Lost {
        place: RecordLocation,
        acked: usize,
    },
    /// A consumer's program has begun to work on a record.
    Delivered {
        place: RecordLocation,
        times: u32,
    },
    /// The consumer's program has finished the record.
    Processed {
        place: RecordLocation,
    },
    /// A consumer has these partitions now.
    Assigned {
        partitions: Vec<i32>,
    },

    /// A step of messages through the queue server.
    Queue(QueueFact),
}

/// The state of a broker's or a client's process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Process {
    Running,
    Frozen,
    Stopping,
    Stopped,
    Crashed,
    Removed,
}

impl Process {
    /// Fails unless a client in this state can change to another.
    pub(crate) fn allows(self, name: &Name, to: Process) -> Result<(), Coded> {
        use Process::*;
        if matches!(
            (self, to),
            (Stopped | Crashed, Running) | (Running, Stopping) | (Running | Stopping, Crashed)
        ) {
            return Ok(());
        }
        Err(coded!(
            "clientState",
            "{name} is {state}",
            name,
            state = format!("{self:?}").to_lowercase()
        ))
    }
}

/// A request or a response of Kafka's protocol that was sent.
#[derive(Debug, Serialize)]
pub struct Frame {
    pub to: Node,
    #[serde(serialize_with = "by_name")]
    pub api: ApiKey,
    pub version: i16,
    /// For a response: its request.
    pub answers: Option<FactId>,
    /// `None` if the network loses the frame.
    pub arrives: Option<i32>,
    pub about: FramePurpose,
    /// Kafka's name of the first error in a response.
    pub error: Option<String>,
    #[serde(skip)]
    pub bytes: Bytes,
}

/// What a frame is for, so that a diagram can leave some out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, serde::Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum FramePurpose {
    Records,
    /// Groups and transactions.
    Groups,
    /// Elections and metadata.
    Cluster,
    /// Heartbeats, empty fetches, and the replication of internal topics.
    Routine,
}

impl Fact {
    pub(crate) fn frame(&self) -> Option<&Frame> {
        if let FactKind::Frame(frame) = &self.what {
            Some(frame)
        } else {
            None
        }
    }

    pub(crate) fn event(&self) -> Option<&ClusterEvent> {
        if let FactKind::Event { event, .. } = &self.what {
            Some(event)
        } else {
            None
        }
    }

    pub(crate) fn of_queues(&self) -> Option<&QueueFact> {
        if let FactKind::Queue(fact) = &self.what {
            Some(fact)
        } else {
            None
        }
    }

    /// True if the quorum, the controller, a coordinator or a log has decided something that a
    /// learner can see.
    pub(crate) fn is_decision(&self) -> bool {
        use ClusterEvent::*;
        match self.event() {
            Some(
                PartitionChanged { topic, .. }
                | TopicCreated { topic, .. }
                | PartitionsCreated { topic, .. }
                | ConfigChanged { topic, .. }
                | Truncated { topic, .. }
                | SegmentRolled { topic, .. }
                | SegmentsDeleted { topic, .. }
                | LogCompacted { topic, .. },
            ) => !is_internal(topic.as_str()),
            // This state is left out, because the group is stable a moment later.
            Some(GroupState {
                state: "CompletingRebalance",
                ..
            }) => false,
            Some(QuorumRole { role, .. }) => ["candidate", "leader", "resigned"].contains(role),
            Some(
                ControllerActive { .. }
                | BrokerFenced { .. }
                | BrokerUnfenced { .. }
                | GroupState { .. },
            ) => true,
            _ => false,
        }
    }

    /// True for a command that a person gave. That excludes the requests of the page's other views,
    /// of which there may be thousands.
    pub(crate) fn is_order(&self) -> bool {
        let FactKind::Command { command } = &self.what else {
            return false;
        };
        !matches!(
            command.command,
            Command::Request { .. } | Command::HangUp { .. }
        )
    }

    /// True for what belongs in the story of a run: commands, decisions, and what went wrong.
    pub(crate) fn is_notable(&self) -> bool {
        use FactKind::*;
        self.is_decision()
            || self.is_order()
            || self.of_queues().is_some_and(QueueFact::is_notable)
            || matches!(self.what, Refused { .. } | Violation { .. } | Lost { .. } | Failed { .. } | Assigned { .. })
            // A program that ends by itself is notable, because no command shows that it has ended.
            || (matches!(self.what, Process { .. }) && self.cause.is_none() && self.at >= 0)
    }
}

pub(crate) fn is_internal(topic: &str) -> bool {
    topic.starts_with("__")
}

/// The name by which the page knows an event, such as `brokerFenced`.
pub(crate) fn type_of(event: &ClusterEvent) -> String {
    serde_json::json!(event)["type"]
        .as_str()
        .unwrap_or_default()
        .to_owned()
}

fn as_written<S: Serializer>(timed: &Timed, serializer: S) -> Result<S::Ok, S::Error> {
    timed.json.serialize(serializer)
}

fn by_name<S: Serializer>(api: &ApiKey, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&format_args!("{api:?}"))
}
