//! A client that publishes: with confirms, without, or in transactions.

use std::collections::BTreeMap;

use tabmq_amqp::method::Method;
use tabmq_queues::{Message, Properties, Table, Value};

use super::invariants::QueueChecker;
use super::layout::{DELAYED, FANOUT, Kind, Queue, one_in, pick};
use super::ledger::{Number, PublishStatus, Published, Sender};
use super::link::{Context, Link, Phase, Role};
use crate::{CHANNEL, Received, methods};

/// The most publishes without a confirm.
const UNCONFIRMED_MAX: usize = 20;

/// How a publisher learns that its messages are stored, if at all.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Confirms,
    Plain,
    Transactions,
}

/// An AMQP 0-9-1 client that publishes numbered messages.
pub(super) struct Publisher {
    mode: Mode,
    pause_max_ms: u64,
    body_bytes: u64,
    large_bodies: u64,
    /// The unconfirmed messages, by their sequence numbers on the channel.
    unconfirmed: BTreeMap<u64, Number>,
    sent: u64,
    /// The messages whose commit was sent.
    committing: Vec<Number>,
    /// True when it has published its one message after the last fault, which shows that the server
    /// has recovered.
    has_probed: bool,
}

impl Publisher {
    pub(super) fn new(mode: Mode, pause_max_ms: u64, body_bytes: u64, large_bodies: u64) -> Self {
        let unconfirmed = BTreeMap::new();
        let committing = Vec::new();
        Self {
            mode,
            pause_max_ms,
            body_bytes,
            large_bodies,
            unconfirmed,
            sent: 0,
            committing,
            has_probed: false,
        }
    }

    fn publish(
        &mut self,
        link: &mut Link,
        context: &mut Context<'_>,
        transaction: Option<Number>,
    ) -> Number {
        let Context { rng, checker, .. } = context;
        let layout = &checker.ledger.layout;
        let number = checker.ledger.next_number();
        let delay_ms = if one_in(rng, 10) {
            checker.ledger.stretched(1 + rng.below(1200))
        } else {
            0
        };

        // Avoid queues that may refuse a transacted or delayed message: a refusal would end a
        // transaction with an error, and after a delay no client would learn of it.
        let is_suitable = |queue: &Queue| {
            queue.is_target()
                && !(queue.may_refuse() && (transaction.is_some() || delay_ms > 0))
                && !(queue.kind == Kind::Transient && delay_ms > 0)
        };
        let fanout = layout.find(|queue| queue.is_in_fanout);
        let (exchange, queues) = match delay_ms {
            0 if one_in(rng, 3) && fanout.iter().all(|at| is_suitable(&layout.queues[*at])) => {
                (FANOUT, fanout)
            }
            _ => (
                if delay_ms > 0 { DELAYED } else { "" },
                vec![pick(rng, &layout.find(is_suitable))],
            ),
        };

        let mut headers = Table::from_iter([("number", Value::I32(number.0 as i32))]);
        if delay_ms > 0 {
            headers.set("x-delay", Value::I64(delay_ms as i64));
        }
        let may_expire = exchange != FANOUT && layout.queues[queues[0]].ttl_ms.is_some();
        let properties = Properties {
            headers: Some(headers),
            // A delayed message is always persistent. The delayed exchange stores every message, so
            // it could release a transient one twice.
            delivery_mode: Some(if delay_ms == 0 && one_in(rng, 6) {
                1
            } else {
                2
            }),
            priority: one_in(rng, 2).then(|| pick(rng, &[0, 1, 7])),
            expiration: (may_expire && one_in(rng, 3))
                .then(|| (1 + rng.below(500)).to_string().into()),
            ..Properties::default()
        };

        let is_large = self.large_bodies > 0 && one_in(rng, 15);
        self.large_bodies -= u64::from(is_large);
        let padding = if is_large {
            520_000 + rng.below(700_000)
        } else {
            pick(rng, &[0, 10, 10, 60, self.body_bytes])
        };
        let routed = methods::message(
            exchange,
            &layout.queues[queues[0]].name,
            number.body(padding as usize),
        );
        let message = Message {
            properties,
            ..routed
        };

        link.client.publish(CHANNEL, &message, false);
        checker.publish(Published {
            message,
            queues,
            sender: Sender::Channel(link.channel),
            server: Some(link.server),
            at: checker.ledger.now,
            delay_ms,
            transaction,
            status: if transaction.is_some() {
                PublishStatus::Uncommitted
            } else {
                PublishStatus::Unknown
            },
        })
    }
}

