//! Serves one partition of a fetch: checks the leader epoch, finds out how far the requester may
//! read, and reads the log from memory or from storage.

use bytes::Bytes;

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::types::{BrokerEpoch, BrokerId, LeaderEpoch, LogId, Offset, Uuid};
use tabmq_effects::Turn;
use tabmq_log::io::{Chunk, IoOp, IoResult};
use tabmq_log::{AbortedTxn, ReadOutcome};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::batch::batches;
use tabmq_protocol::messages::fetch_response::{
    AbortedTransaction, EpochEndOffset, LeaderIdAndEpoch, PartitionData,
};
use tabmq_protocol::messages::{self, fetch_request::FetchPartition};

use crate::maintenance::{damage, loss};
use crate::state::directory::epoch_of;
use crate::state::partition::Partition;
use crate::state::replicas::Replicas;
use crate::state::shortage::is_journal;

/// Kafka's replica id for a reader that gets all records, but is no follower. Only brokers may use
/// it: see `repair`.
pub(crate) const DEBUGGING_REPLICA: i32 = -2;

/// One partition of a fetch request.
#[derive(Debug, Clone)]
pub(crate) struct FetchEntry {
    pub(crate) topic: messages::TopicName,
    pub(crate) topic_id: Uuid,
    pub(crate) index: i32,
    /// Looked up for each request, since topics are created and deleted during a session.
    pub(crate) log: Result<LogId, ErrorCode>,
    pub(crate) leader_epoch: Option<LeaderEpoch>,
    pub(crate) offset: Offset,
    /// The log start offset of a follower's replica.
    pub(crate) log_start: Option<Offset>,
    last_fetched_epoch: Option<LeaderEpoch>,
    bytes_max: usize,
    /// The offsets that the session's responses have sent for this partition so far.
    pub(crate) sent: SentOffsets,
}

/// How a partition is named in a session. The index comes first, because it is compared fastest.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PartitionKey {
    pub(crate) index: i32,
    pub(crate) topic_id: Uuid,
    pub(crate) topic: messages::TopicName,
}

/// The offsets that a session's last response had for a partition; -1 if there was none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SentOffsets {
    pub(crate) high_watermark: i64,
    log_start: i64,
}

impl SentOffsets {
    /// The value before the first response.
    pub(crate) const NOTHING: SentOffsets = SentOffsets {
        high_watermark: -1,
        log_start: -1,
    };

    /// The offsets in `data`. After an error or a divergence the high watermark is sent again.
    pub(crate) fn of(data: &PartitionData) -> SentOffsets {
        let is_valid = data.error_code == 0 && data.diverging_epoch.end_offset < 0;
        let high_watermark = if is_valid { data.high_watermark } else { -1 };
        SentOffsets {
            high_watermark,
            log_start: data.log_start_offset,
        }
    }

    /// True if `data` has something that the fetcher does not know.
    pub(crate) fn is_outdated_by(self, data: &PartitionData) -> bool {
        let records = data
            .records
            .as_ref()
            .is_some_and(|records| !records.is_empty());
        let moved =
            self.high_watermark != data.high_watermark || self.log_start != data.log_start_offset;
        let moved = moved && !mutated(Mutation::SessionForgetsHighWatermark);
        records || moved || data.error_code != 0 || data.diverging_epoch.epoch >= 0
    }
}

/// The sender of a fetch: a follower or a consumer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Requester {
    pub(crate) follower: Option<BrokerId>,
    /// The follower's broker epoch.
    pub(crate) broker_epoch: Option<BrokerEpoch>,
    pub(crate) read_committed: bool,
    /// See `ReadRights::stamp`.
    pub(crate) rights: Option<(u64, u64)>,
}

/// Limits the topics that a client may fetch. It applies to all partitions of a fetch session, not
/// only to those that a request names.
#[derive(Clone, Copy)]
pub struct ReadRights<'a> {
    /// Differs from that of a session's last fetch whenever `check` may give other results.
    pub stamp: (u64, u64),
    /// Takes a topic's name and id, as the client has sent them.
    pub check: &'a dyn Fn(&str, Uuid) -> Result<(), ErrorCode>,
}

impl Requester {
    pub(crate) fn reader(self) -> Reader {
        match self.follower {
            Some(_) => Reader::Follower,
            None => Reader::Consumer {
                read_committed: self.read_committed,
            },
        }
    }
}

/// The kind of reader, which decides how far a log may be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reader {
    Follower,
    /// A consumer, with `isolation.level`.
    Consumer {
        read_committed: bool,
    },
}

