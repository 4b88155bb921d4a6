//! A program that consumes a queue or a subscription, and works on one delivery at a time. It
//! acknowledges a delivery when the server has confirmed every copy that it has sent of it. A
//! *copy* is the message as the worker sends it on: to an output, a retry queue or the dead
//! letters.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use bytes::Bytes;
use tabmq_base::rng::Rng;
use tabmq_queue_sim::{Method, Received, methods};
use tabmq_queues::{Message, Table, Value};
use tabmq_stomp::frame::Frame;

use super::connection::{Connection, ConnectionEvent};
use super::ledger::{Counter, Ledger, number_in};
use super::publisher::POISON;
use super::spec::{CrashPoint, OnFailure, WorkerSpec};
use super::status::Status;
use crate::command::Name;
use crate::fact::{FactId, Process};
use crate::recorder::Recorder;
use crate::service::{Kind, Target};

/// The header that lists the services that a message has passed (`Service::onward`).
pub(crate) const ROUTE: &str = "tabmq_route";
/// The header with the number of retries so far.
const RETRIES: &str = "tabmq_retries";

#[derive(Clone)]
pub struct Worker {
    spec: Rc<WorkerSpec>,
    pub tasks: VecDeque<Task>,
    /// The time at which the present attempt at the first task began, or will begin.
    since: Option<i32>,
    /// When each message of `failsOn` failed first.
    failed_at: BTreeMap<i32, i32>,
    /// The unconfirmed copies of the first task. They are sent one after the other.
    copies: VecDeque<(Target, Task)>,
    /// True while it has a connection on which no copy is under way.
    may_send: bool,
    /// After the work on the first task: true for an ack, and false for a nack.
    verdict: Option<bool>,
}

/// A delivery that is to be processed.
#[derive(Clone)]
pub struct Task {
    pub number: i32,
    pub redelivered: bool,
    tag: Tag,
    pub is_poison: bool,
    pub body: Bytes,
    pub route: Name,
    pub group: Option<Bytes>,
    retries: i32,
}

/// What an ack names.
#[derive(Clone)]
enum Tag {
    Amqp(u64),
    Stomp(Bytes),
}

impl Worker {
    pub(crate) fn new(spec: Rc<WorkerSpec>) -> Self {
        let (tasks, since, failed_at, copies, may_send, verdict) = Default::default();
        Self {
            spec,
            tasks,
            since,
            failed_at,
            copies,
            may_send,
            verdict,
        }
    }

    /// Handles an event of the connection. `server_end` is the recorded fact with which the server
    /// last ended.
    pub(crate) fn hear(
        &mut self,
        to: &mut Recorder,
        ledger: &mut Ledger,
        via: &mut Connection,
        connection_event: ConnectionEvent,
        server_end: Option<FactId>,
    ) {
        if let ConnectionEvent::Opened | ConnectionEvent::Closed = connection_event {
            self.may_send = matches!(connection_event, ConnectionEvent::Opened);
        }
        match connection_event {
            ConnectionEvent::Opened => match &self.spec.jms {
                Some(receiver) => via.write(|client| client.subscribe(receiver)),
                None => {
                    if self.spec.service.is_given {
                        via.send(&methods::confirm_select());
                    }
                    via.send(&methods::qos(self.spec.prefetch.0 as u16));
                    via.send(&methods::consume(
                        &self.spec.queue,
                        self.spec.auto_ack,
                        Table::default(),
                    ));
                }
            },
            ConnectionEvent::Frame(frame) if frame.command == "RECEIPT" => self.confirmed(),
            ConnectionEvent::Received(received)
                if matches!(received.method, Method::BasicAck { .. }) =>
            {
                self.confirmed()
            }
            ConnectionEvent::Frame(message) => self.tasks.extend(task_from_stomp(&message)),
            ConnectionEvent::Received(received) => self.tasks.extend(task_from_amqp(&received)),
            // The tasks can't be acknowledged on a new connection, and the server delivers them
            // again.
            ConnectionEvent::Refused(_) | ConnectionEvent::Closed if !self.spec.auto_ack => {
                (self.tasks, self.since, self.copies, self.verdict) = Default::default()
            }
            ConnectionEvent::Refused(_) | ConnectionEvent::Closed => {
                let has = |number| self.tasks.iter().any(|task| task.number == number);
                ledger.miss(to, &self.spec.client, has, server_end);
            }
        }
    }

