//! The consumer. It is a member of a consumer group, or reads whole topics without one. This file
//! only connects its parts, each of which sends and tracks its own requests:
//!
//! - `group` and `membership`: which partitions are assigned to it;
//! - `start_positions`: where it begins in a partition without a committed offset;
//! - `fetcher`: their positions, and the records that were fetched;
//! - `deliveries`: the batches that the host works on;
//! - `commits`: how far the host has got, and what the group has stored of it.

mod api;
mod commits;
mod control;
mod deliveries;
mod group;
mod notices;
mod start_commits;
mod start_positions;

use tabmq_base::coded;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{Generation, TopicName, TopicPartition};
use tabmq_protocol::{ApiKey, ErrorCode, Response, StrBytes};

use super::closing::Closing;
use super::coordinator::{Coordinator, KeyType, Turn};
use super::error::Reaction;
use super::fetcher::{FetchOptions, Fetcher};
use super::membership::{Classic, Incremental, MemberOptions, Membership};
use super::net::{Net, Tag};
use super::{
    CallId, Client, ClientError, ClientInput, ClientOutput, FailureKind, NetError, OutputQueue,
    not_before,
};
use commits::Commits;
use deliveries::{Deliveries, Finished};
use group::Group;
use notices::Notices;
use start_positions::{LastCheck, StartPositions};

pub use api::{ConsumerCall, ConsumerEvent, ConsumerOptions, ConsumerReply, GroupProtocol};
pub use notices::ConsumerNotice;

/// The consumer's replies and events that the host has not taken.
type Out = OutputQueue<ConsumerReply, ConsumerEvent>;

/// Reads topics and hands their records to its host, in batches.
#[derive(Clone)]
pub struct Consumer {
    now: Instant,
    request_timeout: Duration,
    net: Net,
    out: Out,
    /// The subscription. True for topics that are read from the log start offset if there is no
    /// committed offset.
    topics: SortedMap<TopicName, bool>,
    /// `None` reads all partitions of the topics.
    group: Option<Group>,
    fetcher: Fetcher,
    deliveries: Deliveries,
    commits: Commits,
    start_positions: StartPositions,
    /// The call of `await_starts`, with its deadline.
    awaits_starts: Option<(CallId, Instant)>,
    /// Set to the turn's time if it has left fetched records or new metadata unhandled. A second
    /// turn handles them once the host has taken the outputs of the first.
    second_turn: Option<Instant>,
    notices: Notices,
    /// Seeks in partitions that are not assigned yet.
    pending_seeks: SortedMap<TopicPartition, i64>,
    started: bool,
    /// True while the host does not run, and the member stays out of its group.
    is_suspended: bool,
    /// True after `ConsumerCall::Depart`.
    has_departed: bool,
    /// True once the host was told that the consumer can't continue. It reads no more, but still
    /// commits and leaves.
    crashed: bool,
    /// `Net::metadata_version` when the topics were last checked.
    checked_metadata: Option<u64>,
    last_check: Option<LastCheck>,
    closing: Option<Closing>,
    closed: bool,
    /// Without a group, the number of partitions in the last assignment that the host was told of.
    reported_partitions: usize,
    /// Without a group, the `Net::metadata_version` of which all partitions of all topics are being
    /// read.
    assigned_metadata: Option<u64>,
}

impl Client for Consumer {
    type Call = ConsumerCall;
    type Reply = ConsumerReply;
    type Event = ConsumerEvent;

    fn take(&mut self, now: Instant, input: ClientInput<ConsumerCall>) {
        self.now = now;
        if let Some((id, call)) = self.net.take(now, input) {
            self.call(now, id, call);
        }
    }

