//! A connection that has logged in: what each command does, and the frames for the outputs of the
//! queues.
//!
//! After a DISCONNECT or a fatal error the session is *closing*: it takes no frames, and waits
//! until its replies have left and its messages and acks are committed. Its last frame follows.

use bytes::Bytes;
use tabmq_amqp::Unacked;
use tabmq_jms::limits::NAME_BYTES_MAX;
use tabmq_queues::{
    ConsumerId, Delivery, DeliveryId, Message, Name, Outcome, Queues, SessionId, Table,
    TransactionStep,
};

use super::audit::audit_subscribe;
use super::destination::{self, Destination};
use super::refusal::{Refusal, quoted};
use super::replies::{Replies, Reply, receipt};
use super::subscriptions::{AckMode, Subscriptions};
use super::transactions::{Step, Transactions};
use super::{headers, message};
use crate::frame::{Frame, Version, Writer};

/// Separates the consumer tag, the session and the delivery tag in a message id.
const SEPARATOR: &str = "@@";

/// Why a session closes.
#[derive(Debug, Clone)]
pub(crate) enum End {
    /// With the id of the receipt.
    Disconnect(Option<Bytes>),
    Error(Refusal),
}

/// The state of a connection that has logged in.
#[derive(Debug, Clone)]
pub(crate) struct Session {
    id: SessionId,
    name: Name,
    pub version: Version,
    subscriptions: Subscriptions,
    unacked: Unacked,
    transactions: Transactions,
    replies: Replies,
    /// True while a SUBSCRIBE waits for the lookup of a Kafka topic. The next frame must then wait.
    pub is_finding_topic: bool,
    /// `Some` while it is closing.
    pub end: Option<End>,
}

impl Session {
    pub(crate) fn open(id: SessionId, name: Name, version: Version, queues: &mut Queues) -> Self {
        queues.open_session(id);
        Self {
            id,
            name,
            version,
            subscriptions: Subscriptions::new(id),
            unacked: Unacked::default(),
            transactions: Transactions::default(),
            replies: Replies::new(id),
            is_finding_topic: false,
            end: None,
        }
    }

    /// The number of replies that wait for the queues.
    pub(crate) fn pending_replies(&self) -> usize {
        self.replies.count()
    }

    /// True if this frame gives the queues more to store.
    pub(crate) fn is_publishing(&self, frame: &Frame) -> bool {
        match frame.header("transaction") {
            Some(name) => frame.command == "COMMIT" && self.transactions.has_messages(name),
            None => frame.command == "SEND",
        }
    }

    /// Takes a frame of the client.
    pub(crate) fn receive(&mut self, frame: &Frame, queues: &mut Queues) {
        if let Err(refusal) = self.execute(frame, queues) {
            self.refuse(refusal, queues);
        }
    }

    /// Sends an ERROR after the earlier replies.
    pub(crate) fn refuse(&mut self, refusal: Refusal, queues: &mut Queues) {
        if refusal.is_fatal {
            self.close(End::Error(refusal), queues);
        } else {
            self.replies.add(Reply::Write(refusal.to_bytes()), queues);
        }
    }

    /// Takes an `Output::Barrier`.
    pub(crate) fn barrier(&mut self, to: &mut Vec<u8>, queues: &mut Queues) {
        match self.replies.pop() {
            Some(Reply::Write(bytes)) => to.extend(bytes),
            Some(Reply::Forget(consumer)) => drop(self.subscriptions.remove(consumer)),
            Some(Reply::Subscribe(frame)) if self.end.is_none() => {
                let result =
                    destination_of(&frame).and_then(|from| self.subscribe(&frame, &from, queues));
                self.is_finding_topic = false;
                result.unwrap_or_else(|refusal| self.refuse(refusal, queues));
            }
            Some(Reply::Subscribe(_)) | None => {}
        }
    }

    /// Takes an `Output::Confirm`. STOMP has no negative receipt, so a refused message closes the
    /// connection, as in RabbitMQ.
    pub(crate) fn confirm(
        &mut self,
        ticket: u64,
        accepted: bool,
        to: &mut Vec<u8>,
        queues: &mut Queues,
    ) {
        let Some(id) = self.replies.confirmed(ticket) else {
            return;
        };
        if accepted {
            return to.extend(receipt(&id));
        }
        let refusal = Refusal::new("Message rejected", "A queue has rejected the message.\n");
        self.refuse(
            refusal
                .with("receipt-id", String::from_utf8_lossy(&id))
                .fatal(),
            queues,
        );
    }

