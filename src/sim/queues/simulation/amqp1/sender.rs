//! A client that publishes within its credit, either to its link's address or to an address in each
//! message. It aborts some transfers.

use std::collections::BTreeMap;

use tabmq_amqp1::types::{Fields, code};

use super::{Connection, Role, message};
use crate::amqp1::{FIRST_COUNT, Incoming};
use crate::simulation::invariants::QueueChecker;
use crate::simulation::layout::{FANOUT, Kind, one_in, pick};
use crate::simulation::ledger::{self, Number, PublishStatus, Published};
use crate::simulation::link::{Context, Phase};

/// The most messages without an outcome.
const UNSETTLED_MAX: usize = 20;

/// An AMQP 1.0 client with a sending link.
#[derive(Default)]
pub(super) struct Sender {
    body_bytes: u64,
    large_bodies: u64,
    /// The link's number in the run, once it is attached.
    channel: Option<u64>,
    /// `None` for a link without an address.
    target: Option<Target>,
    delivery_count: u32,
    credit: u32,
    unsettled: BTreeMap<u32, Number>,
    /// True when it has published its one message after the last fault, which shows that the server
    /// has recovered.
    has_probed: bool,
}

#[derive(Clone)]
struct Target {
    exchange: &'static str,
    key: String,
    queues: Vec<usize>,
}

impl Target {
    fn draw(Context { rng, checker, .. }: &mut Context<'_>) -> Self {
        let layout = &checker.ledger.layout;
        let (exchange, queues) = match one_in(rng, 3) {
            true => (FANOUT, layout.find(|queue| queue.is_in_fanout)),
            false => (
                "",
                vec![pick(
                    rng,
                    &layout.find(|it| it.is_target() && it.kind != Kind::Transient),
                )],
            ),
        };
        Self {
            exchange,
            key: layout.queues[queues[0]].name.clone(),
            queues,
        }
    }
}

impl Sender {
    pub(super) fn new(body_bytes: u64, large_bodies: u64) -> Self {
        Self {
            body_bytes,
            large_bodies,
            delivery_count: FIRST_COUNT,
            ..Self::default()
        }
    }

    fn publish(&mut self, channel: u64, connection: &mut Connection, context: &mut Context<'_>) {
        let Target {
            exchange,
            key,
            queues,
        } = self.target.clone().unwrap_or_else(|| Target::draw(context));
        let Context {
            rng,
            checker,
            phase,
            ..
        } = context;

        let is_large = self.large_bodies > 0 && one_in(rng, 15);
        self.large_bodies -= u64::from(is_large);
        let padding = if is_large {
            600_000
        } else {
            pick(rng, &[0, 10, 600, self.body_bytes])
        };
        let number = checker.ledger.next_number();
        let mut message = message::new(number, exchange, &key, padding as usize);
        match rng.below(6) {
            0 => message.properties.delivery_mode = None,
            1..3 => message.properties.priority = Some(pick(rng, &[0, 1, 7])),
            _ => {}
        }

        let [is_settled, is_aborted] =
            [8, 20].map(|times| *phase == Phase::Work && one_in(rng, times));
        let id =
            connection
                .client
                .transfer(&message::payload(number, &message), is_settled, is_aborted);
        self.delivery_count = self.delivery_count.wrapping_add(1);
        self.credit -= 1;
        self.unsettled
            .extend((!is_settled && !is_aborted).then_some((id, number)));

        checker.publish(Published {
            message,
            queues,
            sender: ledger::Sender::Channel(channel),
            server: Some(connection.server),
            at: checker.ledger.now,
            delay_ms: 0,
            transaction: None,
            status: if is_aborted {
                PublishStatus::Uncommitted
            } else {
                PublishStatus::Unknown
            },
        });
    }
}

impl Role for Sender {
    fn is_active(&self, phase: Phase) -> bool {
        matches!(phase, Phase::Work | Phase::Recover)
    }

    fn hear(&mut self, _: &mut Connection, incoming: &Incoming, context: &mut Context<'_>) -> bool {
        let Incoming::Frame(fields) = incoming else {
            return false;
        };
        let number = |index| fields.number(index).expect("a field is a number");
        match fields.code {
            code::ATTACH => {}
            code::FLOW => {
                if let (Some(count), Some(credit)) = (number(5), number(6)) {
                    self.credit = credit.saturating_sub(self.delivery_count.wrapping_sub(count));
                }
            }
            code::DISPOSITION => {
                let outcome = Fields::of(fields.get(4).clone())
                    .ok()
                    .flatten()
                    .map(|state| state.code);
                let (Some(first), Some(code::ACCEPTED | code::REJECTED)) = (number(1), outcome)
                else {
                    return false;
                };
                for offset in 0..=number(2).unwrap_or(first).wrapping_sub(first) {
                    let settled = self.unsettled.remove(&first.wrapping_add(offset));
                    let settled = settled.expect("an outcome is for an unsettled message");
                    context.checker.reach("AMQP 1.0: an outcome for a sender");
                    context
                        .checker
                        .answer(settled, outcome == Some(code::ACCEPTED));
                }
            }
            _ => return false,
        }
        true
    }

    fn act(&mut self, connection: &mut Connection, context: &mut Context<'_>) -> u64 {
        let Some(channel) = self.channel else {
            *context.next_channel += 1;
            self.channel = Some(*context.next_channel);
            self.target = one_in(context.rng, 2).then(|| Target::draw(context));
            let address = self
                .target
                .as_ref()
                .map(|it| message::address(it.exchange, &it.key));
            connection.client.attach_sender(address.as_deref());
            return 20;
        };

        for _ in 0..pick(context.rng, &[1, 1, 2, 6]) {
            if self.credit > 0 && self.unsettled.len() < UNSETTLED_MAX && !self.has_probed {
                self.has_probed = context.phase != Phase::Work;
                self.publish(channel, connection, context);
            }
        }

        let pause_max_ms = if one_in(context.rng, 3) { 10 } else { 900 };
        1 + context.rng.below(pause_max_ms)
    }

    fn end(&mut self, _: &mut QueueChecker) {
        *self = Self::new(self.body_bytes, self.large_bodies);
    }

    fn waits_for(&self, phase: Phase) -> Option<&'static str> {
        let is_done = self.has_probed && self.unsettled.is_empty();
        (phase == Phase::Recover && !is_done).then_some("a sender waits for credit or an outcome")
    }
}
