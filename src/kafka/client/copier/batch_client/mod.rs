//! The client that reads and writes whole record batches.
//!
//! A read is one `Fetch` of one partition, after a `ListOffsets` if it begins at the log start
//! offset. An append sends the batches in order, at most five in flight, under the copier's own
//! producer id. The batches' own sequence numbers belong to another producer, and without sequence
//! numbers a retry after a lost response would write a batch twice. A compacted batch that no
//! leader accepts is sent as a new batch of the same records. After a failure the copier first
//! waits for all responses, then sends the unacknowledged batches again.
//!
//! A copier with a transactional id writes in a transaction, from its first append until `End` or
//! `Commit`, unless `Init` says otherwise.

mod append;
mod read;

use std::collections::VecDeque;

use tabmq_base::coded;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::TopicName;
use tabmq_protocol::batch::BatchError;
use tabmq_protocol::{ApiKey, ErrorCode, Response};

use super::super::net::{Backoff, BackoffPolicy, Net, RETRY, Tag};
use super::super::{
    CallId, Client, ClientError, ClientInput, ClientOptions, ClientOutput, FailureKind, NetError,
    OutputQueue, not_before,
};
use super::calls::{Bound, CopierCall, CopierReply};
use super::identity::Identity;
use super::polls::Polls;
use append::Append;
use read::{Read, listed};

/// The size of one fetch, in bytes.
const FETCH_BYTES: i32 = 1024 * 1024;
const EMPTY_READ_PAUSE: Duration = Duration::from_millis(5);
/// A broker may learn of a new topic late. A topic that is unknown for longer has been deleted.
const UNKNOWN_TOPIC_WAIT: Duration = Duration::from_secs(10);
const DONE: CopierReply = CopierReply::Done;

/// Reads and appends whole record batches, and retries each call until it stops making progress.
#[derive(Debug)]
pub struct Copier {
    now: Instant,
    /// A call fails when it makes no progress for this long.
    patience: Duration,
    request_timeout: Duration,
    net: Net,
    out: OutputQueue<CopierReply, ()>,
    tasks: SortedMap<CallId, Task>,
    identity: Identity,
    polls: Polls,
    closed: bool,
}

/// A call that has no result yet.
#[derive(Debug)]
struct Task {
    topic: TopicName,
    partition: i32,
    work: Work,
    deadline: Instant,
    retry_at: Instant,
    /// True if the task continues before `retry_at`, as soon as the metadata names a leader.
    lacks_leader: bool,
    /// True if an unknown topic ends the task after `UNKNOWN_TOPIC_WAIT`. False for the calls of
    /// export and import, whose callers choose the time limit.
    expects_topic: bool,
    backoff: Backoff,
    last_error: Option<ClientError>,
}

/// What a task has to do, and how far it has come.
#[derive(Debug)]
enum Work {
    Read(Read),
    ListOffset {
        bound: Bound,
        asked: Option<Tag>,
    },
    Append(Append),
    /// `Init` and `End` only wait for `Identity` to get a producer id, or to end the transaction.
    Init,
    End,
}

impl Client for Copier {
    type Call = CopierCall;
    type Reply = CopierReply;
    type Event = ();

    fn take(&mut self, now: Instant, input: ClientInput<CopierCall>) {
        self.now = now;
        if let Some((id, call)) = self.net.take(now, input) {
            self.call(now, id, call);
        }
    }

    fn turn(&mut self, now: Instant) {
        self.net.tick(now);
        while let Some((tag, result)) = self.net.pop_result(now) {
            self.on_result(now, tag, result);
        }

        for id in self.tasks.keys().copied().collect::<Vec<_>>() {
            let Some(mut task) = self.tasks.remove(&id) else {
                continue;
            };
            if task.deadline <= now {
                let timeout_error = || {
                    ClientError::of(
                        FailureKind::Timeout,
                        coded!("unanswered", "The brokers did not answer in time."),
                    )
                    .after(self.net.last_error())
                };
                let error = task.last_error.take().unwrap_or_else(timeout_error);
                self.out.reply(id, Err(task.with_partition(error)));
                continue;
            }
            match self.proceed(now, &mut task) {
                None => drop(self.tasks.insert(id, task)),
                Some(reply) => self.out.reply(id, Ok(reply)),
            }
        }

        for id in self.polls.finished(now) {
            self.out.reply(id, Ok(DONE));
        }
    }

