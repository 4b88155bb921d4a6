//! The whole state of the queues, and the lists of pending work. The calls on it are in `calls`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use tabmq_base::rng::Rng;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant, Skew};

use crate::entry::{Entry, QueueId};
use crate::faults::Faults;
use crate::parameter::{Parameter, ParameterKey};
use crate::queue::Queue;
use crate::session::{Connection, Consumer, PendingOutput, Session};
use crate::shovel::Shovels;
use crate::stats::{Meter, next_sample};
use crate::store::{Loading, Mark, Store};
use crate::trace::Trace;
use crate::vhost::Vhost;
use crate::warnings::Warnings;
use crate::{
    ConnectionId, ConsumerId, Limits, MessageId, Name, Options, Output, ReaderId, SessionId,
    TopicRequest, User,
};

/// All virtual hosts with their exchanges and queues, and all clients' connections, sessions and
/// consumers. Every protocol works through the calls on this type.
#[derive(Debug, Clone)]
pub struct Queues {
    pub(crate) now: Instant,
    pub(crate) clients_skew: Skew,
    /// The skew of the queues' own dates, which are `ahead` of the clients'.
    pub(crate) skew: Skew,
    /// How far a test has moved the queues' clock ahead. See `step_towards`.
    pub(crate) ahead: Duration,
    pub(crate) read_ahead: ReadAhead,
    pub(crate) faults: Faults,
    pub(crate) rng: Rng,
    pub(crate) limits: Limits,
    pub(crate) store: Store,
    pub(crate) loading: Loading,
    /// See `set_has_fenced`.
    pub(crate) has_fenced: bool,
    /// Describes, in words, what loading has created in place of lost definitions.
    pub(crate) repairs: Vec<String>,
    pub(crate) users: SortedMap<Name, User>,
    pub(crate) vhosts: SortedMap<Name, Vhost>,
    pub(crate) queues: BTreeMap<QueueId, Box<Queue>>,
    pub(crate) connections: SortedMap<ConnectionId, Connection>,
    pub(crate) sessions: BTreeMap<SessionId, Box<Session>>,
    pub(crate) consumers: BTreeMap<ConsumerId, Consumer>,
    pub(crate) parameters: BTreeMap<ParameterKey, Parameter>,
    pub(crate) shovels: Shovels,
    /// The bytes in the histories of all `x-recent-history` exchanges.
    pub(crate) history_bytes: usize,
    pub(crate) work_list: WorkList,
    pub(crate) warnings: Warnings,
    pub(crate) topics: Topics,
    pub(crate) jms: crate::jms::State,
    pub(crate) rewrite: Option<Rewrite>,
    pub(crate) trace: Trace,
    pub(crate) churn: Meter,
    pub(crate) next_sample: Instant,
    pub(crate) last_published: (MessageId, bool),
}

/// The delayed messages that are kept in memory until they are due.
#[derive(Debug, Clone, Default)]
pub(crate) struct ReadAhead {
    pub leased: BTreeSet<MessageId>,
    /// `leased` holds the messages that are due up to this date.
    pub until: Instant,
}

impl Queues {
    /// Queues that are still to be loaded.
    pub fn new(now: Instant, options: Options) -> Self {
        Self {
            now,
            clients_skew: Skew::default(),
            skew: Skew::default(),
            ahead: Duration::ZERO,
            read_ahead: ReadAhead::default(),
            faults: Faults::default(),
            rng: Rng::new(options.seed),
            limits: Limits::default(),
            store: Store::new(options.cache_bytes),
            loading: Loading::default(),
            has_fenced: true,
            repairs: Vec::new(),
            users: SortedMap::new(),
            vhosts: SortedMap::new(),
            queues: BTreeMap::new(),
            connections: SortedMap::new(),
            sessions: BTreeMap::new(),
            consumers: BTreeMap::new(),
            parameters: BTreeMap::new(),
            shovels: Shovels::default(),
            history_bytes: 0,
            work_list: WorkList::default(),
            warnings: Warnings::default(),
            topics: Topics::default(),
            jms: Default::default(),
            rewrite: None,
            trace: Trace::default(),
            churn: Meter::default(),
            next_sample: next_sample(now),
            last_published: (MessageId(0), false),
        }
    }

    pub(crate) fn next_id(&mut self) -> u64 {
        self.store.journal.next_id()
    }
}

/// What a timer is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    Queue(QueueId),
    Session(SessionId),
}

/// A publisher confirm that has not been given to its protocol yet.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Confirm {
    pub session: SessionId,
    /// The session's serial, since its number may be used again before the commit.
    pub serial: u64,
    pub ticket: u64,
    pub accepted: bool,
    pub mark: Mark,
}

