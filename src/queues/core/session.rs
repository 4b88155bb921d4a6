//! Connections, their sessions, and consumers.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;

use tabmq_base::time::Instant;

use crate::amqp1::LinkDescription;
use crate::entry::{Entry, NEVER, QueueId};
use crate::id_map::{IdMap, Keyed};
use crate::jms::fields;
use crate::mutation::{Mutation, mutated};
use crate::ready::Cursor;
use crate::search::Search;
use crate::stats::{Meter, SessionMode, Tuning};
use crate::store::Mark;
use crate::stream_filter::StreamFilter;
use crate::{
    Client, ConsumerId, ConsumerSpec, DeliveryId, Error, Message, MessageFilter, MessageId, Name,
    SessionId,
};

/// The tag prefix of the web UI's consumers, which match their deliveries with the trace.
const PAGE_TAG: &str = "tabmq-page.";
/// Dispatch of a backlog pauses while a session has this many outputs.
const RUN_AHEAD_OUTPUTS: usize = 256;
/// It also pauses while those outputs have this many bytes of bodies.
const RUN_AHEAD_BYTES: u64 = 1 << 20;

/// A client's connection, as the queues know it.
#[derive(Debug, Clone)]
pub(crate) struct Connection {
    pub client: Arc<Client>,
    pub connected_at: Instant,
    pub is_writable: bool,
    pub exclusive_queues: BTreeSet<QueueId>,
    pub meter: Box<Meter>,
    pub tuning: Option<Tuning>,
}

/// Whether a consumer takes the head of its queue, searches it, or only browses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ConsumerKind {
    /// Its prefetch limits it.
    Plain,
    /// Its session's credit limits it.
    Subscriber { is_exclusive: bool },
    /// A subscriber that is only shown the messages before this one.
    Browser { before: MessageId },
}

/// A session's subscription to one queue.
#[derive(Debug, Clone)]
pub(crate) struct Consumer {
    pub kind: ConsumerKind,
    pub search: Search,
    pub session: SessionId,
    pub client: Arc<Client>,
    pub queue: QueueId,
    pub spec: ConsumerSpec,
    pub priority: i64,
    pub is_started: bool,
    /// True while it is in its queue's `turns`.
    pub has_turn: bool,
    /// The number of all deliveries when it was last served.
    pub served_at: u64,
    /// Its `served_at` at the last reset.
    pub served_before_reset: u64,
    pub unacked: u32,
    /// For a stream, the number of records that were asked for and have not come.
    pub credit: u32,
    pub stream_filter: Option<StreamFilter>,
}

impl Consumer {
    pub(crate) fn new(
        session: SessionId,
        client: Arc<Client>,
        queue: QueueId,
        spec: ConsumerSpec,
        priority: i64,
    ) -> Self {
        Self {
            kind: ConsumerKind::Plain,
            search: Search::default(),
            stream_filter: StreamFilter::of(&spec.arguments),
            session,
            client,
            queue,
            spec,
            priority,
            is_started: false,
            has_turn: false,
            served_at: 0,
            served_before_reset: 0,
            unacked: 0,
            credit: 0,
        }
    }

    /// True if it was sent a message since the last reset.
    pub(crate) fn has_got_messages(&self) -> bool {
        self.served_at > self.served_before_reset
    }

    /// True if it was sent a message that it need not acknowledge.
    pub(crate) fn has_auto_acked(&self) -> bool {
        self.spec.no_ack && self.has_got_messages()
    }

    /// True if its deliveries name their messages' ids.
    pub(crate) fn wants_ids(&self) -> bool {
        self.spec.tag.starts_with(PAGE_TAG.as_bytes())
    }

    /// True if its own prefetch allows no more.
    pub(crate) fn is_full(&self) -> bool {
        let spare = u32::from(mutated(Mutation::PrefetchOffByOne));
        self.kind == ConsumerKind::Plain
            && self.spec.prefetch > 0
            && self.unacked.saturating_sub(spare) >= self.spec.prefetch
    }
}

/// A delivery that is not settled. One without an ack is settled when it leaves.
#[derive(Debug, Clone, Copy)]
pub(crate) struct HeldDelivery {
    pub id: DeliveryId,
    pub queue: QueueId,
    pub message: MessageId,
    pub consumer: Option<ConsumerId>,
    /// When its ack is overdue.
    pub deadline: Instant,
    pub needs_ack: bool,
    /// True if it counts towards the session's prefetch.
    pub is_limited: bool,
}