    /// Takes an `Output::Cancelled`.
    pub(crate) fn cancelled(&mut self, consumer: ConsumerId, queues: &mut Queues) {
        if let Some(subscription) = self.subscriptions.remove(consumer) {
            self.refuse(subscription.cancellation(), queues);
        }
    }

    /// Takes an `Output::Delivery`.
    pub(crate) fn deliver(&mut self, delivery: &Delivery, to: &mut Vec<u8>, queues: &mut Queues) {
        let Some(consumer) = delivery.consumer else {
            return;
        };
        match delivery.id {
            // The end of the session requeues it.
            Some(_) if self.end.is_some() => return,
            // The subscription has ended, so the client could not ack it. Put it back in place.
            Some(id) if !self.subscriptions.is_active(consumer) => {
                return queues.modify(self.id, &[id], false, false, Table::default());
            }
            _ => {}
        }

        let Some(subscription) = self.subscriptions.get(consumer) else {
            return;
        };
        let Message {
            exchange,
            routing_key,
            body,
            ..
        } = &*delivery.message;

        let tag = self.unacked.add(delivery.id);
        let id = format!(
            "{}{SEPARATOR}{}{SEPARATOR}{tag}",
            subscription.tag, self.name
        );
        let has_ack = self.version == Version::V1_2 && subscription.mode != AckMode::Auto;
        let head = |frame: &mut Writer| {
            frame
                .optional("subscription", subscription.id())
                .header(
                    "destination",
                    destination::of_message(exchange, routing_key),
                )
                .header("message-id", &id)
                .header(
                    "redelivered",
                    if delivery.redelivered {
                        "true"
                    } else {
                        "false"
                    },
                )
                .optional("ack", has_ack.then_some(&id));
            message::write_headers(frame, delivery);
        };
        headers::write(to, "MESSAGE", head, body);
    }

    fn execute(&mut self, frame: &Frame, queues: &mut Queues) -> Result<(), Refusal> {
        check_headers(frame)?;
        match &frame.command[..] {
            b"SEND" => return self.send(frame, queues),
            b"SUBSCRIBE" => {
                let from = destination_of(frame)?;
                if !matches!(&from, Destination::ExistingQueue(name) if queues.find_topic(self.id, name))
                {
                    return self.subscribe(frame, &from, queues);
                }
                self.is_finding_topic = true;
                self.replies.add(Reply::Subscribe(frame.clone()), queues);
                return Ok(());
            }
            b"UNSUBSCRIBE" => {
                let consumer = self.subscriptions.unsubscribe(frame, queues)?;
                self.replies.add(Reply::Forget(consumer), queues);
            }
            b"ACK" | b"NACK" => self.take_step(frame, self.settlement(frame)?, queues)?,
            b"BEGIN" => self.transactions.begin(transaction_of(frame)?)?,
            b"ABORT" => drop(self.transactions.end(transaction_of(frame)?)?),
            b"COMMIT" => return self.commit(frame, queues),
            b"DISCONNECT" => {
                self.close(End::Disconnect(frame.header("receipt").cloned()), queues);
                return Ok(());
            }
            b"CONNECT" | b"STOMP" => {
                return Err(Refusal::new("Illegal command", "Already connected").fatal());
            }
            command => {
                return Err(Refusal::new(
                    "Bad command",
                    format!("Could not interpret command {}\n", quoted(command)),
                ));
            }
        }
        self.answer(frame, queues);
        Ok(())
    }

    fn answer(&mut self, frame: &Frame, queues: &mut Queues) {
        if let Some(id) = frame.header("receipt") {
            self.replies.add(Reply::Write(receipt(id)), queues);
        }
    }

    fn subscribe(
        &mut self,
        frame: &Frame,
        from: &Destination,
        queues: &mut Queues,
    ) -> Result<(), Refusal> {
        let consumer = self.subscriptions.subscribe(frame, from, queues)?;
        audit_subscribe(frame, from, queues);
        self.answer(frame, queues);
        queues.start(consumer);
        Ok(())
    }

