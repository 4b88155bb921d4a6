//! Reads batches and offsets of one partition.

use std::ops::Range;

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, Offset, TopicName};
use tabmq_files::copy::Committed;
use tabmq_protocol::batch::batches;
use tabmq_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use tabmq_protocol::messages::fetch_response::PartitionData;
use tabmq_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use tabmq_protocol::messages::{
    self, FetchRequest, FetchResponse, ListOffsetsRequest, ListOffsetsResponse,
};
use tabmq_protocol::{Aborted, ErrorCode, Response};

use super::{Copier, Progress};
use crate::copier::calls::{Bound, CopierReply, ReadBatches};
use crate::copier::polls::FETCH_VERSION_MAX;
use crate::net::{Lane, Tag};
use crate::{ClientError, FailureKind, NetError, wire_topic};

/// How long a fetch may wait for the first byte: the leader may have to read it from storage.
const FETCH_WAIT: Duration = Duration::from_millis(100);
const EARLIEST: i64 = -2;
const LATEST: i64 = -1;

/// What one call reads, and its request in flight.
#[derive(Debug)]
pub(super) struct Read {
    /// `None` while the log start offset is looked up.
    pub from: Option<Offset>,
    /// True if the read fails when `from` is below the log start offset. Otherwise it moves to that
    /// offset.
    pub is_exact: bool,
    /// The range of `ReadCommitted`.
    pub committed: Option<Range<Offset>>,
    pub bytes_max: i32,
    pub asked: Option<Tag>,
}

impl Copier {
    pub(super) fn send_list_offsets(
        &mut self,
        now: Instant,
        to: BrokerId,
        topic: &TopicName,
        partition: i32,
        bound: Bound,
    ) -> Tag {
        let timestamp = if bound == Bound::LogStart {
            EARLIEST
        } else {
            LATEST
        };
        let asked = ListOffsetsPartition::default()
            .with_partition_index(partition)
            .with_timestamp(timestamp);
        let topic = ListOffsetsTopic::default()
            .with_name(wire_topic(topic.as_str()))
            .with_partitions(vec![asked]);
        let body = ListOffsetsRequest::default()
            .with_replica_id(messages::BrokerId(-1))
            .with_isolation_level((bound == Bound::LastStable).into())
            .with_topics(vec![topic]);
        self.net
            .send(now, to, Lane::Meta, body.into(), 10, self.request_timeout)
    }

    pub(super) fn send_fetch(
        &mut self,
        now: Instant,
        to: BrokerId,
        topic: &TopicName,
        partition: i32,
        from: Offset,
        read: &Read,
    ) -> Tag {
        let bytes_max = read.bytes_max;
        let asked = FetchPartition::default()
            .with_partition(partition)
            .with_fetch_offset(from.0)
            .with_partition_max_bytes(bytes_max);
        let topic = FetchTopic::default()
            .with_topic(wire_topic(topic.as_str()))
            .with_partitions(vec![asked]);
        let body = FetchRequest::default()
            .with_max_wait_ms(FETCH_WAIT.as_millis() as i32)
            .with_min_bytes(1)
            .with_isolation_level(read.committed.is_some().into())
            .with_max_bytes(bytes_max)
            .with_session_epoch(-1)
            .with_topics(vec![topic]);
        self.net.send(
            now,
            to,
            Lane::Fetch,
            body.into(),
            FETCH_VERSION_MAX,
            self.request_timeout,
        )
    }
}

impl Read {
    pub(super) fn take_result(
        &mut self,
        partition: i32,
        result: Result<Response, NetError>,
    ) -> Result<Progress, ClientError> {
        const OUT_OF_RANGE: ErrorCode = ErrorCode::OffsetOutOfRange;
        self.asked = None;
        match result.map_err(|error| ClientError::from(&error))? {
            Response::ListOffsets(body) => {
                let start = listed(&body, partition)?;
                if self
                    .committed
                    .as_ref()
                    .is_some_and(|wanted| start <= wanted.start)
                {
                    return Err(ClientError::protocol(OUT_OF_RANGE, None));
                }
                self.from = Some(start);
                Ok(Progress::None)
            }
            Response::Fetch(body) => match fetched_partition(body, partition) {
                Ok(data) => self.take_batches(data),
                // The log start offset has moved.
                Err(error)
                    if error.kind == FailureKind::Protocol(OUT_OF_RANGE) && !self.is_exact =>
                {
                    self.from = None;
                    Ok(Progress::None)
                }
                Err(error) => Err(error),
            },
            _ => Err(ClientError::from(&NetError::Undecodable)),
        }
    }

    /// Finishes the read with the batches of a response. If it has only a part of a batch, the
    /// next fetch asks for twice as many bytes.
    fn take_batches(&mut self, data: PartitionData) -> Result<Progress, ClientError> {
        let bytes = data.records.unwrap_or_default();
        let from = self.from.unwrap_or(Offset::ZERO);
        let high_watermark = Offset(data.high_watermark);
        let first_batch = batches(&bytes).next();

        if let Some(Range { end, .. }) = self.committed {
            let aborted = Aborted::new(data.aborted_transactions.unwrap_or_default());
            let committed = Committed::new(&bytes, from..end, aborted)
                .map_err(|error| ClientError::protocol(error.code(), Some(&error.to_string())))?;
            if committed.offsets.end > from || from >= end {
                return Ok(Progress::Done(CopierReply::Committed(committed)));
            }
        } else if first_batch.as_ref().is_some_and(Result::is_ok) || high_watermark <= from {
            let read = ReadBatches {
                bytes,
                from,
                log_start: Offset(data.log_start_offset),
                high_watermark,
            };
            return Ok(Progress::Done(CopierReply::Read(read)));
        }

        if first_batch.is_some() {
            self.bytes_max = self.bytes_max.saturating_mul(2);
        }
        Ok(Progress::None)
    }
}

pub(super) fn listed(body: &ListOffsetsResponse, partition: i32) -> Result<Offset, ClientError> {
    let mut partitions = body.topics.iter().flat_map(|topic| &topic.partitions);
    let data = partitions.find(|data| data.partition_index == partition);
    let data = data.ok_or_else(|| ClientError::from(&NetError::Undecodable))?;
    match ErrorCode::try_from_code(data.error_code) {
        None => Ok(Offset(data.offset)),
        Some(error) => Err(ClientError::protocol(error, None)),
    }
}

fn fetched_partition(body: FetchResponse, partition: i32) -> Result<PartitionData, ClientError> {
    if let Some(error) = ErrorCode::try_from_code(body.error_code) {
        return Err(ClientError::protocol(error, None));
    }
    let mut partitions = body
        .responses
        .into_iter()
        .flat_map(|topic| topic.partitions);
    let data = partitions.find(|data| data.partition_index == partition);
    let data = data.ok_or_else(|| ClientError::from(&NetError::Undecodable))?;
    match ErrorCode::try_from_code(data.error_code) {
        None => Ok(data),
        Some(error) => Err(ClientError::protocol(error, None)),
    }
}