    fn turn(&mut self, now: Instant) {
        if self.closed {
            return;
        }
        self.net.tick(now);
        self.second_turn = None;
        while let Some((tag, result)) = self.net.pop_result(now) {
            if tag.api == ApiKey::Fetch {
                self.second_turn = Some(now);
            }
            self.on_response(now, tag, result);
        }

        while let Some(api) = self.net.take_unexplained() {
            let error = ClientError::protocol(ErrorCode::UnknownServerError, None);
            self.out
                .events
                .push_back(ConsumerEvent::PartitionFailed(error.repeated(api)));
        }
        if let Some(error) = self.commits.failure.take() {
            self.crash(error);
        }

        if self.started {
            self.check_topics(now);
            self.read_whole_topics(now);
        }
        self.locate(now);
        if self.started {
            self.act_in_group(now);
        }
        self.report_partitions();
        self.answer_if_started(now);

        // The next fetch leaves first, so that the broker works while the last one is decoded.
        if self.second_turn.is_none() {
            self.deliveries
                .hand_out(now, &mut self.fetcher, &mut self.out);
        }
        if self.closing.is_none() && !self.crashed && self.awaits_starts.is_none() {
            self.fetcher.fetch(now, &mut self.net);
        }
        for error in self.fetcher.take_failures() {
            match error.reaction() {
                Reaction::Stop => self.crash(error),
                _ => self
                    .out
                    .events
                    .push_back(ConsumerEvent::PartitionFailed(error)),
            }
        }

        self.close_if_left(now);
        self.net.refresh_if_due(now);
    }

    fn poll_output(&mut self) -> ClientOutput<ConsumerReply, ConsumerEvent> {
        loop {
            if let Some(output) = self.out.pop(&mut self.net) {
                return output;
            }
            match self.second_turn.take() {
                Some(now) => self.turn(now),
                None => return ClientOutput::Wait(not_before(self.now, self.next_deadline())),
            }
        }
    }
}

impl Consumer {
    /// A new consumer, which has not joined its group yet.
    pub fn new(options: ConsumerOptions) -> Self {
        let client = options.client;
        let request_timeout = client.request_timeout;
        let mut net = Net::new(client.client_id, client.bootstrap, request_timeout);
        if !options.create_topics {
            net.forbid_creation();
        }

        let member = MemberOptions {
            assignors: options.assignors,
            session_timeout: options.session_timeout,
            heartbeat_interval: options.heartbeat_interval,
            rebalance_timeout: options.max_poll_interval,
            request_timeout,
        };
        let membership: Box<dyn Membership> = match options.protocol {
            GroupProtocol::Classic => Box::new(Classic::new(member)),
            GroupProtocol::Consumer {
                member_id,
                assignor,
            } => Box::new(Incremental::new(member, member_id, assignor)),
        };

        let fetch_options = FetchOptions {
            min_bytes: options.fetch_min_bytes,
            max_bytes: options.fetch_bytes,
            partition_bytes: options.partition_bytes,
            wait: options.fetch_wait,
            read_committed: options.read_committed,
            request_timeout,
        };
        let auto_commit = options.auto_commit.filter(|_| options.group_id.is_some());
        Self {
            now: Instant::default(),
            request_timeout,
            net,
            out: OutputQueue::default(),
            topics: SortedMap::new(),
            group: options.group_id.map(|group| Group {
                coordinator: Coordinator::new(KeyType::Group, group, request_timeout),
                membership,
                is_assigned: false,
                has_rebalanced: false,
            }),
            fetcher: Fetcher::new(fetch_options),
            deliveries: Deliveries::new(options.max_poll_records, options.max_poll_interval),
            commits: Commits::new(auto_commit, request_timeout),
            start_positions: StartPositions::default(),
            awaits_starts: None,
            second_turn: None,
            notices: Notices::default(),
            pending_seeks: SortedMap::new(),
            started: false,
            is_suspended: false,
            has_departed: false,
            crashed: false,
            checked_metadata: None,
            last_check: None,
            closing: None,
            closed: false,
            reported_partitions: 0,
            assigned_metadata: None,
        }
    }