    pub(crate) fn act(
        &mut self,
        to: &mut Recorder,
        ledger: &mut Ledger,
        via: &mut Connection,
        status: &mut Status,
        rng: &mut Rng,
    ) {
        if self.verdict.is_none() {
            self.work(to, ledger, status, rng);
        }
        self.settle(to, ledger, via, status);
        // With automatic acks the server does not redeliver, so the worker finishes all its tasks
        // before it stops.
        let is_free = if self.spec.auto_ack {
            self.tasks.is_empty()
        } else {
            self.since.is_none()
        };
        if status.state == Process::Stopping && is_free {
            status.state = Process::Stopped;
        }
    }

    fn work(&mut self, to: &mut Recorder, ledger: &mut Ledger, status: &mut Status, rng: &mut Rng) {
        let Some(task @ Task { number, .. }) = self.tasks.front().cloned() else {
            return;
        };
        let spec = self.spec.clone();
        let worked_ms = to.now - *self.since.get_or_insert(to.now);
        if self.is_fatal(number, status)
            && spec.crash_point == CrashPoint::Midway
            && worked_ms >= status.pace_ms / 2
        {
            status.state = Process::Crashed;
            status.has_crashed = true;
            return;
        }
        if worked_ms < status.pace_ms {
            return;
        }
        let WorkerSpec {
            client,
            queue,
            service,
            ..
        } = &*spec;
        let has_failed = self.fails(&task, to.now) || service.fails(rng);
        if has_failed && task.retries < service.retries.0 {
            ledger.reject(to, client, number, queue, None);
            return self.retry(to.now);
        }
        let is_acked = !has_failed || service.gives_up();
        if has_failed {
            let requeue =
                (!is_acked && !spec.auto_ack).then_some(spec.on_failure == OnFailure::Requeue);
            ledger.reject(to, client, number, queue, requeue);
            if service.dead_letters.is_some() {
                ledger.count(Counter::DeadLettered, number, Some(queue), Some(client));
            } else if requeue.is_none() {
                ledger.abandon(to, client, number, queue);
            }
        } else {
            status.count_finished(number, ledger.finish(to, client, number, queue));
        }
        let (targets, route) = service.onward(&task.route, has_failed);
        let copy = Task {
            route,
            retries: 0,
            ..task
        };
        self.copies
            .extend(targets.iter().map(|target| (target.clone(), copy.clone())));
        self.verdict = Some(is_acked);
    }

    fn retry(&mut self, now: i32) {
        self.tasks[0].retries += 1;
        if let Some(name) = self.spec.service.retry_queue.clone() {
            self.copies.push_back((
                Target {
                    kind: Kind::Queue,
                    name,
                    key: Name::default(),
                },
                self.tasks[0].clone(),
            ));
            self.verdict = Some(true);
        } else {
            self.since = Some(now + self.spec.service.retry_ms.0);
        }
    }

