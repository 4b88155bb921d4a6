//! The requests that publish or take messages. They wait for outputs of the queues, since a body
//! may be only in the journal.
//!
//! A request that takes messages asks for some, and then for a barrier, which comes after them. At
//! the barrier it asks for more, or ends.

use serde_json::{Value as Json, json};
use tabmq_queues::access::Access;
use tabmq_queues::{Delivery, DeliveryId, Name, Outcome, Output, Queues, SessionId};

use crate::messages::dead_letters::MoveBack;
use crate::messages::inspect::Inspection;
use crate::messages::message::{Format, delivery_json, message_of};
use crate::request::call::Call;
use crate::request::json::Fields;
use crate::request::response::{Reply, Response, bad_request, channel_error, missing, not_found};

/// A response takes no further message once it has this many bytes.
const RESPONSE_BYTES_MAX: usize = 32 << 20;
/// The default of a browse's `count`, and its largest value.
const BROWSE_COUNT: u64 = 50;
const BROWSE_COUNT_MAX: u64 = 1000;
/// The dead letters that a retry takes at once. It bounds the bodies in memory.
const RETRY_WINDOW: u64 = 16;

/// Writes a message as an item of a response.
type Item = fn(&Delivery, Format) -> Json;

/// A request that waits for outputs of the queues.
#[derive(Debug, Clone)]
pub(crate) enum Transfer {
    /// A declaration can still fail: a stream needs its topic.
    Declare(Response),
    Publish {
        is_routed: bool,
    },
    Get(Get),
    Browse(List),
    /// A JMS browser. It ends with its last message, or after `wanted` more.
    Subscribed {
        list: List,
        wanted: u32,
    },
    Retry(Retry),
    Inspect(Inspection),
}

/// The messages of a response, as the JSON of an array without its brackets.
#[derive(Debug, Clone)]
pub(crate) struct List {
    format: Format,
    item: Item,
    items: String,
}

/// A request that takes messages from a queue.
#[derive(Debug, Clone)]
pub(crate) struct Get {
    queue: Name,
    /// The messages that are still to be asked for.
    wanted: u64,
    outcome: Outcome,
    held: Vec<DeliveryId>,
    list: List,
}

/// A request that moves dead letters back.
#[derive(Debug, Clone)]
pub(crate) struct Retry {
    vhost: Name,
    queue: Name,
    /// The messages that are still to be asked for. Those that die again meanwhile are not among
    /// them.
    wanted: u64,
    retried: u64,
    move_back: MoveBack,
}

impl Transfer {
    pub(crate) fn publish(call: &mut Call, vhost: &str, exchange: &str) -> Reply<Self> {
        call.open(vhost)?;
        call.queues
            .exchange(vhost, exchange)
            .ok_or_else(|| missing("exchange_not_found"))?;
        let message = message_of(Fields(&call.json()?), exchange)?;
        let returned = call.queues.publish(call.session, message, Some(1));
        let returned = returned.map_err(|error| match error.kind {
            tabmq_queues::ErrorKind::AccessRefused => {
                bad_request(format!("403 ACCESS_REFUSED - {error}"))
            }
            _ => channel_error(error),
        })?;
        Ok(Self::Publish {
            is_routed: returned.is_none(),
        })
    }

    pub(crate) fn get(call: &mut Call, vhost: &str, queue: &str) -> Reply<Self> {
        call.open(vhost)?;
        call.queues
            .queue(vhost, queue)
            .ok_or_else(|| missing("queue_not_found"))?;

        let body = call.json()?;
        let fields = Fields(&body);
        fields.require(&["ackmode", "count", "encoding"])?;
        let outcome = match fields.required("ackmode")? {
            "ack_requeue_false" => Outcome::Ack,
            "ack_requeue_true" | "reject_requeue_true" => Outcome::Requeue,
            "reject_requeue_false" => Outcome::Reject,
            other => {
                return Err(bad_request(format!(
                    "Invalid ackmode value: {other}. Valid values are: ack_requeue_true, ack_requeue_false, \
                     reject_requeue_true, reject_requeue_false"
                )));
            }
        };

        let wanted = fields.natural("count", i64::MAX as u64)?.unwrap_or(0);
        let list = List::new(
            fields.required("encoding")?,
            fields.natural("truncate", i64::MAX as u64)?,
            delivery_json,
        )?;
        let mut get = Get {
            queue: queue.into(),
            wanted,
            outcome,
            held: Vec::new(),
            list,
        };
        get.ask(call.session, call.queues).map_err(channel_error)?;
        call.queues.barrier(call.session, false);
        Ok(Self::Get(get))
    }

