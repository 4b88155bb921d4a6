//! Dead-letters JMS messages that expire or are rejected in a queue with no dead-letter exchange.

use bytes::Bytes;
use tabmq_base::time::Duration;

use crate::calls::publish::Origin;
use crate::entry::{Entry, NEVER, QueueId};
use crate::jms::{Address, AddressKind, DEAD_LETTER_QUEUE, Notice, fields};
use crate::{DeathReason, DeliveryId, DropReason, Message, Outcome, Queues, SessionId, Value};

const CAUSE: &str = "dlqDeliveryFailureCause";
/// The least time between two sweeps of a queue. It grows by a ms for every `SWEPT_PER_MS`
/// messages.
const SWEEP_PAUSE: Duration = Duration::from_secs(1);
const SWEPT_PER_MS: u64 = 32;

impl Queues {
    /// Settles a delivery as dead. `cause` becomes its `dlqDeliveryFailureCause`.
    pub fn reject(
        &mut self,
        session: SessionId,
        delivery: DeliveryId,
        reason: DeathReason,
        cause: Option<&[u8]>,
    ) {
        let held = self.take_delivery(session, delivery);
        if let Some(held) = held.filter(|_| reason == DeathReason::Rejected) {
            self.record_settlement(session, &held, Outcome::Reject);
        }
        if let Some(held) = held
            && let Some(queue) = self.queues.get_mut(&held.queue)
            && let Some(entry) = queue.take_held(held.message)
        {
            if let Some(cause) = cause {
                queue
                    .selection
                    .causes
                    .insert(held.message, Bytes::copy_from_slice(cause));
            }
            self.leave(
                held.queue,
                Entry {
                    is_jms: true,
                    ..entry
                },
                Some(reason),
            );
        }
        self.resume(session);
        self.run();
    }

    /// Expires the JMS messages of a queue, including those that are not at its head.
    pub(in crate::calls) fn sweep(&mut self, id: QueueId) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        let mut expired = Vec::new();
        let mut next = NEVER;
        let date = self.skew.date(self.now);
        for entry in queue.ready.iter().filter(|entry| entry.is_jms) {
            if entry.deadline <= date {
                expired.push(entry)
            } else {
                next = next.min(entry.deadline)
            }
        }

        let pause = SWEEP_PAUSE + Duration::from_millis(queue.ready.len() / SWEPT_PER_MS);
        queue.selection.next_expiry = next;
        queue.selection.rests_until = self.now + pause;
        for entry in &expired {
            queue.ready.remove(entry.level, entry.message);
        }
        for entry in expired {
            self.leave(id, entry, Some(DeathReason::Expired));
        }
    }

    /// Replaces an entry by a message in `DEAD_LETTER_QUEUE`, in one batch, or drops it.
    pub(in crate::calls) fn dead_letter_by_default(
        &mut self,
        id: QueueId,
        entry: &Entry,
        reason: DeathReason,
        old: &Message,
        cause: Option<Bytes>,
    ) {
        let Some(queue) = self.queues.get(&id) else {
            return;
        };
        let source = Address::in_queue(&queue.name, old);
        let jms_id = &old.properties.message_id;
        if reason == DeathReason::Expired {
            self.jms
                .notify(|| Notice::Expired(source.clone(), jms_id.clone()));
        }

        let is_nondurable_subscription = !source.kind.is_queue() && !queue.spec.durable;
        if !old.properties.is_persistent()
            || is_nondurable_subscription
            || &*queue.name == DEAD_LETTER_QUEUE
        {
            return self.discard(id, entry, DropReason::Died(reason));
        }

        self.trace.dead_lettered(queue, entry.message, reason);
        self.jms
            .notify(|| Notice::DeadLettered(source.clone(), jms_id.clone()));
        let letter = dead_letter(old, &source, reason, cause);
        self.open_queue(&Address {
            kind: AddressKind::Queue,
            name: DEAD_LETTER_QUEUE.into(),
        });

        self.store.journal.begin();
        let placed = self.place_at_destination(
            &letter,
            Origin {
                cause: Some(entry.message),
                ..Origin::jms()
            },
        );
        self.replace_entry(id, *entry, Some(reason), placed);
        self.store.journal.end();
    }
}

fn dead_letter(
    old: &Message,
    source: &Address,
    reason: DeathReason,
    cause: Option<Bytes>,
) -> Message {
    let expiration = fields::expiration(old);
    let expiry = || format!("java.lang.Throwable: Message Expired. Expiration:{expiration}").into();
    let cause = cause.or_else(|| (reason == DeathReason::Expired).then(expiry));
    let mut letter = Message {
        exchange: "".into(),
        routing_key: DEAD_LETTER_QUEUE.into(),
        ..old.clone()
    };
    letter.properties.expiration = None;
    let headers = letter.properties.headers.get_or_insert_default();
    headers.remove(fields::EXPIRATION);
    headers.set("originalExpiration", Value::I64(expiration));
    match cause {
        Some(cause) => headers.set(CAUSE, Value::Text(cause)),
        None => drop(headers.remove(CAUSE)),
    }
    headers.set(
        fields::ORIGINAL_DESTINATION,
        Value::text(source.to_string()),
    );
    letter
}
