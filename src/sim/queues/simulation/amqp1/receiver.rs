//! A client that reads one queue. It raises, lowers and drains its credit, lets its session's
//! window close, settles with each outcome in any order, and detaches.

use std::collections::BTreeMap;

use bytes::Bytes;
use tabmq_amqp1::sections::Sections;
use tabmq_amqp1::types::{Fields, Value, code};
use tabmq_base::rng::Rng;
use tabmq_queues::Outcome;

use super::{Connection, Role, message};
use crate::amqp1::Incoming;
use crate::simulation::invariants::{QueueChecker, content_intact, credit_holds::Credit};
use crate::simulation::layout::{Kind, one_in, pick};
use crate::simulation::ledger::{Number, Reader};
use crate::simulation::link::{Context, Phase, SILENCE_MAX};

/// An AMQP 1.0 client with a receiving link.
#[derive(Default)]
pub(super) struct Receiver {
    queue: usize,
    reader: Option<Reader>,
    credit: Credit,
    /// While it waits for the link's flow, whether that answers a drain.
    awaited: Option<bool>,
    /// What the link has accepted or rejected.
    removed: Vec<(Number, Outcome)>,
    /// While it waits for the session's flow, how many of those that shows to be handled.
    echoed: Option<usize>,
}

impl Receiver {
    pub(super) fn new(queue: usize) -> Self {
        Self {
            queue,
            ..Self::default()
        }
    }

    fn attach(&mut self, connection: &mut Connection, context: &mut Context<'_>) {
        let Context {
            rng,
            checker,
            host,
            phase,
            next_channel,
        } = context;
        let queue = &checker.ledger.layout.queues[self.queue];
        let no_ack = *phase == Phase::Work && queue.allows_no_ack && one_in(rng, 2);
        let offset = if one_in(rng, 4) {
            Value::string("first")
        } else {
            Value::Ulong(checker.stream_end() as u64)
        };
        let filter =
            (queue.kind == Kind::Stream).then_some(("rabbitmq:stream-offset-spec", offset));
        connection.client.attach_receiver(
            &message::address("", &queue.name),
            no_ack,
            filter.as_slice(),
        );
        **next_channel += 1;
        self.reader = Some(Reader {
            channel: **next_channel,
            server: connection.server,
            queue: self.queue,
            opened_at: checker.ledger.now,
            prefetch: 0,
            no_ack,
            is_alone: queue.has_one_reader(host, connection.server),
            is_closing: false,
            held: BTreeMap::new(),
        });
    }

    fn take(&mut self, id: u32, payload: &Bytes, checker: &mut QueueChecker) {
        let reader = self.reader.as_mut().expect("a message comes on a link");
        let sections = Sections::read(payload.clone()).expect("a message is valid");
        let (message, redelivered) = message::read(&sections);
        checker.note(self.credit.delivered(reader));
        checker.deliver(reader, id.into(), redelivered, &message);
        if let Some(number) = Number::read(&message.body)
            && let Some(published) = checker.ledger.published.get(number.0)
            && let Some(bare) = message::bare(number, &published.message)
        {
            checker.reach("AMQP 1.0: delivered byte for byte");
            checker.note(content_intact::bare(
                number,
                &bare,
                &payload[sections.bare..],
            ));
        }
    }

    fn flow(&mut self, flow: &Fields, checker: &mut QueueChecker) {
        let Some(reader) = &self.reader else { return };
        let (Ok(Some(count)), Ok(is_drain)) = (flow.number(5), flow.flag(8)) else {
            return checker.handled(
                reader,
                &self.removed[..self.echoed.take().unwrap_or(0)],
                false,
            );
        };
        if self
            .awaited
            .take_if(|awaited| *awaited == is_drain)
            .is_some()
        {
            checker.reach(if is_drain {
                "AMQP 1.0: drained"
            } else {
                "AMQP 1.0: credit echoed"
            });
            checker.note(self.credit.answered(reader, count, is_drain));
        } else {
            // It answers a drain that a later flow has replaced.
            self.credit.count = count;
        }
    }

    fn set_credit(&mut self, connection: &mut Connection, context: &mut Context<'_>) {
        let Context {
            rng,
            phase,
            checker,
            ..
        } = context;
        let (credit, drain, echo) = match (*phase, self.awaited) {
            (Phase::Work, None) => {
                let drain = one_in(rng, 3);
                (
                    pick(rng, &[0, 0, 1, 2, 5, 50]),
                    drain,
                    !drain && one_in(rng, 2),
                )
            }
            (Phase::Work, Some(true)) if one_in(rng, 3) => (rng.below(4) as u32, false, true),
            (Phase::Drain, None) => (50, false, false),
            _ => return,
        };
        if let Some(reader) = &self.reader {
            let channel = reader.channel;
            let count = self.credit.count;
            checker.log(format_args!(
                "channel {channel} allows {credit} after {count}, drain {drain}, echo {echo}"
            ));
        }
        self.credit.set(credit);
        self.awaited = (drain || echo).then_some(drain);
        connection
            .client
            .flow(Some((self.credit.count, credit)), drain, echo);
    }

