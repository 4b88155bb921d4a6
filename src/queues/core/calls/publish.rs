//! Publishing: the checks of a message, and its way into the queues of its route.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};

use super::checks::{REPLY_TO, check_length, exchange_named, not_found, queue_named, refuse};
use crate::access::Access;
use crate::entry::{Entry, NEVER, QueueId};
use crate::jms::fields;
use crate::mutation::{Mutation, mutated};
use crate::queue::{LeavingEntry, Length, Queue};
use crate::session::Session;
use crate::settings::{Overflow, expiration};
use crate::shovel::ShovelId;
use crate::state::Confirm;
use crate::stats::Stat;
use crate::store::Mark;
use crate::vhost::{Route, Vhost, delay, keys};
use crate::warnings::Warnings;
use crate::{
    ConnectionId, DeathReason, DropReason, Error, ErrorKind, Event, Limits, Message, MessageId,
    Name, Queues, SessionId, TopicAccess, Value, amqp1, death,
};

/// The most bytes of a body that the trace shows.
const TRACED_BYTES: usize = 64;

/// Where a message comes from.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Origin {
    pub connection: Option<ConnectionId>,
    /// The message that it was before it died or became due.
    pub cause: Option<MessageId>,
    pub has_died: bool,
    pub ignores_cc: bool,
    /// True if the message has just died. It then enters no queue that would close a cycle.
    pub is_dead_letter: bool,
    /// True if the dead letter has too many copies. It then enters no queue in which it would
    /// multiply further.
    pub has_too_many_copies: bool,
    /// True for a record of `x-kafka-topic`. It counts as persistent, and is never refused, since
    /// it comes only once.
    pub is_record: bool,
    /// The caller has checked the length limits.
    pub has_room: bool,
    pub is_jms: bool,
    /// The failed deliveries that a dead letter has had.
    pub failures: u32,
    /// When a scheduled message is due.
    pub due: Option<Instant>,
}

impl Origin {
    /// A message of JMS, whose properties `CC` and `BCC` mean nothing.
    pub(crate) fn jms() -> Self {
        Self {
            is_jms: true,
            ignores_cc: true,
            ..Self::default()
        }
    }
}

/// The result of putting a message into the queues of its route.
#[derive(Debug, Clone, Copy)]
pub(super) struct Placement {
    pub id: MessageId,
    pub is_routed: bool,
    /// False if a queue has refused it.
    pub accepted: bool,
    /// The point in the journal whose commit the confirm waits for.
    pub mark: Mark,
}

/// What one queue of a route does with a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Admission {
    Enqueue,
    Append,
    /// The queue refuses the message, and makes a dead letter of it.
    Bounce,
    Drop(DropReason),
}

impl Queues {
    /// Makes the checks of `publish` without publishing, for a message that a transaction holds
    /// back.
    pub fn check_publish(&self, session: SessionId, message: &Message) -> Result<(), Error> {
        let (state, vhost) = self.scope(session)?;
        self.check_message(session, state, vhost, message)
    }

    /// Makes the checks of `publish` on an exchange and a routing key, except topic permissions.
    pub fn check_target(
        &self,
        session: SessionId,
        exchange: &Name,
        key: &[u8],
    ) -> Result<(), Error> {
        let (state, vhost) = self.scope(session)?;
        check_target(state, vhost, exchange, key)
    }

