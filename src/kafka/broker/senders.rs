//! Tracks which clients have written which records, so that the web UI can show it. A record does
//! not name its sender, but its Produce request does.

use std::collections::VecDeque;

use serde::Serialize;

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{TopicId, TopicName};
use tabmq_controller::MetadataImage;
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::Response;
use tabmq_protocol::batch::BatchHeader;
use tabmq_protocol::messages::ProduceRequest;

use super::Broker;

/// The maximum number of `Sender`s. Beyond it, the one that wrote longest ago is forgotten.
const SENDERS_MAX: usize = 100;
/// The maximum number of runs that a sender keeps.
const RUNS_MAX: usize = 64;
/// A client id is cut to this many characters.
const CLIENT_ID_CHARS_MAX: usize = 100;

/// What the clients with one id have written to one topic, in the partitions that this broker has
/// led since its start.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Sender {
    client_id: String,
    topic: TopicName,
    #[serde(skip)]
    topic_id: TopicId,
    /// The number of records that were acknowledged or sent with acks=0.
    records: u64,
    /// The last runs of consecutive records, oldest first: the partition, the first offset, and the
    /// offset after the last.
    runs: VecDeque<(i32, i64, i64)>,
}

/// A batch whose request has no response yet.
#[derive(Debug, Clone)]
struct Batch {
    topic_id: TopicId,
    partition: i32,
    records: i64,
}

/// The clients that have written to this broker, and their Produce requests that have no response
/// yet.
#[derive(Debug, Clone, Default)]
pub(super) struct Senders {
    /// The senders, in the order of their last writes.
    all: Vec<Sender>,
    /// The client id and the batches of each Produce request without a response.
    waiting: SortedMap<ReplyToken, (String, Vec<Batch>)>,
}

impl Senders {
    pub(crate) fn request(
        &mut self,
        image: &MetadataImage,
        token: ReplyToken,
        client_id: &str,
        request: &ProduceRequest,
    ) {
        let mut batches = Vec::new();
        for topic in &request.topic_data {
            let Some(topic_id) = id_of(image, topic.name.as_str(), TopicId(topic.topic_id)) else {
                continue;
            };
            for partition in &topic.partition_data {
                let header = partition
                    .records
                    .as_deref()
                    .and_then(|bytes| BatchHeader::parse(bytes).ok());
                batches.extend(header.map(|it| Batch {
                    topic_id,
                    partition: partition.index,
                    records: it.record_count.into(),
                }));
            }
        }

        self.waiting.insert(
            token,
            (
                client_id.chars().take(CLIENT_ID_CHARS_MAX).collect(),
                batches,
            ),
        );
    }

    pub(crate) fn answered(&mut self, image: &MetadataImage, token: ReplyToken, reply: &Reply) {
        let Some((client_id, batches)) = self.waiting.remove(&token) else {
            return;
        };
        match reply {
            Reply::None => batches
                .iter()
                .for_each(|batch| self.add(image, &client_id, batch, None)),
            Reply::Response(Response::Produce(response)) => {
                // The answers are mostly in the order of the request, so each search begins where
                // the last has ended.
                let mut at = 0;
                for topic in &response.responses {
                    let topic_id = id_of(image, topic.name.as_str(), TopicId(topic.topic_id));
                    for answer in topic
                        .partition_responses
                        .iter()
                        .filter(|answer| answer.error_code == 0)
                    {
                        let is_answered_batch = |at: &usize| {
                            Some(batches[*at].topic_id) == topic_id
                                && batches[*at].partition == answer.index
                        };
                        let Some(batch_index) =
                            (at..batches.len()).chain(0..at).find(is_answered_batch)
                        else {
                            continue;
                        };
                        at = batch_index;
                        self.add(
                            image,
                            &client_id,
                            &batches[batch_index],
                            Some(answer.base_offset).filter(|it| *it >= 0),
                        );
                    }
                }
            }
            _ => {}
        }
    }

    fn add(
        &mut self,
        image: &MetadataImage,
        client_id: &str,
        batch: &Batch,
        base_offset: Option<i64>,
    ) {
        let &Batch {
            topic_id,
            partition,
            records,
        } = batch;
        let Some(topic) = image.topic(topic_id) else {
            return;
        };

        let mut sender = match self
            .all
            .iter()
            .rposition(|it| it.topic_id == topic_id && it.client_id == client_id)
        {
            Some(at) => self.all.remove(at),
            None => Sender {
                client_id: client_id.to_owned(),
                topic: topic.name.clone(),
                topic_id,
                records: 0,
                runs: VecDeque::new(),
            },
        };
        sender.add(partition, base_offset, records);

        if self.all.len() == SENDERS_MAX {
            self.all.remove(0);
        }
        self.all.push(sender);
    }
}

impl Sender {
    fn add(&mut self, partition: i32, base_offset: Option<i64>, records: i64) {
        if let Some(base_offset) = base_offset {
            match self.runs.iter_mut().rfind(|run| run.0 == partition) {
                // An idempotent producer has sent the batch again.
                Some((_, from, to)) if (*from..*to).contains(&base_offset) => return,
                Some((_, _, to)) if *to == base_offset => *to += records,
                _ => {
                    if self.runs.len() == RUNS_MAX {
                        self.runs.pop_front();
                    }
                    self.runs
                        .push_back((partition, base_offset, base_offset + records));
                }
            }
        }
        self.records += records.max(0) as u64;
    }
}

/// A request names a topic by its name or by its id.
fn id_of(image: &MetadataImage, name: &str, id: TopicId) -> Option<TopicId> {
    if name.is_empty() {
        Some(id)
    } else {
        image.topic_id(&TopicName::from(name))
    }
}

impl Broker {
    /// From now on, tracks which clients write records.
    pub fn watch_senders(&mut self) {
        self.senders.get_or_insert_default();
    }

    /// The clients that have written to topics that still exist, since `watch_senders`.
    pub fn senders(&self) -> Vec<&Sender> {
        let all = self.senders.iter().flat_map(|senders| &senders.all);
        all.filter(|sender| self.image.topic(sender.topic_id).is_some())
            .collect()
    }
}
