//! The state of one queue: its entries, and the order in which its consumers are served.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Instant, Skew};

use crate::dead_letters::DeadLetters;
use crate::entry::{Entry, NEVER, QueueId};
use crate::id_map::IdMap;
use crate::jms::Filter;
use crate::ready::Ready;
use crate::search::Groups;
use crate::settings::{Overflow, QueueType, Resource};
use crate::stats::Meter;
use crate::{
    Client, ConnectionId, ConsumerId, Counters, DeathReason, DeliveryId, MessageId, Name,
    QueueSettings, QueueSpec, RabbitMqVersion, ReaderId, SessionId,
};

/// What a queue is for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Role {
    /// A classic or a quorum queue.
    Plain,
    /// The queue of one session's direct replies. Only the default exchange finds it.
    Reply,
    /// The messages that wait in the delayed exchange of this name, by due time. No virtual host
    /// lists it.
    Delay(BTreeSet<(Instant, MessageId)>),
    /// A stream. It has no entries.
    Stream {
        topic: Name,
        /// False if it is only a topic that Kafka's clients have made.
        is_declared: bool,
        /// True if its declaration has created the topic, which then goes with it.
        owns_topic: bool,
    },
}

/// An entry that has died or become due, and is still to be republished. Until then the journal has
/// it in its old queue.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LeavingEntry {
    pub entry: Entry,
    /// `None` for a delayed message that is due.
    pub reason: Option<DeathReason>,
    pub is_leased: bool,
    /// True once a call has ended without republishing it.
    pub has_waited: bool,
}

impl LeavingEntry {
    pub(crate) fn new(entry: Entry, reason: Option<DeathReason>) -> Self {
        Self {
            entry,
            reason,
            is_leased: false,
            has_waited: entry.death.is_some(),
        }
    }
}

/// The reader of a queue with `x-kafka-topic`.
#[derive(Debug, Clone)]
pub(crate) struct Source {
    pub reader: ReaderId,
    /// The number of records that the reader was asked for and has not delivered.
    pub credit: u32,
    /// The id of the topic that it reads.
    pub topic_id: u128,
    pub positions: Positions,
}

/// How far a queue has consumed the records of its `x-kafka-topic`.
#[derive(Debug, Clone, Default)]
pub(crate) struct Positions {
    /// The topic in which the offsets hold; 0 if that is not known. A topic that is created again
    /// has another id.
    pub topic_id: u128,
    /// The next offset of each partition from which a record was taken.
    pub offsets: SortedMap<i32, i64>,
}

/// What a queue keeps for JMS.
#[derive(Debug, Clone)]
pub(crate) struct Selection {
    pub filter: Option<Box<Filter>>,
    /// The number of JMS subscribers. If there is one, each consumer takes the first message that
    /// it may have, instead of the head.
    pub subscribers: u32,
    /// The subscriber that gets all messages.
    pub exclusive: Option<ConsumerId>,
    /// The queue's browsers, which don't count as its consumers.
    pub browsers: Vec<ConsumerId>,
    pub groups: Groups,
    /// The messages that are leased for selectors.
    pub reads: Vec<MessageId>,
    /// Why clients have rejected the entries that are leaving.
    pub causes: SortedMap<MessageId, Bytes>,
    /// No ready message of JMS expires earlier.
    pub next_expiry: Instant,
    /// No sweep for such messages begins earlier.
    pub rests_until: Instant,
}

impl Selection {
    fn new(spec: &QueueSpec) -> Self {
        Self {
            filter: Filter::of(&spec.arguments).ok().flatten(),
            subscribers: 0,
            exclusive: None,
            browsers: Vec::new(),
            groups: Groups::default(),
            reads: Vec::new(),
            causes: SortedMap::new(),
            next_expiry: NEVER,
            rests_until: Instant(0),
        }
    }

    pub(crate) fn sweep_at(&self, skew: Skew) -> Instant {
        skew.instant(self.next_expiry).max(self.rests_until)
    }
}

/// The client that has last cancelled a consumer or called `get`. `drained` expects that it may
/// come back.
#[derive(Debug, Clone)]
pub(crate) struct LastReader {
    pub client: Arc<Client>,
    pub session: SessionId,
    /// True for a `get`.
    pub is_polling: bool,
    pub has_auto_acked: bool,
}

/// The size of a queue, as its length limits count it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Length {
    pub messages: u64,
    pub bytes: u64,
}

/// Consecutive deliveries of a queue to one session.
#[derive(Debug, Clone, Copy)]
pub(crate) struct DeliveryRun {
    pub session: SessionId,
    pub first: DeliveryId,
}

