//! An AMQP 0-9-1 channel, which is one session of the queues.
//!
//! A method takes effect at once, but its reply waits for a barrier: a marker that the queues
//! return in order with the session's other outputs. So replies leave in order, and after the
//! commit of what they report.
//!
//! An open channel *drains* when either side closes it: it takes no more methods, and waits until
//! its replies and confirms have left and its publishes and acks are committed. Then its session
//! ends. If the client has closed it, close-ok follows and it is *closed*. After an exception,
//! channel.close follows, and the channel is *failed* until the client's close-ok.

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_queues::audit::Place;
use tabmq_queues::{
    ConsumerId, ConsumerSpec, Delivery, DeliveryId, Name, Outcome, Queues, SessionId,
};

use crate::consumers::{Consumers, Unacked};
use crate::content::{ContentAssembler, PUBLISH};
use crate::exception::{Code, Exception, utf8};
use crate::frame::{Frame, Kind};
use crate::method::Method;
use crate::outbox::Outbox;
use crate::publisher::{HeldAck, Publisher};
use crate::topology::Topology;

/// The class and number of channel.open.
pub(crate) const OPEN: (u16, u16) = (20, 10);
const CLOSE: (u16, u16) = (20, 40);
const CLOSE_OK: (u16, u16) = (20, 41);
const GET: (u16, u16) = (60, 70);
const COMMIT: (u16, u16) = (90, 20);

/// The parts of the server and of the connection that a channel's methods change.
pub(crate) struct Context<'a> {
    pub queues: &'a mut Queues,
    pub outbox: &'a mut Outbox,
}

/// Whether a channel is open, or how far it has got in closing.
#[derive(Debug, Clone)]
enum State {
    Open,
    Draining {
        exception: Option<Exception>,
        owes_close_ok: bool,
    },
    Failed,
    Closed,
}

/// The action that the channel takes when its next barrier returns.
#[derive(Debug, Clone)]
enum Reply {
    Send(Option<Method>),
    /// This consumer has had its last delivery.
    Cancelled(ConsumerId, Option<Method>),
    /// This method has waited for the look-up of a Kafka topic.
    Handle(Method),
}

/// One channel: its publisher, its consumers, and the replies that wait for their barriers.
#[derive(Debug, Clone)]
pub(crate) struct Channel {
    session: SessionId,
    state: State,
    replies: VecDeque<Reply>,
    assembler: Option<ContentAssembler>,
    /// The exchange of the last publish. Most publishes name the same one, and share this
    /// allocation.
    last_exchange: Name,
    topology: Topology,
    publisher: Publisher,
    consumers: Consumers,
    unacked: Unacked,
    /// The prefetch count of consumers that start later.
    prefetch: u16,
    is_finding_topic: bool,
    is_getting: bool,
    is_selecting_confirms: bool,
    /// A scratch list for `settle_now`, which is kept to save an allocation for each ack.
    settled: Vec<DeliveryId>,
}

impl Channel {
    /// Opens the session, and answers channel.open.
    pub(crate) fn open(session: SessionId, context: &mut Context) -> Self {
        context.queues.open_session(session);
        context
            .outbox
            .method(session.number as u16, &Method::ChannelOpenOk);
        Self {
            session,
            state: State::Open,
            replies: VecDeque::new(),
            assembler: None,
            last_exchange: Name::default(),
            topology: Topology::new(session),
            publisher: Publisher::new(session),
            consumers: Consumers::default(),
            unacked: Unacked::default(),
            prefetch: 0,
            is_finding_topic: false,
            is_getting: false,
            is_selecting_confirms: false,
            settled: Vec::new(),
        }
    }

    pub(crate) fn is_open(&self) -> bool {
        matches!(self.state, State::Open)
    }

    pub(crate) fn is_draining(&self) -> bool {
        matches!(self.state, State::Draining { .. })
    }

    pub(crate) fn is_closed(&self) -> bool {
        matches!(self.state, State::Closed)
    }

    pub(crate) fn pending_replies(&self) -> usize {
        self.replies.len()
    }

    /// The bytes of its open transaction and its incomplete message.
    pub(crate) fn held_bytes(&self) -> usize {
        self.publisher.held_bytes()
            + self
                .assembler
                .as_ref()
                .map_or(0, ContentAssembler::held_bytes)
    }

    /// True if this frame gives the queues more to store.
    pub(crate) fn is_publishing(&self, frame: &Frame) -> bool {
        match frame.method_id() {
            Some(id) => id == COMMIT && self.publisher.held_bytes() > 0,
            None => self.assembler.is_some(),
        }
    }

