//! The requests to the leader of one partition, and their responses. Where a broker can, they name
//! the topic by its id, so that they never reach a new topic with the same name.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, TopicName, Uuid};
use tabmq_client::net::{Lane, Net, Tag};
use tabmq_client::{ClientError, NetError};
use tabmq_protocol::batch::{BatchError, BatchHeader, batches};
use tabmq_protocol::error::{IS_FULL, wire_name};
use tabmq_protocol::marker::{TxnMarker, is_filler};
use tabmq_protocol::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsTopic,
};
use tabmq_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use tabmq_protocol::messages::fetch_response::PartitionData;
use tabmq_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use tabmq_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use tabmq_protocol::messages::{
    self, DeleteRecordsRequest, FetchRequest, ListOffsetsRequest, ProduceRequest,
};
use tabmq_protocol::{Aborted, ErrorCode, Request, Response, StrBytes};

use crate::retry::RequestResult;

/// The timeout of a request that the broker answers without waiting.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a leader waits for its followers to take a batch.
const PRODUCE_WAIT: Duration = Duration::from_secs(4);
/// The first version of Produce and of Fetch with topic ids (KIP-516).
pub(crate) const TOPIC_ID_VERSION: i16 = 13;
/// The version of ListOffsets in Kafka 3.0.
pub(crate) const LIST_OFFSETS_VERSION: i16 = 7;

/// A leader and its epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LeaderAndEpoch {
    pub leader: BrokerId,
    pub epoch: i32,
}

/// Why a request has failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Failure {
    /// There is no response.
    Net(NetError),
    /// The broker has answered with this error.
    Code(ErrorCode),
    /// The broker has refused for good. The text has the error's name and the broker's reason.
    Explained(String),
}

impl Failure {
    /// `Ok` for the code 0.
    pub(crate) fn check(code: i16) -> Result<(), Self> {
        ErrorCode::try_from_code(code).map_or(Ok(()), |error| Err(Self::Code(error)))
    }

    /// An error that is not retriable, with the broker's message if there is one.
    pub(crate) fn explained(error: ErrorCode, sentence: &str) -> Self {
        let name = wire_name(error);
        let sentence = sentence.replace(char::is_control, " ");
        Self::Explained(if sentence.is_empty() {
            name.to_string()
        } else {
            format!("{name} ({sentence:.500})")
        })
    }

    /// The failure of an operation on a topic. If the cluster has denied it, the text says which
    /// ACL is missing.
    pub(crate) fn naming(&self, operation: &str, topic: &str) -> String {
        match self {
            Self::Code(ErrorCode::TopicAuthorizationFailed) => {
                format!("{self}. The user needs the permission {operation} on the topic {topic}.")
            }
            _ => self.to_string(),
        }
    }

    /// The failure for a response that lacks what was requested.
    pub(crate) fn incomplete() -> Self {
        Self::Net(NetError::Undecodable)
    }

    /// True if the same request may succeed later.
    pub(crate) fn is_retriable(&self) -> bool {
        match self {
            Self::Net(error) => !matches!(error, NetError::Unsupported(_)),
            Self::Code(error) => error.is_retriable() || *error == ErrorCode::UnknownServerError,
            Self::Explained(_) => false,
        }
    }
}

impl From<NetError> for Failure {
    fn from(error: NetError) -> Self {
        Self::Net(error)
    }
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Net(error) => f.write_str(&ClientError::from(error).message),
            Self::Code(error) => f.write_str(&wire_name(*error)),
            Self::Explained(text) => f.write_str(text),
        }
    }
}

/// The protocol's type for the name of a topic.
pub(crate) fn wire_topic(name: &str) -> messages::TopicName {
    messages::TopicName(StrBytes::from_string(name.to_owned()))
}

/// A partition to send requests to. They return `None` while it has no leader.
#[derive(Debug, Clone)]
pub(crate) struct Partition {
    /// The topic's name.
    pub topic: TopicName,
    /// The topic's id.
    pub topic_id: Uuid,
    /// The partition's number.
    pub index: i32,
}

impl Partition {
    /// The leader and its epoch. If there is none, requests metadata, whose arrival starts a turn.
    pub(crate) fn term(&self, now: Instant, net: &mut Net) -> Option<LeaderAndEpoch> {
        let leader = net.leader(&self.topic, self.index);
        if leader.is_none() {
            net.refresh_soon(now);
        }
        Some(LeaderAndEpoch {
            leader: leader?,
            epoch: net.leader_epoch(&self.topic, self.index),
        })
    }

