//! Stores the jobs of `tabmq/jobs` as messages. Each job queue has three parts: a queue of waiting
//! jobs, a delayed exchange that feeds it, and a queue of failed jobs.

use std::collections::BTreeMap;

use bytes::Bytes;
use tabmq_journal::jobs;

use super::checks::refuse;
use crate::entry::{Entry, NEVER, QueueId};
use crate::jms::{VHOST, fields};
use crate::queue::Queue;
use crate::session::HeldDelivery;
use crate::store::Mark;
use crate::vhost::Vhost;
use crate::{
    Binding, ConsumerId, ConsumerSpec, Delivery, DeliveryId, Destination, DropReason, Error,
    ExchangeSpec, Message, MessageId, Name, Outcome, QueueSpec, Queues, SessionId, Table, Value,
};

/// The key of the exchange's binding, which names the format of the jobs.
const FORMAT: &str = "jobs-1";
/// The key of a second binding, added with the first job whose files are outside the journal.
const FORMAT_WITH_FILES: &str = "jobs-2";
/// The key of a further binding, added with the first job whose files are stored in pieces.
const FORMAT_WITH_PIECES: &str = "jobs-3";
/// The prefix of the names of the main queue and the exchange. The job queue's name follows.
const PREFIX: &str = "jobs.";
/// The prefix of the name of the queue of failed jobs.
const FAILED_PREFIX: &str = "failed-jobs.";
/// The prefix of the id of a job that another client has published without `fields::GROUP_ID`.
const UNNAMED: &str = "message-";
/// A page of jobs ends after this many bytes.
pub(super) const PAGE_BYTES: u64 = 4 << 20;

/// A position in the journal, for asking whether the writes before it are stored.
#[derive(Debug, Clone, Copy)]
pub struct Commit(Mark);

impl Commit {
    /// The position after all writes so far.
    pub fn latest(queues: &Queues) -> Self {
        Self(queues.store.journal.mark())
    }

    /// Makes an empty write, which even a full disk accepts, and returns the position after it. Its
    /// commit proves that no other server had taken over.
    pub fn new_write(queues: &mut Queues) -> Self {
        queues.store.remove_nothing();
        Self::latest(queues)
    }

    /// True once the writes before this position are stored.
    pub fn is_stored(self, queues: &Queues) -> bool {
        queues.store.journal.is_committed(self.0)
    }

    /// True once the removals before this position are stored. A full disk still accepts removals.
    pub fn is_removed(self, queues: &Queues) -> bool {
        queues.store.is_deleted(self.0)
    }
}

/// A job that a client adds.
#[derive(Debug)]
pub struct NewJob {
    /// Its data.
    pub body: Bytes,
    /// The content type of the body.
    pub content_type: String,
    /// The client's rules for its attempts.
    pub options: String,
    /// The name of its files, if they are outside the journal.
    pub files: Option<String>,
    /// True if its files are stored in several pieces.
    pub has_pieces: bool,
}

/// One session's access to the jobs of one name. A job's id is its JMS group, whose hash each entry
/// has in memory.
#[derive(Debug, Clone)]
pub struct JobQueue {
    pub(super) session: SessionId,
    name: Name,
    failed: Name,
    consumer: Option<ConsumerId>,
    /// Maps the hash of each job id to its latest message. `find` fills it lazily.
    index: BTreeMap<u64, MessageId>,
    /// The lowest message id that `index` doesn't cover yet.
    unindexed: u64,
}

impl JobQueue {
    /// The protocol of the job clients, as the management API lists it.
    pub const PROTOCOL: &str = "tabmq/jobs";

