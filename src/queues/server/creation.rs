//! Creates a topic with one partition, and with the configs and replicas that the cluster allows
//! (`Negotiation`).
//!
//! Each attempt counts the brokers, and then negotiates. If the cluster refuses, the topic is
//! looked up: it may exist anyway, because Kafka checks the permission to create it first.

use tabmq_base::time::Instant;
use tabmq_client::net::{Net, Tag};
use tabmq_files::journal::{Negotiation, Setting};
use tabmq_protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use tabmq_protocol::messages::metadata_request::MetadataRequestTopic;
use tabmq_protocol::messages::{
    CreateTopicsRequest, CreateTopicsResponse, DescribeClusterRequest, MetadataRequest,
    MetadataResponse,
};
use tabmq_protocol::{ErrorCode, Request, Response, StrBytes};

use crate::partition::{Failure, REQUEST_TIMEOUT, wire_topic};
use crate::retry::RequestResult;

/// What a response has achieved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Progress {
    /// There is another request to send.
    Continues,
    /// The topic was created. There is a warning for each setting that the cluster has refused.
    Created(Vec<String>),
    /// No topic was created, and none is needed.
    Unchanged,
}

/// The request that a creation is at.
#[derive(Debug, Clone)]
enum Step {
    Counting,
    /// The cluster does not serve DescribeCluster, so the running brokers are counted.
    CountingRunning,
    Creating(Box<Negotiation>),
    /// The cluster has refused for this reason, which does not matter if the topic exists.
    LookingUp(Failure),
}

/// The state machine that creates one topic.
#[derive(Debug, Clone)]
pub(crate) struct Creation {
    name: String,
    settings: Vec<Setting>,
    step: Step,
}

impl Creation {
    /// A topic with these settings, of which the first is essential.
    pub(crate) fn new(name: &str, settings: Vec<Setting>) -> Self {
        Self {
            name: name.to_owned(),
            settings,
            step: Step::Counting,
        }
    }

    /// Sends the next request.
    pub(crate) fn send(&self, now: Instant, net: &mut Net) -> Tag {
        let body: Request = match &self.step {
            // Count brokers that are down too, or the topic would never get replicas on them.
            Step::Counting => DescribeClusterRequest::default()
                .with_include_fenced_brokers(true)
                .into(),
            Step::CountingRunning | Step::LookingUp(_) => lookup(&self.name),
            Step::Creating(negotiation) => {
                let attempt = negotiation.attempt();
                let topic = CreatableTopic::default()
                    .with_name(wire_topic(&self.name))
                    .with_num_partitions(1)
                    .with_replication_factor(attempt.replication_factor)
                    .with_configs(attempt.configs.into_iter().map(config).collect());
                let timeout_ms = REQUEST_TIMEOUT.as_millis() as i32;
                let validate_only = attempt.validate_only;
                CreateTopicsRequest {
                    topics: vec![topic],
                    timeout_ms,
                    validate_only,
                }
                .into()
            }
        };
        net.send_to_any(now, body, 7, 2 * REQUEST_TIMEOUT)
    }

    /// Takes a response. After a failure, the next request begins a new try.
    pub(crate) fn handle_response(&mut self, answer: RequestResult) -> Result<Progress, Failure> {
        let answer = answer.map_err(Failure::from);
        self.step = match (std::mem::replace(&mut self.step, Step::Counting), answer) {
            (_, Err(failure)) if failure.is_retriable() => return Err(failure),
            (Step::Counting, Ok(Response::DescribeCluster(body))) => {
                match Failure::check(body.error_code) {
                    Ok(()) => self.negotiate(body.brokers.len()),
                    Err(failure) if failure.is_retriable() => return Err(failure),
                    Err(_) => Step::CountingRunning,
                }
            }
            (Step::Counting, Err(_)) => Step::CountingRunning,
            (Step::CountingRunning, Ok(Response::Metadata(body))) if !body.brokers.is_empty() => {
                self.negotiate(body.brokers.len())
            }
            (Step::Creating(negotiation), Ok(Response::CreateTopics(body))) => {
                return self.negotiated(negotiation, &body);
            }
            (Step::Creating(_), Err(failure)) => Step::LookingUp(failure),
            (Step::LookingUp(_), Ok(Response::Metadata(body))) if has_topic(&body) => {
                return Ok(Progress::Unchanged);
            }
            (Step::LookingUp(failure), _) | (_, Err(failure)) => return Err(failure),
            _ => return Err(Failure::incomplete()),
        };
        Ok(Progress::Continues)
    }

    fn negotiate(&self, brokers: usize) -> Step {
        Step::Creating(Box::new(Negotiation::new(brokers, self.settings.clone())))
    }

