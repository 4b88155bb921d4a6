//! The share sessions with all brokers that lead assigned partitions, and their responses.

mod deliveries;

use std::collections::VecDeque;

use bytes::Bytes;

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, TopicName, Uuid};
use tabmq_protocol::fetch_session::next_epoch;
use tabmq_protocol::messages::share_fetch_response::AcquiredRecords;
use tabmq_protocol::{ErrorCode, Response};

use super::super::assignor::Assignment;
use super::super::consumer::ConsumerEvent;
use super::super::error::Reaction;
use super::super::net::{Net, RETRY, Tag};
use super::super::{CallId, ClientError, NetError, Resource};
use super::Out;
use super::api::{Outcome, ShareBatch, ShareOptions, ShareReply};
use super::locks::{Lock, Partition, RecordKey};
use super::session::{Acks, GAP, InFlight, RENEW, Session, SessionTurn, WantedPartitions};
use super::unread::{Decoded, Unread};

/// `group.share.record.lock.duration.ms`, until a broker says how long its locks are.
const LOCK_TIME: Duration = Duration::from_secs(30);
/// The pause before a partition is fetched again that this client can't read.
const UNREADABLE_PAUSE: Duration = Duration::from_secs(1);

/// What a response says of a partition.
struct PartitionResponse {
    partition: Partition,
    /// Why there are no records.
    error: Option<ClientError>,
    /// Why the acknowledgements have failed.
    ack_error: Option<ClientError>,
    records: Bytes,
    acquired: Vec<AcquiredRecords>,
}

/// A share consumer's session with each broker, and the batches that wait for the host.
#[derive(Debug, Clone)]
pub(super) struct Sessions {
    options: ShareOptions,
    sessions: SortedMap<BrokerId, Session>,
    /// The names of the topics that were read.
    names: SortedMap<Uuid, TopicName>,
    /// Partitions that failed, with the time at which to read them again.
    paused: SortedMap<Partition, Instant>,
    /// The partitions to read from each broker.
    wanted: SortedMap<BrokerId, WantedPartitions>,
    /// The version of the metadata and the assignment for which `wanted` holds. `None` if it leaves
    /// a partition out.
    planned: Option<(u64, Assignment)>,
    waiting: VecDeque<ShareBatch>,
    decoded: Decoded,
    next_delivery: u64,
    lock_time: Duration,
    /// False once a broker has turned out not to support lock renewals, which came later than share
    /// groups (KIP-1222).
    renews: bool,
    /// Why no fetch will work. The consumer takes it, and stops.
    pub failure: Option<ClientError>,
}

impl Sessions {
    pub(crate) fn new(options: ShareOptions) -> Self {
        Self {
            options,
            sessions: SortedMap::new(),
            names: SortedMap::new(),
            paused: SortedMap::new(),
            wanted: SortedMap::new(),
            planned: None,
            waiting: VecDeque::new(),
            decoded: Decoded::default(),
            next_delivery: 0,
            lock_time: LOCK_TIME,
            renews: true,
            failure: None,
        }
    }

    /// See `ShareConsumer::reserve`.
    pub(crate) fn reserve(&mut self, records_max: i32) {
        self.options.records_max = records_max;
    }

    /// Finds the leaders of the partitions to read, unless they are known.
    fn plan(&mut self, now: Instant, net: &mut Net, assigned: &Assignment) {
        self.paused.retain(|_, until| *until > now);
        let version = net.metadata_version();
        let mut is_complete = self.paused.is_empty();
        if is_complete
            && self
                .planned
                .as_ref()
                .is_some_and(|(planned_version, planned)| {
                    *planned_version == version && planned == assigned
                })
        {
            return;
        }

        let mut wanted: SortedMap<BrokerId, SortedSet<Partition>> = SortedMap::new();
        for (topic, partitions) in assigned {
            let Some(id) = net.topic(topic).map(|meta| meta.id) else {
                continue;
            };
            self.names.insert(id, topic.clone());
            for partition in partitions {
                match net.leader(topic, *partition) {
                    Some(_) if self.paused.contains_key(&(id, *partition)) => {}
                    Some(leader) => {
                        wanted.entry(leader).or_default().insert((id, *partition));
                    }
                    None => {
                        net.refresh_soon(now);
                        is_complete = false;
                    }
                }
            }
        }

        self.wanted = wanted
            .into_iter()
            .map(|(leader, partitions)| (leader, partitions.into()))
            .collect();
        self.planned = is_complete.then(|| (version, assigned.clone()));
    }