    /// Opens the session, and declares what is missing.
    pub fn open(queues: &mut Queues, session: SessionId, name: &str) -> Result<Self, Error> {
        let (name, failed): (Name, Name) = (
            format!("{PREFIX}{name}").into(),
            format!("{FAILED_PREFIX}{name}").into(),
        );

        queues.store.changes.is_on = true;
        queues.open_session(session);
        queues
            .sessions
            .entry(session)
            .and_modify(|it| it.runs_jobs = true);

        let exchange = queues.scope(session)?.1.exchanges.get(&name);
        let known_formats = [FORMAT, FORMAT_WITH_FILES, FORMAT_WITH_PIECES];
        let is_newer = |key: &Bytes| {
            key.starts_with(b"jobs-") && known_formats.iter().all(|format| key != format)
        };
        if exchange.is_some_and(|it| it.bindings.iter().any(|it| is_newer(&it.key))) {
            return refuse("a newer version of tabmq has stored them");
        }

        let table = |pairs: &[(&str, &str)]| {
            pairs
                .iter()
                .map(|(key, text)| (*key, Value::text(text)))
                .collect()
        };
        let main_arguments = [
            ("x-queue-type", "classic"),
            ("x-dead-letter-exchange", ""),
            ("x-dead-letter-routing-key", &failed),
        ];
        for (queue, arguments) in [
            (&name, table(&main_arguments)),
            (&failed, table(&main_arguments[..1])),
        ] {
            let spec = QueueSpec {
                durable: true,
                arguments,
                ..QueueSpec::default()
            };
            queues.declare_queue(session, queue, Some(spec))?;
        }

        let kind = "x-delayed-message".into();
        let arguments = table(&[("x-delayed-type", "fanout")]);
        let spec = ExchangeSpec {
            kind,
            durable: true,
            arguments,
            ..ExchangeSpec::default()
        };
        queues.declare_exchange(session, &name, Some(spec))?;

        if let Some(id) = queues.lookup(VHOST, &name).map(|queue| queue.id) {
            queues
                .queues
                .get_mut(&id)
                .into_iter()
                .for_each(|queue| queue.next_job = Some(0));
        }
        queues.bind(session, &name, binding(&name, FORMAT))?;
        Ok(Self {
            session,
            name,
            failed,
            consumer: None,
            index: BTreeMap::new(),
            unindexed: 0,
        })
    }

    /// Calls `changed` with the name of each job queue whose counts, list or pause may have changed
    /// since the last call. Returns true if a definition, such as a queue, was deleted.
    pub fn take_changes(queues: &mut Queues, changed: &mut dyn FnMut(&str)) -> bool {
        for id in queues.store.changes.queues.drain(..) {
            let Some(Queue { name, .. }) = queues.queues.get(&id).map(Box::as_ref) else {
                continue;
            };
            if let Some(name) = job_queue_name(name) {
                changed(name);
            }
        }
        std::mem::take(&mut queues.store.changes.has_deleted_definition)
    }

    /// The id of a delivered job.
    pub fn id_of(delivery: &Delivery) -> String {
        let id = delivery
            .message
            .header(fields::GROUP_ID)
            .and_then(Value::as_str);
        id.map_or_else(
            || format!("{UNNAMED}{}", delivery.message_id.0),
            str::to_owned,
        )
    }

    /// The id of the job's first message, like `added`. It also works for a job that is gone.
    pub fn added_of(delivery: &Delivery) -> u64 {
        let first = delivery
            .message
            .header(jobs::ADDED)
            .and_then(Value::as_integer);
        first.map_or(delivery.message_id.0, |first| {
            (first as u64).min(delivery.message_id.0)
        })
    }

    /// The numbers of waiting, delayed, active and failed jobs. `None` if somebody has deleted one
    /// of the queues, the exchange or its binding.
    pub fn counts(&self, queues: &Queues) -> Option<[u64; 4]> {
        let [main, delayed, failed] = self.parts(queues)?;
        let failed = failed.ready.len() + (failed.held.len() + main.leaving.len()) as u64;
        Some([
            main.ready.len() + delayed.leaving.len() as u64,
            delayed.ready.len(),
            main.held.len() as u64,
            failed,
        ])
    }

