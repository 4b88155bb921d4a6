//! The invariants of queues. Each has a file, and `QueueChecker` applies them to what clients send
//! and receive.

mod acks_are_final;
mod confirmed_kept;
mod connections_stay;
pub(super) mod content_intact;
pub(super) mod credit_holds;
mod deaths_have_reasons;
pub(super) mod definitions_kept;
mod fenced_confirms_nothing;
pub(super) mod journal_matches_memory;
pub(super) mod length_limit;
mod one_holder;
mod order_holds;
mod prefetch_holds;
pub(super) mod progress;
mod redelivery_marked;
mod streams_agree;

use std::collections::BTreeMap;
use std::fmt;

use tabmq_base::time::Instant;
use tabmq_queues::{Message, Outcome};
use tabmq_sim::invariants::{Checked, Violation};

use super::layout::{Kind, Layout};
use super::ledger::{Entry, Ledger, Number, PublishStatus, Published, Reader, Seen};
use crate::ServerId;
use order_holds::OrderHolds;
use streams_agree::StreamsAgree;

/// Checks what clients send and receive against the invariants, and records it in the ledger.
#[derive(Debug, Clone)]
pub(super) struct QueueChecker {
    pub(super) ledger: Ledger,
    /// The first one.
    pub(super) violation: Option<Violation>,
    /// How often the run has reached each situation of interest.
    pub(super) reached: BTreeMap<&'static str, u64>,
    /// For the trace; `None` if there is none.
    pub(super) trace: Option<Vec<(Instant, String)>>,
    order: OrderHolds,
    streams: StreamsAgree,
}

impl QueueChecker {
    pub(super) fn new(now: Instant, layout: Layout, is_traced: bool) -> Self {
        Self {
            ledger: Ledger::new(now, layout),
            violation: None,
            reached: BTreeMap::new(),
            trace: is_traced.then(Vec::new),
            order: OrderHolds::default(),
            streams: StreamsAgree::default(),
        }
    }

    pub(super) fn log(&mut self, text: fmt::Arguments<'_>) {
        if let Some(trace) = &mut self.trace {
            trace.push((self.ledger.now, text.to_string()));
        }
    }

    pub(super) fn reach(&mut self, what: &'static str) {
        *self.reached.entry(what).or_default() += 1;
    }

    pub(super) fn note(&mut self, checked: Checked) {
        self.violation = self.violation.take().or(checked.err());
    }

    pub(super) fn publish(&mut self, published: Published) -> Number {
        let number = self.ledger.next_number();
        let Published {
            message, sender, ..
        } = &published;
        let key = String::from_utf8_lossy(&message.routing_key);
        let properties = &message.properties;
        self.log(format_args!(
            "{sender:?} publishes {number} to '{}' {key}: {} bytes, mode {:?}, priority {:?}, delay {}",
            message.exchange,
            message.body.len(),
            properties.delivery_mode,
            properties.priority,
            published.delay_ms,
        ));
        self.ledger.published.push(published);
        number
    }

    /// A publisher has got a confirm or a nack.
    pub(super) fn answer(&mut self, number: Number, is_accepted: bool) {
        let what = if is_accepted { "confirmed" } else { "refused" };
        self.log(format_args!("{number} is {what}"));
        self.reach(what);
        let status = if is_accepted {
            PublishStatus::Confirmed(self.ledger.now)
        } else {
            PublishStatus::Refused
        };
        self.ledger.published[number.0].status = status;
        self.note(match is_accepted {
            true => fenced_confirms_nothing::confirmed(&self.ledger, number),
            false => deaths_have_reasons::refused(&self.ledger, number),
        });
    }

