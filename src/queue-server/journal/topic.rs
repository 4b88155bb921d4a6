//! Finds or creates the journal's topic, checks its configs, and notices when it is deleted.

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{TopicName, Uuid};
use tabmq_client::net::{Net, Tag};
use tabmq_protocol::messages::DescribeConfigsRequest;
use tabmq_protocol::messages::describe_configs_request::DescribeConfigsResource;
use tabmq_protocol::{ErrorCode, Response};

use super::end::End;
use crate::JOURNAL_TOPIC;
use crate::creation::{Creation, Progress};
use crate::partition::{Failure, Partition, REQUEST_TIMEOUT};
use crate::retry::{Answer, Retry};

const CONFIGS: [(&str, &str); 10] = [
    ("cleanup.policy", "compact,delete"),
    ("retention.ms", "-1"),
    ("retention.bytes", "-1"),
    // Trimming frees whole segments only, and the last one stays on each replica. This is Kafka's least, and holds each batch.
    ("segment.bytes", "1048576"),
    ("max.message.bytes", "4194304"),
    // Most records are trimmed by then, which costs much less than compacting them.
    ("min.compaction.lag.ms", "30000"),
    // Each pass of the cleaner reads the log from its start, and a backlog has nothing to remove.
    ("min.cleanable.dirty.ratio", "0.9"),
    ("delete.retention.ms", "120000"),
    ("compression.type", "producer"),
    ("unclean.leader.election.enable", "false"),
];
/// A broker that lags behind may not know the topic. If none has known it for this long, it is deleted.
const UNKNOWN_MAX: Duration = Duration::from_secs(2);
/// DescribeConfigs' `resource_type` for a topic.
const TOPIC: i8 = 2;

/// See the file's head.
#[derive(Debug, Clone)]
pub struct Topic {
    name: TopicName,
    id: Option<Uuid>,
    creation: Creation,
    /// `delete.retention.ms`, once the configs are checked.
    tombstones_kept: Option<Duration>,
    /// Since when the metadata lacks the topic.
    unknown_since: Option<Instant>,
    metadata_version: u64,
    /// The request that creates or describes the topic.
    pub retry: Retry,
}

impl Topic {
    /// Begins to look for the topic.
    pub fn new(now: Instant, net: &mut Net) -> Self {
        let name = TopicName::from(JOURNAL_TOPIC);
        net.want_topic(now, &name);
        let creation = Creation::new(JOURNAL_TOPIC, CONFIGS.map(|(name, value)| (name, value.to_owned())));
        Self {
            name,
            id: None,
            creation,
            tombstones_kept: None,
            unknown_since: None,
            metadata_version: 0,
            retry: Retry::default(),
        }
    }

    /// Looks at new metadata.
    pub fn watch(&mut self, now: Instant, net: &mut Net) -> Result<(), End> {
        if std::mem::replace(&mut self.metadata_version, net.metadata_version()) == self.metadata_version {
            return Ok(());
        }
        match net.topic(&self.name).map(|topic| (topic.error, topic.id)) {
            Some((None, id)) if *self.id.get_or_insert(id) != id => return Err(End::Fenced),
            Some((Some(ErrorCode::UnknownTopicOrPartition), _)) => {
                let since = *self.unknown_since.get_or_insert(now);
                if self.id.is_some() && now.since(since) >= UNKNOWN_MAX {
                    return Err(End::Fenced);
                }
                net.refresh_soon(now);
            }
            Some((Some(error), _)) => End::unless_retriable(&Failure::Code(error), "describe")?,
            _ => self.unknown_since = None,
        }
        Ok(())
    }

    /// The partition, and how long compaction keeps its tombstones. Until both are known, sends what is due.
    pub fn open(&mut self, now: Instant, net: &mut Net) -> Option<(Partition, Duration)> {
        if let (Some(topic_id), Some(kept)) = (self.id, self.tombstones_kept) {
            return Some((Partition { topic: self.name.clone(), topic_id, index: 0 }, kept));
        }
        if self.retry.is_free(now) && self.id.is_some() {
            let resource = DescribeConfigsResource {
                resource_type: TOPIC,
                resource_name: JOURNAL_TOPIC.into(),
                configuration_keys: None,
            };
            let body = DescribeConfigsRequest::default().with_resources(vec![resource]);
            self.retry.sent(Some(net.send_to_any(now, body.into(), 4, REQUEST_TIMEOUT)));
        } else if self.retry.is_free(now) && self.unknown_since.is_some() {
            self.retry.sent(Some(self.creation.send(now, net)));
        }
        None
    }

    /// Takes a response.
    pub fn answered(&mut self, now: Instant, net: &mut Net, tag: Tag, answer: Answer) -> Result<(), End> {
        if !self.retry.ends(tag) {
            return Ok(());
        }
        let failure = match answer {
            Ok(Response::DescribeConfigs(body)) => {
                let result = body.results.into_iter().next().unwrap_or_default();
                let Err(failure) = Failure::check(result.error_code) else {
                    let find = |name: &str| result.configs.iter().find(|one| one.name.as_str() == name);
                    return self
                        .check(|name| find(name).and_then(|one| one.value.as_deref()).unwrap_or_default());
                };
                failure
            }
            answer => match self.creation.answered(answer) {
                Ok(Progress::Counted) => return Ok(()),
                Ok(Progress::Created | Progress::Unchanged) => {
                    self.unknown_since = None;
                    net.refresh(now);
                    return Ok(());
                }
                Err(failure) => failure,
            },
        };
        self.retry.failed(now, net);
        End::unless_retriable(&failure, if self.id.is_some() { "describe" } else { "create" })
    }

    /// Somebody else may have created the topic. With retention it would lose confirmed messages.
    fn check<'a>(&mut self, config: impl Fn(&str) -> &'a str) -> Result<(), End> {
        for name in ["retention.ms", "retention.bytes"] {
            if config("cleanup.policy").contains("delete") && config(name) != "-1" {
                let value = config(name);
                return Err(End::Failed(format!(
                    "The topic {JOURNAL_TOPIC} has {name}={value}, which would delete messages. Set it to -1, or delete the topic."
                )));
            }
        }
        self.tombstones_kept =
            Some(Duration::from_millis(config("delete.retention.ms").parse().unwrap_or(0)));
        Ok(())
    }
}
