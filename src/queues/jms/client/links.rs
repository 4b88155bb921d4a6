//! The additions for AMQP 1.0 clients: consumers that are limited by link credit instead of a
//! prefetch, and messages that return to their queue.
//!
//! A consumer's credit in the queues is the client's credit, minus the deliveries that are on their
//! way here and those in `Credit::kept`.

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_base::time::Instant;
use tabmq_queues::jms::{self, Address, AddressKind};
use tabmq_queues::{Delivery, Message, Outcome, Queues, SessionId, Value};

use super::destinations::durable_queue;
use super::{Client, ConsumerNumber, Context, Dispatch, Subscription};
use crate::Error;

/// Gives the bytes of a dispatch, from its message in the queues and the date.
pub type Encode = fn(&Dispatch, &Message, Instant) -> Bytes;

/// The link credit of an AMQP 1.0 consumer.
#[derive(Debug, Clone, Default)]
pub(super) struct Credit {
    pub left: u32,
    /// Deliveries that were on their way when the credit shrank.
    kept: VecDeque<Delivery>,
}

impl Credit {
    /// True if the queues have deliveries that have not come here yet.
    pub(crate) fn awaits_deliveries(&self, session: SessionId, queues: &Queues) -> bool {
        i64::from(self.left) - self.kept.len() as i64 > queues.credit(session)
    }

    /// Uses one credit for a delivery. Deliveries without credit are kept, and then returned
    /// together to keep their order. A browser's deliveries can't be returned, and wait for credit.
    pub(crate) fn admit(
        &mut self,
        session: SessionId,
        delivery: Delivery,
        queues: &mut Queues,
    ) -> Option<Delivery> {
        if self.left > 0 {
            self.left -= 1;
            return Some(delivery);
        }

        let can_return = delivery.id.is_some();
        self.kept.push_back(delivery);
        if can_return && !self.awaits_deliveries(session, queues) {
            let count = self.kept.len() as i64;
            queues.give_back(
                session,
                &Vec::from_iter(self.kept.drain(..).filter_map(|it| it.id)),
                false,
            );
            queues.add_credit(session, count);
        }
        None
    }
}

impl Client {
    /// Call it before `subscribe`. From then on, a dispatch has the result of `encode` as its body,
    /// and `Wire::read` follows each event and each change of `Link::is_blocked`.
    pub fn use_links(&mut self, encode: Encode) {
        self.encode = Some(encode);
    }

    /// Sets whether a producer waits for credit that is withheld because publishers are blocked.
    /// `Connection::is_held_up` reads this.
    pub fn set_starved(&mut self, is_starved: bool) {
        self.is_starved = is_starved;
    }

    /// Sets how many more messages a consumer without a prefetch may get. With `drains`,
    /// `Event::Nothing` ends the credit once no message is left.
    pub fn set_credit(
        &mut self,
        number: ConsumerNumber,
        left: u32,
        drains: bool,
        context: &mut Context,
    ) {
        let session = self.session(number);
        let Some(consumer) = self.consumers.get_mut(&number).filter(|it| !it.has_ended) else {
            return;
        };

        let credit = consumer.credit.get_or_insert_default();
        let more = i64::from(left) - i64::from(std::mem::replace(&mut credit.left, left));
        let due = Vec::from_iter(credit.kept.drain(..credit.kept.len().min(left as usize)));
        let pull = drains.then_some(context.now);
        std::mem::replace(&mut consumer.pull, pull).map(|at| self.pulls.remove(&(at, number)));
        self.pulls.extend(pull.map(|at| (at, number)));

        context.queues.add_credit(session, more);
        for delivery in due {
            self.deliver(number, delivery, context);
        }
        self.end_pulls(context);
    }

    /// Returns messages to their queue. Only with `has_failed` do they count as delivered.
    pub fn release(
        &mut self,
        number: ConsumerNumber,
        sequences: &[u64],
        has_failed: bool,
        context: &mut Context,
    ) {
        let session = self.session(number);
        let Some(consumer) = self.consumers.get_mut(&number) else {
            return;
        };
        let deliveries = Vec::from_iter(
            sequences
                .iter()
                .filter_map(|at| consumer.unacked.remove(at)?.delivery),
        );
        match has_failed {
            true => context
                .queues
                .settle(session, &deliveries, Outcome::Requeue),
            false => context.queues.give_back(session, &deliveries, true),
        }
    }

    /// Commits or rolls back. After a rollback, its messages return to their queues as failed.
    pub fn discharge(
        &mut self,
        name: &[u8],
        commits: bool,
        context: &mut Context,
    ) -> Result<(), Error> {
        let settlements = self.transaction(name)?.settlements.clone();
        let result = if commits {
            self.commit(name, context)
        } else {
            self.rollback(name, context)
        };
        if !commits || result.is_err() {
            // Release the oldest first, because a consumer with credit gets each one again at once.
            let settled = settlements
                .iter()
                .flat_map(|it| it.messages.iter().map(|(at, _)| (*at, it.consumer)));
            for (sequence, number) in tabmq_base::sorted::SortedMap::from_iter(settled) {
                self.release(number, &[sequence], true, context);
            }
        }
        result
    }

    /// Ends a consumer, and releases its messages. The answer waits for its acks.
    pub fn detach(&mut self, number: ConsumerNumber, has_failed: bool, context: &mut Context) {
        self.unsubscribe(&[number], if has_failed { u64::MAX } else { 0 }, context);
        self.answers.defer_until_written();
    }

    /// What this client has asked for in the durable subscription of this name.
    pub fn subscription(&self, name: &str, queues: &Queues) -> Option<Subscription> {
        let queue = queues.queue(
            queues.jms_vhost(),
            &durable_queue(self.client_id.as_ref()?, name),
        )?;
        let text = |name| queue.spec.arguments.get(name).and_then(Value::as_str);
        Some(Subscription {
            from: Address::parse_list(text(jms::TOPICS)?, AddressKind::Topic),
            selector: text(jms::SELECTOR).unwrap_or_default().to_owned(),
            no_local: text(jms::NO_LOCAL).is_some(),
            durable: Some(name.to_owned()),
            ..Subscription::default()
        })
    }
}