    /// A reader has got a message, which it holds from now on.
    pub(super) fn deliver(
        &mut self,
        reader: &mut Reader,
        tag: u64,
        redelivered: bool,
        message: &Message,
    ) {
        let number = match content_intact::number_of(&self.ledger, message) {
            Ok(number) => number,
            Err(violation) => return self.note(Err(violation)),
        };
        let checked = self.check_delivery(reader, number, redelivered, message);
        self.note(checked);
        let is_stream = self.ledger.layout.queues[reader.queue].kind == Kind::Stream;
        let entry = self.ledger.entry_mut(reader.queue, number);
        entry.is_acked |= is_stream;
        let is_after_restart = entry
            .delivered_by
            .first()
            .is_some_and(|first| *first < reader.server);
        entry.delivered_by.insert(reader.server);
        if reader.no_ack {
            entry.is_acked = true;
            entry.removed_by.insert(reader.server);
        } else if !reader.is_closing {
            entry.holders.insert(reader.server, reader.channel);
            reader.held.insert(tag, number);
        }
        let situations = [
            ("delivered", true),
            ("redelivered", redelivered),
            ("delivered again by a later server", is_after_restart),
            (
                "delivered after a delay",
                self.ledger.published[number.0].delay_ms > 0,
            ),
            (
                "delivered after a sleep",
                self.ledger.published[number.0].delay_ms > 60_000,
            ),
            (
                "delivered with a large body",
                message.body.len() > 512 << 10,
            ),
            ("delivered from a stream", is_stream),
            (
                "delivered from a Kafka topic",
                self.ledger.layout.queues[reader.queue].has_source,
            ),
            ("delivered without an ack", reader.no_ack),
        ];
        situations
            .into_iter()
            .filter(|(_, is_so)| *is_so)
            .for_each(|(what, _)| self.reach(what));
    }

    fn check_delivery(
        &mut self,
        reader: &Reader,
        number: Number,
        redelivered: bool,
        message: &Message,
    ) -> Checked {
        let ledger = &self.ledger;
        let new = Entry::default();
        let published = &ledger.published[number.0];
        let queue = &ledger.layout.queues[reader.queue];
        let entry = ledger.entry(reader.queue, number).unwrap_or(&new);
        let seen = Seen {
            reader,
            number,
            message,
            redelivered,
            published,
            queue,
            entry,
        };
        if let Some(trace) = &mut self.trace {
            trace.push((
                ledger.now,
                format!("{seen}{}", if redelivered { ", redelivered" } else { "" }),
            ));
        }
        content_intact::delivered(ledger, &seen)?;
        prefetch_holds::delivered(&seen)?;
        self.order.delivered(ledger, &seen)?;
        if queue.kind == Kind::Stream {
            return self.streams.delivered(&seen);
        }
        one_holder::delivered(&seen)?;
        acks_are_final::delivered(ledger, &seen)?;
        redelivery_marked::delivered(&seen)?;
        if let Some(death) = deaths_have_reasons::delivered(ledger, &seen)? {
            self.reach(death);
        }
        Ok(())
    }

    /// A reader sends an ack, a nack or a reject for a message that it held.
    pub(super) fn settle(&mut self, reader: &Reader, number: Number, outcome: Outcome) {
        self.log(format_args!(
            "channel {} settles {number}: {outcome:?}",
            reader.channel
        ));
        let entry = self.ledger.entry_mut(reader.queue, number);
        entry.holders.remove(&reader.server);
        entry.is_acked |= outcome == Outcome::Ack;
        entry.is_rejected |= outcome == Outcome::Reject;
        self.order.settled(reader, number);
    }

    /// A reply shows that the server has handled these settlements; the reply to a commit, that it
    /// has stored them.
    pub(super) fn handled(
        &mut self,
        reader: &Reader,
        settled: &[(Number, Outcome)],
        is_stored: bool,
    ) {
        let verb = if is_stored { "stored" } else { "handled" };
        self.log(format_args!(
            "the settlements of channel {} are {verb}",
            reader.channel
        ));
        for &(number, outcome) in settled {
            if outcome == Outcome::Requeue {
                self.order.requeued(reader, number);
                continue;
            }
            let entry = self.ledger.entry_mut(reader.queue, number);
            entry.removed_by.insert(reader.server);
            if is_stored {
                entry.stored_by.get_or_insert(reader.server);
                self.reach("ack stored");
                self.note(acks_are_final::stored(&self.ledger, reader, number));
            }
        }
    }

    /// A reader gives up all that it holds.
    pub(super) fn release(&mut self, reader: &mut Reader) {
        self.log(format_args!("channel {} closes", reader.channel));
        reader.is_closing = true;
        for number in std::mem::take(&mut reader.held).into_values() {
            self.ledger
                .entry_mut(reader.queue, number)
                .holders
                .remove(&reader.server);
        }
    }

    /// A server has closed a channel or a connection that was open.
    pub(super) fn closed(&mut self, server: ServerId, why: &dyn fmt::Debug) {
        self.note(connections_stay::closed(&self.ledger, server, why));
    }

    /// The first offset of the stream that no reader has seen.
    pub(super) fn stream_end(&self) -> i64 {
        self.streams.end()
    }

    /// Checks a run whose queues are empty. `server` is the one that runs.
    pub(super) fn at_the_end(&self, server: ServerId) -> Checked {
        confirmed_kept::at_the_end(&self.ledger, server)
    }
}