    /// Checks a message, routes it, and puts it into its queues. Returns the message if it has no
    /// route. With a ticket, one `Output::Confirm` follows. CC, BCC, user_id and direct reply-to
    /// are handled here.
    pub fn publish(
        &mut self,
        session: SessionId,
        mut message: Message,
        ticket: Option<u64>,
    ) -> Result<Option<Message>, Error> {
        let (state, vhost) = self.scope(session)?;
        self.check_message(session, state, vhost, &message)?;

        if let Some(name) = state
            .reply_queue
            .as_ref()
            .filter(|_| asks_for_reply(&message))
        {
            message.properties.reply_to = Some(Bytes::copy_from_slice(name.as_bytes()));
        }

        let route = vhost.route(&message.exchange, &message, false, self.trace.is_watched());
        // A reply counts as routed even if its requester has gone.
        let is_reply = || {
            message
                .routing_key
                .strip_prefix(REPLY_TO.as_bytes())
                .is_some_and(|rest| rest.starts_with(b"."))
        };
        let is_routed = !route.queues.is_empty() || message.exchange.is_empty() && is_reply();

        let vhost = state.client.vhost.clone();
        let has_died = self.limits.version.counts_published_deaths()
            && matches!(message.header("x-death"), Some(Value::Array(_)));
        let origin = Origin {
            connection: Some(session.connection),
            has_died,
            ..Origin::default()
        };

        if self.refuses_publish(session, &message.exchange, &route.queues) {
            let id = MessageId(self.next_id());
            self.published(
                session,
                Placement {
                    id,
                    is_routed,
                    accepted: false,
                    mark: Mark::default(),
                },
                ticket,
            );
            return Ok(None);
        }

        let placed = self.place(&vhost, &message, route, origin);
        // The permission is remembered, so that the next publish to this exchange needs no check.
        if let Some(state) = self
            .sessions
            .get_mut(&session)
            .filter(|it| it.permitted.as_ref() != Some(&message.exchange))
        {
            state.permitted = Some(message.exchange.clone());
        }

        self.count_publish(&vhost, &message.exchange, is_routed);
        if !is_routed {
            self.count(session, Stat::Unroutable);
        }
        self.published(session, placed, ticket);
        Ok((!is_routed).then_some(message))
    }

    /// Puts a message into one queue unchanged, bypassing all exchanges. Its `x-death` goes on
    /// counting. False if the queue is full and has refused it, which makes no dead letter.
    pub fn publish_to_queue(
        &mut self,
        session: SessionId,
        queue: &str,
        message: Message,
    ) -> Result<bool, Error> {
        let (client, vhost) = self.caller(session)?;
        vhost.permit(&client, Access::Write, exchange_named(&client.vhost, ""))?;
        // Its consumer can't tell it from a message that has passed the exchange that it names.
        vhost.permit_keys(
            &client,
            TopicAccess::Write,
            &message.exchange,
            keys(&message),
        )?;
        let queue = self
            .lookup(&client.vhost, queue)
            .ok_or_else(|| not_found(queue_named(&client.vhost, queue)))?;

        if queue.topic().is_none() && queue.refuses(message.body.len()) {
            return Ok(false);
        }

        let has_died = message.header("x-death").is_some();
        let origin = Origin {
            connection: Some(session.connection),
            has_died,
            ..Origin::default()
        };
        let route = Route::to(Some(queue.id));
        let placed = self.place(&client.vhost, &message, route, origin);
        self.published(session, placed, None);
        Ok(true)
    }

    /// The id of the last message that a client has published or sent, and whether it had a route.
    pub fn last_published(&self) -> (MessageId, bool) {
        self.last_published
    }

    /// The records of all that `calls` does are committed together if they fit one batch, and
    /// otherwise in order. A client's transaction needs `transact`.
    pub fn atomically<T>(&mut self, calls: impl FnOnce(&mut Self) -> T) -> T {
        self.store.journal.begin();
        let result = calls(self);
        self.store.journal.end();
        result
    }