    /// Makes a new consumer a static member of its group (`group.instance.id`, KIP-345). When it
    /// closes, the group keeps its partitions until its session ends, for the next consumer with
    /// this id.
    #[must_use]
    pub fn with_instance_id(mut self, instance_id: String) -> Self {
        if let Some(group) = &mut self.group {
            group
                .membership
                .make_static(StrBytes::from_string(instance_id));
        }
        self
    }

    /// The processed offsets that are not committed yet, as the next offset of each partition.
    pub fn uncommitted(&self) -> Vec<(TopicName, i32, i64)> {
        self.commits.uncommitted().collect()
    }

    /// The offset below which the host has finished all records of a partition. It passes markers
    /// and aborted records, too. `None` until it is known, and while the host has a batch of the
    /// partition.
    pub fn position(&self, tp: &TopicPartition) -> Option<i64> {
        self.fetcher
            .position(tp)
            .filter(|_| !self.deliveries.is_busy_with(|busy| busy == tp))
    }

    /// True while the host has paused the partition.
    pub fn is_paused(&self, topic: &TopicName, partition: i32) -> bool {
        self.fetcher
            .is_paused(&TopicPartition::new(topic.clone(), partition))
    }

    /// The error that the consumer is retrying, for a host whose wait for the first assignment has
    /// timed out.
    pub fn last_error(&self) -> Option<ErrorCode> {
        self.net.last_error().or(self.net.metadata_error())
    }

    /// Tells the host, once, that the consumer can't continue.
    fn crash(&mut self, error: ClientError) {
        if !std::mem::replace(&mut self.crashed, true) {
            self.out.events.push_back(ConsumerEvent::Crashed(error));
        }
    }

    /// Stops a consumer that its group will never accept.
    fn refused(&mut self, error: ClientError) {
        self.started = false;
        self.commits.fail_calls(&error, &mut self.out);
        self.crash(error);
    }

    /// Reacts to new metadata about the subscribed topics.
    fn check_topics(&mut self, now: Instant) {
        if self.checked_metadata.replace(self.net.metadata_version()) == self.checked_metadata {
            return;
        }

        let refusal = self
            .topics
            .keys()
            .find_map(|topic| self.net.topic_refusal(topic));
        if let Some(error) = refusal {
            self.crash(error);
        }

        self.follow_topics(now);
        // The membership looks at new metadata last, so that new starts are on their way before a
        // rebalance. It acts in the second turn.
        self.second_turn = Some(now);
    }