    /// Appends a batch. `produced` reads the response.
    pub(crate) fn produce(
        &self,
        now: Instant,
        net: &mut Net,
        leader: BrokerId,
        batch: Bytes,
        acks: i16,
    ) -> Tag {
        let data = PartitionProduceData {
            index: self.index,
            records: Some(batch),
        };
        let name = wire_topic(self.topic.as_str());
        let topic = TopicProduceData {
            name,
            topic_id: self.topic_id,
            partition_data: vec![data],
        };
        let timeout_ms = PRODUCE_WAIT.as_millis() as i32;
        let body = ProduceRequest {
            transactional_id: None,
            acks,
            timeout_ms,
            topic_data: vec![topic],
        };
        let timeout = PRODUCE_WAIT + Duration::from_millis(500);
        net.send(
            now,
            leader,
            Lane::Produce,
            body.into(),
            TOPIC_ID_VERSION,
            timeout,
        )
    }

    /// This partition in a Fetch.
    pub(crate) fn fetch_topic(&self, leader_epoch: i32, from: i64, bytes_max: i32) -> FetchTopic {
        let partition = FetchPartition::default()
            .with_partition(self.index)
            .with_current_leader_epoch(leader_epoch)
            .with_fetch_offset(from)
            .with_partition_max_bytes(bytes_max);
        FetchTopic {
            topic: wire_topic(self.topic.as_str()),
            topic_id: self.topic_id,
            partitions: vec![partition],
        }
    }

    /// Reads at least one batch, if there is one, without waiting. `fetched` reads the response.
    pub(crate) fn fetch(
        &self,
        now: Instant,
        net: &mut Net,
        from: i64,
        bytes_max: i32,
    ) -> Option<Tag> {
        let LeaderAndEpoch { leader, epoch } = self.term(now, net)?;
        let body =
            FetchRequest::default().with_topics(vec![self.fetch_topic(epoch, from, bytes_max)]);
        Some(net.send(
            now,
            leader,
            Lane::Fetch,
            body.into(),
            TOPIC_ID_VERSION,
            REQUEST_TIMEOUT,
        ))
    }

    /// Asks for the committed offset at a timestamp, `EARLIEST` or `LATEST`. `listed` reads the
    /// response.
    pub(crate) fn list_offset(&self, now: Instant, net: &mut Net, timestamp: i64) -> Option<Tag> {
        let LeaderAndEpoch {
            leader,
            epoch: current_leader_epoch,
        } = self.term(now, net)?;
        let partition = ListOffsetsPartition {
            partition_index: self.index,
            current_leader_epoch,
            timestamp,
        };
        let topic = ListOffsetsTopic {
            name: wire_topic(self.topic.as_str()),
            partitions: vec![partition],
        };
        Some(net.send(
            now,
            leader,
            Lane::Fetch,
            list_offsets(vec![topic]),
            LIST_OFFSETS_VERSION,
            REQUEST_TIMEOUT,
        ))
    }

    /// Deletes the records before an offset, without waiting for the followers. `deleted` reads the
    /// response.
    pub(crate) fn delete_before(&self, now: Instant, net: &mut Net, offset: i64) -> Option<Tag> {
        let leader = self.term(now, net)?.leader;
        let partitions = vec![DeleteRecordsPartition {
            partition_index: self.index,
            offset,
        }];
        let topics = vec![DeleteRecordsTopic {
            name: wire_topic(self.topic.as_str()),
            partitions,
            ..DeleteRecordsTopic::default()
        }];
        let body = DeleteRecordsRequest {
            topics,
            timeout_ms: 0,
        };
        Some(net.send(now, leader, Lane::Fetch, body.into(), 2, REQUEST_TIMEOUT))
    }
}

/// A consumer's ListOffsets with `read_committed`.
pub(crate) fn list_offsets(topics: Vec<ListOffsetsTopic>) -> Request {
    ListOffsetsRequest {
        replica_id: messages::BrokerId(-1),
        isolation_level: 1,
        topics,
        timeout_ms: 0,
    }
    .into()
}