    fn check_message(
        &self,
        id: SessionId,
        session: &Session,
        vhost: &Vhost,
        message: &Message,
    ) -> Result<(), Error> {
        let client = &session.client;
        let properties = &message.properties;

        // A shovel moves messages that the server has accepted, perhaps under the higher limit of
        // another version.
        let is_shovel = ShovelId::of(id.connection).is_some();
        check_body(
            message,
            if is_shovel {
                Limits::BODY_BYTES_MAX
            } else {
                self.limits.body_bytes
            },
        )?;
        check_target(session, vhost, &message.exchange, &message.routing_key)?;

        properties
            .expiration
            .as_deref()
            .map(expiration)
            .transpose()?;
        if asks_for_reply(message) && session.reply_queue.is_none() {
            return refuse("fast reply consumer does not exist");
        }

        for name in ["CC", "BCC"] {
            // In AMQP 1.0 these are ordinary properties, which a shovel must pass on too.
            if let Some(value) = message
                .header(name)
                .filter(|value| !matches!(value, Value::Array(_)))
                && !amqp1::has_sections(properties)
                && !is_shovel
            {
                let kind = value.type_name();
                return refuse(format!(
                    "invalid message: {{unacceptable_type_in_header,\"{name}\",{kind}}}"
                ));
            }
        }

        vhost.permit_keys(client, TopicAccess::Write, &message.exchange, keys(message))?;
        if let Some(claimed) = properties
            .user_id
            .as_ref()
            .filter(|id| client.is_checked && **id != *client.user)
            && !self
                .users
                .get(&client.user)
                .is_some_and(|user| user.tags.iter().any(|tag| tag == "impersonator"))
        {
            let claimed = String::from_utf8_lossy(claimed);
            let user = &client.user;
            return refuse(format!(
                "user_id property set to '{claimed}' but authenticated user was '{user}'"
            ));
        }
        Ok(())
    }

    /// Ends a publish: notes what the session and the confirm must wait for, and serves the queues.
    pub(super) fn published(&mut self, id: SessionId, placed: Placement, ticket: Option<u64>) {
        self.last_published = (placed.id, placed.is_routed);
        if let Some(session) = self.sessions.get_mut(&id) {
            session.meter.counts[Stat::Published] += 1;
            session.written = session.written.max(placed.mark);
            session.unconfirmed += u64::from(ticket.is_some());
            let serial = session.serial;

            let mark = if mutated(Mutation::ConfirmBeforeCommit) {
                Mark::default()
            } else {
                placed.mark
            };
            let confirm = ticket.map(|ticket| Confirm {
                session: id,
                serial,
                ticket,
                accepted: placed.accepted,
                mark,
            });

            if let Some(appending) = self.topics.appending.get_mut(&placed.id) {
                appending.session = Some(id);
                appending.confirm = confirm;
                session.appends.insert(placed.id.0);
            } else if let Some(confirm) = confirm {
                self.confirm(confirm);
            }
        }
        self.run();
    }

    /// Queues a confirm, which is sent once its mark is committed.
    pub(super) fn confirm(&mut self, confirm: Confirm) {
        let is_due = self.store.journal.is_committed(confirm.mark);
        if is_due {
            &mut self.work_list.due_confirms
        } else {
            &mut self.work_list.confirms
        }
        .push_back(confirm);
    }