impl Keyed for HeldDelivery {
    fn key(&self) -> u64 {
        self.id.0
    }
}

/// A delivery that waits in its session's outputs.
#[derive(Debug, Clone)]
pub(crate) struct OutgoingDelivery {
    /// `None` for a browse.
    pub id: Option<DeliveryId>,
    pub needs_ack: bool,
    pub consumer: Option<ConsumerId>,
    pub queue: QueueId,
    pub message_id: MessageId,
    /// `None` while the message is leased, and is read from the journal.
    pub message: Option<Arc<Message>>,
    pub mark: Mark,
    pub body_bytes: u32,
    pub header: Option<(&'static str, i64)>,
    pub is_first_of_group: bool,
    pub redelivered: bool,
    pub remaining: u64,
}

impl OutgoingDelivery {
    /// A subscriber learns how often the message was delivered, in any type of queue.
    pub(crate) fn for_subscriber(self, entry: &Entry) -> Self {
        Self {
            header: entry
                .is_redelivered
                .then_some((fields::RETURNS, entry.deliveries().into())),
            ..self
        }
    }
}

/// An output that waits in a session.
#[derive(Debug, Clone)]
pub(crate) enum PendingOutput {
    /// It waits for the session's `requests` and `appends` up to these ids, and then for a mark.
    Barrier {
        mark: Mark,
        /// The mark of the tombstones that may overtake other records.
        removed: Mark,
        requests: Option<u64>,
        appends: Option<u64>,
    },
    Delivery(OutgoingDelivery),
    Cancelled(ConsumerId),
    Failed(Error),
}

/// The extra state of a session that stands for an AMQP 1.0 link, and is limited by its credit.
#[derive(Debug, Clone, Default)]
pub(crate) struct Link {
    /// The drains that have no barrier yet.
    pub drains: u32,
    /// The drains for which the reader of its stream has not caught up.
    pub unanswered: u32,
    /// The records of its stream that wait for credit or for the filter. They are kept here because
    /// a reader's credit can't be taken back.
    pub records: VecDeque<OutgoingDelivery>,
    pub filter: Option<Rc<dyn MessageFilter>>,
    /// True while the filter waits for the clock to move.
    pub is_paused: bool,
}

/// An ordered stream of outputs, with its consumers and its unsettled deliveries. In AMQP 0-9-1 it
/// is a channel.
#[derive(Debug, Clone)]
pub(crate) struct Session {
    /// Distinguishes the session from an earlier one with the same number.
    pub serial: u64,
    pub client: Arc<Client>,
    pub is_writable: bool,
    /// True once an injected fault is to close the connection. The deliveries then stay here, since
    /// the client would never get them.
    pub is_cut: bool,
    pub consumers: BTreeSet<ConsumerId>,
    pub reply_queue: Option<Name>,
    /// The queue that its gets browse, and how far they have come.
    pub cursor: Option<Box<(QueueId, Cursor)>>,
    pub held: IdMap<HeldDelivery>,
    /// The number of deliveries in `held` that count towards `prefetch`.
    pub limited: u32,
    pub prefetch: u32,
    /// For a link or a session with subscribers, the number of deliveries that it may still get.
    pub credit: Option<i64>,
    pub link: Option<Box<Link>>,
    pub description: Option<Box<LinkDescription>>,
    /// True for `tabmq/jobs`: its acks have no deadline, and its redeliveries are counted in the
    /// journal.
    pub runs_jobs: bool,
    /// True while its worker is silent. It gets no jobs then, because its tab may be paused.
    pub is_silent: bool,
    /// What its worker has reported, by delivery. It may have some that are settled.
    pub progress: BTreeMap<u64, String>,
    pub unconfirmed: u64,
    /// True once it has acknowledged a delivery outside a transaction.
    pub has_acked_outside_transaction: bool,
    pub outputs: VecDeque<PendingOutput>,
    pub output_bytes: u64,
    /// True while it is in the list of sessions that may have an output.
    pub is_listed: bool,
    /// Queues that wait for its outputs to leave.
    pub stalled: BTreeSet<QueueId>,
    /// Consumers that have room, but are passed over because of the session. The one that was
    /// served longest ago comes first.
    pub passed_over: BTreeSet<(u64, ConsumerId)>,
    /// The mark of the last thing that the session has declared, bound, purged or deleted.
    pub defined: Mark,
    /// The mark of the last thing that the session has published or settled.
    pub written: Mark,
    /// These two replace `defined` and `written` for tombstones, which may overtake other records.
    pub purged: Mark,
    pub acked: Mark,
    /// Its topic requests that are under way, other than appends.
    pub requests: BTreeSet<u64>,
    /// Its messages that are on their way into a stream.
    pub appends: BTreeSet<u64>,
    /// The exchange that it was last allowed to publish to.
    pub permitted: Option<Name>,
    /// The time for which the session's timer is set.
    pub timer: Instant,
    pub meter: Meter,
    pub mode: SessionMode,
}

impl Session {
    pub(crate) fn new(serial: u64, connection: &Connection) -> Self {
        Self {
            serial,
            client: connection.client.clone(),
            is_writable: connection.is_writable,
            is_cut: false,
            consumers: BTreeSet::new(),
            reply_queue: None,
            cursor: None,
            held: IdMap::default(),
            limited: 0,
            prefetch: 0,
            credit: None,
            link: None,
            description: None,
            runs_jobs: false,
            is_silent: false,
            progress: BTreeMap::new(),
            unconfirmed: 0,
            has_acked_outside_transaction: false,
            outputs: VecDeque::new(),
            output_bytes: 0,
            is_listed: false,
            stalled: BTreeSet::new(),
            passed_over: BTreeSet::new(),
            defined: Mark::default(),
            written: Mark::default(),
            purged: Mark::default(),
            acked: Mark::default(),
            requests: BTreeSet::new(),
            appends: BTreeSet::new(),
            permitted: None,
            timer: NEVER,
            meter: Meter::default(),
            mode: SessionMode::default(),
        }
    }

