//! Sends messages, at once or as part of a transaction. Requests to the scheduler are handled here
//! too, because they are sent as messages.

use std::ops::RangeInclusive;

use bytes::Bytes;
use tabmq_base::time::Instant;
use tabmq_queues::faults::REFUSAL;
use tabmq_queues::jms::{Address, fields};
use tabmq_queues::{ConnectionId, Message};

use super::destinations::check_parts;
use super::{Client, Context, control};
use crate::limits::{COPIED_BYTES_MAX, HELD_BYTES_MAX};
use crate::{Error, Exception, JmsMessage};

const SCHEDULER_MANAGEMENT: &str = "ActiveMQ.Scheduler.Management";

/// A message from a client.
#[derive(Debug, Clone)]
pub struct Sending {
    /// The parts of its destination.
    pub to: Vec<Address>,
    /// The message.
    pub message: JmsMessage,
    /// The size of its frame.
    pub bytes: usize,
    /// The producer and the message's sequence number there, if the client repeats sends when it
    /// reconnects.
    pub producer: Option<(Bytes, i64)>,
}

/// A send that has passed its checks.
#[derive(Debug, Clone)]
pub(super) struct CheckedSend {
    pub to: Vec<Address>,
    message: Message,
    producer: Option<(Bytes, i64)>,
}

impl Client {
    /// Sends a message to each part of its destination, or to none.
    pub fn send(
        &mut self,
        sending: Sending,
        transaction: Option<&[u8]>,
        context: &mut Context,
    ) -> Result<(), Error> {
        self.send_with(sending, transaction, &|_| Ok(()), context)
    }

    /// Like `send`. `complete` may amend the message after its conversion to the queues' form.
    pub fn send_with(
        &mut self,
        sending: Sending,
        transaction: Option<&[u8]>,
        complete: &dyn Fn(&mut Message) -> Result<(), Error>,
        context: &mut Context,
    ) -> Result<(), Error> {
        self.logged_in()?;
        let Sending {
            to,
            mut message,
            bytes,
            producer,
        } = sending;
        check_parts(&to)?;

        let bytes = bytes.saturating_mul(to.len());
        if to.len() > 1 {
            if bytes > COPIED_BYTES_MAX {
                return Err(Error::too_many(
                    "bytes in the copies of a composite send",
                    COPIED_BYTES_MAX,
                ));
            }
            message.original_destination = to.clone();
        }

        let mut message = message.into_message()?;
        complete(&mut message)?;
        if to[0].name.eq_ignore_ascii_case(SCHEDULER_MANAGEMENT) {
            return self.manage_schedules(&message, context);
        }

        let checked = CheckedSend {
            to,
            message,
            producer,
        };
        checked.check(context)?;
        let Some(name) = transaction else {
            if checked.to.len() > 1 && !context.queues.has_room(checked.copies()) {
                return Err(Error::no_room());
            }
            if checked.meets_fault(self.id, context) {
                return Err(
                    Exception::ResourceAllocation.because(format!("The message was {REFUSAL}"))
                );
            }
            context.queues.atomically(|queues| {
                self.route(
                    checked,
                    &mut Context {
                        queues,
                        now: context.now,
                        broker: context.broker,
                    },
                )
            });
            return Ok(());
        };

        let is_too_large = self.held_bytes + bytes > HELD_BYTES_MAX;
        let transaction = self.transaction(name)?;
        if is_too_large {
            return Err(transaction.fail(Error::too_many(
                "bytes in a connection's transactions",
                HELD_BYTES_MAX,
            )));
        }

        transaction.count(checked.to.len())?;
        transaction.bytes += bytes;
        transaction.sends.push(checked);
        self.held_bytes += bytes;
        Ok(())
    }

    pub(super) fn route(
        &mut self,
        CheckedSend {
            to,
            message,
            producer,
        }: CheckedSend,
        context: &mut Context,
    ) {
        let session = control(self.id);
        self.answers.defer_until_written();
        if producer.is_some_and(|(producer, sequence)| {
            !context.broker.producers.admit(&producer, sequence, self.id)
        }) {
            // The first copy may not be committed yet.
            return context.queues.await_all(session);
        }

        let copies = std::iter::repeat_n(message, to.len());
        for (part, message) in to.iter().zip(copies) {
            context
                .queues
                .send(session, part, message, self.answers.ticket());
        }
    }

    fn manage_schedules(&mut self, request: &Message, context: &mut Context) -> Result<(), Error> {
        let time = |name| fields::integer(request, name).map(|ms| Instant(ms.max(0) as u64));
        let due: RangeInclusive<Instant> =
            match time("ACTION_START_TIME").zip(time("ACTION_END_TIME")) {
                Some((start, end)) => start..=end,
                None => Instant(0)..=Instant(u64::MAX),
            };

        let job = fields::text(request, fields::JOB_ID).map(|job| &job[..]);
        let action = fields::text(request, "AMQ_SCHEDULER_ACTION").map(|action| &action[..]);
        let job = match (action, job, fields::reply_to(request)) {
            (Some(b"BROWSE"), _, Some(reply_to)) => {
                return self.list_schedules(reply_to, due, context);
            }
            (Some(b"REMOVE"), Some(job), _) => Some(job),
            (Some(b"REMOVEALL"), ..) => None,
            _ => {
                return Err(Error::new(
                    "AMQ_SCHEDULER_ACTION must be BROWSE with a JMSReplyTo, REMOVE with a scheduledJobId, or REMOVEALL",
                ));
            }
        };

        self.answers.defer_until_written();
        context
            .queues
            .on_behalf_of(control(self.id), |queues| queues.unschedule(job, due));
        Ok(())
    }
}

impl CheckedSend {
    pub(super) fn copies(&self) -> impl Iterator<Item = (&Address, &Message)> {
        self.to.iter().map(|part| (part, &self.message))
    }

    /// True if an injected fault refuses it.
    pub(super) fn meets_fault(&self, sender: ConnectionId, context: &mut Context) -> bool {
        self.copies()
            .any(|(to, message)| context.queues.refuses_send(control(sender), to, message))
    }

    /// Checks each part of the destination, and creates the queues that are missing.
    fn check(&self, context: &mut Context) -> Result<(), Error> {
        Ok(self
            .to
            .iter()
            .try_for_each(|part| context.queues.check_send(part, &self.message))?)
    }
}
