//! Publisher confirms, RabbitMQ's extension of AMQP 0-9-1. A publish's ticket is its sequence
//! number on the channel, which the confirm carries as its delivery tag.

use std::collections::BTreeSet;

use crate::method::Method;
use crate::outbox::{Outbox, Position};

/// The publishes of a channel that wait for their confirm.
#[derive(Debug, Clone, Default)]
pub struct Confirms {
    last_ticket: u64,
    waiting: BTreeSet<u64>,
    /// The last basic.ack, if it may still grow into one for more publishes.
    open_ack: Option<Position>,
}

impl Confirms {
    /// The number of the next publish, from 1.
    pub(crate) fn next_ticket(&self) -> u64 {
        self.last_ticket + 1
    }

    /// Notes that the queues have taken the publish with `next_ticket`, and owe its confirm.
    pub(crate) fn expect(&mut self) {
        self.last_ticket += 1;
        self.waiting.insert(self.last_ticket);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Takes a confirm that the client gets no frame for.
    pub(crate) fn forget(&mut self, ticket: u64) {
        self.waiting.remove(&ticket);
    }

    /// Stops extending the last basic.ack, because later acks must follow the frames written since.
    pub(crate) fn end_ack(&mut self) {
        self.open_ack = None;
    }

    /// Writes basic.ack or basic.nack. Acks in order become one frame with `multiple`.
    pub(crate) fn answer(
        &mut self,
        channel: u16,
        ticket: u64,
        accepted: bool,
        outbox: &mut Outbox,
    ) {
        let is_oldest = self.waiting.first() == Some(&ticket);
        if !self.waiting.remove(&ticket) {
            return;
        }

        if !accepted {
            outbox.method(
                channel,
                &Method::BasicNack {
                    delivery_tag: ticket,
                    multiple: false,
                    requeue: true,
                },
            );
            self.end_ack();
        } else if !is_oldest {
            outbox.ack(channel, ticket);
            self.end_ack();
        } else if !self
            .open_ack
            .is_some_and(|position| outbox.extend_ack(position, ticket))
        {
            self.open_ack = Some(outbox.ack(channel, ticket));
        }
    }
}
