//! Errors on demand: a test orders that clients' requests fail, are answered late, or lose their response.
//!
//! The orders stay with the host, because all brokers count down the same ones.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::TopicId;
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use tabmq_protocol::messages::{FetchRequest, FetchResponse};
use tabmq_protocol::{ApiKey, ErrorCode, Request};

use super::{Asked, Broker};

/// What happens to one request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// It is not carried out, and gets this error.
    Error(ErrorCode),
    /// It is carried out, and its response leaves this much later.
    Delay(Duration),
    /// It is carried out, and the connection is closed in place of the response.
    LostResponse,
}

/// How a broker asks its host for faults.
#[derive(Debug, Clone, Copy)]
pub struct FaultSource {
    /// False if no order is for this API.
    pub concerns: fn(ApiKey) -> bool,
    /// Takes the fault for a request of this API and client id, which names these topics.
    pub take: fn(ApiKey, &str, Vec<String>) -> Option<Fault>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Faults {
    source: Option<FaultSource>,
    /// The requests that are being carried out.
    served: SortedMap<ReplyToken, Fault>,
    delayed: Vec<(Instant, ReplyToken, Reply)>,
}

impl Faults {
    /// What becomes of a reply now. `None` while it is delayed.
    pub fn pass(&mut self, now: Instant, token: ReplyToken, reply: Reply) -> Option<Reply> {
        match self.served.remove(&token) {
            Some(Fault::Delay(delay)) => {
                self.delayed.push((now + delay, token, reply));
                None
            }
            Some(Fault::LostResponse) => Some(Reply::Close(ErrorCode::NetworkException)),
            Some(Fault::Error(_)) | None => Some(reply),
        }
    }

    /// A delayed reply whose time has come.
    pub fn pop_due(&mut self, now: Instant) -> Option<(ReplyToken, Reply)> {
        let (_, token, reply) =
            self.delayed.swap_remove(self.delayed.iter().position(|(at, ..)| *at <= now)?);
        Some((token, reply))
    }

    pub fn next_deadline(&self) -> Option<Instant> {
        self.delayed.iter().map(|(at, ..)| *at).min()
    }
}

impl Broker {
    /// From now on the broker asks `source` about each request of a client.
    pub fn set_fault_source(&mut self, source: FaultSource) {
        self.faults.source = Some(source);
    }

    /// The reply for a request that is not to be carried out. A fault of its response is remembered.
    pub(super) fn fault_for(&mut self, asked: &Asked, body: &Request) -> Option<Reply> {
        let source = self.faults.source.filter(|source| (source.concerns)(body.key()))?;
        let refusal = |error| Reply::Response(body.refuse(asked.version, error, "An injected fault."));
        // A fetch within a session does not name its topics. After this error the client names them all.
        if matches!(body, Request::Fetch(fetch) if fetch.session_epoch > 0) {
            let ended = FetchResponse::default().with_error_code(ErrorCode::FetchSessionIdNotFound.code());
            return Some(Reply::Response(ended.into()));
        }
        match ((source.take)(body.key(), &asked.client.as_ref()?.client_id, self.topics_of(body))?, body) {
            (Fault::Error(error), Request::Produce(produce)) if produce.acks == 0 => {
                Some(Reply::Close(error))
            }
            (Fault::Error(error), Request::Fetch(fetch)) => {
                Some(Reply::Response(refused(fetch, error).into()))
            }
            (Fault::Error(error), _) => Some(refusal(error)),
            (fault, _) => {
                self.faults.served.insert(asked.token, fault);
                None
            }
        }
    }

    fn topics_of(&self, body: &Request) -> Vec<String> {
        let mut topics = Vec::new();
        let mut add = |name: &str, id| match self.image.topic(TopicId(id)) {
            Some(topic) if name.is_empty() => topics.push(topic.name.to_string()),
            _ => topics.push(name.to_owned()),
        };
        match body {
            Request::Produce(it) => it.topic_data.iter().for_each(|it| add(&it.name, it.topic_id)),
            Request::Fetch(it) => it.topics.iter().for_each(|it| add(&it.topic, it.topic_id)),
            Request::OffsetCommit(it) => it.topics.iter().for_each(|it| add(&it.name, it.topic_id)),
            Request::ListOffsets(it) => it.topics.iter().for_each(|it| add(&it.name, Default::default())),
            Request::CreateTopics(it) => it.topics.iter().for_each(|it| add(&it.name, Default::default())),
            Request::Metadata(it) => {
                it.topics
                    .iter()
                    .flatten()
                    .for_each(|it| add(it.name.as_ref().map_or("", |name| name.as_str()), it.topic_id));
            }
            _ => {}
        }
        topics
    }
}

/// Clients take an error of the whole response for one of the session, so each partition has it.
fn refused(fetch: &FetchRequest, error: ErrorCode) -> FetchResponse {
    let topics = fetch.topics.iter().map(|topic| {
        let failed = PartitionData::default().with_error_code(error.code()).with_high_watermark(-1);
        let partitions = topic.partitions.iter().map(|it| failed.clone().with_partition_index(it.partition));
        FetchableTopicResponse::default()
            .with_topic(topic.topic.clone())
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions.collect())
    });
    FetchResponse::default().with_responses(topics.collect())
}