    fn poll_output(&mut self) -> ClientOutput<CopierReply, ()> {
        self.out
            .pop(&mut self.net)
            .unwrap_or_else(|| ClientOutput::Wait(not_before(self.now, self.next_deadline())))
    }
}

impl Copier {
    /// A copier whose calls fail when they make no progress for `patience`.
    pub fn new(
        options: ClientOptions,
        patience: Duration,
        transactional_id: Option<String>,
    ) -> Self {
        let request_timeout = options.request_timeout.min(patience);
        let mut net = Net::new(
            options.client_id.clone(),
            options.bootstrap.clone(),
            options.request_timeout,
        );
        net.forbid_creation();
        Self {
            now: Instant::default(),
            patience,
            request_timeout,
            net,
            out: OutputQueue::default(),
            tasks: SortedMap::new(),
            identity: Identity::new(transactional_id, request_timeout),
            polls: Polls::default(),
            closed: false,
        }
    }

    fn call(&mut self, now: Instant, id: CallId, call: CopierCall) {
        if self.closed && !matches!(call, CopierCall::Close) {
            return self.out.reply(
                id,
                Err(ClientError::of(
                    FailureKind::Closed,
                    coded!("clientClosed", "The copier is closed."),
                )),
            );
        }

        let mut time_limit = self.patience;
        let expects_topic = matches!(
            call,
            CopierCall::ReadCommitted { .. }
                | CopierCall::ListOffset { .. }
                | CopierCall::Poll { .. }
                | CopierCall::Init(_)
                | CopierCall::Commit { .. }
        ) || self.identity.numbers_by_offset;
        let (topic, partition, work) = match call {
            CopierCall::Read {
                topic,
                partition,
                from,
                bytes_max,
                patience,
            } => {
                let bytes_max = bytes_max.map_or(FETCH_BYTES, |bytes| bytes.clamp(1, FETCH_BYTES));
                time_limit = patience.unwrap_or(time_limit);
                let read = Read {
                    from,
                    is_exact: from.is_some(),
                    committed: None,
                    bytes_max,
                    asked: None,
                };
                (topic, partition, Work::Read(read))
            }
            CopierCall::ReadCommitted {
                topic,
                partition,
                offsets,
            } => {
                let from = Some(offsets.start);
                let committed = Some(offsets);
                let read = Read {
                    from,
                    is_exact: false,
                    committed,
                    bytes_max: FETCH_BYTES,
                    asked: None,
                };
                (topic, partition, Work::Read(read))
            }
            CopierCall::ListOffset {
                topic,
                partition,
                bound,
            } => (topic, partition, Work::ListOffset { bound, asked: None }),
            CopierCall::Append {
                topic,
                partition,
                batches,
            } => {
                let append = Append {
                    batches,
                    taken: 0,
                    sent: VecDeque::new(),
                    in_flight_max: 1,
                    recovering: false,
                    offsets_kept: true,
                };
                (topic, partition, Work::Append(append))
            }
            CopierCall::End {
                topic,
                partition,
                commit,
            } => {
                self.identity.end(commit);
                (topic, partition, Work::End)
            }
            CopierCall::Commit {
                group,
                topic,
                offsets,
            } => {
                self.identity.commit_with(group, &topic, &offsets);
                (topic, 0, Work::End)
            }
            CopierCall::Init(writes) => {
                self.identity.set_writes(writes);
                (TopicName::from(""), 0, Work::Init)
            }
            CopierCall::Poll { topic, offsets } => {
                return self.polls.begin(
                    now,
                    &mut self.net,
                    id,
                    (&topic, &offsets),
                    self.request_timeout,
                );
            }
            CopierCall::Close => return self.close(id),
        };

        if !matches!(work, Work::Init) {
            self.net.forget_refusal(&topic);
            self.net.want_topic(now, &topic);
        }

        let deadline = now + time_limit;
        let backoff = Backoff::default();
        let task = Task {
            topic,
            partition,
            work,
            deadline,
            retry_at: now,
            lacks_leader: false,
            expects_topic,
            backoff,
            last_error: None,
        };
        self.tasks.insert(id, task);
    }