/// A classic queue, a quorum queue or a stream, with its settings, its entries and its consumers.
#[derive(Debug, Clone)]
pub(crate) struct Queue {
    pub id: QueueId,
    pub vhost: Name,
    pub name: Name,
    pub role: Role,
    pub spec: QueueSpec,
    pub settings: QueueSettings,
    /// False if `settings.delivery_limit` is the version's default.
    pub sets_delivery_limit: bool,
    pub policy: Option<Name>,
    pub owner: Option<ConnectionId>,
    pub ready: Ready,
    /// The entries that are delivered and not settled, or on their way to a client.
    pub held: IdMap<Entry>,
    pub held_bytes: u64,
    /// The latest unbroken run of deliveries to one session.
    pub last_run: Option<DeliveryRun>,
    /// The held entries that another server has removed. They don't become ready again.
    pub removed_while_held: BTreeSet<MessageId>,
    pub leaving: VecDeque<LeavingEntry>,
    pub dead: DeadLetters,
    /// The dead letters that wait for room here: the bytes of each body, and the queue that holds
    /// it.
    pub awaited_by: BTreeSet<(u32, QueueId)>,
    /// The sessions that are told of its deletion. Some may have closed.
    pub watchers: Vec<SessionId>,

    /// Oldest first.
    pub consumers: BTreeSet<ConsumerId>,
    /// The consumers that may have room, by priority and in the order of their turns. No list is
    /// empty.
    pub turns: BTreeMap<i64, VecDeque<ConsumerId>>,
    pub has_exclusive_consumer: bool,
    pub selection: Selection,
    pub source: Option<Source>,
    /// For `x-expires`.
    pub used_at: Instant,
    /// The time for which the queue's timer is set.
    pub timer: Instant,
    /// True while it is in the list of queues to serve.
    pub is_dirty: bool,
    pub is_deferred: bool,
    pub last_reader: Option<Box<LastReader>>,
    /// For jobs, where the search for the next one begins on a full disk. The jobs then take turns,
    /// because one that fails can't be moved away.
    pub next_job: Option<u64>,
    pub job_pause: Option<Box<crate::JobPause>>,
    pub counters: Counters,
    pub meter: Meter,
}

impl Queue {
    /// An empty queue without a policy.
    pub(crate) fn new(
        now: Instant,
        id: QueueId,
        vhost: Name,
        name: Name,
        role: Role,
        kind: QueueType,
        spec: QueueSpec,
    ) -> Self {
        Self {
            id,
            vhost,
            name,
            role,
            settings: QueueSettings::new(kind, &spec.arguments, None),
            selection: Selection::new(&spec),
            spec,
            sets_delivery_limit: false,
            policy: None,
            owner: None,
            ready: Ready::new(kind == QueueType::Quorum),
            held: IdMap::default(),
            held_bytes: 0,
            last_run: None,
            removed_while_held: BTreeSet::new(),
            leaving: VecDeque::new(),
            dead: DeadLetters::default(),
            awaited_by: BTreeSet::new(),
            watchers: Vec::new(),

            consumers: BTreeSet::new(),
            turns: BTreeMap::new(),
            has_exclusive_consumer: false,
            source: None,
            used_at: now,
            timer: NEVER,
            is_dirty: false,
            is_deferred: false,
            last_reader: None,
            next_job: None,
            job_pause: None,
            counters: Counters::default(),
            meter: Meter::default(),
        }
    }