    pub(crate) fn browse(call: &mut Call, vhost: &str, queue: &str, item: Item) -> Reply<Self> {
        call.open(vhost)?;
        call.queues.queue(vhost, queue).ok_or_else(not_found)?;
        let list = List::asked_by(call, item)?;
        let skip = call.url.natural("skip", u64::MAX)?.unwrap_or(0);
        let count = count_wanted(call)?;
        call.queues.browse(call.session, queue, skip, count)?;
        call.queues.barrier(call.session, false);
        Ok(Self::Browse(list))
    }

    /// Moves the first `count` dead letters back. Those that can't be moved stay in their places.
    pub(crate) fn retry(
        call: &mut Call,
        vhost: &str,
        queue: &str,
        move_back: MoveBack,
    ) -> Reply<Self> {
        call.open(vhost)?;
        let ready = call.queues.queue(vhost, queue).ok_or_else(not_found)?.ready;
        // Moving a message into any queue amounts to publishing to the default exchange, so it
        // needs the same permission.
        if let Some(user) = &call.caller.user
            && !call
                .queues
                .permission(vhost, user)
                .is_some_and(|it| it.allows(Access::Write, ""))
        {
            return Err(Access::Write.refused("exchange", "", vhost, user).into());
        }

        let wanted = Fields(&call.json()?)
            .natural("count", i64::MAX as u64)?
            .map_or(ready, |it| it.min(ready));
        let mut retry = Retry {
            vhost: vhost.into(),
            queue: queue.into(),
            wanted,
            retried: 0,
            move_back,
        };
        retry.ask(call.session, call.queues)?;
        call.queues.barrier(call.session, false);
        Ok(Self::Retry(retry))
    }

    /// False if its response waits for no commit.
    pub(crate) fn is_change(&self) -> bool {
        !matches!(self, Self::Inspect(inspection) if !inspection.is_change())
    }

    /// Takes an output of the request's connection. Returns the response at the end. Then the
    /// connection must be closed, which requeues what it holds.
    pub(crate) fn output(
        &mut self,
        session: SessionId,
        output: Output,
        queues: &mut Queues,
    ) -> Option<Response> {
        match (self, output) {
            (_, Output::Evicted { reason, .. }) => {
                return Some(bad_request(format!("320 CONNECTION_FORCED - {reason}")));
            }
            (_, Output::Failed(_, error)) => return Some(error.into()),
            (Self::Inspect(inspection), output) => {
                return inspection.output(session, output, queues);
            }
            (Self::Declare(response), Output::Barrier(_)) => return Some(response.clone()),
            (Self::Publish { is_routed }, Output::Confirm { accepted, .. }) => {
                return Some(match accepted {
                    true => Response::json(200, &json!({ "routed": *is_routed })),
                    false => bad_request("rejected Unable to publish message. Check queue limits."),
                });
            }
            (Self::Browse(list), Output::Delivery(_, delivery)) => list.add(&delivery),
            (Self::Browse(list), Output::Barrier(_)) => return Some(list.response()),
            (Self::Subscribed { list, wanted }, Output::Delivery(_, delivery)) => {
                list.add(&delivery);
                *wanted -= 1;
                return (*wanted == 0 || list.is_full()).then(|| list.response());
            }
            (Self::Subscribed { list, .. }, Output::Cancelled(..)) => return Some(list.response()),
            (Self::Get(get), Output::Delivery(_, delivery)) => {
                get.list.add(&delivery);
                get.held.extend(delivery.id);
            }
            (Self::Get(get), Output::Barrier(_)) => {
                // An error means that the queue was deleted meanwhile.
                if !get.ask(session, queues).unwrap_or(false) {
                    match get.outcome {
                        Outcome::Requeue => queues.put_back(session),
                        outcome => queues.settle(session, &get.held, outcome),
                    }
                    return Some(get.list.response());
                }
                queues.barrier(session, false);
            }
            (Self::Retry(retry), Output::Delivery(_, delivery)) => {
                retry.take(session, &delivery, queues)
            }
            (Self::Retry(retry), Output::Barrier(_)) => {
                if !retry.ask(session, queues).unwrap_or(false) {
                    queues.put_back(session);
                    let left = queues
                        .queue(&retry.vhost, &retry.queue)
                        .map_or(0, |it| it.ready + it.unacked);
                    return Some(Response::json(
                        200,
                        &json!({ "retried": retry.retried, "left": left }),
                    ));
                }
                // Waiting for the commit keeps a long retry from filling memory with records, and
                // lets clients have their turn.
                queues.barrier(session, true);
            }
            _ => {}
        }
        None
    }
}