    /// Grows with each job that arrives or starts. With the counts, that shows every change of the
    /// list.
    pub fn revision(&self, queues: &Queues) -> u64 {
        let parts = self.parts(queues).into_iter().flatten();
        parts
            .map(|queue| queue.counters.published + queue.counters.delivered)
            .sum()
    }

    /// Stops deliveries to the session while its worker is silent, or resumes them.
    pub fn set_silent(&self, queues: &mut Queues, is_silent: bool) {
        queues
            .sessions
            .entry(self.session)
            .and_modify(|it| it.is_silent = is_silent);
        queues.resume(self.session);
        queues.run();
    }

    /// True if the session may hold one more job.
    pub fn has_room(&self, queues: &Queues) -> bool {
        self.consumer.is_some()
            && !self.pause(queues).holds()
            && queues
                .sessions
                .get(&self.session)
                .is_some_and(|it| it.limited < it.prefetch)
    }

    /// Sets how many jobs the session may hold.
    pub fn set_limit(&mut self, queues: &mut Queues, limit: u32) -> Result<(), Error> {
        if limit == 0 {
            self.consumer
                .take()
                .into_iter()
                .for_each(|consumer| queues.cancel(consumer));
            return Ok(());
        }
        queues.set_session_prefetch(self.session, limit)?;
        if self.consumer.is_none() {
            let spec = ConsumerSpec {
                tag: "worker".into(),
                ..ConsumerSpec::default()
            };
            let consumer = queues.consume(self.session, &self.name, spec)?;
            queues.start(*self.consumer.insert(consumer));
        }
        Ok(())
    }

    /// Publishes a new job that is due after `delay` ms.
    pub fn add(&self, queues: &mut Queues, id: &str, new: NewJob, delay: u32) -> Result<(), Error> {
        let mut headers =
            Table::from_iter([(fields::JOB_OPTIONS, Value::Text(new.options.into()))]);
        if let Some(files) = new.files {
            let format = if new.has_pieces {
                FORMAT_WITH_PIECES
            } else {
                FORMAT_WITH_FILES
            };
            queues.bind(self.session, &self.name, binding(&self.name, format))?;
            headers.set(jobs::FILES, Value::Text(files.into()));
        }

        let mut job = Message {
            body: new.body,
            ..Message::default()
        };
        job.properties.content_type = Some(new.content_type.into());
        job.properties.headers = Some(headers);
        self.put(queues, id, job, Some(delay))
    }

    /// Publishes a job that is due after `delay` ms. With `None`, it goes to the failed jobs.
    fn put(
        &self,
        queues: &mut Queues,
        id: &str,
        mut job: Message,
        delay: Option<u32>,
    ) -> Result<(), Error> {
        let queue = if delay.is_some() {
            &self.name
        } else {
            &self.failed
        };
        job.exchange = Name::default();
        job.routing_key = queue.to_string().into();
        job.properties.delivery_mode = Some(2);
        job.properties.expiration = None;

        let headers = job.properties.headers.get_or_insert_default();
        headers.set(fields::GROUP_ID, Value::text(id));
        headers.remove("x-delay");

        if let Some(ms @ 1..) = delay {
            headers.set("x-delay", Value::I64(ms.into()));
            return queues
                .publish(
                    self.session,
                    Message {
                        exchange: self.name.clone(),
                        ..job
                    },
                    None,
                )
                .map(drop);
        }

        queues.check_publish(self.session, &job)?;
        if queues.publish_to_queue(self.session, queue, job)? {
            Ok(())
        } else {
            refuse("its queue is full")
        }
    }