/// Reads a Produce response, and returns the base offset of the batch.
pub(crate) fn produced(answer: RequestResult) -> Result<i64, Failure> {
    let Response::Produce(body) = answer? else {
        return Err(Failure::incomplete());
    };
    let result = body
        .responses
        .iter()
        .flat_map(|topic| &topic.partition_responses)
        .next();
    let result = result.ok_or_else(Failure::incomplete)?;
    Failure::check(result.error_code).map(|()| result.base_offset)
}

/// True if a Produce response says that a broker's storage is full.
pub(crate) fn says_storage_is_full(answer: &RequestResult) -> bool {
    let Ok(Response::Produce(body)) = answer else {
        return false;
    };
    body.responses
        .iter()
        .flat_map(|topic| &topic.partition_responses)
        .filter(|result| result.error_code == ErrorCode::KafkaStorageError.code())
        .any(|result| {
            result
                .error_message
                .as_ref()
                .is_some_and(|it| it.contains(IS_FULL))
        })
}

/// Reads a ListOffsets response. The offset is -1 if no record is as late as the timestamp.
pub(crate) fn listed(answer: RequestResult) -> Result<i64, Failure> {
    let Response::ListOffsets(body) = answer? else {
        return Err(Failure::incomplete());
    };
    let result = body
        .topics
        .iter()
        .flat_map(|topic| &topic.partitions)
        .next();
    let result = result.ok_or_else(Failure::incomplete)?;
    Failure::check(result.error_code).map(|()| result.offset)
}

/// `Ok` if the leader has deleted the records.
pub(crate) fn deleted(answer: RequestResult) -> Result<(), Failure> {
    let Response::DeleteRecords(body) = answer? else {
        return Err(Failure::incomplete());
    };
    let result = body
        .topics
        .iter()
        .flat_map(|topic| &topic.partitions)
        .next();
    match Failure::check(result.ok_or_else(Failure::incomplete)?.error_code) {
        // The leader has deleted them, and the timeout only means that followers are behind.
        Err(Failure::Code(ErrorCode::RequestTimedOut)) => Ok(()),
        result => result,
    }
}

/// Reads the response to a Fetch of one partition at the offset `from`.
pub(crate) fn fetched(answer: RequestResult, from: i64) -> Result<Fetched, Failure> {
    let Response::Fetch(body) = answer? else {
        return Err(Failure::incomplete());
    };
    Failure::check(body.error_code)?;
    let data = body
        .responses
        .into_iter()
        .flat_map(|topic| topic.partitions)
        .next();
    Fetched::new(data.ok_or_else(Failure::incomplete)?, from)
}

/// What a Fetch has brought of one partition.
#[derive(Debug, Clone)]
pub(crate) struct Fetched {
    /// Its complete batches, except transaction markers and batches of aborted transactions. The
    /// first may begin before the fetch's offset.
    pub batches: Vec<(BatchHeader, Bytes)>,
    /// The offset to read next.
    pub next: i64,
    /// The end of the committed records.
    pub high_watermark: i64,
    /// True if the records up to `next` are lost.
    pub is_hole: bool,
}

impl Fetched {
    /// Splits the data of a partition that was read at `from`.
    pub(crate) fn new(data: PartitionData, from: i64) -> Result<Self, Failure> {
        Failure::check(data.error_code)?;
        let mut fetched = Self {
            batches: Vec::new(),
            next: from,
            high_watermark: data.high_watermark,
            is_hole: false,
        };

        let mut aborted = Aborted::new(data.aborted_transactions.unwrap_or_default());
        let bytes = data.records.unwrap_or_default();
        for parsed in batches(&bytes) {
            let (header, range) = match parsed {
                Ok(parsed) => parsed,
                // A broker cuts a response at its size limit.
                Err(BatchError::CutShort) => break,
                Err(_) => return Err(Failure::Code(ErrorCode::CorruptMessage)),
            };

            fetched.next = fetched.next.max(header.next_offset().0);
            let batch = bytes.slice(range);
            fetched.is_hole |= is_filler(&header);
            if !header.is_control() && !aborted.has(&header) {
                fetched.batches.push((header, batch));
            } else if TxnMarker::read(&header, &batch).is_some() {
                aborted.end(&header);
            }
        }

        fetched.is_hole &= fetched.batches.is_empty();
        Ok(fetched)
    }
}