    pub(crate) fn resource(&self) -> Resource<'_> {
        Resource {
            what: "queue",
            name: &self.name,
            vhost: &self.vhost,
        }
    }

    pub(crate) fn is_quorum(&self) -> bool {
        self.settings.kind == QueueType::Quorum
    }

    pub(crate) fn topic(&self) -> Option<&Name> {
        if let Role::Stream { topic, .. } = &self.role {
            Some(topic)
        } else {
            None
        }
    }

    /// False for a stream that is only a topic.
    pub(crate) fn is_declared(&self) -> bool {
        !matches!(
            self.role,
            Role::Stream {
                is_declared: false,
                ..
            }
        )
    }

    pub(crate) fn is_delay(&self) -> bool {
        matches!(self.role, Role::Delay(_))
    }

    /// True if the journal gets such a message of this queue.
    pub(crate) fn stores(&self, is_persistent: bool) -> bool {
        self.spec.durable && (is_persistent || self.is_quorum() || self.is_delay())
    }

    /// The priority level at which this queue keeps a message with this priority.
    pub(crate) fn level(&self, priority: Option<u8>, version: RabbitMqVersion) -> u8 {
        let priority = priority.unwrap_or(0);
        if self.is_quorum() {
            (priority > 4 && version.has_quorum_priorities()).into()
        } else {
            priority.min(self.settings.max_priority)
        }
    }

    /// Removes the default delivery limit from its settings, if this version has none.
    pub(crate) fn follow_version(&mut self, version: RabbitMqVersion) {
        if !self.sets_delivery_limit && !version.has_default_delivery_limit() {
            self.settings.delivery_limit = None;
        }
    }

    /// The most redeliveries of a held entry. One that has passed the default limit under RabbitMQ
    /// 3's rules stays without a limit, or its first return after a change of version would drop
    /// it.
    pub(crate) fn delivery_limit(&self, entry: &Entry) -> Option<u64> {
        self.settings
            .delivery_limit
            .filter(|limit| self.sets_delivery_limit || u64::from(entry.requeue_count) <= *limit)
    }

    /// The messages and bytes that count towards the length limits: the ready ones, and the dead
    /// letters that it holds.
    pub(crate) fn length(&self) -> Length {
        Length {
            messages: self.ready.len() + self.dead.count(),
            bytes: self.ready.bytes() + self.dead.bytes,
        }
    }

    /// True if the queue, with so many more messages, is beyond a length limit.
    pub(crate) fn exceeds_limit(&self, messages: u64, bytes: u64) -> bool {
        self.settings
            .max_length
            .is_some_and(|most| self.length().messages + messages > most)
            || self
                .settings
                .max_bytes
                .is_some_and(|most| self.length().bytes + bytes > most)
    }

    /// True if it is too full for a publish with such a body.
    pub(crate) fn refuses(&self, body_bytes: usize) -> bool {
        self.settings.overflow != Overflow::DropHead && self.exceeds_limit(1, body_bytes as u64)
    }

    /// True if a dead letter that enters it can become one again without a consumer.
    pub(crate) fn makes_dead_letters(&self) -> bool {
        let QueueSettings {
            dead_letter_exchange,
            message_ttl,
            max_length,
            max_bytes,
            ..
        } = &self.settings;
        dead_letter_exchange.is_some()
            && (message_ttl.is_some() || max_length.or(*max_bytes).is_some())
    }

    /// Adds a new or a loaded entry.
    pub(crate) fn add(&mut self, entry: Entry) {
        debug_assert!(
            self.held.get(entry.message.0).is_none(),
            "a held entry is not ready"
        );
        if entry.death.is_some() {
            return self
                .leaving
                .push_back(LeavingEntry::new(entry, entry.death));
        }
        if let Role::Delay(due) = &mut self.role {
            due.insert((entry.deadline, entry.message));
        } else if entry.is_jms {
            self.selection.next_expiry = self.selection.next_expiry.min(entry.deadline);
        }
        self.ready.insert(entry);
    }

    /// Takes the next entry whose deadline has passed: a delayed message, or the head if it has
    /// expired.
    pub(crate) fn pop_overdue(&mut self, date: Instant) -> Option<Entry> {
        let (_, level, message) = self.next_deadline().filter(|(at, ..)| *at <= date)?;
        if let Role::Delay(due) = &mut self.role {
            due.pop_first();
        }
        self.ready.remove(level, message)
    }

    /// When `pop_overdue` next gives an entry, a sweep is due, or the queue expires.
    pub(crate) fn deadline(&self, skew: Skew) -> Instant {
        self.next_deadline()
            .map_or(NEVER, |(at, ..)| skew.instant(at))
            .min(self.selection.sweep_at(skew))
            .min(self.expires_at())
    }

    /// When it is deleted for `x-expires`, if nobody uses it.
    pub(crate) fn expires_at(&self) -> Instant {
        self.settings
            .expires
            .filter(|_| self.consumers.is_empty())
            .map_or(NEVER, |after| self.used_at + after)
    }

    fn next_deadline(&self) -> Option<(Instant, u8, MessageId)> {
        match &self.role {
            Role::Delay(due) => due.first().map(|(at, message)| (*at, 0, *message)),
            _ => self
                .ready
                .first(|_| true)
                .map(|head| (head.deadline, head.level, head.message)),
        }
    }

    /// Moves a ready entry to the held ones.
    pub(crate) fn hold(&mut self, entry: Entry) {
        debug_assert!(
            self.held.get(entry.message.0).is_none(),
            "an entry has one holder"
        );
        self.ready.remove(entry.level, entry.message);
        self.held_bytes += u64::from(entry.body_bytes);
        self.held.insert(entry);
    }

    pub(crate) fn take_ready(&mut self, message: MessageId) -> Option<Entry> {
        let level = self
            .ready
            .levels()
            .find_map(|level| level.get(message.0))?
            .level;
        let entry = self.ready.remove(level, message)?;
        if let Role::Delay(due) = &mut self.role {
            due.remove(&(entry.deadline, message));
        }
        Some(entry)
    }

    pub(crate) fn take_held(&mut self, message: MessageId) -> Option<Entry> {
        let entry = self.held.remove(message.0)?;
        self.held_bytes -= u64::from(entry.body_bytes);
        Some(entry)
    }

    /// Puts a consumer behind the other consumers of its priority, but before any that own more
    /// message groups, so that new groups spread evenly.
    pub(crate) fn add_turn(&mut self, priority: i64, consumer: ConsumerId) {
        let turns = self.turns.entry(priority).or_default();
        let groups = &self.selection.groups;
        let own = groups.count(consumer);
        let busier = turns
            .iter()
            .rev()
            .take_while(|other| groups.count(**other) > own)
            .count();
        turns.insert(turns.len() - busier, consumer);
    }

    /// False while another one is the single active or the exclusive consumer.
    pub(crate) fn is_active(&self, consumer: ConsumerId) -> bool {
        match self.selection.exclusive {
            Some(exclusive) => exclusive == consumer,
            None => !self.settings.single_active || self.consumers.first() == Some(&consumer),
        }
    }
}