    fn close(&mut self, id: CallId) {
        self.closed = true;
        self.net.close();
        let tasks = std::mem::take(&mut self.tasks);
        for call in tasks.keys().copied().chain(self.polls.end_all()) {
            self.out.reply(
                call,
                Err(ClientError::of(
                    FailureKind::Closed,
                    coded!("closedFirst", "The copier was closed first."),
                )),
            );
        }
        self.out.reply(id, Ok(DONE));
    }

    fn next_deadline(&self) -> Option<Instant> {
        self.tasks.values().fold(
            earliest(self.net.next_deadline(), self.polls.next_deadline()),
            |next, task| {
                let retry = match &task.work {
                    Work::Read(Read { asked, .. }) | Work::ListOffset { asked, .. } => {
                        asked.is_none().then_some(task.retry_at)
                    }
                    Work::Append(append) if self.identity.producer().is_some() => append
                        .sent
                        .iter()
                        .all(|sent| sent.tag.is_none())
                        .then_some(task.retry_at),
                    Work::Append(_) | Work::Init | Work::End => self.identity.next_deadline(),
                };
                earliest(
                    next,
                    Some(retry.map_or(task.deadline, |at| at.min(task.deadline))),
                )
            },
        )
    }

    /// Sends the task's next requests. Returns the reply when the task is finished.
    fn proceed(&mut self, now: Instant, task: &mut Task) -> Option<CopierReply> {
        if matches!(&task.work, Work::Append(append) if !append.batches.is_empty()) {
            self.identity.writes_to(&task.topic, task.partition);
        }

        match &task.work {
            Work::Read(_) | Work::ListOffset { .. } => {}
            Work::Append(append)
                if (append.sent.is_empty() && append.taken == append.batches.len())
                    || (self.identity.numbers_by_offset && !append.offsets_kept) =>
            {
                return Some(CopierReply::Appended {
                    offsets_kept: append.offsets_kept,
                });
            }
            _ if self.identity.producer().is_none() => {
                self.identity.act(now, &mut self.net);
                return None;
            }
            Work::Append(_) => {}
            Work::Init => {
                return self
                    .identity
                    .producer()
                    .map(|(id, epoch)| CopierReply::Producer(id, epoch));
            }
            Work::End => return Some(DONE),
        }

        let leader = self.net.leader(&task.topic, task.partition);
        if task.retry_at > now && !(task.lacks_leader && leader.is_some()) {
            return None;
        }
        task.lacks_leader = leader.is_none();
        let Some(leader) = leader else {
            let error = self.net.topic(&task.topic).and_then(|topic| topic.error);
            let error = error.or_else(|| self.net.partition_error(&task.topic, task.partition));
            let error = error.map(|error| ClientError::protocol(error, None));
            if let Some(error) = self.net.topic_refusal(&task.topic).or(error) {
                task.record_failure(now, error);
            }
            task.retry_at = now + RETRY;
            self.net.refresh_soon(now);
            return None;
        };

        task.retry_at = now;
        match &mut task.work {
            Work::Read(Read { asked: Some(_), .. }) | Work::ListOffset { asked: Some(_), .. } => {}
            Work::Init | Work::End => {}
            Work::ListOffset { bound, asked } => {
                *asked =
                    Some(self.send_list_offsets(now, leader, &task.topic, task.partition, *bound));
            }
            Work::Read(read) => {
                let topic = &task.topic;
                let partition = task.partition;
                read.asked = Some(match read.from {
                    None => self.send_list_offsets(now, leader, topic, partition, Bound::LogStart),
                    Some(from) => self.send_fetch(now, leader, topic, partition, from, read),
                });
            }
            Work::Append(_) => self.send_batches(now, leader, task),
        }
        None
    }