    /// Like `put`, for a job that replaces the message `old`. The caller removes `old` in the same
    /// atomic group of journal records.
    pub fn put_again(
        &self,
        queues: &mut Queues,
        (queue, old): (&str, MessageId),
        id: &str,
        mut job: Message,
        delay: Option<u32>,
    ) -> Result<(), Error> {
        keep_place(&mut job, old);
        queues.store.moving_job = queues.lookup(VHOST, queue).map(|queue| (queue.id, old));
        let result = self.put(queues, id, job, delay);
        queues.store.moving_job = None;
        result
    }

    /// Requeues a job that has not run. That does not count as an interruption.
    pub fn release(&self, queues: &mut Queues, delivery: DeliveryId) {
        if let Some(held) = queues.take_delivery(self.session, delivery) {
            queues.requeue(held.queue, held.message, false);
            queues.resume(self.session);
            queues.run();
        }
    }

    /// Lets the session hold a waiting job that its worker has been running since an earlier
    /// connection. The job does not count towards the session's limit.
    pub fn claim(&mut self, queues: &mut Queues, id: &str, added: u64) -> Option<DeliveryId> {
        let (queue_id, entry) = self.find(queues, id)?;
        let [main, ..] = self.parts(queues)?;
        if queue_id != main.id || Self::added(queues, entry.message) != added {
            return None;
        }

        let delivery = DeliveryId(queues.next_id());
        let queue = queues.queues.get_mut(&queue_id)?;
        let session = queues.sessions.get_mut(&self.session)?;
        let entry = queue.take_ready(entry.message)?;

        queue.hold(entry);
        queues.store.changes.note(queue_id);
        session.held.insert(HeldDelivery {
            id: delivery,
            queue: queue_id,
            message: entry.message,
            consumer: None,
            deadline: NEVER,
            needs_ack: true,
            is_limited: false,
        });
        Some(delivery)
    }

    /// Deletes a job that has succeeded, also if its worker had lost it meanwhile. False if the job
    /// was gone.
    pub fn finish(
        &mut self,
        queues: &mut Queues,
        delivery: DeliveryId,
        id: &str,
        added: u64,
    ) -> bool {
        if self.held(queues, delivery).is_some() {
            queues.settle(self.session, &[delivery], Outcome::Ack);
            return true;
        }
        self.release(queues, delivery);
        // A later job may have the same id.
        let is_same = |(_, entry): &(QueueId, Entry)| Self::added(queues, entry.message) == added;
        self.find(queues, id)
            .filter(is_same)
            .is_some_and(|(queue_id, entry)| delete(queues, queue_id, entry.message, true))
    }

    /// Deletes a job. A running one stays, unless `also_running`. Its worker then still holds the
    /// delivery.
    pub fn remove(&mut self, queues: &mut Queues, id: &str, also_running: bool) -> bool {
        self.find(queues, id)
            .is_some_and(|(queue_id, entry)| delete(queues, queue_id, entry.message, also_running))
    }

    /// Deletes all jobs.
    pub fn clear(&self, queues: &mut Queues) {
        let entries = Vec::from_iter(self.parts(queues).into_iter().flatten().flat_map(|queue| {
            let leaving = queue.leaving.iter().map(|it| it.entry);
            queue
                .ready
                .iter()
                .chain(queue.held.iter())
                .chain(leaving)
                .map(|entry| (queue.id, entry.message))
        }));
        for (queue_id, message) in entries {
            delete(queues, queue_id, message, true);
        }
    }

    /// The message of a job in any state, and the commit from which the job survives a crash.
    pub fn look_up(&mut self, queues: &Queues, id: &str) -> Option<(MessageId, Commit)> {
        let (_, entry) = self.find(queues, id)?;
        Some((entry.message, Commit(queues.store.first_mark_of(&entry))))
    }

    /// True if the job with this id has failed.
    pub fn has_failed(&mut self, queues: &Queues, id: &str) -> bool {
        let failed = self.parts(queues).map(|[.., failed]| failed.id);
        self.find(queues, id)
            .is_some_and(|(queue_id, _)| Some(queue_id) == failed)
    }

