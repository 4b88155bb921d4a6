//! A program that publishes numbered messages at a steady pace while it is connected. With confirms
//! or receipts, it keeps each message until it is confirmed, and publishes the unconfirmed ones
//! again on its next connection.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use tabmq_queue_sim::{Method, methods};

use super::connection::{Connection, ConnectionEvent};
use super::ledger::Ledger;
use super::spec::PublisherSpec;
use super::status::Status;
use crate::command::{Content, Name};
use crate::fact::{FactId, Process};
use crate::recorder::Recorder;

/// The property `type` of a message on which every worker fails.
pub(crate) const POISON: &str = "poison";

#[derive(Clone)]
pub struct Publisher {
    spec: Rc<PublisherSpec>,
    is_open: bool,
    last_published_at: Option<i32>,
    drafts: VecDeque<Draft>,
    /// The unconfirmed messages, by their delivery tags or the ids of their receipts.
    unconfirmed: BTreeMap<u64, Outgoing>,
    last_tag: u64,
}

/// A message that waits to be published.
#[derive(Clone)]
struct Draft {
    key: Option<Name>,
    content: Content,
    /// The fact that asks for the message.
    cause: FactId,
}

/// A message to publish, independent of the protocol.
#[derive(Clone)]
pub(crate) struct Outgoing {
    number: i32,
    /// Its position among its publisher's messages.
    pub index: usize,
    /// The routing key, which may be empty.
    pub key: Name,
    pub body: String,
    pub is_poison: bool,
}

impl Publisher {
    pub(crate) fn new(spec: Rc<PublisherSpec>) -> Self {
        let (is_open, last_published_at, drafts, unconfirmed, last_tag) = Default::default();
        Self {
            spec,
            is_open,
            last_published_at,
            drafts,
            unconfirmed,
            last_tag,
        }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.drafts.is_empty() && self.unconfirmed.is_empty()
    }

    /// Publishes one more message, as soon as there is a connection.
    pub(crate) fn send(&mut self, key: Option<Name>, content: Content, cause: FactId) {
        self.drafts.push_back(Draft {
            key,
            content,
            cause,
        });
    }

    /// Handles an event of the connection. `server_end` is the fact with which the server last
    /// ended.
    pub(crate) fn hear(
        &mut self,
        recorder: &mut Recorder,
        ledger: &mut Ledger,
        connection: &mut Connection,
        connection_event: ConnectionEvent,
        server_end: Option<FactId>,
    ) {
        match connection_event {
            ConnectionEvent::Opened => {
                self.is_open = true;
                self.last_tag = 0;
                if self.spec.confirms && self.spec.jms.is_none() {
                    connection.send(&methods::confirm_select());
                }
                for message in std::mem::take(&mut self.unconfirmed).into_values() {
                    ledger.republish(recorder, &self.spec.client, message.number, server_end);
                    self.publish(connection, message);
                }
            }
            ConnectionEvent::Received(received) => {
                // No queue of the Lab refuses a message, so there are no nacks.
                let Method::BasicAck {
                    delivery_tag,
                    multiple,
                } = received.method
                else {
                    return;
                };
                let first = if multiple { 0 } else { delivery_tag };
                for (_, Outgoing { number, .. }) in self
                    .unconfirmed
                    .extract_if(first..=delivery_tag, |_, _| true)
                {
                    ledger.confirm(recorder, &self.spec.client, number);
                }
            }
            ConnectionEvent::Frame(receipt) => {
                let tag = receipt.text("receipt-id").and_then(|id| id.parse().ok());
                if let Some(message) = tag.and_then(|tag| self.unconfirmed.remove(&tag)) {
                    ledger.confirm(recorder, &self.spec.client, message.number);
                }
            }
            ConnectionEvent::Refused(_) => self.is_open = false,
            ConnectionEvent::Closed => {
                self.is_open = false;
                // The publisher may have sent messages between the server's end and now.
                if let Some(end) = server_end {
                    ledger.cut_off(recorder, Some(&self.spec.client), end);
                }
            }
        }
    }

    pub(crate) fn act(
        &mut self,
        recorder: &mut Recorder,
        ledger: &mut Ledger,
        connection: &mut Connection,
        status: &mut Status,
    ) {
        if self.is_open
            && status.has_more()
            && self
                .last_published_at
                .is_none_or(|at| at + status.pace_ms <= recorder.now)
        {
            self.last_published_at = Some(recorder.now);
            self.send(None, Content::Plain, status.changed);
        }

        while self.is_open
            && let Some(Draft {
                key,
                content,
                cause,
            }) = self.drafts.pop_front()
        {
            let keys = &self.spec.keys;
            let index = status.done as usize;
            let key = key
                .or_else(|| keys.get(index % keys.len().max(1)).cloned())
                .unwrap_or_else(|| Name::of(""));
            let number = ledger.publish(recorder, &self.spec, index, key.clone(), cause);
            let body = ledger.body_of(number);
            let is_poison = content == Content::Poison;
            status.done += 1;
            self.publish(
                connection,
                Outgoing {
                    number,
                    index,
                    key,
                    body,
                    is_poison,
                },
            );
        }

        if status.state == Process::Stopping && self.is_idle() {
            status.state = Process::Stopped;
        }
    }

    fn publish(&mut self, connection: &mut Connection, outgoing: Outgoing) {
        let PublisherSpec {
            exchange,
            confirms,
            persistent,
            jms,
            ..
        } = &*self.spec;
        self.last_tag += 1;
        if let Some(sender) = jms {
            connection
                .write(|client| client.send(sender, &outgoing, confirms.then_some(self.last_tag)));
        } else {
            let mut message = methods::message(
                exchange.as_deref().unwrap_or(""),
                &outgoing.key,
                outgoing.body.clone(),
            );
            message.properties.delivery_mode = Some(if *persistent { 2 } else { 1 });
            message.properties.kind = outgoing.is_poison.then(|| POISON.into());
            connection.publish(&message);
        }
        if *confirms {
            self.unconfirmed.insert(self.last_tag, outgoing);
        }
    }
}