impl Reader {
    /// The offset at which it stops (exclusive).
    fn limit(self, partition: &Partition) -> Offset {
        match self {
            Reader::Follower => partition.log.log_end_offset(),
            Reader::Consumer { .. } if mutated(Mutation::ConsumersReadUncommitted) => {
                partition.log.log_end_offset()
            }
            Reader::Consumer { read_committed } => partition.readable_end(read_committed),
        }
    }

    /// Adds the aborted transactions to records that were read, for `read_committed`.
    fn add_aborted(self, partition: &Partition, from: Offset, data: &mut PartitionData) {
        if self
            != (Reader::Consumer {
                read_committed: true,
            })
        {
            return;
        }

        let end = data.records.as_ref().and_then(end_of);
        let mut aborted = end
            .map(|end| partition.log.aborted_between(from, end))
            .unwrap_or_default();
        // These have no marker, so the consumer would also drop their producers' later records.
        aborted.retain(|txn| !partition.log.withheld().contains(txn));

        let to_wire = |aborted: AbortedTxn| {
            AbortedTransaction::default()
                .with_producer_id(messages::ProducerId(aborted.producer_id.0))
                .with_first_offset(aborted.first.0)
        };
        data.aborted_transactions = Some(aborted.into_iter().map(to_wire).collect());
    }
}

/// A read that continues in storage, with the limits for cutting the chunks to the requested
/// records.
#[derive(Debug, Clone)]
pub(crate) struct StorageRead {
    reader: Reader,
    from: Offset,
    up_to: Offset,
    pub(crate) bytes_max: usize,
    truncations: u64,
    pub(crate) edition: u64,
    leader_epoch: LeaderEpoch,
}

/// The result of reading a partition.
pub(crate) struct EntryRead {
    pub(crate) data: PartitionData,
    pub(crate) bytes: usize,
    /// The response must be sent at once.
    pub(crate) urgent: bool,
    pub(crate) storage: Option<(IoOp, StorageRead)>,
}

impl EntryRead {
    fn urgent(data: PartitionData) -> Self {
        EntryRead {
            data,
            bytes: 0,
            urgent: true,
            storage: None,
        }
    }
}

impl FetchEntry {
    /// A partition as a request names it. The log is looked up later.
    pub(crate) fn new(
        topic: &messages::TopicName,
        topic_id: Uuid,
        wanted: &FetchPartition,
    ) -> Self {
        Self {
            topic: topic.clone(),
            topic_id,
            index: wanted.partition,
            log: Err(ErrorCode::UnknownTopicOrPartition),
            leader_epoch: epoch_of(wanted.current_leader_epoch),
            offset: Offset(wanted.fetch_offset),
            log_start: (wanted.log_start_offset >= 0).then_some(Offset(wanted.log_start_offset)),
            last_fetched_epoch: epoch_of(wanted.last_fetched_epoch),
            bytes_max: wanted.partition_max_bytes.max(0) as usize,
            sent: SentOffsets::NOTHING,
        }
    }

    /// The name of the partition in a session.
    pub(crate) fn name(&self) -> PartitionKey {
        PartitionKey {
            index: self.index,
            topic_id: self.topic_id,
            topic: self.topic.clone(),
        }
    }

    /// Refuses a client that claims to be a follower which the partition does not have.
    pub(crate) fn check_replica(&mut self, replicas: &Replicas, claimed: BrokerId) {
        let led = self
            .log
            .and_then(|log| replicas.led_in(log, self.leader_epoch));
        if led.is_ok_and(|led| led.leader == Some(claimed) || !led.replicas.contains(&claimed)) {
            self.log = Err(match self.leader_epoch {
                Some(_) => ErrorCode::UnknownLeaderEpoch,
                None => ErrorCode::NotLeaderOrFollower,
            });
        }
    }

    /// The partition in a response, without records and offsets.
    fn empty(&self) -> PartitionData {
        PartitionData::default()
            .with_partition_index(self.index)
            .with_high_watermark(-1)
            .with_last_stable_offset(-1)
            .with_log_start_offset(-1)
            .with_aborted_transactions(None)
            .with_records(Some(Bytes::new()))
    }

    /// The partition in a response, with an error.
    pub(crate) fn failed(&self, error: ErrorCode) -> PartitionData {
        // Kafka refuses what its metadata lacks before it asks the replicas, and then leaves the
        // list empty.
        let is_unknown = matches!(
            error,
            ErrorCode::UnknownTopicOrPartition | ErrorCode::UnknownTopicId
        );
        self.empty()
            .with_error_code(error.code())
            .with_aborted_transactions(is_unknown.then(Vec::new))
    }