    fn call(&mut self, now: Instant, id: CallId, call: ConsumerCall) {
        // Handlers may finish and commit their batches while the consumer closes.
        let finishes_batch = matches!(
            call,
            ConsumerCall::Progress { .. }
                | ConsumerCall::Processed { .. }
                | ConsumerCall::Commit(_)
        );
        if self.closed || (self.closing.is_some() && !finishes_batch) {
            let error = ClientError::of(
                FailureKind::Closed,
                coded!("clientClosed", "The consumer is closed."),
            );
            return self.out.reply(id, Err(error));
        }

        match call {
            ConsumerCall::Progress {
                topic,
                partition,
                next,
            } => {
                let tp = TopicPartition::new(topic, partition);
                let finished = self.deliveries.progress(now, &tp, next);
                self.on_finished(&tp, finished);
            }
            ConsumerCall::Processed {
                topic,
                partition,
                next,
            } => {
                let tp = TopicPartition::new(topic, partition);
                let finished = self.deliveries.give_back(&tp, next);
                match finished {
                    // The host may be waiting for more records, and would get the same ones again
                    // at once.
                    Some(Finished {
                        is_nothing: true, ..
                    }) if !self.deliveries.is_postponed(&tp) => {
                        self.fetcher.read_again(&tp, next);
                    }
                    Some(_) => self.fetcher.finish(&tp, next),
                    None => {}
                }
                self.on_finished(&tp, finished);
            }
            ConsumerCall::Subscribe {
                topics,
                from_beginning,
            } => {
                for topic in topics {
                    self.net.want_topic(now, &topic);
                    self.topics.insert(topic, from_beginning);
                    self.assigned_metadata = None;
                    self.checked_metadata = None;
                }
                if self.started {
                    self.join(now);
                }
            }
            ConsumerCall::Start => {
                self.started = true;
                self.crashed = false;
                self.checked_metadata = None;
                self.join(now);
            }
            ConsumerCall::Poll { batches_max, wait } => {
                return self
                    .deliveries
                    .poll(id, batches_max, now + wait, &mut self.out);
            }
            ConsumerCall::Assign {
                generation,
                assignments,
            } => {
                self.in_group(now, |membership, turn| {
                    membership.assign(turn, generation, assignments)
                });
            }
            ConsumerCall::Commit(offsets) => return self.commit(now, id, offsets),
            ConsumerCall::Seek {
                topic,
                partition,
                offset,
            } => {
                self.seek(now, TopicPartition::new(topic, partition), offset);
            }
            ConsumerCall::Pause(topics) => {
                for (topic, partitions) in &topics {
                    self.fetcher.set_paused(topic, partitions, true);
                }
            }
            ConsumerCall::Resume(topics) => {
                for (topic, partitions) in &topics {
                    self.fetcher.set_paused(topic, partitions, false);
                }
            }
            ConsumerCall::Heartbeat => {
                self.in_group(now, |membership, turn| membership.heartbeat_now(turn.now));
            }
            ConsumerCall::Depart => self.depart(now),
            ConsumerCall::Close => {
                self.closing = Some(Closing::new(now, id, self.request_timeout, &self.net));
                self.begin_last_check(now);
                return self.deliveries.end_poll(&mut self.out);
            }
        }

        self.out.reply(id, Ok(ConsumerReply::Done));
    }

    fn on_finished(&mut self, tp: &TopicPartition, finished: Option<Finished>) {
        if let Some(Finished {
            next, leader_epoch, ..
        }) = finished
        {
            self.commits.processed(tp, next, leader_epoch);
        }
    }

    fn seek(&mut self, now: Instant, tp: TopicPartition, offset: i64) {
        if self.fetcher.seek(now, &tp, offset) {
            self.deliveries.ignore(&tp);
            self.commits.moved(&tp, (offset >= 0).then_some(offset));
            self.commits.starts.remove(&tp);
            self.start_positions.sought(&tp, offset);
        } else {
            self.pending_seeks.insert(tp, offset);
        }
    }

    /// Moves to the offsets that the host sought in partitions before they were assigned.
    fn apply_pending_seeks(&mut self, now: Instant) {
        for (tp, offset) in std::mem::take(&mut self.pending_seeks) {
            self.seek(now, tp, offset);
        }
    }

    fn commit(&mut self, now: Instant, id: CallId, offsets: Vec<commits::Offsets>) {
        let invalid = match &self.group {
            Some(group) if self.started => {
                let member = group.membership.member();
                return self.commits.call(now, member, id, offsets, &mut self.out);
            }
            Some(_) => "The consumer does not run: nothing to commit.",
            None => "groupId: a consumer without a group has nowhere to commit to",
        };
        self.out
            .reply(id, Err(ClientError::new(FailureKind::Invalid, invalid)));
    }

