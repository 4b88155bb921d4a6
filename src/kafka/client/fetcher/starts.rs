//! Looks up where to start in partitions without a position: at the log start offset or at the end,
//! by ListOffsets.

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, TopicName, TopicPartition};
use tabmq_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use tabmq_protocol::messages::{self, ListOffsetsRequest};
use tabmq_protocol::{ErrorCode, Response};

use super::super::net::{Lane, Net, RETRY, Tag, may_pass};
use super::super::{ClientError, NetError, wire_topic};
use super::options::FetchOptions;
use super::positions::{Positions, Unlocated};

/// ListOffsets' timestamp that means the end of a partition.
pub const LATEST: i64 = -1;
/// ListOffsets' timestamp that means the start of a partition.
pub const EARLIEST: i64 = -2;
/// The last version that this client knows.
const LIST_OFFSETS_VERSION_MAX: i16 = 10;

/// Chooses where to read a partition that is newly assigned, or whose offset is beyond the end: at
/// an offset, `LATEST` or `EARLIEST`.
pub(crate) type ChooseStart<'a> = &'a dyn Fn(&TopicPartition, Unlocated) -> i64;

/// A partition that has got an offset to read from.
#[derive(Debug, Clone)]
pub(crate) struct Located {
    /// The partition.
    pub tp: TopicPartition,
    /// Its offset.
    pub offset: i64,
    /// Why it had none.
    pub cause: Unlocated,
}

/// The lookups of one fetcher.
#[derive(Debug, Clone, Default)]
pub(super) struct OffsetLookups {
    /// The partitions of each request in flight, each with its position's revision at the time.
    in_flight: SortedMap<Tag, Vec<(TopicPartition, u64)>>,
    /// When to look for positions without an offset.
    pub due_at: Option<Instant>,
    /// The `Net::metadata_version` that the next lookup needs. An offset may be out of range
    /// because its topic was created again, which only new metadata shows.
    pub metadata_needed: u64,
    /// `Net::metadata_version` when a lookup found no metadata of its topic yet. The next response
    /// ends the wait.
    lacked_topic_in: Option<u64>,
    /// The results that the consumer has not taken yet.
    pub located: Vec<Located>,
}

impl OffsetLookups {
    /// Finds an offset for each partition without one, if need be by asking its leader.
    pub(crate) fn look_up(
        &mut self,
        now: Instant,
        net: &mut Net,
        positions: &mut Positions,
        choose: ChooseStart<'_>,
        options: &FetchOptions,
    ) {
        if self
            .lacked_topic_in
            .take_if(|version| *version != net.metadata_version())
            .is_some()
        {
            self.due_at = Some(now);
        }
        if self.due_at.is_none_or(|at| at > now) || net.metadata_version() < self.metadata_needed {
            return;
        }
        self.due_at = None;

        let mut explicit_offsets = Vec::new();
        let mut lookups_by_leader: SortedMap<BrokerId, Vec<(TopicPartition, u64, i64)>> =
            SortedMap::new();
        let mut asked = SortedMap::new();
        asked.extend(self.in_flight.values().flatten().cloned());
        for (tp, position) in positions.without_offset() {
            if asked.get(tp).is_some_and(|revision| {
                *revision == position.revision || mutated(Mutation::StaleLookupStalls)
            }) {
                continue;
            }
            let start = match position.unlocated {
                Unlocated::Sought(timestamp) => timestamp,
                Unlocated::OutOfRange(_) => EARLIEST,
                cause => choose(tp, cause),
            };
            match net.leader(&tp.topic, tp.partition.0) {
                _ if start >= 0 => explicit_offsets.push((tp.clone(), start)),
                Some(leader) => lookups_by_leader.entry(leader).or_default().push((
                    tp.clone(),
                    position.revision,
                    start,
                )),
                None => {
                    if net.topic(&tp.topic).is_none() {
                        self.lacked_topic_in = Some(net.metadata_version());
                    }
                    net.refresh_soon(now);
                    self.due_at = Some(now + RETRY);
                }
            }
        }
        for (tp, offset) in explicit_offsets {
            self.locate(positions, tp, offset);
        }

        for (leader, lookups) in lookups_by_leader {
            let mut topics: SortedMap<TopicName, Vec<ListOffsetsPartition>> = SortedMap::new();
            for (tp, _, timestamp) in &lookups {
                let asked = ListOffsetsPartition::default()
                    .with_partition_index(tp.partition.0)
                    .with_current_leader_epoch(net.leader_epoch(&tp.topic, tp.partition.0))
                    .with_timestamp(*timestamp);
                topics.entry(tp.topic.clone()).or_default().push(asked);
            }
            let topics = topics.into_iter().map(|(topic, partitions)| {
                ListOffsetsTopic::default()
                    .with_name(wire_topic(topic.as_str()))
                    .with_partitions(partitions)
            });
            let body = ListOffsetsRequest::default()
                .with_replica_id(messages::BrokerId(-1))
                .with_isolation_level(options.isolation_level())
                .with_topics(topics.collect());
            let tag = net.send(
                now,
                leader,
                Lane::Meta,
                body.into(),
                LIST_OFFSETS_VERSION_MAX,
                options.request_timeout,
            );
            self.in_flight.insert(
                tag,
                lookups
                    .into_iter()
                    .map(|(tp, revision, _)| (tp, revision))
                    .collect(),
            );
        }
    }

    /// Sets the offsets that a leader has answered. Fails with an error that is not retriable.
    pub(crate) fn on_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        positions: &mut Positions,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Result<(), ClientError> {
        let asked = self.in_flight.remove(&tag).unwrap_or_default();
        if let Some(error) = net.fatal(&result) {
            return Err(error);
        }

        let mut offsets = SortedMap::new();
        if let Ok(Response::ListOffsets(body)) = result {
            for topic in body.topics {
                for data in &topic.partitions {
                    let tp = TopicPartition::new(topic.name.as_str(), data.partition_index);
                    match ErrorCode::try_from_code(data.error_code) {
                        None => drop(offsets.insert(tp, data.offset)),
                        Some(error) if may_pass(error) => {}
                        Some(error) => {
                            let error = ClientError::protocol(error, None).to(tag.api);
                            return Err(error.at(tp.topic.as_str(), Some(tp.partition.0)));
                        }
                    }
                }
            }
        }

        for (tp, revision) in asked {
            let position = positions
                .all()
                .get(&tp)
                .filter(|position| position.revision == revision);
            let Some(position) = position else { continue };
            match (offsets.get(&tp), position.unlocated) {
                (Some(_), _) if position.fetch_at.is_some() => {}
                // OFFSET_OUT_OF_RANGE does not say on which side of the log the offset is.
                (Some(&start), Unlocated::OutOfRange(lost)) if start <= lost => {
                    positions.change(&tp, |position| {
                        position.unlocated = Unlocated::BeyondEnd(lost);
                    });
                    self.due_at = Some(now);
                }
                // The log may have grown past the offset since the fetch.
                (Some(&offset), Unlocated::BeyondEnd(lost)) => {
                    self.locate(positions, tp, offset.min(lost));
                }
                (Some(&offset), _) => self.locate(positions, tp, offset),
                (None, _) => {
                    net.refresh(now);
                    self.due_at = Some(now + RETRY);
                }
            }
        }
        Ok(())
    }

    fn locate(&mut self, positions: &mut Positions, tp: TopicPartition, offset: i64) {
        let cause = positions.change(&tp, |position| {
            position.fetch_at = Some(offset);
            position.unlocated
        });
        self.located
            .extend(cause.map(|cause| Located { tp, offset, cause }));
    }
}
