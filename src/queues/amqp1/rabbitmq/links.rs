//! An open connection's links: the endpoint's requests become calls on the queues, and their
//! outputs become frames.
//!
//! A link ends in two steps. Its consumer and its unsettled messages go at once, so that the queue
//! keeps its order. The detach follows when what the link has published and settled is committed.

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_jms::limits::{DRAIN_TIMEOUT, PENDING_ANSWERS_MAX, UNSENT_ANSWER_BYTES_MAX};
use tabmq_queues::{ConnectionId, ErrorKind, Name, Output, Queues, SessionId, Table};

use super::attach::{self, AttachHandler};
use super::link::{Link, PendingAction, Role};
use super::management::{self, Call};
use super::refusal::{INTERNAL_ERROR, PRECONDITION_FAILED, RESOURCE_DELETED, Refusal};
use super::{consume, convert};
use crate::endpoint::{Endpoint, LinkId, Request, Socket};
use crate::error::{Condition, Error};
use crate::performatives::{Attach, accepted};

/// With this many bytes of answers that wait for a link's credit, the next one ends the session.
const READY_BYTES_MAX: usize = 64 << 10;

/// What a call works with.
pub(crate) struct Context<'a> {
    pub now: Instant,
    pub endpoint: &'a mut Endpoint,
    pub socket: &'a mut Socket,
    pub queues: &'a mut Queues,
}

/// The links of an open connection.
#[derive(Debug, Clone)]
pub(crate) struct Links {
    pub connection: ConnectionId,
    pub vhost: Name,
    all: SortedMap<LinkId, Link>,
    /// The number of all links' waits.
    waits: usize,
    /// The link that has a `PendingAction::Topic`.
    finding: Option<LinkId>,
    /// When links stop waiting for their last commit. Some may have ended.
    timeouts: VecDeque<(Instant, LinkId)>,
    /// Set if a link has ended without that commit, so that the close claims none.
    pub uncommitted: Option<Error>,
    /// The bytes of the management node's answers that wait for a commit.
    answer_bytes: usize,
}