    fn send(&mut self, frame: &Frame, queues: &mut Queues) -> Result<(), Refusal> {
        let to = destination_of(frame)?;
        let mut properties = message::properties(frame)?;
        self.subscriptions.declare(frame, &to, queues)?;
        if let Some(reply_to) = frame.text("reply-to") {
            let wrong = |_| Refusal::unparsable("The header reply-to is not a valid destination");
            if let Destination::TempQueue(name) = Destination::parse(&reply_to).map_err(wrong)? {
                properties.reply_to = Some(
                    self.subscriptions
                        .reply_queue(&name, queues)?
                        .to_string()
                        .into(),
                );
            }
        }

        let (exchange, key) = to.route();
        let exchange = exchange.into();
        let routing_key = key.to_owned().into();
        let message = Box::new(Message {
            exchange,
            routing_key,
            properties,
            body: frame.body.clone(),
        });
        let receipt = frame.header("receipt").map(|id| Bytes::copy_from_slice(id));
        self.take_step(frame, Step::Publish { message, receipt }, queues)
    }

    /// What an ACK or a NACK asks for.
    fn settlement(&self, frame: &Frame) -> Result<Step, Refusal> {
        let header = if self.version == Version::V1_2 {
            "id"
        } else {
            "message-id"
        };
        let lacks = |message, what| {
            Refusal::new(
                message,
                format!(
                    "{} must include {what} \"{header}\" header\n",
                    quoted(&frame.command)
                ),
            )
        };

        let id = frame
            .text(header)
            .ok_or_else(|| lacks("Missing header", "the"))?;
        let mut parts = id.rsplitn(3, SEPARATOR);
        let (Some(tag), Some(consumer_tag)) = (parts.next(), parts.nth(1)) else {
            return Err(lacks("Invalid header", "a valid"));
        };
        let tag = tag
            .parse()
            .map_err(|_| Refusal::unparsable(format!("The header {header} names no message")))?;
        let subscription = self.subscriptions.find(consumer_tag).ok_or_else(|| {
            Refusal::new(
                "Subscription not found",
                format!("Message with id {} has no subscription", quoted(&id)),
            )
        })?;

        let outcome = match (frame.command == "ACK", headers::flag(frame, "requeue")) {
            (true, _) => Outcome::Ack,
            (false, Some(false)) => Outcome::Reject,
            (false, _) => Outcome::Requeue,
        };
        Ok(Step::Settle {
            tag,
            is_cumulative: subscription.mode == AckMode::Client,
            outcome,
        })
    }

    /// Applies a step, or adds it to the frame's transaction.
    fn take_step(&mut self, frame: &Frame, step: Step, queues: &mut Queues) -> Result<(), Refusal> {
        match (frame.header("transaction"), step) {
            (Some(name), step) => self.transactions.add(name, step, frame.bytes),
            (None, Step::Publish { message, receipt }) => self.publish(*message, receipt, queues),
            (
                None,
                Step::Settle {
                    tag,
                    is_cumulative,
                    outcome,
                },
            ) => {
                queues.settle(self.id, &self.take_unacked(tag, is_cumulative)?, outcome);
                Ok(())
            }
        }
    }

    fn take_unacked(&mut self, tag: u64, is_cumulative: bool) -> Result<Vec<DeliveryId>, Refusal> {
        let mut ids = Vec::new();
        self.unacked
            .remove(tag, is_cumulative, |_, id| ids.push(id))?;
        Ok(ids)
    }

    fn publish(
        &mut self,
        message: Message,
        receipt: Option<Bytes>,
        queues: &mut Queues,
    ) -> Result<(), Refusal> {
        queues.publish(
            self.id,
            message,
            receipt.as_ref().map(|_| self.replies.next_ticket()),
        )?;
        if let Some(id) = receipt {
            self.replies.expect_confirm(id);
        }
        Ok(())
    }