    /// Sends the next copy, or else the verdict.
    fn settle(
        &mut self,
        to: &mut Recorder,
        ledger: &mut Ledger,
        via: &mut Connection,
        status: &mut Status,
    ) {
        let spec = &self.spec;
        if let Some((target, copy)) = self.copies.front() {
            if std::mem::take(&mut self.may_send) {
                ledger.forward(to, spec, copy.number, &target.name);
                match copy.tag {
                    Tag::Amqp(_) => via.publish(&message_of(target, copy, spec.service.retry_ms.0)),
                    Tag::Stomp(_) => via.write(|client| client.forward(&target.into(), copy)),
                }
            }
            return;
        }
        let Some(is_acked) = self.verdict.take() else {
            return;
        };
        let Some(Task { number, tag, .. }) = self.tasks.pop_front() else {
            return;
        };
        self.since = None;
        let is_fatal = self.is_fatal(number, status);
        if is_fatal {
            status.state = Process::Crashed;
            status.has_crashed = true;
        }
        if spec.auto_ack || !is_fatal {
            ledger.release(number, &spec.queue);
        }
        if !spec.auto_ack && !is_fatal {
            match tag {
                Tag::Amqp(tag) if is_acked => via.send(&methods::ack(tag)),
                Tag::Amqp(tag) => {
                    via.send(&methods::nack(tag, spec.on_failure == OnFailure::Requeue))
                }
                Tag::Stomp(id) => via.write(|client| client.settle(&id, is_acked)),
            }
        }
    }

    fn confirmed(&mut self) {
        self.copies.pop_front();
        self.may_send = true;
    }

    fn is_fatal(&self, number: i32, status: &Status) -> bool {
        !status.has_crashed && self.spec.crash_on.is_some_and(|fatal| fatal.0 == number)
    }

    fn fails(&mut self, task: &Task, now: i32) -> bool {
        if !self
            .spec
            .fails_on
            .iter()
            .any(|number| number.0 == task.number)
        {
            return task.is_poison;
        }
        let first = *self.failed_at.entry(task.number).or_insert(now);
        task.is_poison || self.spec.fails_for_ms.is_none_or(|ms| now < first + ms.0)
    }
}

/// A copy for a retry expires after `retry_ms`.
fn message_of(Target { kind, name, key }: &Target, copy: &Task, retry_ms: i32) -> Message {
    let (exchange, key) = if *kind == Kind::Exchange {
        (&**name, key)
    } else {
        ("", name)
    };
    let mut message = methods::message(exchange, key, copy.body.clone());
    let headers = [
        (ROUTE, Value::text(&*copy.route)),
        (RETRIES, Value::I32(copy.retries)),
    ];
    message.properties.headers = Some(headers.into_iter().collect());
    message.properties.kind = copy.is_poison.then(|| POISON.into());
    message.properties.expiration = (copy.retries > 0).then(|| retry_ms.to_string().into());
    message
}

fn task_from_amqp(
    Received {
        method, message, ..
    }: &Received,
) -> Option<Task> {
    let (
        Method::BasicDeliver {
            delivery_tag,
            redelivered,
            ..
        },
        Some(message),
    ) = (method, message)
    else {
        return None;
    };
    let header = |name: &str| message.properties.headers.as_ref()?.get(name);
    Some(Task {
        number: number_in(str::from_utf8(&message.body).ok()?)?,
        redelivered: *redelivered,
        tag: Tag::Amqp(*delivery_tag),
        body: message.body.clone(),
        route: Name::of(header(ROUTE).and_then(Value::as_str).unwrap_or("")),
        group: None,
        retries: header(RETRIES).and_then(Value::as_integer).unwrap_or(0) as i32,
        is_poison: message
            .properties
            .kind
            .as_ref()
            .is_some_and(|kind| kind == POISON),
    })
}

fn task_from_stomp(message: &Frame) -> Option<Task> {
    Some(Task {
        number: number_in(str::from_utf8(&message.body).ok()?)?,
        redelivered: message.header("redelivered").is_some(),
        tag: Tag::Stomp(message.header("ack").cloned().unwrap_or_default()),
        body: message.body.clone(),
        route: Name::of(&message.text(ROUTE).unwrap_or_default()),
        group: message.header("JMSXGroupID").cloned(),
        retries: 0,
        is_poison: message.header("type").is_some_and(|kind| kind == POISON),
    })
}
