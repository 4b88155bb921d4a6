//! The AMQP client that declares exchanges, queues and bindings, one after the other.

use std::collections::{BTreeSet, VecDeque};

use bytes::Bytes;
use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_queue_server::ProtocolKind;
use tabmq_queue_sim::{Host, Method, methods};
use tabmq_queues::{Table, Value};

use super::connection::{Connection, ConnectionEvent};
use super::spec::{BindingSpec, ExchangeSpec, QueueSpec};
use crate::command::Name;
use crate::fact::FactId;
use crate::hosts::CommandResult;
use crate::observed::ObservedWorld;
use crate::operator::{OPERATOR, refuse};

/// The most exchanges, and the most queues.
pub(crate) const NAMES_MAX: usize = 8;
pub(crate) const BINDINGS_MAX: usize = 32;

/// The run's AMQP admin client, with the declarations that it has yet to send.
#[derive(Clone)]
pub(crate) struct Admin {
    pub connection: Connection,
    /// Each with its command. The first one is sent while the channel is open.
    calls: VecDeque<(FactId, Method)>,
    is_open: bool,
    is_sent: bool,
    /// What commands have asked for.
    pub exchanges: BTreeSet<Name>,
    pub queues: BTreeSet<Name>,
    bindings: BTreeSet<(Name, Name, String)>,
}

impl Admin {
    pub(crate) fn new() -> Self {
        let (calls, is_open, is_sent, exchanges, queues, bindings) = Default::default();
        Self {
            connection: Connection::new(Name::of(OPERATOR), ProtocolKind::Amqp),
            calls,
            is_open,
            is_sent,
            exchanges,
            queues,
            bindings,
        }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.calls.is_empty()
    }

    pub(crate) fn declare_exchange(
        &mut self,
        command: FactId,
        spec: &ExchangeSpec,
    ) -> CommandResult {
        admit(&mut self.exchanges, spec.exchange.clone(), NAMES_MAX)?;
        let method =
            methods::declare_exchange(&spec.exchange, spec.r#type.name(), Table::default());
        self.calls.push_back((command, method));
        Ok(())
    }

    pub(crate) fn declare_queue(&mut self, command: FactId, spec: &QueueSpec) -> CommandResult {
        self.knows(spec.dead_letter_exchange.as_ref(), None)?;
        admit(&mut self.queues, spec.queue.clone(), NAMES_MAX)?;
        // A key alone names a queue behind the default exchange.
        let exchange = spec
            .dead_letter_exchange
            .as_deref()
            .or(spec.dead_letter_key.as_ref().map(|_| ""));
        let arguments = [
            ("x-message-ttl", spec.ttl_ms.map(|ms| Value::I32(ms.0))),
            (
                "x-max-length",
                spec.max_length.map(|count| Value::I32(count.0)),
            ),
            ("x-dead-letter-exchange", exchange.map(Value::text)),
            (
                "x-dead-letter-routing-key",
                spec.dead_letter_key.as_deref().map(Value::text),
            ),
            (
                "x-single-active-consumer",
                spec.single_active_consumer
                    .filter(|is_on| *is_on)
                    .map(Value::Bool),
            ),
        ];
        let arguments = arguments
            .into_iter()
            .filter_map(|(name, value)| Some((name, value?)))
            .collect();
        self.calls
            .push_back((command, methods::declare_queue(&spec.queue, arguments)));
        Ok(())
    }

    pub(crate) fn bind(
        &mut self,
        command: FactId,
        BindingSpec {
            exchange,
            queue,
            pattern,
        }: &BindingSpec,
    ) -> CommandResult {
        self.knows(Some(exchange), Some(queue))?;
        admit(
            &mut self.bindings,
            (exchange.clone(), queue.clone(), pattern.to_string()),
            BINDINGS_MAX,
        )?;
        self.calls
            .push_back((command, methods::bind(queue, exchange, pattern)));
        Ok(())
    }

    pub(crate) fn unbind(
        &mut self,
        command: FactId,
        BindingSpec {
            exchange,
            queue,
            pattern,
        }: &BindingSpec,
    ) -> CommandResult {
        self.knows(Some(exchange), Some(queue))?;
        self.bindings
            .remove(&(exchange.clone(), queue.clone(), pattern.to_string()));
        let [queue, exchange, routing_key] =
            [&**queue, &**exchange, &**pattern].map(|text| Bytes::from(text.to_owned()));
        let method = Method::QueueUnbind {
            queue,
            exchange,
            routing_key,
            arguments: Table::default(),
        };
        self.calls.push_back((command, method));
        Ok(())
    }

    /// Fails unless earlier commands have declared these.
    pub(crate) fn knows(&self, exchange: Option<&Name>, queue: Option<&Name>) -> CommandResult {
        if let Some(exchange) = exchange.filter(|name| !self.exchanges.contains(name)) {
            return Err(coded!(
                "labNoExchange",
                "there is no exchange {exchange}",
                exchange
            ));
        }
        match queue.filter(|name| !self.queues.contains(name)) {
            Some(queue) => Err(coded!("labNoQueue", "there is no queue {queue}", queue)),
            None => Ok(()),
        }
    }

    /// Takes results, and sends the next call. After a lost connection the open call is sent again.
    pub(crate) fn act(&mut self, lab: &mut ObservedWorld, host: &mut Host) {
        while let Some(connection_event) = self.connection.next() {
            match connection_event {
                ConnectionEvent::Opened => self.is_open = true,
                ConnectionEvent::Closed => {
                    self.is_open = false;
                    self.is_sent = false;
                }
                ConnectionEvent::Received(received) if received.channel != 0 => {
                    self.calls.pop_front();
                    self.is_sent = false;
                }
                ConnectionEvent::Received(_) | ConnectionEvent::Frame(_) => {}
                ConnectionEvent::Refused(text) => {
                    if let Some((command, _)) = self.calls.pop_front() {
                        refuse(lab, command, Coded::other(text));
                    }
                }
            }
        }
        if let Some((_, method)) = self.calls.front() {
            self.connection.connect(host, lab.now());
            if self.is_open && !std::mem::replace(&mut self.is_sent, true) {
                self.connection.send(method);
            }
        }
        self.connection.flush(host, lab.now());
    }
}

fn admit<T: Ord>(known: &mut BTreeSet<T>, new: T, max: usize) -> CommandResult {
    if known.len() >= max && !known.contains(&new) {
        return Err(coded!(
            "labQueuesMax",
            "a run has at most {names} exchanges, {names} queues and {bindings} bindings",
            names = NAMES_MAX,
            bindings = BINDINGS_MAX
        ));
    }
    known.insert(new);
    Ok(())
}
