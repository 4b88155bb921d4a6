//! The state of one JMS client: its consumers, its transactions, and the answers to its requests.
//!
//! Session 0 of the queues is used for sends and to wait for commits. Each consumer has a session
//! of its own, whose credit is its prefetch.

mod answers;
mod consume;
mod destinations;
mod links;
mod send;
mod settle;
mod subscribe;

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::Instant;
use tabmq_queues::access::admits_administrator;
use tabmq_queues::jms::{Address, CLIENT_ID};
use tabmq_queues::{ConnectionId, Name, Output, PortUsers, Queues, SessionId, Table, Value};

use crate::broker::control;
use crate::limits::NAME_BYTES_MAX;
use crate::{Broker, Error, Exception, JmsMessage};
use answers::Answers;
use consume::Consumer;
pub use links::Encode;
pub use send::Sending;
use settle::Transaction;
pub use settle::Verdict;
pub use subscribe::Subscription;

/// Identifies a consumer within its connection. No number is used twice.
pub type ConsumerNumber = u32;

/// What a call may change.
#[derive(Debug)]
pub struct Context<'a> {
    /// The time.
    pub now: Instant,
    /// What all clients share.
    pub broker: &'a mut Broker,
    /// The queues.
    pub queues: &'a mut Queues,
}

/// Who a client is.
#[derive(Debug, Clone, Default)]
pub struct Login {
    /// The protocol's name, as the management API lists it.
    pub protocol: &'static str,
    /// The JMS client id, which only one connection has at a time.
    pub client_id: String,
    /// The user's name, which is only shown.
    pub user: String,
    /// The token that the client gives again when it reconnects, so that it replaces its old
    /// connection.
    pub token: Option<Bytes>,
}

/// A message for a consumer.
#[derive(Debug, Clone)]
pub struct Dispatch {
    /// Who gets it.
    pub consumer: ConsumerNumber,
    /// Rises with each message of the connection.
    pub sequence: u64,
    /// Its queue or topic.
    pub destination: Address,
    /// The message.
    pub message: JmsMessage,
    /// Its number in the queues.
    pub number: u64,
    /// How often it was delivered before.
    pub redeliveries: u32,
    /// True if it gives its group to this consumer.
    pub is_first_of_group: bool,
}

/// What a `Client` reports to its protocol.
#[derive(Debug, Clone)]
pub enum Event {
    /// The oldest request that is to be answered has ended, and what it has stored is committed.
    Answer(Result<(), Error>),
    /// A message.
    Message(Box<Dispatch>),
    /// A browser has seen all, or a pull has found nothing.
    Nothing(ConsumerNumber),
    /// The connection must close, for this reason.
    Closed(String),
}

/// One JMS connection, independent of its protocol.
#[derive(Debug, Clone)]
pub struct Client {
    id: ConnectionId,
    name: String,
    /// `None` until the login, and after `close`.
    client_id: Option<Name>,
    has_logged_in: bool,
    /// The users of the client's port, until one of them has given the right password.
    pub(crate) port_users: Option<PortUsers>,
    /// Set for a client of AMQP 1.0.
    pub(crate) encode: Option<Encode>,
    pub(crate) is_starved: bool,
    consumers: SortedMap<ConsumerNumber, Consumer>,
    last_consumer: ConsumerNumber,
    last_sequence: u64,
    /// When each consumer's pull is to be checked next.
    pulls: SortedSet<(Instant, ConsumerNumber)>,
    transactions: SortedMap<Bytes, Transaction>,
    /// The bytes in `transactions`.
    held_bytes: usize,
    answers: Answers,
    events: VecDeque<Event>,
}

/// Like `Client::authenticate`, for a port that may admit the journal's administrators.
pub fn authenticate(
    client: &mut Client,
    queues: &Queues,
    user: Option<&str>,
    password: &[u8],
) -> Result<(), Error> {
    client.port_users.take_if(|port| {
        user.is_some_and(|user| admits_administrator(port, queues, user, password))
    });
    client.authenticate(user, password)
}

