//! Fetches a consumer's records. Each leader gets one request at a time, in a fetch session
//! (KIP-227), for all partitions whose buffer has room. The fetcher owns the position of each
//! partition that is read, and the records that the host has not finished. The partitions take
//! turns: the next batch comes from the one that was served longest ago.
//!
//! A turn visits the partitions that have changed. Only new metadata makes it pass over all of
//! them.

mod batch;
mod buffer;
mod leader;
mod memory;
mod options;
mod pauses;
mod positions;
mod starts;

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, TopicName, TopicPartition};
use tabmq_protocol::batch::BatchError;
use tabmq_protocol::messages::fetch_response::PartitionData;
use tabmq_protocol::{ApiKey, ErrorCode, Response};

use super::net::{Net, RETRY, Tag};
use super::{ClientError, FailureKind, NetError};
use buffer::{BatchLimit, Fetched, UndecodableBatch};
use leader::{FetchFrom, FetchInFlight, Leader};
use memory::TRIM_AFTER;
use pauses::Pauses;
use positions::{Position, Positions};
use starts::OffsetLookups;

pub use batch::FetchedBatch;
pub(crate) use batch::{DECODED_BYTES_MAX, memory_bytes};
pub(crate) use options::{Demand, FetchOptions};
pub(crate) use positions::Unlocated;
pub(crate) use starts::{ChooseStart, Located};
pub use starts::{EARLIEST, LATEST};

/// The most fetches of a partition that are buffered: the one that the host works on, and two
/// ahead.
const DEPTH_MAX: usize = 3;
/// Pacing never limits a batch to fewer records than this, because handing out a batch costs about
/// as much as that many records.
const PACED_RECORDS_MIN: usize = 256;
/// How long to wait before fetching again from a partition that this client can't read.
const UNREADABLE_PAUSE: Duration = Duration::from_secs(1);
/// A partition that has not failed again for so long counts as healthy.
const ERROR_MEMORY: Duration = Duration::from_secs(2);

/// The reading side of a consumer.
#[derive(Debug, Clone)]
pub(crate) struct Fetcher {
    options: FetchOptions,
    positions: Positions,
    /// The last number used in `Position::revision`.
    last_revision: u64,
    /// The partitions that the host has paused, also those that are not assigned.
    pauses: Pauses,
    leaders: SortedMap<BrokerId, Leader>,
    /// The last number used in `Position::served`.
    last_served: u64,
    /// `Net::metadata_version` at the last `fetch`. `None` makes the next `fetch` plan all
    /// partitions again.
    planned_metadata_version: Option<u64>,
    /// Since when a partition without records waits for room.
    starved_since: Option<Instant>,
    starts: OffsetLookups,
    /// Why partitions can't be read, until the consumer takes these errors.
    failures: Vec<ClientError>,
}

impl Fetcher {
    /// A fetcher that reads nothing yet.
    pub(crate) fn new(options: FetchOptions) -> Self {
        Self {
            options,
            positions: Positions::default(),
            last_revision: 0,
            pauses: Pauses::default(),
            leaders: SortedMap::new(),
            last_served: 0,
            planned_metadata_version: None,
            starved_since: None,
            starts: OffsetLookups::default(),
            failures: Vec::new(),
        }
    }

    /// Begins to read a partition. It is fetched as soon as its start offset is known.
    pub(crate) fn add(&mut self, tp: TopicPartition) {
        self.remove(&tp);
        let revision = self.next_revision();
        self.positions.add(tp, revision);
    }

    /// Stops reading a partition, and drops its buffered records.
    pub(crate) fn remove(&mut self, tp: &TopicPartition) {
        let leader = self
            .positions
            .remove(tp)
            .and_then(|position| position.leader);
        self.remove_from_session(tp, leader);
    }

    /// Takes a partition out of its leader's fetch session.
    fn remove_from_session(&mut self, tp: &TopicPartition, leader: Option<BrokerId>) {
        if let Some(leader) = leader.and_then(|leader| self.leaders.get_mut(&leader)) {
            leader.session.remove(tp);
            leader.left_out.remove(tp);
        }
    }

    /// True while this partition is read.
    pub(crate) fn reads(&self, tp: &TopicPartition) -> bool {
        self.positions.all().contains_key(tp)
    }