    /// Applies all steps, or none. An invalid step closes the connection, which requeues the
    /// messages that its earlier steps were about to ack.
    fn commit(&mut self, frame: &Frame, queues: &mut Queues) -> Result<(), Refusal> {
        let mut publishes = Vec::new();
        let mut settlements = Vec::new();
        for step in self.transactions.end(transaction_of(frame)?)? {
            match step {
                Step::Publish { message, receipt } => {
                    queues.check_publish(self.id, &message)?;
                    publishes.push((message, receipt));
                }
                Step::Settle {
                    tag,
                    is_cumulative,
                    outcome,
                } => {
                    settlements.push((self.take_unacked(tag, is_cumulative)?, outcome));
                }
            }
        }

        let publishing = publishes
            .iter()
            .map(|(it, _)| TransactionStep::Publish(self.id, it));
        let settled = settlements.iter().flat_map(|(ids, _)| ids);
        let settling = settled.map(|id| TransactionStep::Settle(self.id, *id));
        queues.check_transaction(publishing.chain(settling))?;

        let acks = settlements
            .iter()
            .filter(|(_, outcome)| *outcome == Outcome::Ack);
        if queues.loses_acks(self.id, acks.flat_map(|(ids, _)| ids).copied()) {
            return Ok(());
        }

        queues.transact(|queues| {
            for (ids, outcome) in settlements {
                queues.settle(self.id, &ids, outcome);
            }
            publishes
                .into_iter()
                .try_for_each(|(message, receipt)| self.publish(*message, receipt, queues))
        })?;
        if let Some(id) = frame.header("receipt") {
            self.replies.add_after_commit(receipt(id), queues);
        }
        Ok(())
    }

    /// Begins to close. An error replaces the receipt of a DISCONNECT, which would say that all
    /// earlier frames have worked.
    fn close(&mut self, end: End, queues: &mut Queues) {
        if self.end.is_none() {
            self.transactions = Transactions::default();
            // Cancel the consumers without acks, which would lose whatever they got from now on.
            self.subscriptions
                .without_acks()
                .for_each(|consumer| queues.cancel(consumer));
            self.replies.add_after_commit(Vec::new(), queues);
        }
        if !matches!(self.end, Some(End::Error(_))) {
            self.end = Some(end);
        }
    }
}

/// The checks that come before those of a command.
fn check_headers(frame: &Frame) -> Result<(), Refusal> {
    let is_too_long = |name: &&str| {
        frame
            .header(name)
            .is_some_and(|value| value.len() > NAME_BYTES_MAX)
    };
    let is_subscription = frame.command == "SUBSCRIBE" || frame.command == "UNSUBSCRIBE";
    let retained_headers: &[&str] = if is_subscription {
        &["receipt", "id", "destination"]
    } else {
        &["receipt", "transaction"]
    };
    if let Some(name) = retained_headers.iter().copied().find(is_too_long) {
        return Err(Refusal::new(
            "Invalid header",
            format!("'{name}' has at most {NAME_BYTES_MAX} bytes.\n"),
        ));
    }

    let is_true = |name| frame.header(name).is_some_and(|value| value == "true");
    if is_subscription
        && frame.header("id").is_none()
        && (is_true("durable") || is_true("persistent"))
    {
        return Err(Refusal::new(
            "Missing Header",
            "Header 'id' is required for durable subscriptions",
        ));
    }
    if frame.command == "SEND" && frame.header("message-id").is_some() {
        return Err(Refusal::new(
            "Invalid header",
            "'message-id' is not allowed on 'SEND'.\n",
        ));
    }
    Ok(())
}

/// The destination of a SEND or a SUBSCRIBE.
fn destination_of(frame: &Frame) -> Result<Destination, Refusal> {
    let command = String::from_utf8_lossy(&frame.command);
    let text = frame.text("destination").ok_or_else(|| {
        Refusal::new(
            "Missing destination",
            format!("\"{command}\" must include a 'destination' header\n"),
        )
    })?;
    match Destination::parse(&text)? {
        Destination::TempQueue(_) => Err(Refusal::new(
            "Invalid destination",
            format!("'{text}' is not a valid destination for '{command}'\n"),
        )),
        destination => Ok(destination),
    }
}

fn transaction_of(frame: &Frame) -> Result<&Bytes, Refusal> {
    frame.header("transaction").ok_or_else(|| {
        let body = format!(
            "{} must include a 'transaction' header\n",
            quoted(&frame.command)
        );
        Refusal::new("Missing transaction", body)
    })
}