impl Client {
    pub(crate) fn new(id: ConnectionId, name: String) -> Self {
        Self {
            id,
            name,
            client_id: None,
            has_logged_in: false,
            port_users: None,
            encode: None,
            is_starved: false,
            consumers: SortedMap::new(),
            last_consumer: 0,
            last_sequence: 0,
            pulls: SortedSet::new(),
            transactions: SortedMap::new(),
            held_bytes: 0,
            answers: Answers::default(),
            events: VecDeque::new(),
        }
    }

    /// Checks a password, before `connect`. If the port has no users, anybody is let in, as by
    /// ActiveMQ's default.
    pub(crate) fn authenticate(
        &mut self,
        user: Option<&str>,
        password: &[u8],
    ) -> Result<(), Error> {
        let is_known =
            |users: &PortUsers| user.and_then(|user| users.check(user, password)) == Some(true);
        if !self.port_users.as_ref().is_none_or(is_known) {
            let user: String = user
                .unwrap_or("null")
                .chars()
                .take(NAME_BYTES_MAX)
                .collect();
            return Err(Error::new(format!(
                "User name [{user}] or password is invalid."
            )));
        }
        self.port_users = None;
        Ok(())
    }

    /// True while the port waits for the password of one of its users.
    pub fn lacks_password(&self) -> bool {
        self.port_users.is_some()
    }

    /// Logs in, once.
    pub fn connect(&mut self, login: Login, context: &mut Context) -> Result<(), Error> {
        if self.has_logged_in {
            return Err(Error::new("Already connected."));
        }
        if login.client_id.is_empty()
            || login.client_id.len().max(login.user.len()) > NAME_BYTES_MAX
        {
            let text =
                format!("A client id has 1 to {NAME_BYTES_MAX} bytes, and a user at most as many");
            return Err(Exception::InvalidClientId.because(text));
        }

        let client_id = Name::from(login.client_id);
        context
            .broker
            .join(self.id, client_id.clone(), login.token, context.queues)?;

        let id = Value::text(&*client_id);
        let client = tabmq_queues::Client {
            vhost: context.queues.jms_vhost().into(),
            user: login.user.into(),
            name: self.name.clone(),
            protocol: Some(login.protocol),
            properties: Table::from_iter([(CLIENT_ID, id.clone()), ("connection_name", id)]),
            is_checked: false,
        };
        context
            .queues
            .connect(self.id, client)
            .inspect_err(|_| context.broker.leave(self.id, context.queues))?;

        context.queues.open_session(control(self.id));
        self.client_id = Some(client_id);
        self.has_logged_in = true;
        Ok(())
    }

    /// The client id, from the login until `close`.
    pub fn client_id(&self) -> Option<&Name> {
        self.client_id.as_ref()
    }

    /// Rolls back the client's transactions, ends its consumers, and frees its client id. The
    /// answer waits until all that the client has stored is committed.
    pub fn close(&mut self, context: &mut Context) {
        for name in Vec::from_iter(self.transactions.keys().cloned()) {
            self.rollback(&name, context).ok();
        }
        self.unsubscribe(
            &Vec::from_iter(self.consumers.keys().copied()),
            u64::MAX,
            context,
        );

        context.broker.leave(self.id, context.queues);
        self.client_id = None;
        self.answers.defer_until_written();
    }

    pub(crate) fn output(&mut self, output: Output, context: &mut Context) {
        match output {
            Output::Barrier(_) => self.answers.barrier(),
            Output::Confirm {
                ticket, accepted, ..
            } => self.answers.confirm(ticket, accepted),
            Output::Delivery(session, delivery) => {
                return self.deliver(session.number, delivery, context);
            }
            Output::Cancelled(session, consumer) => {
                return self.cancelled(session.number, consumer, context);
            }
            Output::Failed(_, error) => return self.events.push_back(Event::Closed(error.text)),
            Output::Evicted { reason, .. } => return self.events.push_back(Event::Closed(reason)),
        }
        self.give_answers(context);
    }

    pub(crate) fn pop_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    fn session(&self, number: ConsumerNumber) -> SessionId {
        SessionId {
            connection: self.id,
            number,
        }
    }

    fn logged_in(&self) -> Result<Name, Error> {
        self.client_id
            .clone()
            .ok_or_else(|| Error::new("Not connected."))
    }
}
