//! The publishing side of a channel. A publish goes to the queues at once, with or without a
//! confirm, or is held in a transaction together with the channel's acks.

use tabmq_queues::stats::Stat;
use tabmq_queues::{DeliveryId, Outcome, Queues, SessionId, TransactionStep};

use crate::confirms::Confirms;
use crate::content::Publish;
use crate::exception::{Code, Exception};
use crate::limits::TRANSACTION_STEPS_MAX;
use crate::outbox::Outbox;

/// An ack, nack or reject that waits for tx.commit.
#[derive(Debug, Clone, Copy)]
pub(crate) struct HeldAck {
    pub tag: u64,
    pub id: DeliveryId,
    pub outcome: Outcome,
}

/// The publishes and acks that wait for tx.commit.
#[derive(Debug, Clone, Default)]
pub(crate) struct Transaction {
    publishes: Vec<Publish>,
    bytes: usize,
    pub acks: Vec<HeldAck>,
}

impl Transaction {
    pub(crate) fn check_size(&self) -> Result<(), Exception> {
        if self.publishes.len() + self.acks.len() <= TRANSACTION_STEPS_MAX {
            return Ok(());
        }
        Err(Code::PRECONDITION_FAILED.because(format!(
            "a transaction has at most {TRANSACTION_STEPS_MAX} publishes and acknowledgements; commit more often"
        )))
    }
}

/// Whether a channel has selected confirms or transactions, which exclude each other.
#[derive(Debug, Clone, Default)]
enum Mode {
    #[default]
    Plain,
    Confirming,
    Transactional(Transaction),
}

/// Passes a channel's publishes to the queues, and tracks their confirms or their transaction.
#[derive(Debug, Clone)]
pub(crate) struct Publisher {
    session: SessionId,
    mode: Mode,
    confirms: Confirms,
    /// A queue has refused a message of the transaction that is being committed.
    is_refused: bool,
}

impl Publisher {
    pub(crate) fn new(session: SessionId) -> Self {
        Self {
            session,
            mode: Mode::Plain,
            confirms: Confirms::default(),
            is_refused: false,
        }
    }

    /// The bytes of the open transaction.
    pub(crate) fn held_bytes(&self) -> usize {
        if let Mode::Transactional(transaction) = &self.mode {
            transaction.bytes
        } else {
            0
        }
    }

    /// True if no publish waits for the queues.
    pub(crate) fn is_idle(&self) -> bool {
        self.confirms.is_empty()
    }

    /// True from `commit` until the queues have answered for each of its messages.
    pub(crate) fn is_committing(&self) -> bool {
        matches!(self.mode, Mode::Transactional(_)) && !self.is_idle()
    }

    pub(crate) fn select_confirms(&mut self) -> Result<(), Exception> {
        if let Mode::Transactional(_) = self.mode {
            return Err(Code::PRECONDITION_FAILED.because("cannot switch from tx to confirm mode"));
        }
        self.mode = Mode::Confirming;
        Ok(())
    }

    pub(crate) fn select_transactions(&mut self) -> Result<(), Exception> {
        match self.mode {
            Mode::Confirming => {
                return Err(
                    Code::PRECONDITION_FAILED.because("cannot switch from confirm to tx mode")
                );
            }
            Mode::Plain => self.mode = Mode::Transactional(Transaction::default()),
            Mode::Transactional(_) => {}
        }
        Ok(())
    }

    pub(crate) fn transaction(&mut self) -> Option<&mut Transaction> {
        if let Mode::Transactional(transaction) = &mut self.mode {
            Some(transaction)
        } else {
            None
        }
    }

    /// Ends the open transaction, and begins the next.
    pub(crate) fn take_transaction(&mut self) -> Result<Transaction, Exception> {
        let transaction = self.transaction().map(std::mem::take);
        transaction.ok_or_else(|| Code::PRECONDITION_FAILED.because("channel is not transactional"))
    }