    /// True if this frame must wait for an output of the queues, because its answer could overtake
    /// an earlier one or fill the memory. Only a client that does not wait for its replies sends
    /// such a frame.
    pub(crate) fn is_busy_for(&self, frame: &Frame) -> bool {
        let Some(id) = frame.method_id().filter(|_| self.is_open()) else {
            return false;
        };
        self.is_finding_topic
            || id != CLOSE && self.publisher.is_committing()
            || id == PUBLISH && self.is_selecting_confirms
            || id == GET && self.is_getting
    }

    /// Takes a method, header or body frame. An exception that is returned closes the connection.
    pub(crate) fn receive(&mut self, frame: Frame, context: &mut Context) -> Result<(), Exception> {
        if !self.is_open() {
            self.receive_while_closing(&frame, context);
            return Ok(());
        }
        let result = self.receive_while_open(frame, context);
        self.catch(result, context)
    }

    /// Takes an `Output::Barrier`. An exception that is returned closes the connection.
    pub(crate) fn barrier(&mut self, context: &mut Context) -> Result<(), Exception> {
        let method = match self.replies.pop_front() {
            Some(Reply::Send(method)) => method,
            Some(Reply::Cancelled(consumer, method)) => {
                self.consumers.remove(consumer);
                method
            }
            Some(Reply::Handle(Method::BasicConsume { .. })) if !self.is_open() => None,
            Some(Reply::Handle(method)) => {
                self.is_finding_topic = false;
                let result = self.handle_named(method, context);
                self.catch(result, context)?;
                None
            }
            None => None,
        };

        if let Some(method) = method {
            self.is_selecting_confirms &= !matches!(method, Method::ConfirmSelectOk);
            context.outbox.method(self.number(), &method);
        }
        self.end_if_drained(context);
        Ok(())
    }

    /// Closes the channel for a soft exception, and returns any other.
    pub(crate) fn catch(
        &mut self,
        result: Result<(), Exception>,
        context: &mut Context,
    ) -> Result<(), Exception> {
        match result {
            Err(exception) if exception.is_soft() => self.drain(Some(exception), context),
            result => result?,
        }
        Ok(())
    }

    /// Takes an `Output::Failed`. The topic of a stream may have been refused, so a waiting
    /// declare-ok and all later replies give way to the exception.
    pub(crate) fn failed(
        &mut self,
        exception: Exception,
        context: &mut Context,
    ) -> Result<(), Exception> {
        let is_declare =
            |reply: &Reply| matches!(reply, Reply::Send(Some(Method::QueueDeclareOk { .. })));
        for reply in self
            .replies
            .iter_mut()
            .skip_while(|reply| !is_declare(reply))
        {
            match reply {
                Reply::Send(method) | Reply::Cancelled(_, method) => *method = None,
                Reply::Handle(_) => *reply = Reply::Send(None),
            }
        }
        self.catch(Err(exception), context)
    }

    /// Takes an `Output::Delivery`.
    pub(crate) fn deliver(&mut self, delivery: &Delivery, outbox: &mut Outbox) {
        let Some(consumer) = delivery.consumer else {
            self.is_getting = false;
            return outbox.get_ok(self.number(), self.unacked.add(delivery.id), delivery);
        };

        // A draining channel takes no ack, and the end of its session requeues the message.
        if let Some(tag) = self
            .consumers
            .tag(consumer)
            .filter(|_| self.is_open() || delivery.id.is_none())
        {
            outbox.deliver(self.number(), tag, self.unacked.add(delivery.id), delivery);
        }
    }

    /// Takes an `Output::Cancelled`. `notify` is true if the client understands basic.cancel.
    pub(crate) fn cancelled(&mut self, consumer: ConsumerId, notify: bool, context: &mut Context) {
        let Some(consumer_tag) = self
            .consumers
            .remove(consumer)
            .filter(|_| notify && self.is_open())
        else {
            return;
        };

        let cancel = Method::BasicCancel {
            consumer_tag,
            nowait: true,
        };
        // If this channel has deleted the queue, delete-ok comes first. py-amqp fails on the other
        // order.
        if self.replies.is_empty() {
            context.outbox.method(self.number(), &cancel);
        } else {
            self.reply(Some(cancel), context);
        }
    }

