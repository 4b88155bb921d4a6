//! What JMS adds to queues: destinations, the fields of a message that selectors and groups read,
//! and schedules.
//!
//! JMS lives in one virtual host, usually `/`. Its queue is the queue of that name, and its topic
//! is a routing key of `amq.topic`. A subscription to a topic is a queue that is bound to that
//! exchange, with the arguments `SELECTOR` and `NO_LOCAL`.

mod address;
mod budget;
mod cron;
pub mod fields;
pub(crate) mod schedule;

use std::sync::Arc;

use bytes::Bytes;
use tabmq_selector::Selector;

pub use address::{Address, AddressKind};
pub(crate) use budget::SelectorBudget;

use crate::{Error, ErrorKind, Message, Name, Table, Value};

/// The virtual host of all destinations, unless JMS is separated into `OWN_VHOST`.
pub const VHOST: &str = "/";
/// The virtual host of a separated JMS (see `Queues::separate_jms`). This name is in stored data.
pub(crate) const OWN_VHOST: &str = "tabmq-activemq";
/// The queue for persistent messages that were rejected or have expired in a queue without a
/// dead-letter exchange.
pub const DEAD_LETTER_QUEUE: &str = "ActiveMQ.DLQ";
/// The exchange in which scheduled messages wait. A browser can have this name as its queue.
pub const SCHEDULER: &str = "ActiveMQ.Scheduler";
/// The exchange of the advisory topics, and the prefix of their names.
pub const ADVISORIES: &str = "ActiveMQ.Advisory";
/// The argument of a queue that lets in only what this selector matches.
pub const SELECTOR: &str = "x-jms-selector";
/// The argument of a queue that lets in nothing from this client id.
pub const NO_LOCAL: &str = "x-jms-no-local";
/// The argument of a subscription's queue: its topics, as in `Address::list`.
pub const TOPICS: &str = "x-jms-topics";
/// The property of a connection, and the argument of a durable subscription's queue, that has the
/// client id.
pub const CLIENT_ID: &str = "x-jms-client-id";
/// The argument of a durable subscription's queue that has its name.
pub const SUBSCRIPTION_NAME: &str = "x-jms-subscription";

/// A new consumer that takes the first message that it may have, instead of the head of its queue.
#[derive(Debug, Clone, Default)]
pub struct SubscriberSpec {
    /// Its name, which is only displayed.
    pub tag: Bytes,
    /// Only displayed. What limits the consumer is its session's credit.
    pub prefetch: u32,
    /// A message is deleted when it is sent.
    pub no_ack: bool,
    /// The messages that it takes.
    pub selector: Option<Arc<Selector>>,
    /// Consumers with a higher priority are served first.
    pub priority: i64,
    /// Among exclusive consumers, the oldest with the highest priority gets all messages, and all
    /// other consumers wait.
    pub is_exclusive: bool,
    /// It is shown the messages that the queue has now, also the held ones, and takes none. Then it
    /// is `Cancelled`.
    pub is_browser: bool,
}

/// What becomes of a delivery when its session's consumers end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Release {
    /// It goes back, and counts as delivered.
    Seen,
    /// It goes back as it was.
    Unseen,
    /// It stays, for a transaction.
    Keep,
}

/// What has happened to a destination, for wildcards and advisories.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Notice {
    /// A queue was made, or a topic was used for the first time.
    Added(Address),
    /// A queue was deleted.
    Removed(Address),
    /// A message of this destination has expired. The second field is its JMS id.
    Expired(Address, Option<Bytes>),
    /// A message has moved from this destination to `DEAD_LETTER_QUEUE`.
    DeadLettered(Address, Option<Bytes>),
}

/// The selector and `noLocal` rule by which a subscription's queue admits messages.
#[derive(Debug, Clone)]
pub(crate) struct Filter {
    selector: Option<Selector>,
    no_local: Option<Value>,
}

impl Filter {
    /// The filter in a queue's arguments. `None` if they admit every message.
    pub(crate) fn of(arguments: &Table) -> Result<Option<Box<Self>>, Error> {
        let selector = parse_selector(
            arguments
                .get(SELECTOR)
                .and_then(Value::as_str)
                .unwrap_or(""),
        )?;
        let no_local = arguments.get(NO_LOCAL).cloned();
        Ok((selector.is_some() || no_local.is_some())
            .then(|| Box::new(Self { selector, no_local })))
    }

    /// True if the queue takes this message. `sender` has the properties of the publisher's
    /// connection. The selector's work is added to `steps`.
    pub(crate) fn admits(
        &self,
        message: &Message,
        sender: Option<&Table>,
        steps: &mut usize,
    ) -> bool {
        let is_local = self.no_local.is_some()
            && sender.and_then(|it| it.get(CLIENT_ID)) == self.no_local.as_ref();
        !is_local
            && self
                .selector
                .as_ref()
                .is_none_or(|it| fields::is_selected(it, message, 0, steps))
    }
}

/// Parses a selector. `None` for a blank one.
pub fn parse_selector(text: &str) -> Result<Option<Selector>, Error> {
    Selector::parse(text).map_err(|why| {
        ErrorKind::PreconditionFailed.because(format!("Invalid selector: {}", why.0))
    })
}

/// The state that JMS adds to the queues.
#[derive(Debug, Clone, Default)]
pub(crate) struct State {
    /// The pending notices. `None` until somebody first asks for them.
    pub notices: Option<std::collections::VecDeque<Notice>>,
    /// The topics that were used, each with the number of its messages.
    pub topics: tabmq_base::sorted::SortedMap<Name, u64>,
    pub are_repetitions_blocked: bool,
    /// See `Queues::filter_steps`.
    pub filter_steps: u64,
    pub has_own_vhost: bool,
}

impl State {
    pub(crate) fn vhost(&self) -> &'static str {
        if self.has_own_vhost { OWN_VHOST } else { VHOST }
    }

    pub(crate) fn notify(&mut self, notice: impl FnOnce() -> Notice) {
        if let Some(notices) = &mut self.notices {
            notices.push_back(notice());
        }
    }
}
