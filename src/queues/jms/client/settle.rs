//! Acknowledgements and transactions.

use std::ops::RangeInclusive;

use bytes::Bytes;
use tabmq_queues::faults::REFUSAL;
use tabmq_queues::{ConnectionId, DeathReason, Outcome, SessionId, TransactionStep};

use super::consume::Unacked;
use super::send::CheckedSend;
use super::{Client, ConsumerNumber, Context, control};
use crate::limits::{NAME_BYTES_MAX, OBJECTS_MAX, TRANSACTION_STEPS_MAX};
use crate::{Error, Exception};

/// The most bytes of a rejection's cause that a dead letter gets.
const CAUSE_BYTES_MAX: usize = 4096;

/// How a client settles messages.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// They no longer count towards the prefetch, but are not settled.
    Received,
    /// They are done.
    Ack,
    /// They are dead, maybe for a known cause.
    Reject(Option<Bytes>),
    /// The client has found them expired.
    Expired,
}

/// Messages of one consumer, each with its sequence number.
#[derive(Debug, Clone)]
pub(super) struct Settlement {
    pub consumer: ConsumerNumber,
    pub messages: Vec<(u64, Unacked)>,
    verdict: Verdict,
}

/// The sends and acknowledgements that wait for a commit.
#[derive(Debug, Clone, Default)]
pub(super) struct Transaction {
    pub sends: Vec<CheckedSend>,
    pub settlements: Vec<Settlement>,
    pub bytes: usize,
    steps: usize,
    /// Why it can only be rolled back.
    failure: Option<String>,
}

impl Transaction {
    /// Marks the transaction as failed, and passes the error on.
    pub(crate) fn fail(&mut self, error: Error) -> Error {
        self.failure.get_or_insert_with(|| error.text.clone());
        error
    }

    /// Why it can't be committed.
    fn commit_error(&self, connection: ConnectionId, context: &mut Context) -> Option<String> {
        let is_lost = |it: &Settlement| {
            let deliveries = it
                .messages
                .iter()
                .filter_map(|(_, unacked)| unacked.delivery);
            let session = SessionId {
                connection,
                number: it.consumer,
            };
            it.verdict == Verdict::Ack && context.queues.loses_acks(session, deliveries)
        };

        if self.failure.is_some() {
            return self.failure.clone();
        }
        if self.settlements.iter().any(is_lost)
            || self
                .sends
                .iter()
                .any(|it| it.meets_fault(connection, context))
        {
            return Some(REFUSAL.to_owned());
        }

        // Create queues again that were deleted meanwhile, except temporary ones.
        let copies = || self.sends.iter().flat_map(CheckedSend::copies);
        copies().for_each(|(to, _)| drop(context.queues.open_destination(to)));
        if !context.queues.has_room(copies()) {
            return Some(Error::no_room().text);
        }

        let sending = copies().map(|(to, it)| TransactionStep::Send(control(connection), to, it));
        let settling = self.settlements.iter().flat_map(|settlement| {
            let session = SessionId {
                connection,
                number: settlement.consumer,
            };
            let deliveries = settlement.messages.iter().filter_map(|(_, it)| it.delivery);
            deliveries.map(move |id| TransactionStep::Settle(session, id))
        });
        let checked = context.queues.check_transaction(sending.chain(settling));
        checked.err().map(|error| error.text)
    }

    pub(crate) fn count(&mut self, steps: usize) -> Result<(), Error> {
        self.steps = self.steps.saturating_add(steps);
        if self.steps <= TRANSACTION_STEPS_MAX {
            return Ok(());
        }
        Err(self.fail(Error::too_many(
            "sends and acknowledgements in a transaction",
            TRANSACTION_STEPS_MAX,
        )))
    }
}

impl Client {
    /// Settles a consumer's messages with these sequence numbers: at once, or when the transaction
    /// is committed.
    pub fn settle(
        &mut self,
        number: ConsumerNumber,
        sequences: RangeInclusive<u64>,
        verdict: Verdict,
        transaction: Option<&[u8]>,
        context: &mut Context,
    ) -> Result<(), Error> {
        let Some(consumer) = self.consumers.get(&number) else {
            return Ok(());
        };
        let in_range = consumer
            .unacked
            .range(*sequences.start()..)
            .take_while(|(at, _)| sequences.contains(at));
        let messages = Vec::from_iter(in_range.map(|(sequence, unacked)| (*sequence, *unacked)));

        let transaction = transaction.filter(|_| verdict != Verdict::Received);
        transaction
            .map(|name| self.transaction(name)?.count(messages.len()))
            .transpose()?;

        let Some(consumer) = self.consumers.get_mut(&number) else {
            return Ok(());
        };
        for (sequence, unacked) in &messages {
            match verdict {
                Verdict::Received => consumer.unacked.insert(
                    *sequence,
                    Unacked {
                        has_credit: false,
                        ..*unacked
                    },
                ),
                _ => consumer.unacked.remove(sequence),
            };
        }

        let credit = messages
            .iter()
            .filter(|(_, unacked)| unacked.has_credit)
            .count() as i64;
        let settlement = Settlement {
            consumer: number,
            messages,
            verdict,
        };
        match transaction {
            Some(name) => self.transaction(name)?.settlements.push(settlement),
            None => self.apply(&settlement, context),
        }
        context.queues.add_credit(self.session(number), credit);
        Ok(())
    }

