//! The open transactions of a connection.

use bytes::Bytes;
use tabmq_base::sorted::SortedMap;
use tabmq_jms::limits::{HELD_BYTES_MAX, OBJECTS_MAX, TRANSACTION_STEPS_MAX};
use tabmq_queues::{Message, Outcome};

use super::refusal::{Refusal, quoted};

/// What a held step, and each header of a held message, is taken to cost besides its bytes.
const OVERHEAD_BYTES: usize = 256;
const HEADER_OVERHEAD_BYTES: usize = 72;

/// What a SEND, an ACK or a NACK does.
#[derive(Debug, Clone)]
pub(crate) enum Step {
    Publish {
        message: Box<Message>,
        receipt: Option<Bytes>,
    },
    Settle {
        tag: u64,
        is_cumulative: bool,
        outcome: Outcome,
    },
}

/// The steps that wait for a COMMIT.
#[derive(Debug, Clone, Default)]
struct Transaction {
    steps: Vec<Step>,
    bytes: usize,
}

/// The open transactions of one connection.
#[derive(Debug, Clone, Default)]
pub(crate) struct Transactions {
    open: SortedMap<Bytes, Transaction>,
    bytes: usize,
}

impl Transactions {
    /// As in RabbitMQ, a second BEGIN empties the transaction.
    pub(crate) fn begin(&mut self, name: &[u8]) -> Result<(), Refusal> {
        if self.end(name).is_err() && self.open.len() >= OBJECTS_MAX {
            return Err(Refusal::too_many("open transactions", OBJECTS_MAX));
        }
        self.open
            .insert(Bytes::copy_from_slice(name), Transaction::default());
        Ok(())
    }

    /// Adds the step of a frame of this size.
    pub(crate) fn add(
        &mut self,
        name: &[u8],
        step: Step,
        frame_bytes: usize,
    ) -> Result<(), Refusal> {
        let transaction = self.open.get_mut(name).ok_or_else(|| unknown(name))?;
        let headers = match &step {
            Step::Publish { message, .. } => message
                .properties
                .headers
                .as_ref()
                .map_or(0, |it| it.0.len()),
            Step::Settle { .. } => 0,
        };
        let bytes = frame_bytes + OVERHEAD_BYTES + headers * HEADER_OVERHEAD_BYTES;
        if transaction.steps.len() >= TRANSACTION_STEPS_MAX {
            return Err(Refusal::too_many(
                "sends and acks in a transaction",
                TRANSACTION_STEPS_MAX,
            ));
        }
        if self.bytes + bytes > HELD_BYTES_MAX {
            return Err(Refusal::too_many(
                "bytes in a connection's transactions",
                HELD_BYTES_MAX,
            ));
        }
        transaction.steps.push(step);
        transaction.bytes += bytes;
        self.bytes += bytes;
        Ok(())
    }

    /// True if its commit would publish.
    pub(crate) fn has_messages(&self, name: &[u8]) -> bool {
        self.open.get(name).is_some_and(|it| {
            it.steps
                .iter()
                .any(|step| matches!(step, Step::Publish { .. }))
        })
    }

    /// Ends a transaction, and returns its steps.
    pub(crate) fn end(&mut self, name: &[u8]) -> Result<Vec<Step>, Refusal> {
        let transaction = self.open.remove(name).ok_or_else(|| unknown(name))?;
        self.bytes -= transaction.bytes;
        Ok(transaction.steps)
    }
}

fn unknown(name: &[u8]) -> Refusal {
    Refusal::new(
        "Bad transaction",
        format!("Invalid transaction identifier: {}\n", quoted(name)),
    )
}