    /// If the next output is a barrier whose other waits have ended, makes it wait for the records
    /// that these have led to.
    pub(crate) fn advance_barrier(&mut self) {
        let Some(PendingOutput::Barrier {
            mark,
            requests,
            appends,
            ..
        }) = self.outputs.front_mut()
        else {
            return;
        };
        for (last, open, written) in [
            (requests, &self.requests, self.defined),
            (appends, &self.appends, self.written),
        ] {
            if last
                .take_if(|last| open.first().is_none_or(|first| first > last))
                .is_some()
            {
                *mark = written.max(*mark);
            }
        }
    }

    /// Its held deliveries that have not left, oldest first.
    pub(crate) fn unsent(&self) -> impl Iterator<Item = DeliveryId> {
        self.outputs.iter().filter_map(|pending| {
            if let PendingOutput::Delivery(it) = pending {
                it.id
            } else {
                None
            }
        })
    }

    /// True if dispatch is as far ahead of the outputs that have left as it may be.
    pub(crate) fn is_far_ahead(&self) -> bool {
        self.outputs.len() >= RUN_AHEAD_OUTPUTS || self.output_bytes >= RUN_AHEAD_BYTES
    }

    /// True if its shared prefetch or its credit allows no more.
    pub(crate) fn is_full(&self) -> bool {
        let spare = i64::from(mutated(Mutation::PrefetchOffByOne) && self.link.is_none());
        self.is_silent
            || self.prefetch > 0 && self.limited >= self.prefetch
            || self.credit.is_some_and(|credit| credit + spare <= 0)
    }

    /// True if it goes by credit for JMS.
    pub(crate) fn has_subscribers(&self) -> bool {
        self.credit.is_some() && self.link.is_none()
    }

    /// Uses up one credit for the last output, which is a delivery.
    pub(crate) fn use_credit(&mut self, is_first_of_group: bool) {
        self.credit = self.credit.map(|credit| credit - 1);
        if is_first_of_group
            && self.has_subscribers()
            && let Some(PendingOutput::Delivery(outgoing)) = self.outputs.back_mut()
        {
            outgoing.is_first_of_group = true;
        }
    }

    /// Takes back the credit of deliveries that will not leave.
    pub(crate) fn refund(&mut self, deliveries: usize) {
        self.credit = self.credit.map(|credit| credit + deliveries as i64);
    }
}