    /// Takes an `Output::Confirm`.
    pub(crate) fn confirm(&mut self, ticket: u64, accepted: bool, context: &mut Context) {
        match self.publisher.confirm(ticket, accepted, context.outbox) {
            // A commit that has failed half way is answered by its exception.
            Some(_)
                if matches!(
                    self.state,
                    State::Draining {
                        exception: Some(_),
                        ..
                    }
                ) => {}
            Some(Ok(())) => self.reply_after_commit(Some(Method::TxCommitOk), context),
            Some(Err(exception)) => self.drain(Some(exception.in_method(COMMIT)), context),
            None => {}
        }
        self.end_if_drained(context);
    }

    /// Begins to close, with an exception to report or without.
    pub(crate) fn drain(&mut self, exception: Option<Exception>, context: &mut Context) {
        match &mut self.state {
            State::Open => {
                self.state = State::Draining {
                    exception,
                    owes_close_ok: false,
                }
            }
            State::Draining {
                exception: first @ None,
                ..
            } => return *first = exception,
            _ => return,
        }

        self.assembler = None;
        self.publisher.transaction().map(std::mem::take);

        // Consumers without acks are cancelled, because they would lose what they got from here on.
        // The others stay until the session ends. If they were cancelled before their messages are
        // requeued, the next single active consumer would get later messages first.
        self.consumers
            .without_acks()
            .for_each(|consumer| context.queues.cancel(consumer));

        self.reply_after_commit(None, context);
    }

    /// Ends a draining channel. Replies and confirms that still wait are not sent.
    pub(crate) fn end(&mut self, context: &mut Context) {
        let State::Draining {
            exception,
            owes_close_ok,
        } = &self.state
        else {
            return;
        };

        context.queues.close_session(self.session);
        if let Some(exception) = exception {
            context
                .outbox
                .method(self.number(), &exception.channel_close());
        }
        if *owes_close_ok {
            context
                .outbox
                .method(self.number(), &Method::ChannelCloseOk);
        }

        self.state = if exception.is_some() {
            State::Failed
        } else {
            State::Closed
        };
        self.replies = VecDeque::new();
        self.unacked = Unacked::default();
    }

    fn number(&self) -> u16 {
        self.session.number as u16
    }

    fn end_if_drained(&mut self, context: &mut Context) {
        if self.replies.is_empty() && self.publisher.is_idle() {
            self.end(context);
        }
    }

    fn receive_while_closing(&mut self, frame: &Frame, context: &mut Context) {
        match (frame.method_id(), &mut self.state) {
            (Some(CLOSE), State::Draining { owes_close_ok, .. }) => *owes_close_ok = true,
            (Some(CLOSE), _) => context
                .outbox
                .method(self.number(), &Method::ChannelCloseOk),
            (Some(CLOSE_OK), State::Failed) => self.state = State::Closed,
            _ => {}
        }
    }

    fn receive_while_open(&mut self, frame: Frame, context: &mut Context) -> Result<(), Exception> {
        if self.assembler.is_some() {
            return self
                .receive_content(frame, context)
                .map_err(|exception| exception.in_method(PUBLISH));
        }

        let method = decode(&frame)?;

        if self.topology.finds_topic(&method, context.queues) {
            self.is_finding_topic = true;
            self.wait(Reply::Handle(method), context);
            return Ok(());
        }
        self.handle_named(method, context)
    }

    /// Handles a method, and adds its class and number to any exception.
    fn handle_named(&mut self, method: Method, context: &mut Context) -> Result<(), Exception> {
        let id = method.id();
        self.handle(method, context)
            .map_err(|exception| exception.in_method(id))
    }

    fn receive_content(&mut self, frame: Frame, context: &mut Context) -> Result<(), Exception> {
        let body_bytes_max = context.queues.message_bytes_max() as u64;
        let is_whole = self
            .assembler
            .as_mut()
            .map_or(Ok(false), |assembler| assembler.add(frame, body_bytes_max))?;

        match self.assembler.take_if(|_| is_whole) {
            Some(assembler) => {
                self.publisher
                    .publish(assembler.finish(), context.queues, context.outbox)
            }
            None => Ok(()),
        }
    }