    /// The message of a delivery that the session still holds, unless the job was cancelled.
    pub fn held(&self, queues: &mut Queues, delivery: DeliveryId) -> Option<MessageId> {
        let held = queues.sessions.get(&self.session)?.held.get(delivery.0)?;
        // `get` would decode a packed chunk each time.
        Some(
            queues
                .queues
                .get_mut(&held.queue)?
                .held
                .get_mut(held.message.0)?
                .message,
        )
    }

    /// The session's deliveries whose jobs were cancelled.
    pub fn cancelled(&self, queues: &mut Queues) -> Vec<DeliveryId> {
        let all = queues
            .sessions
            .get(&self.session)
            .into_iter()
            .flat_map(|session| session.held.iter());
        let mut all = Vec::from_iter(all.map(|held| held.id));
        all.retain(|id| self.held(queues, *id).is_none());
        all
    }

    /// False while a move must wait, because too many bytes are unwritten or topics are being
    /// listed.
    pub fn may_move(queues: &Queues) -> bool {
        queues.may_republish()
    }

    /// True while the session holds a job.
    pub fn is_working(&self, queues: &Queues) -> bool {
        queues
            .sessions
            .get(&self.session)
            .is_some_and(|session| session.held.len() > 0)
    }

    /// The next failed jobs, oldest first.
    pub fn failed_after(&self, queues: &Queues, after: u64, count: usize) -> Vec<MessageId> {
        let levels = queues
            .lookup(VHOST, &self.failed)
            .into_iter()
            .flat_map(|queue| queue.ready.levels());
        let mut bytes = 0;
        let has_room = |entry: &Entry| {
            bytes += u64::from(entry.body_bytes);
            bytes - u64::from(entry.body_bytes) < PAGE_BYTES
        };
        let later = levels.flat_map(|level| level.iter_from(after.saturating_add(1)));
        later
            .take(count)
            .take_while(has_room)
            .map(|entry| entry.message)
            .collect()
    }

    /// The name of the queue of failed jobs if `is_failed`, and otherwise of the main queue.
    pub fn queue(&self, is_failed: bool) -> &str {
        if is_failed { &self.failed } else { &self.name }
    }

    /// The main queue, the exchange's queue of delayed messages, and the queue of failed jobs.
    pub(super) fn parts<'a>(&self, queues: &'a Queues) -> Option<[&'a Queue; 3]> {
        let exchange = queues.vhosts.get(VHOST)?.exchanges.get(&self.name)?;
        exchange
            .bindings
            .iter()
            .find(|binding| binding.key == FORMAT)?;
        let delayed = queues.queues.get(&exchange.delayed?)?;
        Some([
            queues.lookup(VHOST, &self.name)?,
            delayed,
            queues.lookup(VHOST, &self.failed)?,
        ])
    }

    /// Finds a job in any state, and the queue that has it.
    fn find(&mut self, queues: &Queues, id: &str) -> Option<(QueueId, Entry)> {
        let parts = self.parts(queues)?;
        let lists = || {
            parts.iter().flat_map(|it| {
                it.ready
                    .levels()
                    .chain([&it.held])
                    .map(|list| (it.id, list))
            })
        };

        // Entries of deleted jobs stay in the index, so rebuild it once they are the majority.
        if self.index.len() > 2 * lists().map(|(_, list)| list.len()).sum::<usize>() {
            self.index = BTreeMap::new();
            self.unindexed = 0;
        }

        // A job that moves becomes a new message with a higher id, so only new ids need indexing.
        let from = self.unindexed;
        for entry in lists().flat_map(|(_, list)| list.iter_from(from)) {
            self.index.insert(entry.group, entry.message);
            self.unindexed = self.unindexed.max(entry.message.0 + 1);
        }

        let hash = fields::group_named(id.as_bytes());
        let entry_of = |message: u64| {
            lists().find_map(|(queue_id, list)| Some((queue_id, list.get(message)?)))
        };
        let unnamed = || {
            entry_of(id.strip_prefix(UNNAMED)?.parse().ok()?).filter(|(_, entry)| entry.group == 0)
        };
        let leaving = |queue: &&Queue| {
            Some((
                queue.id,
                queue
                    .leaving
                    .iter()
                    .find(|it| it.entry.group == hash)?
                    .entry,
            ))
        };
        (self
            .index
            .get(&hash)
            .and_then(|message| entry_of(message.0)))
        .or_else(unnamed)
        .or_else(|| parts.iter().find_map(leaving))
    }
}

