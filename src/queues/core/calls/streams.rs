//! Kafka's topics: as streams, and as the sources of queues with `x-kafka-topic`.

use tabmq_journal::streams::{is_plain_topic, topic_of};

use super::checks::refuse;
use super::outputs::{STREAM_OFFSET, without_bcc};
use super::publish::Origin;
use crate::entry::{NEVER, QueueId};
use crate::queue::{Length, Positions, Queue, Role, Source};
use crate::session::{HeldDelivery, OutgoingDelivery, PendingOutput};
use crate::settings::{Overflow, QueueType, Resource};
use crate::state::{Confirm, PendingAppend, RequestPurpose, Timer};
use crate::store::{Mark, Store, record};
use crate::vhost::Route;
use crate::{
    ConsumerId, DeliveryId, DropReason, Error, ErrorKind, Message, MessageId, Name, QueueSettings,
    QueueSpec, Queues, ReaderId, SessionId, StreamOffset, Table, TopicRequest, Value,
};

/// `max.message.bytes` of a stream's topic: room for the largest body and its properties.
const RECORD_BYTES_MAX: usize = 17 << 20;
/// The most records that a reader is asked for at a time.
const CREDIT_MAX: u32 = 256;
/// A queue takes no more from its topic while it has this many ready messages, or this many bytes
/// of their bodies.
const SOURCE_WINDOW: (u64, u64) = (10_000, 64 << 20);
/// Nor while this many bytes are not committed.
const SOURCE_UNCOMMITTED_BYTES: usize = 8 << 20;

pub(super) const SEPARATE: &str =
    "Kafka's topics are separate from the queues here, because their logins or rules differ";

fn forget(store: &mut Store, queue: QueueId, positions: &Positions) {
    positions
        .offsets
        .keys()
        .for_each(|partition| store.undefine(&record::position_key(queue.0, *partition)));
}

impl Queues {
    /// The next thing that the server is to do with a topic.
    pub fn pop_topic_request(&mut self) -> Option<TopicRequest> {
        loop {
            let request = self.topics.requests.pop_front()?;
            if !self.refuse_separate(&request) {
                return Some(request);
            }
        }
    }

    /// The answer to a request. `Ok(true)` says that a `Create` has made a new topic.
    pub fn topic_done(&mut self, id: u64, result: Result<bool, String>) {
        let Some((purpose, session)) = self.topics.open.remove(&id) else {
            return;
        };
        if let Some(session) = session.and_then(|session| self.sessions.get_mut(&session)) {
            session.requests.remove(&id);
        }
        match purpose {
            RequestPurpose::Create(queue, topic) => {
                self.topic_created(queue, topic, session, result)
            }
            RequestPurpose::Append(message, stream) => {
                let letter = self
                    .topics
                    .appending
                    .get(&message)
                    .and_then(|it| it.held_letter);
                let is_held = letter
                    .is_some_and(|it| self.letter_appended(it, stream, result.as_ref().err()));
                if let Some(stream) = self
                    .queues
                    .get(&stream)
                    .filter(|_| result.is_err() && !is_held)
                {
                    self.trace
                        .dropped(stream, message, DropReason::TopicRefused);
                }
                if result.is_err() {
                    self.trace.appends.end(stream, message, None);
                }
                self.appended(message, result.is_err());
            }
            RequestPurpose::FirstList => self.topics.is_listing = false,
            RequestPurpose::Other => {}
        }
        self.wake();
    }