    /// Passes a response to the part that sent the request.
    fn on_response(&mut self, now: Instant, tag: Tag, result: Result<Response, NetError>) {
        match (tag.api, &mut self.group) {
            (ApiKey::Fetch, _) => self.fetcher.on_fetched(now, &mut self.net, tag, result),
            (ApiKey::ListOffsets, _) => {
                if let Err(error) = self.fetcher.on_starts(now, &mut self.net, tag, result) {
                    self.crash(error);
                }
            }
            (ApiKey::FindCoordinator, Some(group)) => {
                if let Some(error) = group
                    .coordinator
                    .on_response(now, &mut self.net, tag, result)
                {
                    self.refused(error);
                }
            }
            (ApiKey::OffsetFetch, Some(Group { coordinator, .. })) => {
                let turn = &mut Turn {
                    now,
                    net: &mut self.net,
                    coordinator,
                };
                let Some(committed) = self.commits.on_fetched(turn, tag, result) else {
                    return;
                };
                for (tp, offset) in committed {
                    self.fetcher.start_at(&tp, offset);
                    self.start_positions.committed(&tp, offset);
                }
                self.fetcher.starts_are_due(now);
            }
            (ApiKey::OffsetCommit, Some(Group { coordinator, .. })) => {
                let turn = &mut Turn {
                    now,
                    net: &mut self.net,
                    coordinator,
                };
                let outcome = self.commits.on_committed(turn, tag, result, &mut self.out);
                for (tp, offset) in &outcome.stored {
                    self.start_positions.committed(tp, *offset);
                }
                if let Some(error) = outcome.error {
                    self.in_group(now, |membership, turn| membership.on_error(turn.now, error));
                }
            }
            _ => {
                self.in_group(now, |membership, turn| {
                    membership.on_response(turn, tag, result)
                });
            }
        }
    }

    /// Without a group, the consumer reads every partition of its topics as soon as it is known.
    fn read_whole_topics(&mut self, now: Instant) {
        let version = Some(self.net.metadata_version());
        if self.group.is_some()
            || std::mem::replace(&mut self.assigned_metadata, version) == version
        {
            return;
        }

        for topic in self.topics.keys() {
            let meta = self
                .net
                .topic(topic)
                .filter(|meta| !meta.partitions.is_empty());
            let Some(meta) = meta else {
                self.assigned_metadata = None;
                if !self.crashed {
                    self.net.refresh_soon(now);
                }
                continue;
            };
            for partition in meta.partitions.keys() {
                let tp = TopicPartition::new(topic.clone(), *partition);
                if !self.fetcher.reads(&tp) {
                    self.commits.add(tp.clone());
                    self.fetcher.add(tp);
                    self.fetcher.starts_are_due(now);
                }
            }
        }
        self.apply_pending_seeks(now);
    }

    /// Tells the host of a consumer without a group which partitions it reads, once all of them
    /// have a start offset.
    fn report_partitions(&mut self) {
        let located = self.fetcher.located();
        if self.group.is_none()
            && located != self.reported_partitions
            && located == self.fetcher.partitions().len()
        {
            self.reported_partitions = located;
            let event = self.assigned(Generation::default(), String::new(), String::new());
            self.out.events.push_back(event);
        }
    }

    /// Completes a `Close` when the consumer has left its group, or has waited too long for that.
    fn close_if_left(&mut self, now: Instant) {
        let Some(closing) = &mut self.closing else {
            return;
        };
        if self.deliveries.is_busy_with(|_| true) {
            closing.handlers_work(now);
        }

        let call = closing.call;
        let is_overdue = closing.is_over(now);
        if self.leave(now) || is_overdue {
            self.closing = None;
            self.closed = true;
            self.net.close();
            // The host may keep this consumer for the start positions of its next one.
            self.fetcher.drop_records();
            let error = ClientError::of(
                FailureKind::Closed,
                coded!("closedFirst", "The consumer was closed first."),
            );
            self.commits.fail_calls(&error, &mut self.out);
            self.out.reply(call, Ok(ConsumerReply::Done));
        }
    }

    fn next_deadline(&self) -> Option<Instant> {
        if self.closed {
            return None;
        }
        let closing = self
            .closing
            .as_ref()
            .map(|closing| closing.next_deadline(self.now));
        let parts = [
            self.net.next_deadline(),
            self.fetcher.next_deadline(self.now),
            self.deliveries.next_deadline(self.now),
            self.group_deadline(),
            self.awaits_starts.map(|(_, until)| until),
            self.last_check
                .map(|check| check.until)
                .filter(|until| *until > self.now),
        ];
        parts.into_iter().fold(closing, earliest)
    }
}