    /// The offset below which all records of a partition are finished. `None` until it is known.
    pub(crate) fn position(&self, tp: &TopicPartition) -> Option<i64> {
        let position = self.positions.all().get(tp)?;
        position.buffer.first_offset().or(position.fetch_at)
    }

    /// The partitions that are read.
    pub(crate) fn partitions(&self) -> impl ExactSizeIterator<Item = &TopicPartition> {
        self.positions.all().keys()
    }

    /// The number of partitions that have an offset to read from.
    pub(crate) fn located(&self) -> usize {
        self.positions.located()
    }

    /// True if any partition has fetched records that the host has not finished.
    pub(crate) fn has_records(&self) -> bool {
        self.positions.count_with_records() > 0
    }

    /// Pauses or resumes partitions, even those that are not being read. An empty list means the
    /// whole topic.
    pub(crate) fn set_paused(&mut self, topic: &TopicName, partitions: &[i32], is_paused: bool) {
        match is_paused {
            true => self.pauses.pause(topic, partitions),
            false => self.pauses.resume(topic, partitions),
        }

        let named = partitions
            .iter()
            .map(|partition| TopicPartition::new(topic.clone(), *partition));
        self.positions.unplanned.extend(named);
        if partitions.is_empty() {
            self.planned_metadata_version = None;
        }
    }

    /// True while the host has paused the partition.
    pub(crate) fn is_paused(&self, tp: &TopicPartition) -> bool {
        self.pauses.contains(tp)
    }

    /// A partition that exists and is not paused, but has no leader that answers.
    pub(crate) fn without_leader(&self, net: &Net) -> Option<&TopicPartition> {
        self.partitions().find(|tp| {
            let exists = net
                .topic(&tp.topic)
                .is_some_and(|meta| meta.partitions.contains_key(&tp.partition.0));
            let is_silent = |id| {
                self.leaders
                    .get(&id)
                    .is_some_and(|leader| leader.has_failed)
            };
            exists
                && !self.pauses.contains(tp)
                && net.leader(&tp.topic, tp.partition.0).is_none_or(is_silent)
        })
    }

    /// True until the offset of each seek to the start or the end is known.
    pub(crate) fn is_seeking(&self) -> bool {
        self.positions
            .without_offset()
            .any(|(_, position)| matches!(position.unlocated, Unlocated::Sought(_)))
    }

    /// A partition whose fetches keep failing with a retriable error, and that error.
    pub(crate) fn retrying(&self, now: Instant) -> Option<(&TopicPartition, ErrorCode)> {
        self.positions.all().iter().find_map(|(tp, position)| {
            // A fetch session leaves out a partition without news, so its success may pass unseen.
            let (error, at) = position.last_error?;
            (now < at + ERROR_MEMORY).then_some((tp, error))
        })
    }

    /// A partition whose next records are behind an open transaction, with the offset at which that
    /// begins.
    pub(crate) fn behind_transaction(&self) -> Option<(&TopicPartition, i64)> {
        self.positions.all().iter().find_map(|(tp, position)| {
            let waits = position.is_behind_transaction
                && position.buffer.is_empty()
                && !self.pauses.contains(tp);
            Some((tp, position.fetch_at.filter(|_| waits)?))
        })
    }

    /// Looks up the offsets of partitions that have none.
    pub(crate) fn look_up_starts(&mut self, now: Instant, net: &mut Net, choose: ChooseStart<'_>) {
        self.starts
            .look_up(now, net, &mut self.positions, choose, &self.options);
    }

    /// Makes the next `look_up_starts` look for partitions without an offset.
    pub(crate) fn starts_are_due(&mut self, now: Instant) {
        self.starts.due_at = Some(now);
    }

