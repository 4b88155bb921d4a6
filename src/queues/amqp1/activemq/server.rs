//! The server's side: the login, each request of the endpoint, and the answers, which leave in
//! order after their commits.

use bytes::Bytes;
use tabmq_jms::{
    ACTIVEMQ_VERSION, Client, Context, Dispatch, Event, Exception, Login, Progress, Verdict, Wire,
    authenticate,
};

use super::links::{Link, Role};
use super::{ActiveMq, OwnSettlement, Reply, outbound};
use crate::endpoint::{LinkId, Request, Socket, warn_of_skipped_login};
use crate::error::{Condition, Error};
use crate::field;
use crate::frame::HEARTBEAT;
use crate::performatives::Open;
use crate::types::{Fields, Value, code};

const INTERNAL_ERROR: Condition = Condition::new("internal-error");
/// While it is blocked, the connection is still read until it has published this many bytes with
/// its remaining credit.
const BLOCKED_BYTES_MAX: usize = 32 << 20;

impl ActiveMq {
    /// Ends a request of the JMS client.
    pub(super) fn answer(
        &mut self,
        reply: Reply,
        result: Result<(), tabmq_jms::Error>,
        client: &mut Client,
        context: &mut Context,
    ) {
        if client.end_request(result, context) {
            self.replies.push_back(reply);
        }
    }

    fn handle(
        &mut self,
        request: Request,
        socket: &mut Socket,
        client: &mut Client,
        context: &mut Context,
    ) {
        client.begin_request(true);
        match request {
            Request::SkippedLogin => warn_of_skipped_login(context.queues),
            Request::Login(login) => {
                let (user, password) = login.unzip();
                let result = authenticate(
                    client,
                    context.queues,
                    user.as_deref(),
                    &password.unwrap_or_default(),
                );
                self.user = user.unwrap_or_default();
                self.endpoint
                    .answer_login(context.now, result.is_ok(), socket);
            }
            Request::Open(open) => self.open(open, socket, client, context),
            Request::Attach(id, mut attach) => {
                match self.attach(id, &mut attach, client, context) {
                    Ok(()) => self.answer(Reply::Attach(id, attach), Ok(()), client, context),
                    Err(error) => self.endpoint.detach(id, Some(&error), socket),
                }
            }
            Request::Message {
                link,
                id,
                transaction,
                payload,
            } => {
                self.transfer(link, id, transaction, payload, client, context);
            }
            Request::Credit(id) => self.pass_credit(id, client, context),
            Request::Settled(id, sequences, state) => {
                self.settle(id, &sequences, state, client, context)
            }
            Request::Detach { link, is_closed } => {
                let result = self.detach(link, is_closed, client, context);
                self.answer(Reply::Detach(link), result, client, context);
            }
            Request::Close => {
                client.close(context);
                self.answer(Reply::Close, Ok(()), client, context);
            }
        }
    }

    fn open(
        &mut self,
        open: Open,
        socket: &mut Socket,
        client: &mut Client,
        context: &mut Context,
    ) {
        let client_id = if open.container_id.is_empty() {
            context.queues.new_jms_id()
        } else {
            open.container_id
        };
        let login = Login {
            protocol: "AMQP 1-0",
            client_id,
            user: std::mem::take(&mut self.user),
            token: None,
        };

        if let Err(tabmq_jms::Error { exception, text }) = client.connect(login, context) {
            let error = match exception {
                Exception::InvalidClientId => Condition::INVALID_FIELD
                    .because(text)
                    .with_info("invalid-field", Value::symbol("container-id")),
                _ => Condition::ILLEGAL_STATE.because(text),
            };
            return self.endpoint.close(Some(&error), socket);
        }

        let properties = [
            ("product", "ActiveMQ"),
            ("version", ACTIVEMQ_VERSION),
            ("platform", "tabmq"),
            ("queue-prefix", "queue://"),
            ("topic-prefix", "topic://"),
        ];
        let properties = properties
            .iter()
            .map(|(name, text)| (Value::symbol(name), Value::string(text)));
        self.endpoint.open(
            &["ANONYMOUS-RELAY", "DELAYED_DELIVERY"],
            properties.collect(),
            socket,
        );
    }

    fn pass_credit(&self, id: LinkId, client: &mut Client, context: &mut Context) {
        if let Some(Link {
            role: Role::Consumer(consumer),
            ..
        }) = self.links.get(&id)
        {
            client.set_credit(
                consumer.number,
                self.endpoint.credit(id),
                self.endpoint.is_draining(id),
                context,
            );
        }
    }

    fn settle_own(&mut self, client: &mut Client, context: &mut Context) {
        for OwnSettlement {
            number,
            sequence,
            was_sent,
        } in std::mem::take(&mut self.own_settlements)
        {
            if was_sent {
                // Ack within a group, which exempts it from injected faults. It can't fail outside
                // a transaction.
                context.queues.atomically(|queues| {
                    let context = &mut Context {
                        queues,
                        now: context.now,
                        broker: context.broker,
                    };
                    client
                        .settle(number, sequence..=sequence, Verdict::Ack, None, context)
                        .ok();
                });
            } else if let Some(&id) = self.consumers.get(&number) {
                client.set_credit(number, 0, false, context);
                client.release(number, &[sequence], false, context);
                self.pass_credit(id, client, context);
            }
        }
    }