    /// Stops counting the unsettled messages towards the prefetch. The client may still settle
    /// them.
    pub(crate) fn free_prefetch(&mut self, context: &mut Context) {
        for number in Vec::from_iter(self.consumers.keys().copied()) {
            // A link has the credit that its client grants.
            if self
                .consumers
                .get(&number)
                .is_some_and(|consumer| consumer.credit.is_none())
            {
                // Fails only in a transaction.
                let _ = self.settle(number, 0..=u64::MAX, Verdict::Received, None, context);
            }
        }
    }

    /// Begins a transaction.
    pub fn begin(&mut self, name: &[u8]) -> Result<(), Error> {
        self.logged_in()?;
        if name.len() > NAME_BYTES_MAX {
            return Err(Error::too_many(
                "bytes of a transaction's name",
                NAME_BYTES_MAX,
            ));
        }
        if self.transactions.contains_key(name) {
            return Err(Error::new(format!(
                "The transaction was already started: {}",
                String::from_utf8_lossy(name)
            )));
        }
        if self.transactions.len() >= OBJECTS_MAX {
            return Err(Error::too_many(
                "open transactions of a connection",
                OBJECTS_MAX,
            ));
        }
        self.transactions
            .insert(Bytes::copy_from_slice(name), Transaction::default());
        Ok(())
    }

    /// Refuses a transaction that is not open.
    pub fn check_transaction(&mut self, name: &[u8]) -> Result<(), Error> {
        self.transaction(name).map(drop)
    }

    /// Makes a transaction's commit fail, because one of its steps has failed without the client's
    /// program being told.
    pub fn fail_transaction(&mut self, name: &[u8], error: &Error) {
        // A reply to a requester that has gone must not keep its request from being committed.
        if error.exception != Exception::DestinationDoesNotExist {
            self.transaction(name)
                .map(|transaction| transaction.fail(error.clone()))
                .ok();
        }
    }

    /// Applies a transaction, in one batch of the journal. One that has failed is rolled back.
    pub fn commit(&mut self, name: &[u8], context: &mut Context) -> Result<(), Error> {
        let id = self.id;
        if let Some(failure) = self.transaction(name)?.commit_error(id, context) {
            self.rollback(name, context)?;
            return Err(Exception::TransactionRolledBack
                .because(format!("The transaction was rolled back: {failure}")));
        }

        let Transaction {
            sends, settlements, ..
        } = self.take_transaction(name)?;
        context.queues.transact(|queues| {
            let context = &mut Context {
                queues,
                now: context.now,
                broker: context.broker,
            };
            for send in sends {
                self.route(send, context);
            }
            settlements
                .iter()
                .for_each(|settlement| self.apply(settlement, context));
        });

        self.release_ended(&settlements, context);
        Ok(())
    }

    /// Drops a transaction's sends. Its messages stay with their consumers, and can be settled
    /// again.
    pub fn rollback(&mut self, name: &[u8], context: &mut Context) -> Result<(), Error> {
        let Transaction { settlements, .. } = self.take_transaction(name)?;
        for Settlement {
            consumer, messages, ..
        } in &settlements
        {
            if let Some(consumer) = self.consumers.get_mut(consumer) {
                consumer.unacked.extend(messages.iter().map(|(at, it)| {
                    (
                        *at,
                        Unacked {
                            has_credit: false,
                            ..*it
                        },
                    )
                }));
            }
        }
        self.release_ended(&settlements, context);
        Ok(())
    }

    pub(super) fn transaction(&mut self, name: &[u8]) -> Result<&mut Transaction, Error> {
        let missing = || {
            Error::new(format!(
                "Invalid transaction id: {}",
                String::from_utf8_lossy(name)
            ))
        };
        self.transactions.get_mut(name).ok_or_else(missing)
    }

    fn take_transaction(&mut self, name: &[u8]) -> Result<Transaction, Error> {
        let transaction = std::mem::take(self.transaction(name)?);
        self.transactions.remove(name);
        self.held_bytes -= transaction.bytes;
        Ok(transaction)
    }

    /// Removes the ended consumers that were kept only for this transaction.
    fn release_ended(&mut self, settlements: &[Settlement], context: &mut Context) {
        let mut ended = tabmq_base::sorted::SortedSet::new();
        ended.extend(
            settlements
                .iter()
                .map(|it| it.consumer)
                .filter(|it| self.consumers.get(it).is_some_and(|it| it.has_ended)),
        );
        self.unsubscribe(&Vec::from_iter(ended), u64::MAX, context);
    }

    fn apply(
        &mut self,
        Settlement {
            consumer,
            messages,
            verdict,
        }: &Settlement,
        context: &mut Context,
    ) {
        let session = self.session(*consumer);
        let deliveries = messages.iter().filter_map(|(_, unacked)| unacked.delivery);
        self.answers.defer_until_written();
        context
            .queues
            .on_behalf_of(control(self.id), |queues| match verdict {
                Verdict::Received => {}
                Verdict::Ack => queues.settle(session, &Vec::from_iter(deliveries), Outcome::Ack),
                Verdict::Expired => {
                    deliveries.for_each(|id| queues.reject(session, id, DeathReason::Expired, None))
                }
                Verdict::Reject(cause) => {
                    let cause = cause
                        .as_ref()
                        .map(|cause| cause.get(..CAUSE_BYTES_MAX).unwrap_or(cause));
                    deliveries
                        .for_each(|id| queues.reject(session, id, DeathReason::Rejected, cause));
                }
            });
    }
}