    fn negotiated(
        &mut self,
        mut negotiation: Box<Negotiation>,
        body: &CreateTopicsResponse,
    ) -> Result<Progress, Failure> {
        use ErrorCode::*;
        let result = body.topics.first().ok_or_else(Failure::incomplete)?;
        let broker_message = result.error_message.as_deref().unwrap_or_default();

        let Some(error) = ErrorCode::try_from_code(result.error_code) else {
            if negotiation.accepted() {
                return Ok(Progress::Created(negotiation.warnings(&self.name)));
            }
            self.step = Step::Creating(negotiation);
            return Ok(Progress::Continues);
        };

        let explained = Failure::explained(error, broker_message);
        self.step = match error {
            TopicAlreadyExists => return Ok(Progress::Unchanged),
            // All brokers are fenced, or one has just left, so try again later. A message that
            // doesn't mention brokers is a rule about the factor, such as Redpanda's.
            InvalidReplicationFactor
                if broker_message.is_empty() || broker_message.contains("broker") =>
            {
                return Err(Failure::Code(ReplicaNotAvailable));
            }
            PolicyViolation | InvalidConfig | InvalidRequest | InvalidReplicationFactor => {
                match negotiation.refused(&explained.to_string()) {
                    Ok(()) => Step::Creating(negotiation),
                    Err(reasons) => Step::LookingUp(Failure::Explained(reasons)),
                }
            }
            _ if Failure::Code(error).is_retriable() => return Err(Failure::Code(error)),
            TopicAuthorizationFailed => Step::LookingUp(Failure::Code(error)),
            _ => Step::LookingUp(explained),
        };
        Ok(Progress::Continues)
    }
}

/// A request for the metadata of one topic, which does not create it.
pub(crate) fn lookup(name: &str) -> Request {
    let topic = MetadataRequestTopic::default().with_name(Some(wire_topic(name)));
    MetadataRequest::default()
        .with_topics(Some(vec![topic]))
        .with_allow_auto_topic_creation(false)
        .into()
}

/// True if the response to a `lookup` has the topic.
pub(crate) fn has_topic(body: &MetadataResponse) -> bool {
    body.topics
        .first()
        .is_some_and(|topic| topic.error_code == 0)
}

fn config((name, value): (String, String)) -> CreatableTopicConfig {
    CreatableTopicConfig {
        name: StrBytes::from_string(name),
        value: Some(StrBytes::from_string(value)),
    }
}

#[cfg(test)]
mod tests {
    use tabmq_client::NetError;
    use tabmq_protocol::ApiKey;
    use tabmq_protocol::messages::create_topics_response::CreatableTopicResult;
    use tabmq_protocol::messages::metadata_response::MetadataResponseTopic;

    use super::*;

    fn created(error: ErrorCode, sentence: &'static str) -> RequestResult {
        let result = CreatableTopicResult::default()
            .with_error_code(error.code())
            .with_error_message(Some(sentence.into()));
        Ok(CreateTopicsResponse::default()
            .with_topics(vec![result])
            .into())
    }

    fn metadata(error_code: i16) -> RequestResult {
        let body = MetadataResponse::default().with_brokers(vec![Default::default(); 3]);
        Ok(body
            .with_topics(vec![
                MetadataResponseTopic::default().with_error_code(error_code),
            ])
            .into())
    }

    /// The end of a creation on a cluster without DescribeCluster, which gives each CreateTopics
    /// the same answer.
    fn outcome(creation: &RequestResult, exists: bool) -> String {
        let mut subject = Creation::new(
            "t",
            vec![vec![vec![("retention.ms".to_owned(), "-1".to_owned())]]],
        );
        loop {
            let answer = match subject.step {
                Step::Counting => Err(NetError::Unsupported(ApiKey::DescribeCluster)),
                Step::Creating(_) => creation.clone(),
                _ => metadata(if exists {
                    0
                } else {
                    ErrorCode::UnknownTopicOrPartition.code()
                }),
            };
            match subject.handle_response(answer) {
                Ok(Progress::Continues) => {}
                Ok(progress) => return format!("{progress:?}"),
                Err(failure) if failure.is_retriable() => return "again".to_owned(),
                Err(failure) => return failure.naming("Create", "t"),
            }
        }
    }

    #[test]
    fn a_refusal_has_the_brokers_reason_and_counts_only_if_the_topic_is_missing() {
        use ErrorCode::*;
        for (answer, reason) in [
            (
                created(TopicAuthorizationFailed, "No."),
                "needs the permission Create on the topic t",
            ),
            (
                created(PolicyViolation, "At most\n7 days."),
                "POLICY_VIOLATION (At most 7 days.)",
            ),
            (
                created(InvalidReplicationFactor, "Must be odd"),
                "INVALID_REPLICATION_FACTOR (Must be odd)",
            ),
            (
                created(InvalidTopicException, "Collides"),
                "INVALID_TOPIC_EXCEPTION (Collides)",
            ),
            (
                Err(NetError::Unsupported(ApiKey::CreateTopics)),
                "does not serve CreateTopics",
            ),
        ] {
            assert!(
                outcome(&answer, false).contains(reason),
                "{}",
                outcome(&answer, false)
            );
            assert_eq!(outcome(&answer, true), "Unchanged");
        }
        assert_eq!(
            outcome(
                &created(
                    InvalidReplicationFactor,
                    "All brokers are currently fenced."
                ),
                false
            ),
            "again"
        );
    }
}
