//! Writes batches to one partition, in order.

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, LeaderEpoch, Offset};
use tabmq_files::{is_producible, rewrite};
use tabmq_protocol::batch::{
    BatchHeader, batches, set_base_offset, set_leader_epoch, set_producer,
};
use tabmq_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use tabmq_protocol::messages::{ProduceRequest, ProduceResponse};
use tabmq_protocol::{ErrorCode, Response};

use super::{Copier, Progress, Task, Work};
use crate::net::{Lane, Tag};
use crate::{ClientError, FailureKind, NetError, wire_topic};

/// A broker remembers a producer's last five batches and recognizes duplicates of them.
const IN_FLIGHT_MAX: usize = 5;

/// The batches that one call appends, and those of them that are not acknowledged yet.
#[derive(Debug)]
pub(super) struct Append {
    pub batches: Bytes,
    /// How many bytes of `batches` are already in `sent`.
    pub taken: usize,
    /// Batches that are not acknowledged yet, in order.
    pub sent: VecDeque<Sent>,
    /// 1 until the first batch is acknowledged. A leader lets a new producer begin with any
    /// sequence number, so if two batches were in flight, it could refuse the first and take the
    /// second.
    pub in_flight_max: usize,
    /// True after a failure, until every request in flight is answered.
    pub recovering: bool,
    /// False once a record has got another offset than it had in the source.
    pub offsets_kept: bool,
}

/// A batch that was sent at least once.
#[derive(Debug)]
pub(super) struct Sent {
    bytes: Bytes,
    base: Offset,
    pub tag: Option<Tag>,
    acked: bool,
}

impl Copier {
    /// Sends the next batches, as many as may be in flight.
    pub(super) fn send_batches(&mut self, now: Instant, leader: BrokerId, task: &mut Task) {
        if self.identity.producer().is_none() {
            return;
        }
        let Work::Append(append) = &mut task.work else {
            return;
        };
        if append.recovering {
            if append.sent.iter().any(|sent| sent.tag.is_some()) {
                return;
            }
            append.recovering = false;
        }

        // Take further batches from the call, and give each the copier's producer id and sequence.
        let topic_partition = (task.topic.clone(), task.partition);
        while append.sent.len() < append.in_flight_max {
            let rest = append.batches.get(append.taken..).unwrap_or_default();
            let Some(parsed) = batches(rest).next() else {
                break;
            };
            let (header, range) = match parsed {
                Ok(parsed) => parsed,
                Err(error) => return task.refuse(now, &error),
            };
            append.taken += range.end;
            let mut batch = append
                .batches
                .slice(append.taken - range.len()..append.taken);
            if !is_producible(&header) {
                match rewrite(&batch) {
                    Ok(Some(rewritten)) => {
                        batch = rewritten.bytes;
                        append.offsets_kept &= rewritten.offsets_kept;
                    }
                    Ok(None) => continue,
                    Err(error) => return task.refuse(now, &error),
                }
            }

            let records = BatchHeader::parse(&batch).map_or(0, |header| header.record_count);
            let producer =
                self.identity
                    .number_batch(&topic_partition, header.base_offset, records);
            let mut copy = BytesMut::from(batch.as_ref());
            // As in any producer's batch: the leader sets the base offset and the leader epoch.
            set_base_offset(&mut copy, Offset::ZERO);
            set_leader_epoch(&mut copy, LeaderEpoch(-1));
            set_producer(&mut copy, producer, self.identity.transaction().is_some());
            let bytes = copy.freeze();
            append.sent.push_back(Sent {
                bytes,
                base: header.base_offset,
                tag: None,
                acked: false,
            });
        }
        for sent in append
            .sent
            .iter_mut()
            .filter(|sent| sent.tag.is_none() && !sent.acked)
        {
            let data = PartitionProduceData::default()
                .with_index(task.partition)
                .with_records(Some(sent.bytes.clone()));
            let topic = TopicProduceData::default()
                .with_name(wire_topic(task.topic.as_str()))
                .with_partition_data(vec![data]);
            let body = ProduceRequest::default()
                .with_transactional_id(self.identity.transaction().cloned())
                .with_acks(-1)
                .with_timeout_ms(self.request_timeout.as_millis() as i32)
                .with_topic_data(vec![topic]);
            // The broker answers within its own timeout; this longer one is for a broker that does
            // not answer at all.
            let timeout = self.request_timeout + Duration::from_millis(500);
            let version_max = self.identity.produce_version();
            let tag = self.net.send(
                now,
                leader,
                Lane::Produce,
                body.into(),
                version_max,
                timeout,
            );
            sent.tag = Some(tag);
        }
    }
}

impl Append {
    pub(super) fn take_result(
        &mut self,
        tag: Tag,
        partition: i32,
        result: Result<Response, NetError>,
    ) -> Result<Progress, ClientError> {
        let Some(index) = self.sent.iter().position(|sent| sent.tag == Some(tag)) else {
            return Ok(Progress::None);
        };
        let Some(sent) = self.sent.get_mut(index) else {
            return Ok(Progress::None);
        };
        sent.tag = None;
        match result
            .map_err(|error| ClientError::from(&error))
            .and_then(|body| acknowledged_offset(&body, partition))
        {
            Ok(base) => {
                sent.acked = true;
                self.in_flight_max = IN_FLIGHT_MAX;
                self.offsets_kept &= base == Some(sent.base);
                while self.sent.pop_front_if(|sent| sent.acked).is_some() {}
                Ok(Progress::Some)
            }
            Err(error) => {
                self.recovering = true;
                let out_of_order = FailureKind::Protocol(ErrorCode::OutOfOrderSequenceNumber);
                // An earlier batch was refused or lost, and is sent again first.
                let follows_failed_batch = error.kind == out_of_order && index > 0;
                if follows_failed_batch {
                    Ok(Progress::None)
                } else {
                    Err(error)
                }
            }
        }
    }
}

/// The base offset of an acknowledged batch; `None` for a duplicate whose offset the broker has
/// forgotten.
fn acknowledged_offset(body: &Response, partition: i32) -> Result<Option<Offset>, ClientError> {
    let Response::Produce(ProduceResponse { responses, .. }) = body else {
        return Err(ClientError::from(&NetError::Undecodable));
    };
    let mut partitions = responses
        .iter()
        .flat_map(|topic| &topic.partition_responses);
    let data = partitions.find(|data| data.index == partition);
    let data = data.ok_or_else(|| ClientError::from(&NetError::Undecodable))?;
    match ErrorCode::try_from_code(data.error_code) {
        None => Ok((data.base_offset >= 0).then_some(Offset(data.base_offset))),
        Some(ErrorCode::DuplicateSequenceNumber) => Ok(None),
        Some(error) => Err(ClientError::protocol(
            error,
            data.error_message.as_ref().map(|message| message.as_str()),
        )),
    }
}