    /// A reader's next records are those of the topic with this id. Returns the partitions in which
    /// it goes on, each with its offset.
    ///
    /// The positions in another topic stay until a record of this one comes, since a broker that
    /// lags behind may name a deleted one.
    pub fn positions(&mut self, reader: ReaderId, topic_id: u128) -> Vec<(i32, i64)> {
        let queue = self
            .topics
            .sources
            .get(&reader)
            .and_then(|id| self.queues.get_mut(id));
        let Some(Queue {
            id,
            spec,
            source: Some(source),
            ..
        }) = queue.map(|queue| &mut **queue)
        else {
            return Vec::new();
        };
        source.topic_id = topic_id;
        if ![0, topic_id].contains(&source.positions.topic_id) {
            return Vec::new();
        }
        source.positions.topic_id = topic_id;
        let offsets = Vec::from_iter(
            source
                .positions
                .offsets
                .iter()
                .map(|(partition, offset)| (*partition, *offset)),
        );
        // This writes only those that were stored without an id.
        for (partition, offset) in offsets.iter().filter(|_| spec.durable) {
            self.store.define(
                record::position_key(id.0, *partition),
                record::position(*offset, topic_id),
            );
        }
        offsets
    }

    /// A record for a reader that has credit.
    pub fn topic_record(
        &mut self,
        reader: ReaderId,
        partition: i32,
        offset: i64,
        message: Message,
    ) {
        match self.topics.sources.get(&reader) {
            Some(&queue) => self.take_record(queue, partition, offset, &message),
            None => self.deliver_record(ConsumerId(reader.0), partition, offset, &message),
        }
        self.run();
    }

    /// The topics that exist and are not internal, with their numbers of records. In the virtual
    /// host `/`, each is a stream, unless a queue has its name.
    pub fn set_topics(&mut self, topics: Vec<(Name, u64)>) {
        let old = std::mem::take(&mut self.topics.known);
        self.topics.known.extend(topics);
        for topic in old.keys() {
            if !self.topics.known.contains_key(topic)
                && let Some(queue) = self.lookup("/", topic).filter(|queue| !queue.is_declared())
            {
                self.remove_queue(queue.id, None);
            }
        }
        self.show_topics();
        self.run();
    }

    /// True if no queue has this name, but a topic that was just made could. Then the session's
    /// next barrier waits for a new list of topics.
    pub fn find_topic(&mut self, session: SessionId, name: &str) -> bool {
        let is_possible = !self.is_separate()
            && self.scope(session).is_ok_and(|(session, vhost)| {
                &*session.client.vhost == "/"
                    && is_plain_topic(name)
                    && !vhost.queues.contains_key(name)
            });
        if is_possible {
            self.request(RequestPurpose::Other, Some(session), |id| {
                TopicRequest::List { id }
            });
        }
        is_possible
    }

    /// After loading, asks for the topics if a queue's dead letters may go to one that no stream
    /// was declared for.
    pub(super) fn list_for_dead_letters(&mut self) {
        let mut settings = self
            .queues
            .values()
            .filter(|queue| &*queue.vhost == "/")
            .map(|queue| &queue.settings);
        self.topics.is_listing = settings.any(|settings| {
            let key = settings
                .dead_letter_key
                .as_deref()
                .and_then(|key| std::str::from_utf8(key).ok());
            settings.dead_letter_exchange.as_deref() == Some("")
                && key.is_some_and(|key| is_plain_topic(key) && self.lookup("/", key).is_none())
        });
        let shovelled = self
            .shovels
            .all
            .values()
            .flat_map(|shovel| shovel.spec.queues());
        self.topics.is_listing |= shovelled.into_iter().any(|(vhost, name)| {
            vhost == "/" && is_plain_topic(name) && self.lookup("/", name).is_none()
        });
        if self.topics.is_listing {
            self.request(RequestPurpose::FirstList, None, |id| TopicRequest::List {
                id,
            });
        }
    }

    pub(super) fn stream_role(
        vhost: &str,
        name: &Name,
        owns_topic: bool,
        is_separate: bool,
    ) -> Role {
        Role::Stream {
            topic: topic_of(vhost, name, is_separate),
            is_declared: true,
            owns_topic,
        }
    }