impl Queues {
    /// Takes the policies from the queues of jobs that a new binding of this exchange has marked.
    pub(super) fn exempt_jobs_from_policies(&mut self, vhost: &str, exchange: &str) {
        let Some(name) = exchange.strip_prefix(PREFIX) else {
            return;
        };
        for prefix in [PREFIX, FAILED_PREFIX] {
            if let Some(queue) = self.lookup(vhost, &format!("{prefix}{name}")) {
                self.apply_queue_policy(queue.id);
            }
        }
    }
}

/// True for a queue of waiting or of failed jobs. The binding that names their format tells it from
/// an ordinary queue with such a name.
pub(super) fn holds_jobs(vhost: &Vhost, queue: &Queue) -> bool {
    job_queue_name(&queue.name)
        .filter(|_| &*queue.vhost == VHOST)
        .is_some_and(|name| {
            let main: Name = format!("{PREFIX}{name}").into();
            let marker = binding(&main, FORMAT);
            let bindings = vhost.bound_to.get(&marker.destination);
            bindings.is_some_and(|all| all.contains(&(main, marker)))
        })
}

/// Removes the deadline that a policy has given a stored job in an earlier release. A waiting
/// message of another client keeps its deadline, which may be its own expiration.
pub(super) fn without_policy_deadline(vhost: &Vhost, queue: &Queue, entry: Entry) -> Entry {
    let is_from_policy = entry.deadline != NEVER
        && !queue.is_delay()
        && (entry.group != 0 || queue.name.starts_with(FAILED_PREFIX))
        && holds_jobs(vhost, queue);
    Entry {
        deadline: if is_from_policy {
            NEVER
        } else {
            entry.deadline
        },
        ..entry
    }
}

/// The name of the job queue to which a queue with this name would belong.
fn job_queue_name(queue: &str) -> Option<&str> {
    queue
        .strip_prefix(PREFIX)
        .or_else(|| queue.strip_prefix(FAILED_PREFIX))
}

/// Lets the message that replaces `old` keep the job's place in the list.
pub(super) fn keep_place(job: &mut Message, old: MessageId) {
    if job.header(jobs::ADDED).is_none() {
        job.properties
            .headers
            .get_or_insert_default()
            .set(jobs::ADDED, Value::I64(old.0 as i64));
    }
}

fn binding(name: &Name, format: &'static str) -> Binding {
    Binding {
        destination: Destination::Queue(name.clone()),
        key: format.into(),
        arguments: Table::default(),
    }
}

fn delete(queues: &mut Queues, queue_id: QueueId, message: MessageId, also_running: bool) -> bool {
    let Some(queue) = queues.queues.get_mut(&queue_id) else {
        return false;
    };
    let entry = queue
        .take_ready(message)
        .or_else(|| also_running.then(|| queue.take_held(message))?)
        .or_else(|| {
            let leaving = queue.leaving.remove(
                queue
                    .leaving
                    .iter()
                    .position(|it| it.entry.message == message)?,
            )?;
            if leaving.is_leased {
                queues.store.end_lease(message);
            }
            Some(leaving.entry)
        });
    let Some(entry) = entry else { return false };
    queue.removed_while_held.remove(&message);
    queues.work_list.touch(queue);
    queues.discard(queue_id, &entry, DropReason::Purged);
    true
}
