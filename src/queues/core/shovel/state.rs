//! The state of the shovels.
//!
//! A shovel is `Starting` until the next outputs are taken, and then `Running`. A failure makes it
//! `Terminated`, and it starts again after its reconnect delay.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use tabmq_base::time::{Instant, Skew};

use super::spec::ShovelSpec;
use crate::entry::QueueId;
use crate::session::HeldDelivery;
use crate::{ConnectionId, Delivery, Name, SessionId};

/// The ids of the shovels' connections. No client's id gets that high, and they are still exact as
/// JavaScript numbers.
const CONNECTIONS: Range<u64> = 1 << 52..1 << 53;

/// Identifies a shovel.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ShovelId(pub u64);

impl ShovelId {
    pub(crate) fn of(connection: ConnectionId) -> Option<Self> {
        CONNECTIONS
            .contains(&connection.0)
            .then(|| Self((connection.0 - CONNECTIONS.start) / 2))
    }

    /// Its consuming and its publishing session. Each has its own connection, since their virtual
    /// hosts may differ.
    pub(crate) fn sessions(self) -> [SessionId; 2] {
        [0, 1].map(|end| SessionId {
            connection: ConnectionId(CONNECTIONS.start + 2 * self.0 + end),
            number: 1,
        })
    }
}

/// All shovels of the server.
#[derive(Debug, Clone, Default)]
pub(crate) struct Shovels {
    pub all: BTreeMap<ShovelId, Shovel>,
    pub next_id: u64,
    /// The shovels that must start or have messages to publish. They take turns.
    pub active: VecDeque<ShovelId>,
    /// The deliveries that stopped shovels have published, by ticket. Each stays held in its source
    /// queue until its confirm arrives.
    pub unconfirmed: BTreeMap<u64, HeldDelivery>,
    /// The work that all shovels have done since the clock last advanced.
    pub work: usize,
    /// True while the server shuts down.
    pub are_paused: bool,
}

/// One shovel, which moves messages from a source to a destination.
#[derive(Debug, Clone)]
pub(crate) struct Shovel {
    pub vhost: Name,
    pub name: Name,
    pub spec: Arc<ShovelSpec>,
    pub phase: Phase,
    /// The time at which the phase began.
    pub since: Instant,
    /// The skew at that time.
    pub skew: Skew,
    pub is_active: bool,
}

/// Whether a shovel is starting, running or terminated.
#[derive(Debug, Clone)]
pub(crate) enum Phase {
    Starting,
    Running(Transfer),
    Terminated(String),
}

/// The state of a running shovel. The deliveries are keyed by their ids, which rise, and are the
/// tickets of their confirms.
#[derive(Debug, Clone, Default)]
pub(crate) struct Transfer {
    pub waiting: BTreeMap<u64, Delivery>,
    pub waiting_bytes: usize,
    pub unconfirmed: BTreeMap<u64, Delivery>,
    pub forwarded: u64,
    /// The number of acks that are left until the shovel is deleted.
    pub remaining: Option<u64>,
    pub hold: Option<Hold>,
}

/// A pause, because the destination does not take the next message.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Hold {
    pub until: Instant,
    /// If set, the pause ends early once this queue has room for a body of this size.
    pub full: Option<(QueueId, usize)>,
}

impl Shovels {
    pub(crate) fn activate(&mut self, id: ShovelId) {
        if self
            .all
            .get_mut(&id)
            .is_some_and(|shovel| !std::mem::replace(&mut shovel.is_active, true))
        {
            self.active.push_back(id);
        }
    }

    pub(crate) fn transfer(&mut self, id: ShovelId) -> Option<&mut Transfer> {
        if let Phase::Running(transfer) = &mut self.all.get_mut(&id)?.phase {
            Some(transfer)
        } else {
            None
        }
    }
}

impl Transfer {
    pub(crate) fn wait(&mut self, ticket: u64, delivery: Delivery) {
        self.waiting_bytes += delivery.message.body.len();
        self.waiting.insert(ticket, delivery);
    }

    pub(crate) fn take_next(&mut self) -> Option<(u64, Delivery)> {
        self.waiting
            .pop_first()
            .inspect(|(_, delivery)| self.waiting_bytes -= delivery.message.body.len())
    }

    /// How many more messages it may publish. `None` without a limit.
    pub(crate) fn unpublished(&self) -> Option<u64> {
        self.remaining
            .map(|remaining| remaining.saturating_sub(self.unconfirmed.len() as u64))
    }

    pub(crate) fn next(&self) -> Option<&Delivery> {
        self.waiting
            .values()
            .next()
            .filter(|_| self.unpublished() != Some(0))
    }
}

/// A shovel's status.
#[derive(Debug, Clone)]
pub struct ShovelView<'a> {
    /// The name of its parameter.
    pub name: &'a Name,
    /// `starting`, `running` or `terminated`.
    pub state: &'static str,
    /// Why it has terminated.
    pub reason: Option<&'a str>,
    /// True while its destination is full, or publishers are blocked.
    pub is_blocked: bool,
    /// When its state began.
    pub since: Instant,
    /// The messages that it has moved since it started.
    pub forwarded: u64,
    /// The messages that it has received and not yet published.
    pub pending: u64,
    /// The messages that it moves before it deletes itself.
    pub remaining: Option<u64>,
    /// How many of the `remaining` messages it has not yet published.
    pub remaining_unacked: Option<u64>,
    /// The fields of RabbitMQ's status that describe both ends, such as `src_uri` and `dest_queue`.
    /// They have no credentials.
    pub endpoints: Vec<(&'static str, &'a str)>,
}
