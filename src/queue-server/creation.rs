//! Creates a topic with one partition, and a replica on each of up to three registered brokers.

use tabmq_base::time::Instant;
use tabmq_client::net::{Net, Tag};
use tabmq_protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use tabmq_protocol::messages::{CreateTopicsRequest, DescribeClusterRequest};
use tabmq_protocol::{ErrorCode, Request, Response, StrBytes};

use crate::partition::{Failure, REQUEST_TIMEOUT, wire_topic};
use crate::retry::Answer;

const REPLICAS_MAX: usize = 3;

/// What a response has achieved.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// There is another request to send.
    Counted,
    /// The topic is new.
    Created,
    /// No topic was created, and none need be.
    Unchanged,
}

/// See the file's head. Each attempt counts the brokers, and then creates the topic.
#[derive(Debug, Clone)]
pub struct Creation {
    topic: CreatableTopic,
    replicas: Option<i16>,
}

impl Creation {
    /// A topic with these configs. With three replicas it also gets `min.insync.replicas=2`.
    pub fn new(name: &str, configs: impl IntoIterator<Item = (&'static str, String)>) -> Self {
        let configs = configs.into_iter().map(config).collect();
        let topic = CreatableTopic::default().with_name(wire_topic(name)).with_num_partitions(1);
        Self { topic: topic.with_configs(configs), replicas: None }
    }

    /// Sends the next request.
    pub fn send(&self, now: Instant, net: &mut Net) -> Tag {
        let body: Request = match self.replicas {
            // A broker that is down counts, or the topic would lack its replica for ever.
            None => DescribeClusterRequest::default().with_include_fenced_brokers(true).into(),
            Some(replicas) => {
                let mut topic = self.topic.clone().with_replication_factor(replicas);
                topic
                    .configs
                    .push(config(("min.insync.replicas", (replicas / 2 + replicas % 2).to_string())));
                let timeout_ms = REQUEST_TIMEOUT.as_millis() as i32;
                CreateTopicsRequest { topics: vec![topic], timeout_ms, validate_only: false }.into()
            }
        };
        net.send_to_any(now, body, 7, 2 * REQUEST_TIMEOUT)
    }

    /// Takes a response.
    pub fn answered(&mut self, answer: Answer) -> Result<Progress, Failure> {
        self.replicas = None;
        match answer? {
            Response::DescribeCluster(body) => {
                Failure::check(body.error_code)?;
                self.replicas = Some(body.brokers.len().clamp(1, REPLICAS_MAX) as i16);
                Ok(Progress::Counted)
            }
            Response::CreateTopics(body) => {
                match Failure::check(body.topics.first().ok_or_else(Failure::incomplete)?.error_code) {
                    Ok(()) => Ok(Progress::Created),
                    Err(Failure::Code(ErrorCode::TopicAlreadyExists)) => Ok(Progress::Unchanged),
                    // All brokers are fenced, or one has just left.
                    Err(Failure::Code(ErrorCode::InvalidReplicationFactor)) => {
                        Err(Failure::Code(ErrorCode::ReplicaNotAvailable))
                    }
                    Err(failure) => Err(failure),
                }
            }
            _ => Err(Failure::incomplete()),
        }
    }
}

fn config((name, value): (&'static str, String)) -> CreatableTopicConfig {
    CreatableTopicConfig { name: name.into(), value: Some(StrBytes::from_string(value)) }
}