    fn settle(&mut self, connection: &mut Connection, context: &mut Context<'_>) {
        let Context {
            rng,
            checker,
            phase,
            ..
        } = context;
        let Some(reader) = self
            .reader
            .as_mut()
            .filter(|reader| !reader.held.is_empty())
        else {
            return;
        };
        let ids = Vec::from_iter(reader.held.keys().copied());
        let (first, last) = match (*phase, pick(rng, &ids)) {
            (Phase::Drain, _) => (ids[0], ids[ids.len() - 1]),
            (_, id) => (if one_in(rng, 2) { ids[0] } else { id }, id),
        };
        let only_accepts =
            *phase == Phase::Drain || checker.ledger.layout.queues[self.queue].kind == Kind::Stream;
        let (state, outcome) = draw_outcome(rng, only_accepts);
        connection.client.settle(first as u32, last as u32, state);
        for (_, number) in Vec::from_iter(reader.held.extract_if(first..=last, |_, _| true)) {
            checker.settle(reader, number, outcome);
            self.removed
                .extend((outcome != Outcome::Requeue).then_some((number, outcome)));
        }
        if self.echoed.is_none() && one_in(rng, 2) {
            self.echoed = Some(self.removed.len());
            connection.client.flow(None, false, true);
        }
    }
}

fn draw_outcome(rng: &mut Rng, only_accepts: bool) -> (Value, Outcome) {
    let plain = |code, outcome| (Value::composite(code, Vec::new()), outcome);
    match rng.below(10) {
        _ if only_accepts => plain(code::ACCEPTED, Outcome::Ack),
        0 => plain(code::RELEASED, Outcome::Requeue),
        1 => plain(code::REJECTED, Outcome::Reject),
        2 | 3 => {
            let has_failed = one_in(rng, 2);
            let is_undeliverable = one_in(rng, 3);
            let annotations = Value::Map(vec![(Value::symbol("x-opt-why"), Value::string("busy"))]);
            let fields = vec![
                Value::Bool(has_failed),
                Value::Bool(is_undeliverable),
                annotations,
            ];
            let outcome = if is_undeliverable {
                Outcome::Reject
            } else {
                Outcome::Requeue
            };
            (Value::composite(code::MODIFIED, fields), outcome)
        }
        _ => plain(code::ACCEPTED, Outcome::Ack),
    }
}

impl Role for Receiver {
    fn is_active(&self, phase: Phase) -> bool {
        matches!(phase, Phase::Work | Phase::Recover | Phase::Drain)
    }

    fn hear(
        &mut self,
        connection: &mut Connection,
        incoming: &Incoming,
        context: &mut Context<'_>,
    ) -> bool {
        let Context { checker, rng, .. } = context;
        match (incoming, &self.reader) {
            (Incoming::Message(id, payload), _) => {
                self.take(*id, payload, checker);
                if connection.client.is_window_closed() && one_in(rng, 2) {
                    connection.client.flow(None, false, false);
                }
            }
            (Incoming::Frame(fields), _) if fields.code == code::FLOW => self.flow(fields, checker),
            (Incoming::Frame(fields), Some(reader))
                if fields.code == code::DETACH && reader.is_closing =>
            {
                // Without an error, it says that the link's outcomes are committed.
                if *fields.get(2) == Value::Null
                    && checker.ledger.layout.queues[self.queue].kind != Kind::Stream
                {
                    checker.reach("AMQP 1.0: detached");
                    checker.handled(reader, &self.removed, true);
                }
                self.end(checker);
            }
            (Incoming::Frame(fields), _) => return fields.code == code::ATTACH,
        }
        true
    }

    fn act(&mut self, connection: &mut Connection, context: &mut Context<'_>) -> u64 {
        if connection.client.is_window_closed() {
            context.checker.reach("AMQP 1.0: a session's window closed");
            connection.client.flow(None, false, false);
        }
        match &mut self.reader {
            None => self.attach(connection, context),
            Some(reader) if reader.is_closing => {}
            Some(reader) if context.phase == Phase::Work && one_in(context.rng, 30) => {
                context.checker.release(reader);
                connection.client.detach();
            }
            Some(_) => {
                self.settle(connection, context);
                self.set_credit(connection, context);
            }
        }
        let is_quick = context.phase != Phase::Work || one_in(context.rng, 2);
        1 + context.rng.below(if is_quick { 20 } else { 400 })
    }

    fn end(&mut self, checker: &mut QueueChecker) {
        if let Some(mut reader) = std::mem::replace(self, Self::new(self.queue)).reader {
            checker.release(&mut reader);
            if reader.no_ack {
                checker
                    .ledger
                    .spilled_at
                    .insert(self.queue, checker.ledger.now + SILENCE_MAX);
            }
        }
    }

    fn waits_for(&self, phase: Phase) -> Option<&'static str> {
        let reader = self.reader.as_ref();
        if self.awaited.is_some() || self.echoed.is_some() || reader.is_some_and(|it| it.is_closing)
        {
            return Some("a receiver waits for a flow or a detach");
        }
        (phase == Phase::Drain && reader.is_none_or(|it| !it.held.is_empty()))
            .then_some("a receiver is not idle")
    }
}