    /// Gives a message an id, and puts it into the queues of its route. Its entries are committed
    /// together.
    pub(super) fn place(
        &mut self,
        vhost: &Name,
        message: &Message,
        mut route: Route,
        origin: Origin,
    ) -> Placement {
        let id = MessageId(self.next_id());
        let mut steps = 0;

        if !route.histories.is_empty() {
            self.remember(vhost, &route.histories, message, origin.ignores_cc);
        }

        route.queues.retain(|queue| {
            self.queues
                .get(queue)
                .and_then(|queue| queue.selection.filter.as_ref())
                .is_none_or(|filter| {
                    let sender = origin.connection.and_then(|id| self.connections.get(&id));
                    filter.admits(
                        message,
                        sender.map(|connection| &connection.client.properties),
                        &mut steps,
                    )
                })
        });
        self.jms.filter_steps += steps as u64;

        self.trace_route(vhost, id, message, &route, origin);

        // The store must know the number of entries before the first is made, since that one may be
        // delivered at once.
        let is_persistent = origin.is_record || message.properties.is_persistent();
        let mut users = 0;
        let mut is_stored = false;
        for queue in route
            .queues
            .iter()
            .filter_map(|queue| self.queues.get(queue))
        {
            let admission = admit(queue, message, origin);
            users += u32::from(matches!(admission, Admission::Enqueue | Admission::Bounce));
            is_stored |= admission == Admission::Enqueue && queue.stores(is_persistent);
        }

        self.store.journal.begin();
        if users > 0 {
            self.store.add_message(id, message, users, is_stored);
        }
        self.record_route(vhost, id, message, &route, origin);

        let ttl = message
            .properties
            .expiration
            .as_deref()
            .and_then(|text| expiration(text).ok());
        // A JMS expiration is a date by the sender's clock, so it moves with the queues' clock.
        let expiry = Some(fields::expiration(message))
            .filter(|ms| origin.is_jms && *ms > 0)
            .map(|ms| Instant(ms as u64) + self.ahead);
        let group = match origin.due {
            Some(_) => {
                fields::text(message, fields::JOB_ID).map_or(0, |job| fields::group_named(job))
            }
            None => fields::group(message),
        };

        let is_routed = !route.queues.is_empty();
        let mut accepted = true;
        let mut streams = Vec::new();
        for queue_id in route.queues {
            let Some(queue) = self.queues.get_mut(&queue_id) else {
                continue;
            };
            let limit = time_limit(queue, message, ttl)
                .map_or(NEVER, |limit| self.skew.date(self.now) + limit);
            let entry = Entry {
                message: id,
                deadline: origin.due.unwrap_or(
                    expiry
                        .filter(|_| !queue.is_delay())
                        .map_or(limit, |at| at.min(limit)),
                ),
                group,
                is_jms: origin.is_jms,
                body_bytes: message.body.len() as u32,
                requeue_count: 0,
                level: queue.level(message.properties.priority, self.limits.version),
                is_stored: queue.stores(is_persistent),
                is_redelivered: false,
                has_died: origin.has_died,
                ignores_cc: origin.ignores_cc,
                death: None,
            };
            match admit(queue, message, origin) {
                Admission::Enqueue => {
                    warn_of_uncounted_bytes(queue, message, &mut self.warnings);
                    self.store
                        .amendments
                        .add_failures(queue_id, id, origin.failures);
                    self.enqueue(queue_id, entry);
                }
                Admission::Append => {
                    queue.counters.published += 1;
                    streams.extend(queue.topic().map(|topic| (queue_id, topic.clone())));
                }
                Admission::Bounce => {
                    accepted = false;
                    let entry = Entry {
                        is_stored: false,
                        ..entry
                    };
                    queue
                        .leaving
                        .push_back(LeavingEntry::new(entry, Some(DeathReason::Maxlen)));
                    self.work_list.touch(queue);
                }
                Admission::Drop(reason) => {
                    accepted = false;
                    self.trace.dropped(queue, id, reason);
                }
            }
        }

        self.store.journal.end();
        self.append(id, message, streams);

        Placement {
            id,
            is_routed,
            accepted,
            mark: if is_stored {
                self.store.journal.mark()
            } else {
                Mark::default()
            },
        }
    }

    fn enqueue(&mut self, id: QueueId, entry: Entry) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };

        self.store.write_entry(id, &entry);
        queue.counters.published += 1;
        queue.add(entry);
        self.work_list.touch(queue);

        // The delivery is tried before expiry and length limits apply, because a time to live of 0
        // means now or never.
        if queue.ready.len() == 1 && entry.deadline >= self.skew.date(self.now) {
            self.deliver_next(id);
        }
    }

    fn trace_route(
        &mut self,
        vhost: &Name,
        id: MessageId,
        message: &Message,
        route: &Route,
        origin: Origin,
    ) {
        if !self.trace.is_on {
            return;
        }

        let queues = route
            .queues
            .iter()
            .filter_map(|queue| self.queues.get(queue))
            .filter(|queue| !queue.is_delay());
        self.trace.events.push_back(Event::Routed {
            vhost: vhost.clone(),
            message: id,
            connection: origin.connection,
            cause: origin.cause,
            routing_key: String::from_utf8_lossy(&message.routing_key).into(),
            text: beginning(amqp1::shown_body(message)),
            exchanges: route.exchanges.clone(),
            queues: queues.map(|queue| queue.name.clone()).collect(),
        });
    }
}