/// The parameter `count` of a browse.
pub(crate) fn count_wanted(call: &Call) -> Reply<u32> {
    Ok(call
        .url
        .natural("count", BROWSE_COUNT_MAX)?
        .unwrap_or(BROWSE_COUNT) as u32)
}

impl List {
    /// An empty list in the format that the query names.
    pub(crate) fn asked_by(call: &Call, item: Item) -> Reply<Self> {
        Self::new(
            call.url.get("encoding").unwrap_or("auto"),
            call.url.natural("truncate", u64::MAX)?,
            item,
        )
    }

    fn new(encoding: &str, truncate: Option<u64>, item: Item) -> Reply<Self> {
        if !matches!(encoding, "auto" | "base64") {
            return Err(bad_request(
                "Unsupported encoding. Please use auto or base64.",
            ));
        }
        Ok(Self {
            format: Format {
                is_base64: encoding == "base64",
                truncate,
            },
            item,
            items: String::new(),
        })
    }

    fn is_full(&self) -> bool {
        self.items.len() >= RESPONSE_BYTES_MAX
    }

    fn add(&mut self, delivery: &Delivery) {
        if self.is_full() {
            return;
        }
        if !self.items.is_empty() {
            self.items.push(',');
        }
        self.items += &(self.item)(delivery, self.format).to_string();
    }

    fn response(&self) -> Response {
        Response {
            status: 200,
            body: format!("[{}]", self.items),
        }
    }
}

impl Get {
    /// Asks for the next message: one at a time, so that none is taken for which the response has
    /// no room. True if it will come.
    fn ask(
        &mut self,
        session: SessionId,
        queues: &mut Queues,
    ) -> Result<bool, tabmq_queues::Error> {
        if self.wanted == 0 || self.list.is_full() {
            return Ok(false);
        }
        self.wanted -= 1;
        queues.get(session, &self.queue, false)
    }
}

impl Retry {
    /// Asks for the next dead letters. True if any will come.
    fn ask(
        &mut self,
        session: SessionId,
        queues: &mut Queues,
    ) -> Result<bool, tabmq_queues::Error> {
        let mut asked = 0;
        while asked < self.wanted.min(RETRY_WINDOW) && queues.get(session, &self.queue, false)? {
            asked += 1;
        }
        self.wanted -= asked;
        Ok(asked > 0)
    }

    fn take(&mut self, session: SessionId, delivery: &Delivery, queues: &mut Queues) {
        queues.atomically(|queues| {
            if queues.moving(delivery.message_id, |queues| {
                (self.move_back)(queues, session, &delivery.message)
            }) {
                queues.settle(session, delivery.id.as_slice(), Outcome::Ack);
                self.retried += 1;
            }
        });
    }
}