    fn on_result(&mut self, now: Instant, tag: Tag, result: Result<Response, NetError>) {
        if self.polls.on_result(now, &mut self.net, tag, &result) {
            return;
        }

        let has_sent_request = |task: &Task| match &task.work {
            Work::Read(Read { asked, .. }) | Work::ListOffset { asked, .. } => *asked == Some(tag),
            Work::Append(append) => append.sent.iter().any(|sent| sent.tag == Some(tag)),
            Work::Init | Work::End => false,
        };
        let Some(id) = self
            .tasks
            .iter()
            .find(|(_, task)| has_sent_request(task))
            .map(|(id, _)| *id)
        else {
            // No task has sent this request, so it is the identity's. A fatal error ends all tasks.
            if let Some(error) = self.identity.on_response(now, &mut self.net, tag, result) {
                for task in self.tasks.values_mut() {
                    task.deadline = now;
                    task.last_error = Some(error.clone());
                }
            }
            return;
        };
        let Some(mut task) = self.tasks.remove(&id) else {
            return;
        };

        let fatal = self.net.fatal(&result);
        match fatal.map_or_else(|| task.take_result(tag, result), Err) {
            // The read has found its start.
            Ok(Progress::None) if tag.api == ApiKey::ListOffsets => {}
            // Nothing to read yet. The pause keeps a broker that answers at once from being asked
            // in a tight loop.
            Ok(Progress::None) => task.retry_at = task.retry_at.max(now + EMPTY_READ_PAUSE),
            Ok(Progress::Some) if task.deadline <= now && self.identity.numbers_by_offset => {}
            Ok(Progress::Some) => {
                task.deadline = now + self.patience;
                task.backoff = Backoff::default();
            }
            Ok(Progress::Done(reply)) => return self.out.reply(id, Ok(reply)),
            // CORRUPT_MESSAGE is not retried: damaged records stay damaged, and retries would hold
            // up the queues, which wait while their journal is exported.
            Err(error)
                if error.retriable()
                    && error.kind != FailureKind::Protocol(ErrorCode::CorruptMessage) =>
            {
                task.retry_at = task
                    .backoff
                    .retry_at(now, BackoffPolicy::REQUEST, self.net.salt());
                task.record_failure(now, error);
                if self.identity.numbers_by_offset && matches!(task.work, Work::Append(_)) {
                    task.deadline = now;
                }
                self.net.refresh(now);
            }
            Err(error) => {
                return self.out.reply(
                    id,
                    Err(task.with_partition(self.identity.name_in(error.to(tag.api)))),
                );
            }
        }
        self.tasks.insert(id, task);
    }
}

/// How much a task has advanced.
enum Progress {
    None,
    Some,
    Done(CopierReply),
}

impl Task {
    /// Records the failure of an attempt, and ends the task if further ones won't help.
    fn record_failure(&mut self, now: Instant, error: ClientError) {
        if !error.retriable() {
            self.deadline = now;
        } else if self.expects_topic
            && error.kind == FailureKind::Protocol(ErrorCode::UnknownTopicOrPartition)
        {
            self.deadline = self.deadline.min(now + UNKNOWN_TOPIC_WAIT);
        }
        self.last_error = Some(error);
    }

    fn with_partition(&self, error: ClientError) -> ClientError {
        if matches!(self.work, Work::Init) {
            error
        } else {
            error.at(self.topic.as_str(), Some(self.partition))
        }
    }

    /// Fails the task. The caller has checked the batches, so an unreadable one is an error of the
    /// call.
    fn refuse(&mut self, now: Instant, error: &BatchError) {
        self.deadline = now;
        self.last_error = Some(ClientError::new(
            FailureKind::Invalid,
            format!("batches: {error}"),
        ));
    }

    fn take_result(
        &mut self,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Result<Progress, ClientError> {
        match &mut self.work {
            Work::Read(read) => read.take_result(self.partition, result),
            Work::ListOffset { asked, .. } => {
                *asked = None;
                match result.map_err(|error| ClientError::from(&error))? {
                    Response::ListOffsets(body) => Ok(Progress::Done(CopierReply::Offset(listed(
                        &body,
                        self.partition,
                    )?))),
                    _ => Err(ClientError::from(&NetError::Undecodable)),
                }
            }
            Work::Append(append) => append.take_result(tag, self.partition, result),
            Work::Init | Work::End => Ok(Progress::None),
        }
    }
}