    fn dispatch(&mut self, dispatch: Dispatch, socket: &mut Socket) {
        let Dispatch {
            consumer: number,
            sequence,
            message,
            ..
        } = dispatch;
        let Some(&id) = self.consumers.get(&number) else {
            return;
        };
        let Some(Link {
            role: Role::Consumer(consumer),
            ..
        }) = self.links.get(&id)
        else {
            return;
        };
        let token = (!consumer.is_presettled).then_some(sequence);
        let was_sent = self.endpoint.send(id, token, message.body, socket);
        if token.is_none() || !was_sent {
            self.own_settlements.push(OwnSettlement {
                number,
                sequence,
                was_sent,
            });
        }
    }

    fn reply(&mut self, reply: Reply, result: Result<(), tabmq_jms::Error>, socket: &mut Socket) {
        match (reply, result) {
            (Reply::Attach(id, attach), _) => {
                // A commit must get through while publishers are blocked, since its acks make room.
                let is_coordinator = attach
                    .target
                    .as_ref()
                    .is_some_and(|target| target.is_coordinator());
                self.endpoint.accept(id, *attach, is_coordinator, socket);
            }
            (Reply::Transfer(link, Some(id), state), Ok(())) => {
                self.endpoint.settle(link, id, state, socket)
            }
            (Reply::Transfer(link, Some(id), _), Err(error)) => {
                self.endpoint.settle(link, id, rejection(error), socket);
            }
            // A requester that has gone must not end the link of all replies.
            (Reply::Transfer(link, None, _), Err(error))
                if error.exception != Exception::DestinationDoesNotExist =>
            {
                self.endpoint.fail(link, &error.into(), socket);
            }
            (Reply::Transfer(..), _) => {}
            (Reply::Detach(id), result) => {
                self.endpoint
                    .detach(id, result.err().map(Error::from).as_ref(), socket)
            }
            (Reply::Close, _) => self.endpoint.close(None, socket),
        }
    }
}

impl Wire for ActiveMq {
    /// While publishers are blocked, this keeps reading, because acks share the socket. It
    /// withholds the senders' credit instead.
    fn read(
        &mut self,
        socket: &mut Socket,
        client: &mut Client,
        context: &mut Context,
    ) -> Progress {
        client.use_links(outbound::encode);
        if socket.is_blocked {
            self.blocked_bytes.get_or_insert(0);
        } else if self.blocked_bytes.take().is_some() {
            self.endpoint.unblock(socket);
        }

        if !self.own_settlements.is_empty() {
            self.settle_own(client, context);
            return Progress::Handled;
        }

        let mut next = self.endpoint.pop_request();
        if next.is_none()
            && !socket.input.is_empty()
            && self.blocked_bytes > Some(BLOCKED_BYTES_MAX)
        {
            return Progress::Blocked;
        }
        if next.is_none() && !self.endpoint.read(context.now, socket) {
            client.set_starved(socket.is_blocked && self.endpoint.is_starved());
            return Progress::Incomplete;
        }

        // Handle one request at a time, so that its events are written before the next one looks at
        // a link's credit. After a close, handle all: `read` won't be called again.
        while let Some(request) = next.take().or_else(|| self.endpoint.pop_request()) {
            self.handle(request, socket, client, context);
            if socket.is_open() {
                break;
            }
        }
        Progress::Handled
    }

    fn event(&mut self, event: Event, socket: &mut Socket) {
        match event {
            Event::Message(dispatch) => self.dispatch(*dispatch, socket),
            Event::Nothing(number) => {
                if let Some(&id) = self.consumers.get(&number) {
                    self.endpoint.drained(id, socket);
                }
            }
            Event::Answer(result) => {
                if let Some(reply) = self.replies.pop_front() {
                    self.reply(reply, result, socket);
                }
            }
            Event::Closed(reason) => {
                self.endpoint.close(
                    Some(&Condition::new("connection:forced").because(reason)),
                    socket,
                );
            }
        }
    }

    fn heartbeat(&self, to: &mut Vec<u8>) {
        to.extend_from_slice(&HEARTBEAT);
    }
}

impl From<tabmq_jms::Error> for Error {
    fn from(error: tabmq_jms::Error) -> Self {
        match error.exception {
            Exception::InvalidSelector => Condition::INVALID_FIELD,
            Exception::ResourceAllocation => Condition::RESOURCE_LIMIT_EXCEEDED,
            Exception::TransactionRolledBack => Condition::new("transaction:rollback"),
            _ => INTERNAL_ERROR,
        }
        .because(error.text)
    }
}

/// For most refusals of a message ActiveMQ has the condition `failed`, without a prefix.
fn rejection(error: tabmq_jms::Error) -> Value {
    let error = Error::from(error);
    let mut fields = Fields::of(error.to_value())
        .ok()
        .flatten()
        .unwrap_or(Fields::new(code::ERROR));
    if error.condition == INTERNAL_ERROR {
        fields.set(
            field::error::CONDITION,
            Value::Symbol(Bytes::from_static(b"failed")),
        );
    }
    Value::composite(code::REJECTED, vec![fields.into_value()])
}