    /// The size that the records in `data` would have in Kafka, which fills a response up to the
    /// partition's limit with a part of the next batch.
    pub(crate) fn filled_bytes(
        &self,
        replicas: &Replicas,
        reader: Reader,
        data: &PartitionData,
    ) -> usize {
        let bytes = data.records.as_ref().map_or(0, Bytes::len);
        let next = data.records.as_ref().and_then(end_of);
        let partition = self.log.ok().and_then(|log| replicas.partitions.get(&log));
        let has_more = partition.is_some_and(|partition| {
            reader.limit(partition) > next.unwrap_or(self.offset_in(partition, reader))
        });
        if has_more {
            bytes.max(self.bytes_max)
        } else {
            bytes
        }
    }

    /// Reads at most `bytes_left` bytes from memory; if the records are not in memory, returns the
    /// storage operation that reads them. With `min_one` it reads at least one batch, however
    /// large.
    pub(crate) fn read(
        &self,
        replicas: &Replicas,
        reader: Reader,
        bytes_left: usize,
        min_one: bool,
    ) -> EntryRead {
        let follower = reader == Reader::Follower;
        let partition = self.log.and_then(|log| {
            let partition = replicas.led_in(log, self.leader_epoch)?;
            // A suspended leader still serves followers: if another leader was elected, their
            // epochs reveal it.
            let serves = follower || !replicas.suspended;
            serves
                .then_some(partition)
                .ok_or(ErrorCode::NotLeaderOrFollower)
        });
        let partition = match partition {
            Ok(partition) => partition,
            Err(error) => {
                return EntryRead::urgent(self.with_leader(replicas, self.failed(error)));
            }
        };

        let mut data = self
            .empty()
            .with_high_watermark(partition.high_watermark.0)
            .with_last_stable_offset(partition.readable_end(true).0)
            .with_log_start_offset(partition.log.log_start_offset().0);
        if let Some((epoch, end)) = self.diverging(partition) {
            data.diverging_epoch = EpochEndOffset::default()
                .with_epoch(epoch.0)
                .with_end_offset(end.0);
            return EntryRead::urgent(data);
        }

        let from = self.offset_in(partition, reader);
        let up_to = reader.limit(partition);
        let bytes_max = self.bytes_max.min(bytes_left);
        let read = match !follower && self.has_unknown_epoch(partition) {
            true => ReadOutcome::OutOfRange,
            false => partition.log.read(from, up_to, bytes_max, min_one),
        };

        match read {
            ReadOutcome::OutOfRange => {
                // A follower needs the log start offset if its own log ends below it.
                let log_start = if follower { data.log_start_offset } else { -1 };
                EntryRead::urgent(
                    self.failed(ErrorCode::OffsetOutOfRange)
                        .with_log_start_offset(log_start),
                )
            }
            ReadOutcome::Batches(records) => {
                let bytes = records.len();
                data.records = Some(records);
                reader.add_aborted(partition, from, &mut data);
                EntryRead {
                    data,
                    bytes,
                    urgent: self.has_old_log_start(partition, reader),
                    storage: None,
                }
            }
            ReadOutcome::NeedsIo(op) => {
                let truncations = partition.log.truncations();
                let edition = partition.log.edition();
                let leader_epoch = partition.leader_epoch;
                let read = StorageRead {
                    reader,
                    from,
                    up_to,
                    bytes_max,
                    truncations,
                    edition,
                    leader_epoch,
                };
                EntryRead {
                    data,
                    bytes: 0,
                    urgent: false,
                    storage: Some((op, read)),
                }
            }
        }
    }

    /// Adds the current leader to an error, if known. For versions without the field, the caller
    /// removes it.
    fn with_leader(&self, replicas: &Replicas, mut data: PartitionData) -> PartitionData {
        if let Some((leader, epoch)) = self.log.ok().and_then(|log| replicas.directory.leader(log))
        {
            data.current_leader = LeaderIdAndEpoch::default()
                .with_leader_id(messages::BrokerId(leader.0))
                .with_leader_epoch(epoch.0);
        }
        data
    }

    /// Where the fetcher's log diverges from this leader's, if it does (KIP-595).
    pub(crate) fn diverging(&self, partition: &Partition) -> Option<(LeaderEpoch, Offset)> {
        let last_fetched = self.last_fetched_epoch?;
        let (epoch, end) = partition.end_offset_for_epoch(last_fetched)?;
        if mutated(Mutation::IgnoreDivergence) {
            return None;
        }
        let end = if mutated(Mutation::EpochEndOffByOne) {
            end.plus(1)
        } else {
            end
        };
        (epoch < last_fetched || end < self.offset).then_some((epoch, end))
    }