    fn handle(&mut self, method: Method, context: &mut Context) -> Result<(), Exception> {
        let not_implemented = |text: &str| Err(Code::NOT_IMPLEMENTED.because(text));
        match method {
            Method::BasicPublish {
                immediate: true, ..
            } => return not_implemented("immediate=true"),
            Method::BasicPublish {
                exchange,
                routing_key,
                mandatory,
                ..
            } => {
                if exchange != self.last_exchange.as_bytes() {
                    self.last_exchange = String::from_utf8_lossy(&exchange).into();
                }
                self.assembler = Some(ContentAssembler::new(
                    self.last_exchange.clone(),
                    &routing_key,
                    mandatory,
                ));
            }
            Method::BasicAck {
                delivery_tag,
                multiple,
            } => {
                self.settle(delivery_tag, multiple, Outcome::Ack, context)?;
            }
            Method::BasicNack {
                delivery_tag,
                multiple,
                requeue,
            } => {
                self.settle(delivery_tag, multiple, refusal(requeue), context)?;
            }
            Method::BasicReject {
                delivery_tag,
                requeue,
            } => {
                self.settle(delivery_tag, false, refusal(requeue), context)?;
            }
            Method::BasicRecover { requeue: false }
            | Method::BasicRecoverAsync { requeue: false } => {
                return not_implemented("requeue=false");
            }
            Method::BasicRecover { .. } => {
                self.reply(Some(Method::BasicRecoverOk), context);
                self.settle_now(0, true, Outcome::Requeue, context)?;
            }
            Method::BasicRecoverAsync { .. } => {
                self.settle_now(0, true, Outcome::Requeue, context)?
            }
            Method::BasicGet { queue, no_ack } => {
                self.is_getting =
                    context
                        .queues
                        .get(self.session, self.topology.queue(&queue)?, no_ack)?;
                self.reply((!self.is_getting).then_some(Method::BasicGetEmpty), context);
            }
            Method::BasicQos {
                prefetch_size: size @ 1..,
                ..
            } => {
                return not_implemented(&format!("prefetch_size!=0 ({size})"));
            }
            Method::BasicQos {
                prefetch_count,
                global,
                ..
            } => self.set_prefetch(prefetch_count, global, context)?,
            Method::BasicConsume {
                queue,
                consumer_tag: tag,
                no_local,
                no_ack,
                exclusive,
                nowait,
                arguments,
                ..
            } => {
                if no_local {
                    context
                        .queues
                        .ignore_setting(Place::Consumer, "no-local", &"a consumer");
                }
                let spec = ConsumerSpec {
                    tag,
                    no_ack,
                    exclusive,
                    prefetch: self.prefetch.into(),
                    arguments,
                };
                self.consume(&queue, spec, nowait, context)?;
            }
            Method::BasicCancel {
                consumer_tag,
                nowait,
            } => self.cancel(consumer_tag, nowait, context)?,
            Method::ConfirmSelect { nowait } => {
                self.publisher.select_confirms()?;
                context
                    .queues
                    .set_session_mode(self.session, |mode| mode.confirms = true);
                self.is_selecting_confirms |= !nowait;
                self.reply((!nowait).then_some(Method::ConfirmSelectOk), context);
            }
            Method::TxSelect => {
                self.publisher.select_transactions()?;
                context
                    .queues
                    .set_session_mode(self.session, |mode| mode.is_transactional = true);
                self.reply(Some(Method::TxSelectOk), context);
            }
            Method::TxCommit => {
                self.publisher.commit(context.queues, context.outbox)?;
                if !self.publisher.is_committing() {
                    self.reply_after_commit(Some(Method::TxCommitOk), context);
                }
            }
            Method::TxRollback => {
                for ack in self.publisher.take_transaction()?.acks {
                    self.unacked.restore(ack.tag, ack.id);
                }
                self.reply(Some(Method::TxRollbackOk), context);
            }
            Method::ChannelOpen => {
                return Err(Code::CHANNEL_ERROR.because("second 'channel.open' seen"));
            }
            Method::ChannelFlow { active: false } => return not_implemented("active=false"),
            Method::ChannelFlow { active } => {
                self.reply(Some(Method::ChannelFlowOk { active }), context)
            }
            Method::ChannelClose { .. } => {
                self.drain(None, context);
                self.state = State::Draining {
                    exception: None,
                    owes_close_ok: true,
                };
            }
            Method::AccessRequest { .. } => {
                self.reply(Some(Method::AccessRequestOk { ticket: 1 }), context)
            }
            method => {
                let reply = self.topology.handle(method, context.queues)?;
                self.reply(reply, context);
            }
        }
        Ok(())
    }