impl Links {
    pub(crate) fn new(connection: ConnectionId) -> Self {
        Self {
            connection,
            vhost: Name::default(),
            all: SortedMap::new(),
            waits: 0,
            finding: None,
            timeouts: VecDeque::new(),
            uncommitted: None,
            answer_bytes: 0,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// True if further frames must wait for the queues.
    pub(crate) fn is_busy(&self) -> bool {
        self.finding.is_some()
            || self.waits >= PENDING_ANSWERS_MAX
            || self.answer_bytes >= UNSENT_ANSWER_BYTES_MAX
    }

    /// True if this link's messages go to queues.
    pub(crate) fn publishes(&self, id: LinkId) -> bool {
        self.all
            .get(&id)
            .is_some_and(|link| matches!(link.role, Role::Publisher(_)))
    }

    /// Handles a request about a link.
    pub(crate) fn request(&mut self, request: Request, context: &mut Context) {
        let (id, needed) = match &request {
            Request::Attach(id, attach) => {
                self.all.insert(*id, Link::default());
                context.queues.open_session(self.session(*id));
                (*id, attach::needed_queue(attach))
            }
            Request::Message { link, payload, .. }
                if self
                    .all
                    .get(link)
                    .is_some_and(|it| matches!(it.role, Role::Requests(_)) && !it.is_ending) =>
            {
                (*link, management::needed_queue(payload))
            }
            _ => return self.handle(request, context),
        };
        if needed.is_some_and(|queue| context.queues.find_topic(self.session(id), &queue)) {
            self.finding = Some(id);
            self.wait(id, PendingAction::Topic(request), context.queues);
        } else {
            self.handle(request, context);
        }
    }

    /// Handles an output for a link's session.
    pub(crate) fn output(&mut self, output: Output, context: &mut Context) {
        let Context {
            endpoint, socket, ..
        } = context;
        match output {
            Output::Delivery(session, delivery) => {
                let token = delivery.id.map(|id| id.0);
                let is_sent = endpoint.send(
                    session.number,
                    token,
                    convert::from_queues(&delivery),
                    socket,
                );
                if !is_sent && token.is_none() {
                    let text = "dropped a message that exceeds the max-message-size of a receiver of settled messages.";
                    context
                        .queues
                        .warn("AMQP 1.0 limits", "max-message-size", text);
                }
            }
            Output::Confirm {
                session,
                ticket,
                accepted,
            } => {
                if let Some(Link {
                    role: Role::Publisher(publisher),
                    ..
                }) = self.all.get_mut(&session.number)
                {
                    let state = publisher.confirm(ticket as u32, accepted);
                    endpoint.settle(session.number, ticket as u32, state, socket);
                }
            }
            Output::Barrier(session) => self.barrier(session.number, context),
            Output::Failed(session, error) if error.kind != ErrorKind::NotFound => {
                // No answer could tell a client of the management node which of its requests has
                // failed.
                let role = self.all.get(&session.number).map(|link| &link.role);
                let ends_session = matches!(role, Some(Role::Requests(_)));
                self.refuse(
                    session.number,
                    Refusal {
                        ends_session,
                        ..error.into()
                    },
                    context,
                );
            }
            Output::Failed(session, _) | Output::Cancelled(session, _) => {
                self.deleted(session.number, 0, context)
            }
            Output::Evicted { .. } => {}
        }
    }

    /// Ends the links whose last commit is overdue.
    pub(crate) fn tick(&mut self, context: &mut Context) {
        while let Some((_, id)) = self.timeouts.pop_front_if(|(at, _)| *at <= context.now) {
            if self.all.contains_key(&id) {
                let error = INTERNAL_ERROR
                    .because("the last messages or outcomes of a link are not stored yet");
                self.uncommitted = Some(error.clone());
                self.remove(id, Some(error), context);
            }
        }
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.timeouts.front().map(|(at, _)| *at)
    }

    pub(crate) fn postpone(&mut self, by: Duration) {
        self.timeouts.iter_mut().for_each(|(at, _)| *at = *at + by);
    }

    fn session(&self, id: LinkId) -> SessionId {
        SessionId {
            connection: self.connection,
            number: id,
        }
    }

    fn handle(&mut self, request: Request, context: &mut Context) {
        match request {
            Request::Attach(id, attach) => self.attach(id, attach, context),
            Request::Message {
                link,
                transaction: Some(_),
                ..
            } => self.refuse_transaction(link, context),
            Request::Message {
                link, id, payload, ..
            } => self.message(link, id, payload, context),
            Request::Credit(id) => self.credit(id, context),
            Request::Settled(id, _, state) if state.transaction.is_some() => {
                self.refuse_transaction(id, context)
            }
            Request::Settled(id, tokens, state) => {
                consume::settle(self.session(id), tokens, state.outcome, context.queues);
            }
            Request::Detach { link, .. } => self.end(link, None, context),
            Request::SkippedLogin | Request::Login(_) | Request::Open(_) | Request::Close => {}
        }
    }

    fn attach(&mut self, id: LinkId, mut attach: Box<Attach>, context: &mut Context) {
        let session = self.session(id);
        let Some(link) = self.all.get_mut(&id) else {
            return;
        };
        match (AttachHandler {
            session,
            vhost: &self.vhost,
            link,
            queues: context.queues,
        })
        .run(&mut attach)
        {
            Ok(()) => self.wait(id, PendingAction::Attach(attach), context.queues),
            Err(refusal) => self.refuse(id, refusal, context),
        }
    }

    fn message(&mut self, link: LinkId, id: Option<u32>, payload: Bytes, context: &mut Context) {
        let session = self.session(link);
        let Context {
            endpoint,
            socket,
            queues,
            ..
        } = &mut *context;
        let (state, refusal) = match self
            .all
            .get_mut(&link)
            .filter(|it| !it.is_ending)
            .map(|it| &mut it.role)
        {
            Some(Role::Publisher(publisher)) => {
                match publisher.publish(session, id, payload, queues) {
                    Ok(()) => return,
                    Err(failure) => (failure.state, failure.refusal),
                }
            }
            Some(Role::Requests(_)) => match (Call {
                session,
                vhost: &self.vhost,
                queues,
            })
            .run(&payload)
            {
                Ok(answer) => {
                    self.answer_bytes += answer.len();
                    self.wait(link, PendingAction::Answer(answer), queues);
                    (Some(accepted()), None)
                }
                Err(refusal) => (
                    None,
                    Some(Refusal {
                        ends_session: true,
                        ..refusal
                    }),
                ),
            },
            _ => return,
        };
        if let (Some(id), Some(state)) = (id, state) {
            endpoint.settle(link, id, state, socket);
        }
        if let Some(refusal) = refusal {
            self.refuse(link, refusal, context);
        }
    }

    fn credit(&mut self, id: LinkId, context: &mut Context) {
        let session = self.session(id);
        let Context {
            endpoint,
            socket,
            queues,
            ..
        } = context;
        match self
            .all
            .get_mut(&id)
            .filter(|link| !link.is_ending)
            .map(|link| &mut link.role)
        {
            Some(Role::Consumer(_)) => {
                queues.set_credit(session, endpoint.credit(id));
                if endpoint.is_draining(id) {
                    self.wait(id, PendingAction::Drain, queues);
                }
            }
            Some(Role::Answers(_, ready)) => {
                while let Some(answer) = ready.pop_front_if(|_| endpoint.credit(id) > 0) {
                    endpoint.send(id, None, answer, socket);
                }
                endpoint.drained(id, socket);
            }
            _ => {}
        }
    }

    /// Sends an answer on the other link of the pair.
    fn answer(&mut self, id: LinkId, answer: Bytes, context: &mut Context) {
        let Some(Role::Requests(own)) = self.all.get(&id).map(|link| link.role.clone()) else {
            return;
        };
        let other = self
            .all
            .iter_mut()
            .find_map(|(id, link)| match &mut link.role {
                Role::Answers(pair, ready) if *pair == own && !link.is_ending => Some((*id, ready)),
                _ => None,
            });
        let text = match other {
            Some((other, ready))
                if ready.iter().map(Bytes::len).sum::<usize>() < READY_BYTES_MAX =>
            {
                ready.push_back(answer);
                return self.credit(other, context);
            }
            Some(_) => "the link from /management has no credit for the answers",
            None => "a request needs a link from /management that has the same name",
        };
        self.refuse(
            id,
            Refusal {
                error: PRECONDITION_FAILED.because(text),
                ends_session: true,
            },
            context,
        );
    }

    /// Ends a link whose queue was deleted, once the links above `after` have sent the management
    /// node's answers. RabbitMQ's Python client takes a detach that comes before its answer for the
    /// failure of its request.
    fn deleted(&mut self, id: LinkId, after: LinkId, context: &mut Context) {
        let is_answering = |link: &Link| {
            !link.is_ending
                && link
                    .waits
                    .iter()
                    .any(|it| matches!(it, PendingAction::Answer(_)))
        };
        let others = self.all.iter().take_while(|_| self.answer_bytes > 0);
        match others
            .filter(|(_, link)| is_answering(link))
            .map(|(other, _)| *other)
            .find(|it| *it > after)
        {
            Some(other) => self.wait(other, PendingAction::Deleted(id), context.queues),
            None => self.end(
                id,
                Some(RESOURCE_DELETED.because("the queue was deleted")),
                context,
            ),
        }
    }

    fn wait(&mut self, id: LinkId, wait: PendingAction, queues: &mut Queues) {
        let session = self.session(id);
        let Some(link) = self.all.get_mut(&id) else {
            return;
        };
        match wait {
            PendingAction::Drain => queues.drain(session),
            _ => queues.barrier(session, matches!(wait, PendingAction::Detach(_))),
        }
        link.waits.push_back(wait);
        self.waits += 1;
    }

    fn barrier(&mut self, id: LinkId, context: &mut Context) {
        let Some(link) = self.all.get_mut(&id) else {
            return;
        };
        let Some(wait) = link.waits.pop_front() else {
            return;
        };
        let is_ending = link.is_ending;
        let is_last = link.waits.is_empty();
        let is_management = matches!(link.role, Role::Requests(_));
        self.forget(&wait);
        match wait {
            PendingAction::Detach(error) => self.remove(id, error, context),
            PendingAction::Deleted(other) => self.deleted(other, id, context),
            _ if is_ending => {}
            PendingAction::Topic(request) => self.handle(request, context),
            PendingAction::Attach(attach) => {
                context
                    .endpoint
                    .accept(id, *attach, is_management, context.socket)
            }
            PendingAction::Answer(answer) => self.answer(id, answer, context),
            // Only the last drain has seen the client's last flow, which may also have ended the
            // draining.
            PendingAction::Drain if is_last => {
                context.endpoint.drained(id, context.socket);
                context
                    .queues
                    .set_credit(self.session(id), context.endpoint.credit(id));
            }
            PendingAction::Drain => {}
        }
    }

    fn forget(&mut self, wait: &PendingAction) {
        self.waits -= 1;
        match wait {
            PendingAction::Topic(_) => self.finding = None,
            PendingAction::Answer(answer) => self.answer_bytes -= answer.len(),
            _ => {}
        }
    }

    fn refuse_transaction(&mut self, id: LinkId, context: &mut Context) {
        self.end(
            id,
            Some(Condition::NOT_IMPLEMENTED.because("transactions are not supported")),
            context,
        );
    }

    fn refuse(&mut self, id: LinkId, refusal: Refusal, context: &mut Context) {
        match refusal.ends_session {
            true => context
                .endpoint
                .end_session(id, &refusal.error, context.socket),
            false => self.end(id, Some(refusal.error), context),
        }
    }

    fn end(&mut self, id: LinkId, error: Option<Error>, context: &mut Context) {
        let session = self.session(id);
        let queues = &mut *context.queues;
        let Some(link) = self.all.get_mut(&id).filter(|link| !link.is_ending) else {
            return;
        };
        link.is_ending = true;
        if let Role::Consumer(consumer) = link.role {
            queues.set_credit(session, 0);
            // RabbitMQ counts a failure unless the link alone has ended.
            let has_failed = !context.endpoint.has_link(id);
            queues.modify(
                session,
                &queues.unsettled(session),
                has_failed,
                false,
                Table::default(),
            );
            queues.cancel(consumer);
        }
        if let Some(queue) = link.temporary.take() {
            // If the user has lost the permission, the queue ends with the connection.
            queues.delete_queue(session, &queue, false, false).ok();
        }
        self.timeouts.push_back((context.now + DRAIN_TIMEOUT, id));
        self.wait(id, PendingAction::Detach(error), queues);
    }

    fn remove(&mut self, id: LinkId, error: Option<Error>, context: &mut Context) {
        for wait in self
            .all
            .remove(&id)
            .map(|link| link.waits)
            .unwrap_or_default()
        {
            self.forget(&wait);
            if let PendingAction::Deleted(other) = wait {
                self.deleted(other, id, context);
            }
        }
        while self
            .timeouts
            .pop_front_if(|(_, id)| !self.all.contains_key(id))
            .is_some()
        {}
        context.queues.close_session(self.session(id));
        context.endpoint.detach(id, error.as_ref(), context.socket);
    }
}