    /// Routes a message, or checks it and holds it back if the channel is transactional.
    pub(crate) fn publish(
        &mut self,
        publish: Publish,
        queues: &mut Queues,
        outbox: &mut Outbox,
    ) -> Result<(), Exception> {
        let Mode::Transactional(transaction) = &mut self.mode else {
            return self.route(publish, queues, outbox);
        };

        queues.check_publish(self.session, &publish.clone().into_message()?)?;
        transaction.bytes += publish.held_bytes();
        transaction.publishes.push(publish);
        transaction.check_size()
    }

    /// Applies the open transaction: all of it, or nothing if it is too large or one of its
    /// publishes is no longer allowed.
    pub(crate) fn commit(
        &mut self,
        queues: &mut Queues,
        outbox: &mut Outbox,
    ) -> Result<(), Exception> {
        let Transaction {
            publishes, acks, ..
        } = self.take_transaction()?;

        let mut messages = Vec::new();
        for publish in &publishes {
            let message = publish.clone().into_message()?;
            queues.check_publish(self.session, &message)?;
            messages.push(message);
        }
        let session = self.session;
        let publishing = messages
            .iter()
            .map(|it| TransactionStep::Publish(session, it));
        let settling = acks
            .iter()
            .map(|ack| TransactionStep::Settle(session, ack.id));
        queues.check_transaction(publishing.chain(settling))?;

        let acked = acks
            .iter()
            .filter(|ack| ack.outcome == Outcome::Ack)
            .map(|ack| ack.id);
        if queues.loses_acks(self.session, acked) {
            return Ok(());
        }

        queues.transact(|queues| {
            for publish in publishes {
                self.route(publish, queues, outbox)?;
            }
            for run in acks.chunk_by(|one, next| one.outcome == next.outcome) {
                let ids: Vec<_> = run.iter().map(|ack| ack.id).collect();
                queues.settle(self.session, &ids, run[0].outcome);
            }
            Ok(())
        })
    }

    /// Takes an `Output::Confirm`. After the last one of a commit, returns how that commit has
    /// ended.
    pub(crate) fn confirm(
        &mut self,
        ticket: u64,
        accepted: bool,
        outbox: &mut Outbox,
    ) -> Option<Result<(), Exception>> {
        if !self.is_committing() {
            self.confirms
                .answer(self.session.number as u16, ticket, accepted, outbox);
            return None;
        }

        self.confirms.forget(ticket);
        self.is_refused |= !accepted;
        self.is_idle().then(|| match self.is_refused {
            true => Err(Code::PRECONDITION_FAILED.because("partial tx completion")),
            false => Ok(()),
        })
    }

    /// Gives a message to the queues, and returns it to the client if it is mandatory and has no
    /// route.
    fn route(
        &mut self,
        publish: Publish,
        queues: &mut Queues,
        outbox: &mut Outbox,
    ) -> Result<(), Exception> {
        let mandatory = publish.mandatory;
        let ticket = (!matches!(self.mode, Mode::Plain)).then(|| self.confirms.next_ticket());
        let unrouted = queues.publish(self.session, publish.into_message()?, ticket)?;

        let is_next_to_confirm = self.confirms.is_empty();
        if ticket.is_some() {
            self.confirms.expect();
        }
        let Some(message) = unrouted else {
            return Ok(());
        };

        let channel = self.session.number as u16;
        if mandatory {
            queues.count(self.session, Stat::Returned);
            outbox.unroutable(channel, message);
            self.confirms.end_ack();
        }

        // An unroutable message waits for no commit, so it is confirmed here. If its confirm came
        // through the queues, the return of a later message would overtake it.
        if let (Mode::Confirming, Some(ticket)) = (&self.mode, ticket)
            && is_next_to_confirm
        {
            self.confirms.answer(channel, ticket, true, outbox);
        }
        Ok(())
    }
}