/// The lists of pending work, which let an input touch only the queues and sessions that it
/// concerns.
#[derive(Debug, Clone, Default)]
pub(crate) struct WorkList {
    /// Queues that may have something to deliver or drop.
    pub dirty: VecDeque<QueueId>,
    /// True during the steps of a client's transaction. No queue is served then.
    pub is_in_transaction: bool,
    /// Queues whose dead letters, due messages or selectors wait for the clock to move.
    pub deferred: VecDeque<QueueId>,
    /// The work since the clock last moved: the copies that were made of dead letters and due
    /// messages, and the entries that were passed over.
    pub work_done: usize,
    /// The number of all deliveries, whether they have left or not.
    pub dispatched: u64,
    /// The time of the last delivery.
    pub delivered_at: Instant,
    /// Sessions that may have an output.
    pub listed: VecDeque<SessionId>,
    /// The queues and sessions that wait for a commit, a read or a topic.
    pub waiting_queues: BTreeSet<QueueId>,
    pub waiting_sessions: SortedSet<SessionId>,
    /// Links whose drain has not ended.
    pub draining: SortedSet<SessionId>,
    /// Queues whose dead letters are routed again when the topology changes.
    pub holding_dead_letters: BTreeSet<QueueId>,
    /// Outputs that belong to no session.
    pub outputs: VecDeque<Output>,
    /// The confirms that can be sent at once.
    pub due_confirms: VecDeque<Confirm>,
    /// The confirms that wait for a commit. One that has first waited for a stream may stand behind
    /// one with a later mark.
    pub confirms: VecDeque<Confirm>,
    pub syncs: VecDeque<(Mark, SessionId)>,
    pub timers: BTreeSet<(Instant, Timer)>,
}

impl WorkList {
    /// Makes sure that a queue is served before the current call returns.
    pub(crate) fn touch(&mut self, queue: &mut Queue) {
        if !std::mem::replace(&mut queue.is_dirty, true) {
            self.dirty.push_back(queue.id);
        }
    }

    /// Puts a queue off until the clock has moved. It is then served after those that were put off
    /// earlier.
    pub(crate) fn defer(&mut self, queue: &mut Queue) {
        if !std::mem::replace(&mut queue.is_deferred, true) {
            self.deferred.push_back(queue.id);
        }
    }

    /// Notes that a session may have an output.
    pub(crate) fn list(&mut self, id: SessionId, session: &mut Session) {
        if !std::mem::replace(&mut session.is_listed, true) {
            self.listed.push_back(id);
        }
    }

    /// Adds an output to a session.
    pub(crate) fn send(&mut self, id: SessionId, session: &mut Session, pending: PendingOutput) {
        if let PendingOutput::Delivery(outgoing) = &pending {
            session.output_bytes += u64::from(outgoing.body_bytes);
        }
        session.outputs.push_back(pending);
        if session.outputs.len() == 1 {
            self.list(id, session);
        }
    }

    /// Moves a timer from `set_for` to `at` if that is earlier. A timer that fires too early is set
    /// again then, which is cheaper than moving it for each message.
    pub(crate) fn advance_timer(&mut self, timer: Timer, set_for: &mut Instant, at: Instant) {
        if at < *set_for {
            self.timers.remove(&(std::mem::replace(set_for, at), timer));
            self.timers.insert((at, timer));
        }
    }
}

/// What a topic request is for.
#[derive(Debug, Clone)]
pub(crate) enum RequestPurpose {
    Create(QueueId, Name),
    /// Appends this message to this stream.
    Append(MessageId, QueueId),
    /// See `Topics::is_listing`.
    FirstList,
    /// Only a session's barrier waits for it.
    Other,
}

/// A message on its way into one or more streams.
#[derive(Debug, Clone)]
pub(crate) struct PendingAppend {
    /// The number of streams that have not answered.
    pub left: u32,
    pub bytes: usize,
    pub is_refused: bool,
    pub session: Option<SessionId>,
    pub confirm: Option<Confirm>,

    /// The entry that it replaces, which the journal keeps until the streams have it.
    pub origin: Option<(QueueId, Entry)>,
    /// The `at-least-once` dead letter that it is a copy of.
    pub held_letter: Option<(QueueId, MessageId)>,
}

/// The state of the requests to Kafka's topics, which back streams and `x-kafka-topic`.
#[derive(Debug, Clone, Default)]
pub(crate) struct Topics {
    /// The topics that exist, each with its number of records.
    pub known: SortedMap<Name, u64>,
    /// `Some` if the queues are separate from Kafka. See `kept_topics`.
    pub kept: Option<tabmq_base::sorted::SortedSet<Name>>,
    /// True while dead letters and shovels wait for the first list after loading, because some may
    /// be for a topic.
    pub is_listing: bool,
    pub requests: VecDeque<TopicRequest>,
    /// The requests without an answer, each with the session that waits for it.
    pub open: BTreeMap<u64, (RequestPurpose, Option<SessionId>)>,
    pub appending: BTreeMap<MessageId, PendingAppend>,
    pub appending_bytes: usize,
    /// The readers of queues with `x-kafka-topic`. The reader of a stream's consumer is not listed,
    /// since it has the consumer's number.
    pub sources: SortedMap<ReaderId, QueueId>,
}

/// A pass that writes old messages again, in steps.
#[derive(Debug, Clone)]
pub(crate) struct Rewrite {
    /// Messages before this offset are old.
    pub horizon: i64,
    pub next: MessageId,
    /// The messages of the current step, in order.
    pub leased: Vec<MessageId>,
}