    /// True if this leader does not know the epoch that the fetcher read last: that was from a
    /// diverged leader.
    fn has_unknown_epoch(&self, partition: &Partition) -> bool {
        self.last_fetched_epoch
            .is_some_and(|epoch| partition.end_offset_for_epoch(epoch).is_none())
    }

    /// True if neither the fetcher nor the leader would learn anything from another fetch, until
    /// the partition changes.
    pub(crate) fn is_idle(&self, partition: &Partition, requester: Requester) -> bool {
        let offsets = SentOffsets {
            high_watermark: partition.high_watermark.0,
            log_start: partition.log.log_start_offset().0,
        };
        let is_noted = |id| {
            let leader = partition
                .leading()
                .filter(|leader| !leader.followers_ahead());
            partition.isr.contains(&id)
                && leader
                    .and_then(|leader| leader.follower(id))
                    .is_some_and(|noted| {
                        (noted.log_end, noted.log_start, noted.broker_epoch)
                            == (Some(self.offset), self.log_start, requester.broker_epoch)
                    })
        };

        self.sent == offsets
            && !self.has_update(partition, requester.reader())
            && self.diverging(partition).is_none()
            && !self.has_unknown_epoch(partition)
            && requester.follower.is_none_or(is_noted)
    }

    /// True if reading the partition again would find something new.
    pub(crate) fn has_update(&self, partition: &Partition, reader: Reader) -> bool {
        let from = self.offset_in(partition, reader);
        partition.leading_in(self.leader_epoch).is_err()
            || reader.limit(partition) > from
            || partition.log.log_end_offset() < from
            || partition.log.log_start_offset() > from
            || self.has_old_log_start(partition, reader)
    }

    /// The offset from which the log is read.
    fn offset_in(&self, partition: &Partition, reader: Reader) -> Offset {
        match reader {
            Reader::Follower => self.offset,
            Reader::Consumer { .. } => partition.read_offset(self.offset),
        }
    }

    /// True if a follower's session has not heard of the last deletion of records. DeleteRecords
    /// waits for that.
    fn has_old_log_start(&self, partition: &Partition, reader: Reader) -> bool {
        reader == Reader::Follower
            && (0..partition.log.log_start_offset().0).contains(&self.sent.log_start)
    }

    /// Puts the records that storage read into the response, and returns their chunks. `None` if
    /// the log was truncated since.
    pub(crate) fn fill(
        &self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        data: &mut PartitionData,
        read: &StorageRead,
        result: IoResult,
    ) -> Result<Option<Vec<Chunk>>, ErrorCode> {
        let log = self.log?;
        let partition = replicas.partitions.get(&log);
        let leads = partition.filter(|partition| {
            partition.leading().is_some() && partition.leader_epoch == read.leader_epoch
        });
        let Some(partition) = leads else {
            *data = self.failed(ErrorCode::NotLeaderOrFollower);
            return Ok(None);
        };

        let chunks: Vec<Chunk> = match result {
            IoResult::Read(chunks) => chunks,
            IoResult::Done | IoResult::Failed(_) => {
                *data = self.failed(ErrorCode::KafkaStorageError);
                return Ok(None);
            }
        };

        // The log has lost these records meanwhile, and no longer knows which were aborted. The
        // empty response makes the reader fetch again.
        if partition.log.truncations() != read.truncations
            || read.from < partition.log.log_start_offset()
        {
            read.reader.add_aborted(partition, read.from, data);
            return Ok(None);
        }

        let found = partition
            .log
            .supply(&chunks, read.from, read.up_to, read.bytes_max, true);
        data.records = Some(if read.reader == Reader::Follower {
            found.map_err(|damaged| damage::found(replicas, turn, log, damaged))?
        } else {
            // The queue server does not wait for the second of two replicas, so a loss in its
            // journal must be reported instead of waiting for a repair.
            let waits = !is_journal(partition) || partition.replicas.len() > 2;
            let found = found.map_err(|damaged| loss::hole(damaged, &chunks, read.up_to));
            loss::served(replicas, turn, log, read.from, found, waits)?
        });

        if let Some(partition) = replicas.partitions.get(&log) {
            read.reader.add_aborted(partition, read.from, data);
        }
        Ok(Some(chunks))
    }
}

/// The offset after the last record, if there are any.
pub(crate) fn end_of(records: &Bytes) -> Option<Offset> {
    batches(records)
        .map_while(Result::ok)
        .last()
        .map(|(header, _)| header.next_offset())
}