impl Role for Publisher {
    fn is_active(&self, phase: Phase) -> bool {
        matches!(phase, Phase::Work | Phase::Recover)
    }

    fn begin(&mut self, link: &mut Link, _: &mut Context<'_>) {
        match self.mode {
            Mode::Confirms => link.call(&methods::confirm_select()),
            Mode::Transactions => link.call(&Method::TxSelect),
            Mode::Plain => {}
        }
    }

    fn hear(&mut self, _: &mut Link, received: Received, context: &mut Context<'_>) {
        match received.method {
            Method::BasicAck {
                delivery_tag,
                multiple,
            }
            | Method::BasicNack {
                delivery_tag,
                multiple,
                ..
            } => {
                assert!(
                    self.unconfirmed.contains_key(&delivery_tag),
                    "a second confirm of publish {delivery_tag}"
                );
                let first = if multiple { 0 } else { delivery_tag };
                for (_, number) in self
                    .unconfirmed
                    .extract_if(first..=delivery_tag, |_, _| true)
                {
                    context
                        .checker
                        .answer(number, matches!(received.method, Method::BasicAck { .. }));
                }
            }
            Method::TxCommitOk => {
                context.checker.reach("transaction committed");
                self.committing
                    .drain(..)
                    .for_each(|number| context.checker.answer(number, true));
            }
            Method::ConnectionBlocked { .. } => context.checker.reach("publisher blocked"),
            _ => {}
        }
    }

    fn act(&mut self, link: &mut Link, context: &mut Context<'_>) -> u64 {
        let is_working = context.phase == Phase::Work;
        if self.unconfirmed.len() >= UNCONFIRMED_MAX || self.has_probed {
            return self.pause_max_ms;
        }

        self.has_probed = !is_working;
        let transaction =
            (self.mode == Mode::Transactions).then(|| context.checker.ledger.next_number());
        let count = if is_working {
            pick(context.rng, &[1, 1, 2, 3, 6])
        } else {
            1
        };
        let numbers: Vec<Number> = (0..count)
            .map(|_| self.publish(link, context, transaction))
            .collect();

        match self.mode {
            Mode::Confirms => {
                self.unconfirmed.extend((self.sent + 1..).zip(numbers));
                self.sent += count;
            }
            Mode::Transactions if one_in(context.rng, 6) => link.call(&Method::TxRollback),
            Mode::Transactions => {
                numbers.iter().for_each(|number| {
                    context.checker.ledger.published[number.0].status = PublishStatus::Unknown
                });
                self.committing = numbers;
                link.call(&Method::TxCommit);
            }
            Mode::Plain => {}
        }

        link.is_crashed = is_working && one_in(context.rng, 40);
        // Some publishes follow each other closely, so that writes are under way at any moment.
        let pause_max_ms = if one_in(context.rng, 3) {
            10
        } else {
            self.pause_max_ms
        };
        1 + context.rng.below(pause_max_ms)
    }

    fn end(&mut self, _: &mut QueueChecker) {
        *self = Self::new(
            self.mode,
            self.pause_max_ms,
            self.body_bytes,
            self.large_bodies,
        );
    }

    fn waits_for(&self, phase: Phase) -> Option<&'static str> {
        let is_done = self.has_probed && self.unconfirmed.is_empty() && self.committing.is_empty();
        (phase == Phase::Recover && !is_done).then_some("a publisher waits for a confirm")
    }
}