    /// Sends what is due to each broker. `needs_records` is true if the host needs records.
    pub(crate) fn act(
        &mut self,
        now: Instant,
        net: &mut Net,
        assigned: &Assignment,
        needs_records: bool,
    ) {
        self.plan(now, net, assigned);
        for leader in self.wanted.keys() {
            self.sessions.entry(*leader).or_default();
        }

        let options = &self.options;
        let renews = self.renews;
        let renewal_interval = self.lock_time / 2;
        let no_partitions = WantedPartitions::default();
        self.sessions.retain(|broker, session| {
            if renews {
                session.renew_due(now, renewal_interval, options.extends_locks);
            }
            let wanted = self.wanted.get(broker).unwrap_or(&no_partitions);
            session.act(
                &mut SessionTurn {
                    now,
                    net,
                    options,
                    broker: *broker,
                },
                wanted,
                needs_records,
            )
        });
    }

    pub(crate) fn lock(&self, delivery: u64) -> Option<&Lock> {
        self.sessions
            .values()
            .find_map(|session| session.locks.get(delivery))
    }

    /// Acknowledges a record that the host has finished. Nothing happens if its lock was lost,
    /// which the host knows already.
    pub(crate) fn finish(&mut self, now: Instant, delivery: u64, outcome: Outcome) {
        let _ = self
            .sessions
            .values_mut()
            .any(|session| session.finish(now, delivery, outcome));
    }

    /// Acknowledges a record, and answers the call when the broker has done so.
    pub(crate) fn acknowledge(
        &mut self,
        now: Instant,
        delivery: u64,
        outcome: Outcome,
        call: CallId,
        out: &mut Out,
    ) {
        let lock_time = if self.options.extends_locks {
            self.lock_time / 2
        } else {
            self.lock_time
        };
        let mut sessions = self.sessions.values_mut();
        if !sessions.any(|session| session.answer(now, delivery, outcome, call, lock_time)) {
            out.reply(
                call,
                Err(ClientError::protocol(ErrorCode::InvalidRecordState, None)),
            );
        }
    }

    /// True while the host has any record.
    pub(crate) fn are_busy(&self) -> bool {
        self.sessions
            .values()
            .any(|session| session.locks.iter().any(|lock| lock.with_host))
    }

    /// True if all sessions are closed.
    pub(crate) fn are_closed(&self) -> bool {
        self.sessions.is_empty()
    }

    /// Releases the records that wait for the host. With `all`, it also releases those that the
    /// host has.
    pub(crate) fn release(&mut self, now: Instant, all: bool) {
        let outcome = if self.options.is_end_uncounted {
            Outcome::ReleaseUncounted
        } else {
            Outcome::Release
        };
        self.waiting.clear();
        for session in self.sessions.values_mut() {
            let released = session.locks.iter().filter(|lock| all || !lock.with_host);
            let released: Vec<u64> = released.map(|lock| lock.delivery).collect();
            for delivery in released {
                session.finish(now, delivery, outcome);
            }
            while let Some(unread) = session.unread.pop_front() {
                session.release(now, &unread, outcome);
            }
        }
    }

    /// Sends all acknowledgements and closes the sessions, without waiting for anything.
    pub(crate) fn depart(&mut self, now: Instant, net: &mut Net) {
        for (broker, session) in &mut self.sessions {
            session.depart(&mut SessionTurn {
                now,
                net,
                options: &self.options,
                broker: *broker,
            });
        }
    }