    /// Takes the response to a lookup.
    pub(crate) fn on_starts(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Result<(), ClientError> {
        self.starts
            .on_response(now, net, &mut self.positions, tag, result)
    }

    /// Takes the results of the lookups.
    pub(crate) fn take_located(&mut self) -> Vec<Located> {
        std::mem::take(&mut self.starts.located)
    }

    /// Takes an error for each partition that could not be read.
    pub(crate) fn take_failures(&mut self) -> Vec<ClientError> {
        std::mem::take(&mut self.failures)
    }

    /// Reads a newly assigned partition from its committed offset, unless the host has sought
    /// another one.
    pub(crate) fn start_at(&mut self, tp: &TopicPartition, committed: i64) {
        self.positions.change(tp, |position| {
            if position.unlocated == Unlocated::Assigned {
                position.fetch_at.get_or_insert(committed);
            }
        });
    }

    /// Moves the position of a partition to an offset, `LATEST` or `EARLIEST`. False if the
    /// partition is not read.
    pub(crate) fn seek(&mut self, now: Instant, tp: &TopicPartition, offset: i64) -> bool {
        let revision = self.next_revision();
        let is_read = self
            .positions
            .change(tp, |position| position.seek(offset, revision))
            .is_some();
        if is_read && offset < 0 {
            self.starts.due_at = Some(now);
        }
        is_read
    }

    /// Drops what is buffered of a partition, and fetches from `next` again.
    pub(crate) fn read_again(&mut self, tp: &TopicPartition, next: i64) {
        let revision = self.next_revision();
        self.positions.change(tp, |position| {
            if position.fetch_at.is_some() {
                position.seek(next, revision);
                position.is_rereading = true;
            }
        });
    }

    /// Frees the memory of all buffers.
    pub(crate) fn drop_records(&mut self) {
        for tp in Vec::from_iter(self.positions.with_records().map(|(tp, _)| tp.clone())) {
            if let Some(next) = self.position(&tp) {
                self.read_again(&tp, next);
            }
        }
    }

    fn next_revision(&mut self) -> u64 {
        self.last_revision += 1;
        self.last_revision
    }

    /// Copies a batch for the host, from the partition that is next among those that are not paused
    /// and `is_free`.
    pub(crate) fn next_batch(
        &mut self,
        now: Instant,
        demand: Demand,
        is_free: impl Fn(&TopicPartition) -> bool,
    ) -> Option<(TopicPartition, FetchedBatch)> {
        let bytes = self.share(demand.concurrency.min(self.positions.all().len()));
        loop {
            let is_ready = |tp: &&TopicPartition| !self.pauses.contains(tp) && is_free(tp);
            let tp = self
                .positions
                .with_records()
                .map(|(tp, _)| tp)
                .find(is_ready)?
                .clone();

            let finished = self.positions.all().get(&tp)?.finished;
            let paced = if demand.is_paced {
                PACED_RECORDS_MIN.max(2 * finished)
            } else {
                usize::MAX
            };
            let limit = BatchLimit {
                records: demand.records_max.min(paced),
                bytes,
            };

            self.decode(now, &tp, limit);
            self.last_served += 1;
            let batch = self.positions.change(&tp, |position| {
                position.served = self.last_served;
                position.buffer.batch(&tp, limit)
            })?;
            self.trim_excess(now);

            if let Some(batch) = batch {
                return Some((tp, batch));
            }
        }
    }

    /// Decodes the next records of a partition. At a broken batch the partition pauses, and then
    /// fetches it again.
    fn decode(&mut self, now: Instant, tp: &TopicPartition, limit: BatchLimit) {
        let revision = self.next_revision();
        self.positions.change(tp, |position| {
            if let Err(UndecodableBatch { offset, error }) = position.buffer.decode(limit) {
                position.refetch_from(offset, revision);
                position.not_before = Some(now + UNREADABLE_PAUSE);
                self.failures
                    .push(unreadable(&error).at(tp.topic.as_str(), Some(tp.partition.0)));
            }
        });
    }

    /// Drops a partition's records below `next`, which the host has finished.
    pub(crate) fn finish(&mut self, tp: &TopicPartition, next: i64) {
        self.positions.change(tp, |position| {
            position.finished = position.buffer.finish(next);
            // The buffer may have been trimmed while the host had the records.
            position.fetch_at = position.fetch_at.map(|offset| offset.max(next));
        });
    }

    /// Sends a fetch to each leader that has none in flight, if there is room.
    pub(crate) fn fetch(&mut self, now: Instant, net: &mut Net) {
        if self
            .planned_metadata_version
            .replace(net.metadata_version())
            != self.planned_metadata_version
        {
            self.positions.unplanned = self.partitions().cloned().collect();
        }
        for tp in std::mem::take(&mut self.positions.unplanned) {
            if self.plan(now, net, &tp) {
                self.positions.unplanned.remove(&tp);
            }
        }

        self.starved_since = self.is_starved().then(|| self.starved_since.unwrap_or(now));
        let Some(room) = self.room_for_fetch() else {
            return;
        };

        for (id, leader) in &mut self.leaders {
            if leader.wants_to_fetch() {
                leader.fetching = Some(FetchInFlight {
                    tag: leader.send(now, net, *id, &self.options, room),
                    revision: self.last_revision,
                });
            }
        }
    }

    /// Decides whether a partition is in its leader's next fetch, and at which offset. Returns
    /// false if it must be planned again in the next turn, because it waits for a pause to end or
    /// for a leader.
    fn plan(&mut self, now: Instant, net: &mut Net, tp: &TopicPartition) -> bool {
        let id = net.leader(&tp.topic, tp.partition.0);
        let previous_leader = self.positions.change(tp, |position| {
            position.not_before = position.not_before.filter(|at| *at > now);
            std::mem::replace(&mut position.leader, id)
        });
        self.remove_from_session(tp, previous_leader.flatten());

        let Some(position) = self.positions.all().get(tp) else {
            return true;
        };
        let waits = position.not_before.is_some();
        let Some(offset) = position.fetch_at else {
            return !waits;
        };
        let Some(id) = id else {
            net.refresh_soon(now);
            return false;
        };
        if self.pauses.contains(tp) && !position.is_rereading {
            return !waits;
        }

        let depth_max = if self.has_room_ahead() { DEPTH_MAX } else { 1 };
        let leader = self.leaders.entry(id).or_default();
        if waits || position.buffer.depth() >= depth_max {
            leader.left_out.insert(tp.clone());
        } else {
            let leader_epoch = net.leader_epoch(&tp.topic, tp.partition.0);
            leader.session.set(
                tp.clone(),
                FetchFrom {
                    offset,
                    leader_epoch,
                },
            );
        }
        !waits
    }

    /// Buffers the records in the response to a fetch. If the whole fetch has failed, its
    /// partitions pause.
    pub(crate) fn on_fetched(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        result: Result<Response, NetError>,
    ) {
        let mut leaders = self.leaders.iter_mut();
        let sender = leaders.find_map(|(id, leader)| {
            let FetchInFlight { revision, .. } =
                leader.fetching.take_if(|fetch| fetch.tag == tag)?;
            leader.has_failed = result.is_err();
            Some((*id, &mut leader.session, revision))
        });
        let Some((id, session, revision)) = sender else {
            return;
        };

        let body = match result {
            Ok(Response::Fetch(body)) if body.error_code == 0 => {
                session.answered(body.session_id);
                body
            }
            other => {
                let unsupported = net.fatal(&other);
                let code = other.ok().and_then(|response| match response {
                    Response::Fetch(body) => ErrorCode::try_from_code(body.error_code),
                    _ => None,
                });
                let refusal = code.filter(|error| !error.is_retriable());
                let fatal = refusal
                    .map(|error| ClientError::protocol(error, None).to(tag.api))
                    .or(unsupported);
                let pause = if fatal.is_some() {
                    UNREADABLE_PAUSE
                } else {
                    2 * RETRY
                };

                // If the broker has dropped the session, the next fetch opens a new one.
                if !matches!(
                    code,
                    Some(ErrorCode::FetchSessionIdNotFound | ErrorCode::InvalidFetchSessionEpoch)
                ) {
                    net.refresh(now);
                    let requested = self
                        .positions
                        .all()
                        .keys()
                        .filter(|tp| session.sent(tp).is_some());
                    for tp in Vec::from_iter(requested.cloned()) {
                        self.positions.change(&tp, |position| {
                            position.not_before = Some(now + pause);
                            position.last_error = code
                                .filter(|error| error.is_retriable())
                                .map(|error| (error, now));
                        });
                        let with_partition =
                            |error: ClientError| error.at(tp.topic.as_str(), Some(tp.partition.0));
                        self.failures.extend(fatal.clone().map(with_partition));
                    }
                }
                session.failed(code);
                return;
            }
        };

        // One partition's records would keep the whole response in memory, so each gets a copy.
        let partitions = body.responses.iter().flat_map(|topic| &topic.partitions);
        let is_shared = partitions
            .filter_map(|data| data.records.as_ref())
            .filter(|bytes| !bytes.is_empty())
            .count()
            > 1;

        for topic in body.responses {
            let name = TopicName::from(topic.topic.as_str());
            for mut data in topic.partitions {
                let tp = TopicPartition::new(name.clone(), data.partition_index);
                if self
                    .leaders
                    .get(&id)
                    .is_none_or(|leader| leader.session.sent(&tp).is_none())
                {
                    continue;
                }
                if is_shared {
                    data.records = data.records.as_deref().map(Bytes::copy_from_slice);
                }
                self.positions.change(&tp, |position| {
                    if position.revision <= revision
                        && let Err(error) = buffer_records(
                            now,
                            net,
                            &mut self.starts,
                            position,
                            data,
                            &self.options,
                        )
                    {
                        position.not_before = Some(now + UNREADABLE_PAUSE);
                        self.failures
                            .push(error.at(tp.topic.as_str(), Some(tp.partition.0)));
                    }
                });
            }
        }
    }

    /// The time at which the next fetch or lookup is due. One that is due but not sent waits for
    /// the group's committed offsets or for metadata, whose arrival starts the next turn.
    pub(crate) fn next_deadline(&self, now: Instant) -> Option<Instant> {
        let trim_at = self.starved_since.map(|since| since + TRIM_AFTER);
        let due = [self.starts.due_at, trim_at]
            .into_iter()
            .flatten()
            .filter(|at| *at > now)
            .min();
        earliest(self.positions.next_deadline(now), due)
    }
}

/// Buffers the records of one partition. Fails if this client can't read them.
fn buffer_records(
    now: Instant,
    net: &mut Net,
    starts: &mut OffsetLookups,
    position: &mut Position,
    data: PartitionData,
    options: &FetchOptions,
) -> Result<(), ClientError> {
    let Some(from) = position.fetch_at else {
        return Ok(());
    };
    position.last_error = None;

    match ErrorCode::try_from_code(data.error_code) {
        None => {}
        // The position is reset only after the host has got the records that are already buffered.
        Some(ErrorCode::OffsetOutOfRange) if !position.buffer.is_empty() => {
            net.refresh(now);
            position.not_before = Some(now + UNREADABLE_PAUSE);
            return Ok(());
        }
        Some(ErrorCode::OffsetOutOfRange) => {
            position.fetch_at = None;
            position.unlocated = Unlocated::OutOfRange(from);
            net.refresh(now);
            starts.metadata_needed = net.metadata_version() + 1;
            starts.due_at = Some(now);
            return Ok(());
        }
        // CORRUPT_MESSAGE is not retried, because another fetch would bring the same bytes. Kafka's
        // consumer reports this error, too.
        Some(error)
            if error != ErrorCode::CorruptMessage
                && (error.is_retriable() || error == ErrorCode::UnknownTopicId) =>
        {
            net.refresh(now);
            // A new leader may not know the partition yet; a deleted topic stays unknown.
            position.not_before = Some(now + 2 * RETRY);
            position.last_error = Some((error, now));
            return Ok(());
        }
        Some(error) => return Err(ClientError::protocol(error, None).to(ApiKey::Fetch)),
    }

    let aborted = data.aborted_transactions.unwrap_or_default();
    let records = data.records.unwrap_or_default();
    // After a reset that has kept the topic, tabmq's brokers answer a fetch below the log's start
    // without an error.
    let from = if records.is_empty() {
        from.max(data.log_start_offset)
    } else {
        from
    };
    let mut fetched = Fetched::new(&records, from, aborted, data.high_watermark);
    let error = fetched.error.take();

    position.fetch_at = Some(fetched.end);
    position.is_rereading = false;
    position.is_behind_transaction = options.read_committed
        && (data.last_stable_offset..data.high_watermark).contains(&fetched.end);
    position.buffer.push(fetched);
    error.map_or(Ok(()), |error| Err(unreadable(&error)))
}

/// The error for a batch that can't be decoded.
pub(crate) fn unreadable(error: &BatchError) -> ClientError {
    ClientError::of(FailureKind::Protocol(error.code()), error.coded())
}