    pub(super) fn check_source(&self, queue: Resource, topic: &str) -> Result<(), Error> {
        if self.is_separate() {
            return refuse(format!(
                "invalid arg 'x-kafka-topic' for {queue}: {SEPARATE}"
            ));
        }
        if is_plain_topic(topic) {
            return Ok(());
        }
        refuse(format!(
            "invalid arg 'x-kafka-topic' for {queue}: '{topic}' is not the name of a topic that clients may read"
        ))
    }

    /// A queue's ready messages; a stream's records, as last heard.
    pub(super) fn ready_count(&self, queue: &Queue) -> u64 {
        queue.topic().map_or(queue.ready.len(), |topic| {
            self.topics.known.get(topic).copied().unwrap_or(0)
        })
    }

    /// Makes a stream of each topic whose name is free in `/`.
    pub(super) fn show_topics(&mut self) {
        for topic in Vec::from_iter(self.topics.known.keys().cloned()) {
            self.show_topic(topic);
        }
    }

    fn show_topic(&mut self, topic: Name) {
        if !self.is_separate()
            && is_plain_topic(&topic)
            && self
                .vhosts
                .get("/")
                .is_some_and(|vhost| !vhost.queues.contains_key(&topic))
        {
            let arguments = Table::from_iter([("x-queue-type", Value::text("stream"))]);
            let spec = QueueSpec {
                durable: true,
                arguments,
                ..QueueSpec::default()
            };
            let role = Role::Stream {
                topic: topic.clone(),
                is_declared: false,
                owns_topic: false,
            };
            let id = QueueId(self.next_id());
            self.insert_queue(Queue::new(
                self.now,
                id,
                "/".into(),
                topic,
                role,
                QueueType::Stream,
                spec,
            ));
            self.audit_retention(id, &QueueSettings::default());
        }
    }