    /// Takes the response to a ShareFetch or ShareAcknowledge.
    pub(crate) fn on_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        result: Result<Response, NetError>,
        out: &mut Out,
    ) {
        let has_sent_request = |session: &Session| {
            session
                .in_flight
                .as_ref()
                .is_some_and(|flight| flight.tag == tag)
        };
        let Some((broker, session)) = self
            .sessions
            .iter_mut()
            .find(|(_, session)| has_sent_request(session))
        else {
            return;
        };
        let (broker, Some(mut flight)) = (*broker, session.in_flight.take()) else {
            return;
        };

        let failure = |code, message: Option<&str>| {
            ErrorCode::try_from_code(code)
                .map(|error| ClientError::protocol(error, message).to(tag.api))
        };
        let (error, lock_ms, answers) = match result {
            Ok(Response::ShareFetch(body)) => {
                let error = failure(body.error_code, body.error_message.as_deref());
                let answers = body.responses.into_iter().flat_map(|topic| {
                    topic
                        .partitions
                        .into_iter()
                        .map(move |data| PartitionResponse {
                            partition: (topic.topic_id, data.partition_index),
                            error: failure(data.error_code, data.error_message.as_deref()),
                            ack_error: failure(data.acknowledge_error_code, None),
                            records: data.records,
                            acquired: data.acquired_records,
                        })
                });
                (
                    error,
                    body.acquisition_lock_timeout_ms,
                    answers.collect::<Vec<PartitionResponse>>(),
                )
            }
            Ok(Response::ShareAcknowledge(body)) => {
                let error = failure(body.error_code, body.error_message.as_deref());
                let answers = body.responses.into_iter().flat_map(|topic| {
                    topic
                        .partitions
                        .into_iter()
                        .map(move |data| PartitionResponse {
                            partition: (topic.topic_id, data.partition_index),
                            error: None,
                            ack_error: failure(data.error_code, None),
                            records: Bytes::new(),
                            acquired: Vec::new(),
                        })
                });
                (error, body.acquisition_lock_timeout_ms, answers.collect())
            }
            Err(error @ NetError::Unsupported(_))
                if flight.acks.values().any(|ack| *ack == RENEW) =>
            {
                // Nothing was sent. The other acknowledgements go without the renewals.
                self.renews = false;
                for (call, key) in flight.calls {
                    match flight.acks.get(&key) {
                        Some(&RENEW) => out.reply(call, Err(net.failure(&error))),
                        _ => session.calls.push((call, key)),
                    }
                }
                for (key, ack) in flight.acks.into_iter().filter(|(_, ack)| *ack != RENEW) {
                    session.acknowledge(now, key, ack);
                }
                return;
            }
            Err(error) => (Some(net.failure(&error)), 0, Vec::new()),
            Ok(_) => return,
        };

        if lock_ms > 0 {
            self.lock_time = Duration::from_millis(lock_ms as u64);
        }

        // A top-level error ends the session, with all its locks and acknowledgements.
        if let Some(error) = error {
            let error = error.about(Resource::Group(self.options.group_id.clone()));
            flight.acks.retain(|_, ack| *ack != RENEW);
            let lost = session.lose().into_iter().chain(flight.acks);
            let calls = std::mem::take(&mut session.calls)
                .into_iter()
                .chain(flight.calls);
            for (call, _) in calls {
                out.reply(call, Err(error.clone()));
            }
            session.not_before = Some(now + 2 * RETRY);
            self.not_acknowledged(lost.collect(), &error, out);
            net.refresh(now);
            if !error.retriable() {
                self.failure = Some(error);
            }
            return;
        }

        if flight.closes {
            session.lose();
        } else {
            session.epoch = next_epoch(session.epoch);
        }
        for answer in answers {
            self.on_partition_response(now, net, broker, &mut flight, answer, out);
        }
        for (call, _) in flight.calls {
            out.reply(call, Ok(ShareReply::Done));
        }
    }

    fn on_partition_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        broker: BrokerId,
        flight: &mut InFlight,
        answer: PartitionResponse,
        out: &mut Out,
    ) {
        let partition = answer.partition;
        if let Some(error) = answer.ack_error.clone() {
            let mut failed = Acks::new();
            flight.acks.retain(|key, ack| {
                let fails = key.partition == partition;
                if fails {
                    failed.insert(*key, *ack);
                }
                !fails
            });
            // A lock that was not extended has probably expired. It is not renewed again, because
            // that could make the renewals of other records fail.
            if let Some(session) = self.sessions.get_mut(&broker) {
                let is_lost = |key: &RecordKey| failed.get(key) == Some(&RENEW);
                session.locks.retain(&mut |lock| !is_lost(&lock.key));
                // The host has never seen the records that were not decoded, so they are not
                // reported.
                let (lost, kept): (VecDeque<Unread>, _) =
                    session.unread.drain(..).partition(|unread| {
                        unread.offsets().next().is_some_and(|first| {
                            is_lost(&RecordKey {
                                partition: unread.partition,
                                offset: first,
                            })
                        })
                    });
                session.unread = kept;
                failed.retain(|key, _| !lost.iter().any(|unread| unread.has(key.offset)));
            }
            flight.calls.retain(|(call, key)| {
                let fails = key.partition == partition;
                if fails {
                    out.reply(*call, Err(error.clone()));
                }
                !fails
            });
            self.not_acknowledged(failed, &error, out);
        }

        self.end_earlier_deliveries(broker, &answer, out);
        match answer.error {
            None if answer.acquired.is_empty() => {}
            None => {
                let bytes = answer.records;
                let ranges = answer.acquired.into();
                let unread = Unread {
                    partition,
                    bytes,
                    ranges,
                    renew_at: now + self.lock_time / 2,
                };
                if let Some(session) = self.sessions.get_mut(&broker) {
                    session.unread.push_back(unread);
                }
            }
            Some(error) if error.retriable() && error.code() != Some(ErrorCode::CorruptMessage) => {
                net.refresh(now);
                self.paused.insert(partition, now + 2 * RETRY);
            }
            Some(error) if error.reaction() == Reaction::Stop => {
                self.failure = Some(self.at(error, partition))
            }
            Some(error) => self.fail(now, partition, error, out),
        }
    }

    fn fail(&mut self, now: Instant, partition: Partition, error: ClientError, out: &mut Out) {
        self.paused.insert(partition, now + UNREADABLE_PAUSE);
        out.events
            .push_back(ConsumerEvent::PartitionFailed(self.at(error, partition)));
    }

    /// Drops the earlier deliveries of records that are delivered again, since they have lost their
    /// locks. The broker knows records only by their offsets, and would take an acknowledgement of
    /// the earlier delivery for one of the new delivery.
    fn end_earlier_deliveries(
        &mut self,
        broker: BrokerId,
        answer: &PartitionResponse,
        out: &mut Out,
    ) {
        let Some(session) = self
            .sessions
            .get_mut(&broker)
            .filter(|_| !answer.acquired.is_empty())
        else {
            return;
        };

        let is_redelivered = |RecordKey { partition, offset }: &RecordKey| {
            let has =
                |range: &AcquiredRecords| (range.first_offset..=range.last_offset).contains(offset);
            *partition == answer.partition && answer.acquired.iter().any(has)
        };
        let lost = session.forget(&is_redelivered);
        if lost.is_empty() {
            return;
        }

        let error = ClientError::protocol(ErrorCode::InvalidRecordState, None);
        for (call, _) in session.calls.extract_if(.., |(_, key)| is_redelivered(key)) {
            out.reply(call, Err(error.clone()));
        }
        self.not_acknowledged(lost, &error, out);
    }

    /// The consumer is closed: fails the host's calls that no broker has answered.
    pub(crate) fn abandon(&mut self, error: &ClientError, out: &mut Out) {
        for session in std::mem::take(&mut self.sessions).into_values() {
            for (call, _) in session
                .in_flight
                .into_iter()
                .flat_map(|flight| flight.calls)
                .chain(session.calls)
            {
                out.reply(call, Err(error.clone()));
            }
        }
    }

    /// Reports records that may be delivered again although the host has finished them, or works on
    /// them.
    fn not_acknowledged(&self, lost: Acks, error: &ClientError, out: &mut Out) {
        let mut partitions: SortedMap<Partition, Vec<i64>> = SortedMap::new();
        // Releases and gaps are not reported: such a record becomes free again anyway.
        for (RecordKey { partition, offset }, _) in lost.into_iter().filter(|(_, ack)| {
            ![GAP, Outcome::Release as i8, Outcome::ReleaseUncounted as i8].contains(ack)
        }) {
            partitions.entry(partition).or_default().push(offset);
        }
        for (partition, offsets) in partitions {
            let error = self.at(error.clone(), partition);
            out.events
                .push_back(ConsumerEvent::NotAcknowledged { error, offsets });
        }
    }

    fn at(&self, error: ClientError, partition: Partition) -> ClientError {
        let topic = self
            .names
            .get(&partition.0)
            .map_or("", |topic| topic.as_str());
        error.at(topic, Some(partition.1))
    }

    /// When `act` has something to do.
    pub(crate) fn next_deadline(&self, now: Instant) -> Option<Instant> {
        let paused = self.paused.values().copied().min();
        let sessions = self
            .sessions
            .values()
            .map(|session| session.next_deadline(now));
        sessions.fold(paused.filter(|at| *at > now), earliest)
    }
}