#[inline]
fn check_target(
    session: &Session,
    vhost: &Vhost,
    exchange: &Name,
    key: &[u8],
) -> Result<(), Error> {
    check_length("the routing key", key)?;

    let client = &session.client;
    let resource = exchange_named(&client.vhost, exchange);
    if session.permitted.as_ref() != Some(exchange) {
        vhost.permit(client, Access::Write, resource)?;
    }
    if vhost
        .exchanges
        .get(exchange)
        .ok_or_else(|| not_found(resource))?
        .spec
        .internal
    {
        return Err(
            ErrorKind::AccessRefused.because(format!("cannot publish to internal {resource}"))
        );
    }
    Ok(())
}

pub(super) fn check_body(message: &Message, most: usize) -> Result<(), Error> {
    match message.body.len() {
        size if size <= most => Ok(()),
        size => refuse(format!(
            "message size {size} is larger than configured max size {most}"
        )),
    }
}

/// Decides what one queue does with a message.
fn admit(queue: &Queue, message: &Message, origin: Origin) -> Admission {
    if queue.topic().is_some() {
        Admission::Append
    } else if origin.is_dead_letter && !queue.is_delay() && death::is_cycle(message, &queue.name) {
        Admission::Drop(DropReason::Cycle)
    } else if origin.has_too_many_copies && queue.makes_dead_letters() {
        Admission::Drop(DropReason::TooManyCopies)
    } else if origin.is_record || origin.has_room || !queue.refuses(message.body.len()) {
        Admission::Enqueue
    } else if queue.settings.overflow == Overflow::RejectPublishDlx
        && queue.settings.dead_letter_exchange.is_some()
    {
        Admission::Bounce
    } else {
        Admission::Drop(DropReason::Refused)
    }
}

/// Warns if RabbitMQ would find the queue full, were all its messages like this one.
fn warn_of_uncounted_bytes(queue: &Queue, message: &Message, warnings: &mut Warnings) {
    let Some(most) = queue.settings.max_bytes else {
        return;
    };
    let Length {
        messages: count,
        bytes,
    } = queue.length();
    let counted = bytes + message.body.len() as u64;
    if counted <= most && counted + (count + 1) * amqp1::bytes_outside_body(message) as u64 > most {
        let resource = queue.resource();
        let text = format_args!(
            "the max-length-bytes of {resource} counts only bodies. RabbitMQ also counts the properties of AMQP 1.0 messages, \
             so its queue would be full sooner."
        );
        warnings.add(
            "queues with uncounted properties",
            resource.to_string(),
            text,
        );
    }
}

/// How long a message with this time to live may stay in this queue.
fn time_limit(queue: &Queue, message: &Message, ttl: Option<Duration>) -> Option<Duration> {
    if queue.is_delay() {
        delay(message)
    } else {
        ttl.into_iter().chain(queue.settings.message_ttl).min()
    }
}

fn asks_for_reply(message: &Message) -> bool {
    message
        .properties
        .reply_to
        .as_ref()
        .is_some_and(|name| name == REPLY_TO)
}

/// The first bytes of a body as text, without a character that the cut would break.
fn beginning(body: &[u8]) -> String {
    let is_inside = |at: usize| body.get(at).is_some_and(|byte| byte & 0xc0 == 0x80);
    let end = (TRACED_BYTES - 3..=TRACED_BYTES)
        .rfind(|at| !is_inside(*at))
        .unwrap_or(TRACED_BYTES);
    String::from_utf8_lossy(&body[..end.min(body.len())]).into()
}