    /// Makes a declared stream of one that was only a topic. The topic keeps its configs, and
    /// outlives the stream.
    pub(super) fn declare_topic(&mut self, id: QueueId, spec: Option<QueueSpec>) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        queue.role = Self::stream_role(&queue.vhost, &queue.name, false, false);
        if let Some(spec) = spec {
            queue.spec = spec;
        }
        self.apply_queue_policy(id);
        self.store_queue(id);
        // The list of topics may be older than a deletion.
        self.create_topic(id, None);
    }

    /// Asks for what a new queue needs of Kafka.
    pub(super) fn open_topics(&mut self, id: QueueId, session: Option<SessionId>) {
        self.create_topic(id, session);
        self.open_source(id, Positions::default());
    }

    /// Asks for the topic, if this queue is a stream.
    pub(super) fn create_topic(&mut self, queue: QueueId, session: Option<SessionId>) {
        let Some((topic, settings)) = self
            .queues
            .get(&queue)
            .and_then(|it| Some((it.topic()?.clone(), &it.settings)))
        else {
            return;
        };
        let limit = |limit: Option<u64>| {
            limit
                .map_or(-1, |limit| limit.min(i64::MAX as u64) as i64)
                .to_string()
        };
        let mut configs = vec![
            (
                "retention.ms",
                limit(settings.max_age.map(|age| age.as_millis() as u64)),
            ),
            ("retention.bytes", limit(settings.max_bytes)),
            ("max.message.bytes", RECORD_BYTES_MAX.to_string()),
        ];
        // Within the bounds that Kafka allows.
        let segment_bytes = settings
            .segment_bytes
            .map(|bytes| bytes.clamp(1 << 20, i32::MAX as u64));
        configs.extend(segment_bytes.map(|bytes| ("segment.bytes", bytes.to_string())));
        self.request(
            RequestPurpose::Create(queue, topic.clone()),
            session,
            |id| TopicRequest::Create { id, topic, configs },
        );
    }

    fn topic_created(
        &mut self,
        id: QueueId,
        topic: Name,
        session: Option<SessionId>,
        result: Result<bool, String>,
    ) {
        let Some(queue) = self.queues.get_mut(&id) else {
            // The stream was deleted meanwhile. One that was declared again since then takes the
            // topic over.
            let heir = self
                .queues
                .values()
                .find(|queue| queue.is_declared() && queue.topic() == Some(&topic));
            return match heir.map(|queue| queue.id) {
                _ if result != Ok(true) => {}
                Some(heir) => self.topic_created(heir, topic, None, result),
                None => self.delete_topic(topic, None),
            };
        };
        match (result, session) {
            (Ok(true), _) => {
                queue.role = Role::Stream {
                    topic,
                    is_declared: true,
                    owns_topic: true,
                };
                let key = record::key(record::QUEUE, &[&queue.vhost, &queue.name]);
                self.store_queue(id);
                if let Some(session) = session {
                    self.await_definition(session, &key);
                }
            }
            (Ok(false), _)
                if matches!(
                    queue.role,
                    Role::Stream {
                        owns_topic: false,
                        ..
                    }
                ) =>
            {
                self.audit_retention(id, &QueueSettings::default());
            }
            (Err(why), Some(session)) => {
                let text = format!("cannot create the topic of {}: {why}", queue.resource());
                self.remove_queue(id, None);
                self.fail(session, ErrorKind::PreconditionFailed.because(text));
            }
            _ => {}
        }
    }

    fn delete_topic(&mut self, topic: Name, session: Option<SessionId>) {
        self.topics.known.remove(&topic);
        self.request(RequestPurpose::Other, session, |id| TopicRequest::Delete {
            id,
            topic,
        });
    }

    /// Ends what a deleted queue had to do with Kafka.
    pub(super) fn close_topics(&mut self, queue: &Queue, session: Option<SessionId>) {
        if let Some(source) = &queue.source {
            self.topics.sources.remove(&source.reader);
            self.topics
                .requests
                .push_back(TopicRequest::Close(source.reader));
            forget(&mut self.store, queue.id, &source.positions);
        }
        if let Role::Stream {
            topic, owns_topic, ..
        } = &queue.role
        {
            self.topics.requests.extend(
                queue
                    .consumers
                    .iter()
                    .map(|it| TopicRequest::Close(ReaderId(it.0))),
            );
            if *owns_topic {
                self.delete_topic(topic.clone(), session);
            }
        }
        if queue.is_declared() && self.topics.known.contains_key(&queue.name) {
            self.show_topic(queue.name.clone());
        }
    }

    fn request(
        &mut self,
        purpose: RequestPurpose,
        session: Option<SessionId>,
        request: impl FnOnce(u64) -> TopicRequest,
    ) {
        let id = self.next_id();
        self.await_request(id, purpose, session);
        self.topics.requests.push_back(request(id));
    }

    fn await_request(&mut self, id: u64, purpose: RequestPurpose, session: Option<SessionId>) {
        self.topics.open.insert(id, (purpose, session));
        if let Some(session) = session.and_then(|session| self.sessions.get_mut(&session)) {
            session.requests.insert(id);
        }
    }

    /// Sends a message into the topics of streams, if there are any.
    pub(super) fn append(
        &mut self,
        id: MessageId,
        message: &Message,
        topics: Vec<(QueueId, Name)>,
    ) {
        if topics.is_empty() {
            return;
        }
        let (message, content) = self.store.detach(message);
        let message = without_bcc(message);
        let bytes = content.len() + 320;
        self.topics.appending_bytes += bytes;
        let appending = PendingAppend {
            left: topics.len() as u32,
            bytes,
            is_refused: false,
            session: None,
            confirm: None,
            origin: None,
            held_letter: None,
        };
        self.topics.appending.insert(id, appending);
        for (stream, topic) in topics {
            if self.trace.is_watched() {
                self.trace.appends.begin(stream, id, &message);
            }
            let message = message.clone();
            self.request(RequestPurpose::Append(id, stream), None, |id| {
                TopicRequest::Append { id, topic, message }
            });
        }
    }

    fn appended(&mut self, id: MessageId, is_refused: bool) {
        let Some(appending) = self.topics.appending.get_mut(&id) else {
            return;
        };
        appending.is_refused |= is_refused;
        appending.left -= 1;
        let Some(appending) = (appending.left == 0)
            .then(|| self.topics.appending.remove(&id))
            .flatten()
        else {
            return;
        };
        self.topics.appending_bytes -= appending.bytes;
        if let Some((queue, entry)) = appending.origin {
            // As a group, so that a full disk does not free it before its new entries in other
            // queues are committed.
            self.atomically(|queues| queues.store.remove_entry(queue, &entry));
        }
        if let Some(confirm) = appending.confirm {
            self.confirm(Confirm {
                accepted: confirm.accepted && !appending.is_refused,
                ..confirm
            });
        }
        if let Some(session) = appending
            .session
            .and_then(|session| self.sessions.get_mut(&session))
        {
            session.appends.remove(&id.0);
        }
    }

    pub(super) fn open_reader(
        &mut self,
        reader: ReaderId,
        topic: Name,
        from: StreamOffset,
        session: Option<SessionId>,
    ) {
        if session.is_some() {
            self.await_request(reader.0, RequestPurpose::Other, session);
        }
        self.topics.requests.push_back(TopicRequest::Open {
            reader,
            topic,
            from,
        });
    }

    /// Asks for as many records as a stream's consumer has room for.
    pub(super) fn ask_stream(&mut self, id: ConsumerId) {
        let Some(consumer) = self.consumers.get_mut(&id) else {
            return;
        };
        let Some(session) = self.sessions.get_mut(&consumer.session) else {
            return;
        };
        if !session.is_writable || session.is_far_ahead() {
            session.passed_over.insert((consumer.served_at, id));
            return;
        }
        let room = match session.link {
            None => consumer.spec.prefetch.saturating_sub(consumer.unacked),
            Some(_) => {
                let session = consumer.session;
                self.pass_records(id)
                    .map_or(0, |()| self.credit(session) as u32)
            }
        };
        let Some(consumer) = self.consumers.get_mut(&id) else {
            return;
        };
        let records = room.min(CREDIT_MAX).saturating_sub(consumer.credit);
        if records > consumer.credit {
            consumer.credit += records;
            self.topics.requests.push_back(TopicRequest::Credit {
                reader: ReaderId(id.0),
                records,
            });
        }
    }

    fn deliver_record(&mut self, id: ConsumerId, partition: i32, offset: i64, message: &Message) {
        let mut message_id = MessageId(self.next_id());
        let Some(consumer) = self.consumers.get_mut(&id) else {
            return;
        };
        let queue = consumer.queue;
        consumer.credit = consumer.credit.saturating_sub(1);
        if consumer
            .stream_filter
            .as_ref()
            .is_some_and(|filter| !filter.matches(message))
        {
            return self.ask_stream(id);
        }
        if self.trace.is_watched() {
            message_id =
                self.trace
                    .appends
                    .identify(queue, (partition, offset), message, message_id);
        }
        let record = OutgoingDelivery {
            is_first_of_group: false,
            id: None,
            needs_ack: !consumer.spec.no_ack,
            consumer: Some(id),
            queue,
            message_id,
            // Not detached: it leaves in this turn, or is one of the few that a link keeps.
            message: Some(std::sync::Arc::new(message.clone())),
            mark: Mark::default(),
            body_bytes: message.body.len() as u32,
            header: Some((STREAM_OFFSET, offset)),
            redelivered: false,
            remaining: 0,
        };
        match self.link_of(id) {
            Some(link) => link.records.push_back(record),
            None => self.send_record(id, record),
        }
        self.ask_stream(id);
    }

    pub(super) fn send_record(&mut self, id: ConsumerId, record: OutgoingDelivery) {
        let delivery = DeliveryId(self.next_id());
        let Some(consumer) = self.consumers.get_mut(&id) else {
            return;
        };
        let to = consumer.session;
        let needs_ack = record.needs_ack;
        let (Some(session), Some(queue)) =
            (self.sessions.get_mut(&to), self.queues.get(&record.queue))
        else {
            return;
        };
        consumer.unacked += u32::from(needs_ack);
        let timeout = queue
            .settings
            .consumer_timeout
            .unwrap_or(self.limits.consumer_timeout);
        let deadline = if needs_ack { self.now + timeout } else { NEVER };
        session.held.insert(HeldDelivery {
            id: delivery,
            queue: record.queue,
            message: record.message_id,
            consumer: Some(id),
            deadline,
            needs_ack,
            is_limited: false,
        });
        session.use_credit(false);
        self.work_list
            .advance_timer(Timer::Session(to), &mut session.timer, deadline);
        self.work_list.send(
            to,
            session,
            PendingOutput::Delivery(OutgoingDelivery {
                id: Some(delivery),
                ..record
            }),
        );
    }

    /// Begins to read the topic, if this queue has `x-kafka-topic`.
    pub(super) fn open_source(&mut self, id: QueueId, positions: Positions) {
        let reader = ReaderId(self.next_id());
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        let Some(topic) = queue.settings.source_topic.clone() else {
            return;
        };
        queue.source = Some(Source {
            reader,
            credit: 0,
            topic_id: positions.topic_id,
            positions,
        });
        self.work_list.touch(queue);
        self.topics.sources.insert(reader, id);
        self.open_reader(reader, topic, StreamOffset::First, None);
    }

    /// Asks for as many records as a queue with `x-kafka-topic` has room for.
    pub(super) fn ask_source(&mut self, id: QueueId) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        if self.store.is_disk_full()
            || self.store.journal.uncommitted_bytes() > SOURCE_UNCOMMITTED_BYTES
        {
            self.work_list.waiting_queues.insert(id);
            return;
        }
        // A queue that would refuse messages leaves them in the topic. It takes one at a time if
        // their sizes matter.
        let limit =
            |limit: Option<u64>| limit.filter(|_| queue.settings.overflow != Overflow::DropHead);
        let max_length = limit(queue.settings.max_length);
        let max_bytes = limit(queue.settings.max_bytes);
        let Length {
            messages: length,
            bytes,
        } = queue.length();
        if bytes >= max_bytes.unwrap_or(u64::MAX).min(SOURCE_WINDOW.1) {
            return;
        }
        let room = max_length
            .unwrap_or(u64::MAX)
            .min(SOURCE_WINDOW.0)
            .saturating_sub(length);
        let room = room.min(if max_bytes.is_some() {
            1
        } else {
            CREDIT_MAX.into()
        }) as u32;
        let Some(source) = &mut queue.source else {
            return;
        };
        let records = room.saturating_sub(source.credit);
        if records > source.credit {
            source.credit += records;
            self.topics.requests.push_back(TopicRequest::Credit {
                reader: source.reader,
                records,
            });
        }
    }

    /// Adds a record to its queue, in one batch with the position after it.
    fn take_record(&mut self, id: QueueId, partition: i32, offset: i64, message: &Message) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        let Some(source) = &mut queue.source else {
            return;
        };
        let next = offset.saturating_add(1);
        source.credit = source.credit.saturating_sub(1);
        let topic_id = source.topic_id;
        let replaced = (source.positions.topic_id != topic_id).then(|| {
            std::mem::replace(
                &mut source.positions,
                Positions {
                    topic_id,
                    ..Positions::default()
                },
            )
        });
        source.positions.offsets.insert(partition, next);
        let vhost = queue.vhost.clone();
        let is_durable = queue.spec.durable;
        self.atomically(|queues| {
            replaced
                .iter()
                .for_each(|old| forget(&mut queues.store, id, old));
            let route = Route::to(Some(id));
            queues.place(
                &vhost,
                message,
                route,
                Origin {
                    is_record: true,
                    ..Origin::default()
                },
            );
            if is_durable {
                queues.store.define(
                    record::position_key(id.0, partition),
                    record::position(next, topic_id),
                );
            }
        });
    }
}
