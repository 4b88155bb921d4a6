//! A program that consumes a queue or a subscription, and works on one delivery at a time.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use bytes::Bytes;
use tabmq_queue_sim::{Method, Received, methods};
use tabmq_queues::Table;
use tabmq_stomp::frame::Frame;

use super::connection::{Connection, Said};
use super::ledger::{Ledger, number_in};
use super::publisher::POISON;
use super::spec::{CrashPoint, OnFailure, WorkerSpec};
use super::status::Status;
use crate::fact::{FactId, Process};
use crate::recorder::Recorder;

#[derive(Clone)]
pub struct Worker {
    spec: Rc<WorkerSpec>,
    pub tasks: VecDeque<Task>,
    /// When the work on the first task began.
    since: Option<i32>,
    /// When each message of `failsOn` failed first.
    failed_at: BTreeMap<i32, i32>,
}

#[derive(Clone)]
pub struct Task {
    pub number: i32,
    pub redelivered: bool,
    tag: Tag,
    is_poison: bool,
}

/// What an ack names.
#[derive(Clone)]
enum Tag {
    Amqp(u64),
    Stomp(Bytes),
}

impl Worker {
    pub fn new(spec: Rc<WorkerSpec>) -> Self {
        Self { spec, tasks: VecDeque::new(), since: None, failed_at: BTreeMap::new() }
    }

    /// `server_end` is the fact of the server's last end.
    pub fn hear(
        &mut self,
        to: &mut Recorder,
        ledger: &mut Ledger,
        via: &mut Connection,
        said: Said,
        server_end: Option<FactId>,
    ) {
        match said {
            Said::Opened => match &self.spec.jms {
                Some(receiver) => via.write(|client| client.subscribe(receiver)),
                None => {
                    via.send(&methods::qos(self.spec.prefetch.0 as u16));
                    via.send(&methods::consume(&self.spec.queue, self.spec.auto_ack, Table::default()));
                }
            },
            Said::Frame(message) => self.tasks.extend(task_in(&message)),
            Said::Received(received) => self.tasks.extend(task_of(&received)),
            // Its acks would be void, and the server delivers the messages again.
            Said::Refused(_) | Said::Closed if !self.spec.auto_ack => {
                (self.tasks, self.since) = Default::default()
            }
            Said::Refused(_) | Said::Closed => {
                let has = |number| self.tasks.iter().any(|task| task.number == number);
                ledger.miss(to, &self.spec.client, has, server_end);
            }
        }
    }

    pub fn act(&mut self, to: &mut Recorder, ledger: &mut Ledger, via: &mut Connection, status: &mut Status) {
        self.work(to, ledger, via, status);
        // With automatic acks, nobody else would get what it has.
        let is_free = if self.spec.auto_ack { self.tasks.is_empty() } else { self.since.is_none() };
        if status.state == Process::Stopping && is_free {
            status.state = Process::Stopped;
        }
    }

    fn work(&mut self, to: &mut Recorder, ledger: &mut Ledger, via: &mut Connection, status: &mut Status) {
        let Some(task @ Task { number, .. }) = self.tasks.front().cloned() else { return };
        let spec = self.spec.clone();
        let worked_ms = to.now - *self.since.get_or_insert(to.now);
        let is_fatal = !status.has_crashed && spec.crash_on.is_some_and(|fatal| fatal.0 == number);
        if is_fatal && spec.crash_point == CrashPoint::Midway && worked_ms >= status.pace_ms / 2 {
            (status.state, status.has_crashed) = (Process::Crashed, true);
            return;
        }
        if worked_ms < status.pace_ms {
            return;
        }
        self.since = None;
        self.tasks.pop_front();
        let (has_failed, requeue) = (self.fails(&task, to.now), spec.on_failure == OnFailure::Requeue);
        if has_failed {
            ledger.reject(to, &spec.client, number, &spec.queue, (!spec.auto_ack).then_some(requeue));
        } else {
            status.count_finished(number, ledger.finish(to, &spec.client, number, &spec.queue));
        }
        if is_fatal {
            (status.state, status.has_crashed) = (Process::Crashed, true);
        }
        if spec.auto_ack || !is_fatal {
            ledger.release(number, &spec.queue);
        }
        if !spec.auto_ack && !is_fatal {
            match task.tag {
                Tag::Amqp(tag) if has_failed => via.send(&methods::nack(tag, requeue)),
                Tag::Amqp(tag) => via.send(&methods::ack(tag)),
                Tag::Stomp(id) => via.write(|client| client.settle(&id, !has_failed)),
            }
        }
    }

    fn fails(&mut self, task: &Task, now: i32) -> bool {
        if !self.spec.fails_on.iter().any(|number| number.0 == task.number) {
            return task.is_poison;
        }
        let first = *self.failed_at.entry(task.number).or_insert(now);
        task.is_poison || self.spec.fails_for_ms.is_none_or(|ms| now < first + ms.0)
    }
}

fn task_of(Received { method, message, .. }: &Received) -> Option<Task> {
    let (Method::BasicDeliver { delivery_tag, redelivered, .. }, Some(message)) = (method, message) else {
        return None;
    };
    Some(Task {
        number: number_in(str::from_utf8(&message.body).ok()?)?,
        redelivered: *redelivered,
        tag: Tag::Amqp(*delivery_tag),
        is_poison: message.properties.kind.as_ref().is_some_and(|kind| kind == POISON),
    })
}

fn task_in(message: &Frame) -> Option<Task> {
    Some(Task {
        number: number_in(str::from_utf8(&message.body).ok()?)?,
        redelivered: message.header("redelivered").is_some(),
        tag: Tag::Stomp(message.header("ack").cloned().unwrap_or_default()),
        is_poison: message.header("type").is_some_and(|kind| kind == POISON),
    })
}
