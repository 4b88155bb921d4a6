//! Finds or creates the journal's topic, checks its configs, and notices when it is deleted.

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{TopicName, Uuid};
use tabmq_client::NetError;
use tabmq_client::net::{Net, Tag};
use tabmq_files::journal::{check_topic, topic_settings};
use tabmq_protocol::messages::DescribeConfigsRequest;
use tabmq_protocol::messages::describe_configs_request::DescribeConfigsResource;
use tabmq_protocol::{ApiKey, ErrorCode, Response};

use super::fatal::FatalError;
use crate::JOURNAL_TOPIC;
use crate::creation::{Creation, Progress, has_topic, lookup};
use crate::partition::{Failure, Partition, REQUEST_TIMEOUT};
use crate::retry::{RequestResult, Retry};
use crate::warnings::Warnings;

/// A broker that lags behind may not know the topic. If none has known it for this long, it is
/// deleted.
const UNKNOWN_MAX: Duration = Duration::from_secs(2);
/// DescribeConfigs' `resource_type` for a topic.
const TOPIC: i8 = 2;

/// Finds, creates and watches the topic `__queues`.
#[derive(Debug, Clone)]
pub(crate) struct Topic {
    name: TopicName,
    id: Option<Uuid>,
    creation: Creation,
    /// `delete.retention.ms`, once the configs are checked.
    tombstones_kept: Option<Duration>,
    /// Since when the metadata lacks the topic.
    unknown_since: Option<Instant>,
    /// True from a creation until the topic is looked up. The client's own requests for metadata
    /// still back off then, because the topic was missing.
    is_created: bool,
    metadata_version: u64,
    /// The request that creates or describes the topic.
    pub retry: Retry,
    /// About the topic's configs.
    pub warnings: Warnings,
}

impl Topic {
    /// Begins to look for the topic.
    pub(crate) fn new(now: Instant, net: &mut Net) -> Self {
        let name = TopicName::from(JOURNAL_TOPIC);
        net.want_topic(now, &name);
        Self {
            name,
            id: None,
            creation: Creation::new(JOURNAL_TOPIC, topic_settings()),
            tombstones_kept: None,
            unknown_since: None,
            is_created: false,
            metadata_version: 0,
            retry: Retry::default(),
            warnings: Warnings::default(),
        }
    }

    /// Looks at new metadata.
    pub(crate) fn watch(&mut self, now: Instant, net: &mut Net) -> Result<(), FatalError> {
        if std::mem::replace(&mut self.metadata_version, net.metadata_version())
            == self.metadata_version
        {
            return Ok(());
        }
        match net.topic(&self.name).map(|topic| (topic.error, topic.id)) {
            Some((None, id)) if *self.id.get_or_insert(id) != id => return Err(FatalError::Fenced),
            Some((Some(ErrorCode::UnknownTopicOrPartition), _)) => {
                let since = *self.unknown_since.get_or_insert(now);
                if self.id.is_some() && now.since(since) >= UNKNOWN_MAX {
                    return Err(FatalError::Fenced);
                }
                net.refresh_soon(now);
            }
            Some((Some(error), _)) => {
                FatalError::unless_retriable(&Failure::Code(error), "describe")?
            }
            _ => self.unknown_since = None,
        }
        Ok(())
    }

    /// The partition, and how long compaction keeps its tombstones. Until both are known, sends
    /// what is due.
    pub(crate) fn open(&mut self, now: Instant, net: &mut Net) -> Option<(Partition, Duration)> {
        if let (Some(topic_id), Some(kept)) = (self.id, self.tombstones_kept) {
            return Some((
                Partition {
                    topic: self.name.clone(),
                    topic_id,
                    index: 0,
                },
                kept,
            ));
        }
        if self.retry.is_free(now) && self.id.is_some() {
            let resource = DescribeConfigsResource {
                resource_type: TOPIC,
                resource_name: JOURNAL_TOPIC.into(),
                configuration_keys: None,
            };
            let body = DescribeConfigsRequest::default().with_resources(vec![resource]);
            self.retry
                .sent(Some(net.send_to_any(now, body.into(), 4, REQUEST_TIMEOUT)));
        } else if self.retry.is_free(now) && self.is_created {
            self.retry.sent(Some(net.send_to_any(
                now,
                lookup(JOURNAL_TOPIC),
                12,
                REQUEST_TIMEOUT,
            )));
        } else if self.retry.is_free(now) && self.unknown_since.is_some() {
            self.retry.sent(Some(self.creation.send(now, net)));
        }
        None
    }

    /// Takes a response.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
    ) -> Result<(), FatalError> {
        if !self.retry.ends(tag) {
            return Ok(());
        }
        if std::mem::take(&mut self.is_created) && tag.api == ApiKey::Metadata {
            match answer {
                Ok(Response::Metadata(body)) if has_topic(&body) => net.learn(now, body),
                _ => net.refresh(now),
            }
            return Ok(());
        }
        let (failure, action) = match tag.api {
            ApiKey::DescribeConfigs => match configs(answer) {
                Ok(configs) => return self.check(net, &configs),
                Err(Failure::Net(NetError::Unsupported(_))) => {
                    self.warnings.add(format!(
                        "the cluster does not serve DescribeConfigs. Make sure that no retention limit applies to the topic {JOURNAL_TOPIC}"
                    ));
                    return self.check(net, &[]);
                }
                Err(failure) => (failure, "describe the configs of"),
            },
            _ => match self.creation.handle_response(answer) {
                Ok(Progress::Continues) => return Ok(()),
                Ok(progress) => {
                    if let Progress::Created(warnings) = progress {
                        warnings
                            .into_iter()
                            .for_each(|text| self.warnings.add(text));
                    }
                    self.unknown_since = None;
                    self.is_created = true;
                    return Ok(());
                }
                Err(failure) => (failure, "create"),
            },
        };
        self.retry.failed(now, net);
        FatalError::unless_retriable(&failure, action)
    }

    /// Somebody else may have created the topic, and a policy may have left it with the cluster's
    /// defaults.
    fn check(&mut self, net: &Net, configs: &[(String, String)]) -> Result<(), FatalError> {
        let config = |name: &str| {
            configs
                .iter()
                .find(|(own, _)| own == name)
                .map(|(_, value)| value.clone())
        };
        let partitions = net
            .topic(&self.name)
            .map_or(1, |topic| topic.partitions.len());
        for text in check_topic(partitions, config).map_err(FatalError::Failed)? {
            self.warnings.add(text);
        }
        let kept = config("delete.retention.ms").and_then(|value| value.parse().ok());
        self.tombstones_kept = Some(Duration::from_millis(kept.unwrap_or(0)));
        Ok(())
    }
}

fn configs(answer: RequestResult) -> Result<Vec<(String, String)>, Failure> {
    let Response::DescribeConfigs(body) = answer? else {
        return Err(Failure::incomplete());
    };
    let result = body
        .results
        .into_iter()
        .next()
        .ok_or_else(Failure::incomplete)?;
    Failure::check(result.error_code)?;
    Ok(result
        .configs
        .into_iter()
        .filter_map(|one| Some((one.name.to_string(), one.value?.to_string())))
        .collect())
}