    /// Acks, requeues or rejects deliveries, or holds that back if a transaction is open.
    fn settle(
        &mut self,
        tag: u64,
        multiple: bool,
        outcome: Outcome,
        context: &mut Context,
    ) -> Result<(), Exception> {
        match self.publisher.transaction() {
            Some(held) => {
                self.unacked.remove(tag, multiple, |tag, id| {
                    held.acks.push(HeldAck { tag, id, outcome })
                })?;
                held.check_size()
            }
            None => self.settle_now(tag, multiple, outcome, context),
        }
    }

    fn settle_now(
        &mut self,
        tag: u64,
        multiple: bool,
        outcome: Outcome,
        context: &mut Context,
    ) -> Result<(), Exception> {
        self.settled.clear();
        self.unacked
            .remove(tag, multiple, |_, id| self.settled.push(id))?;
        context.queues.settle(self.session, &self.settled, outcome);
        Ok(())
    }

    /// Handles basic.qos. As in RabbitMQ, a prefetch for each consumer ends the one for the
    /// channel.
    fn set_prefetch(
        &mut self,
        count: u16,
        global: bool,
        context: &mut Context,
    ) -> Result<(), Exception> {
        context
            .queues
            .set_session_prefetch(self.session, if global { count.into() } else { 0 })?;
        if !global {
            self.prefetch = count;
            context
                .queues
                .set_session_mode(self.session, |mode| mode.prefetch = count);
        } else if count > 0 {
            context.queues.warn_of_global_prefetch();
        }

        self.reply(Some(Method::BasicQosOk), context);
        Ok(())
    }

    fn consume(
        &mut self,
        queue: &[u8],
        mut spec: ConsumerSpec,
        nowait: bool,
        context: &mut Context,
    ) -> Result<(), Exception> {
        let queue = self.topology.queue(queue)?;
        let tag = utf8(&spec.tag)?;
        if self.consumers.is_active(&spec.tag) {
            return Err(Code::NOT_ALLOWED.because(format!("attempt to reuse consumer tag '{tag}'")));
        }
        if tag.is_empty() {
            spec.tag = Bytes::copy_from_slice(context.queues.generate_name("amq.ctag-").as_bytes());
        }

        let consumer_tag = spec.tag.clone();
        let no_ack = spec.no_ack;
        let consumer = context.queues.consume(self.session, queue, spec)?;
        self.consumers.add(consumer, consumer_tag.clone(), no_ack);

        self.reply(
            (!nowait).then_some(Method::BasicConsumeOk { consumer_tag }),
            context,
        );
        context.queues.start(consumer);
        Ok(())
    }

    fn cancel(
        &mut self,
        consumer_tag: Bytes,
        nowait: bool,
        context: &mut Context,
    ) -> Result<(), Exception> {
        utf8(&consumer_tag)?;
        let consumer = self.consumers.cancel(&consumer_tag);
        let method = (!nowait).then_some(Method::BasicCancelOk { consumer_tag });
        match consumer {
            Some(consumer) => {
                context.queues.cancel(consumer);
                self.wait(Reply::Cancelled(consumer, method), context);
            }
            None => self.reply(method, context),
        }
        Ok(())
    }

    fn reply(&mut self, method: Option<Method>, context: &mut Context) {
        if method.is_some() {
            self.wait(Reply::Send(method), context);
        }
    }

    /// Queues a reply until the earlier deliveries have left, and what the channel has declared is
    /// committed.
    fn wait(&mut self, reply: Reply, context: &mut Context) {
        self.replies.push_back(reply);
        context.queues.barrier(self.session, false);
    }

    /// Like `reply`, but also waits until the channel's publishes and acks are committed.
    fn reply_after_commit(&mut self, method: Option<Method>, context: &mut Context) {
        self.replies.push_back(Reply::Send(method));
        context.queues.barrier(self.session, true);
    }
}

/// Decodes a method frame, and refuses any other frame.
pub(crate) fn decode(frame: &Frame) -> Result<Method, Exception> {
    let payload = match frame.method_id() {
        // Publish, ack, reject and nack share the received chunk. Other methods are copied, because
        // their strings and tables may be kept, and must not hold a whole chunk in memory.
        Some(PUBLISH | (60, 80 | 90 | 120)) => frame.payload.clone(),
        _ if frame.kind == Kind::Method => Bytes::copy_from_slice(&frame.payload),
        _ => {
            return Err(Code::UNEXPECTED_FRAME
                .because("expected method frame, got non method frame instead"));
        }
    };
    Method::decode(payload).map_err(|error| Exception::undecodable(error, frame))
}

fn refusal(requeue: bool) -> Outcome {
    if requeue {
        Outcome::Requeue
    } else {
        Outcome::Reject
    }
}
