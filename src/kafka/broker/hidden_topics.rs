//! Hides the queue server's topics from the clients that come through TCP, for a host whose queues
//! have other logins than its brokers. Such a client is treated as Kafka's authorizer would treat
//! it: lists omit these topics, and requests for them fail.

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{TopicId, Uuid};
use tabmq_controller::Resource;
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::{ErrorCode, Request, Response};

use super::{Broker, RequestContext, faults};

impl Broker {
    /// Hides the journal, the topics that begin with `amq.stream.`, and those of `streams`.
    pub fn hide_queue_topics(&mut self, streams: Vec<String>) {
        self.hidden_topics = Some(HiddenTopics(streams.into_iter().collect()));
    }
}

/// The names of the topics that TCP clients must not see.
#[derive(Debug, Clone)]
pub(super) struct HiddenTopics(SortedSet<String>);

impl HiddenTopics {
    fn has(&self, name: &str) -> bool {
        name == "__queues" || name.starts_with("amq.stream.") || self.0.contains(name)
    }
}

impl Broker {
    /// Returns a predicate that tells by a topic's name or id whether it is hidden. `None` if the
    /// sender of this request sees all topics.
    fn hidden_from(&self, token: ReplyToken) -> Option<impl Fn(&str, Uuid) -> bool> {
        let hidden = self.hidden_topics.as_ref()?;
        self.connections
            .is_external(self.conn_of(token)?)
            .then_some(move |name: &str, id| {
                hidden.has(name)
                    || self
                        .image
                        .topic(TopicId(id))
                        .is_some_and(|it| hidden.has(it.name.as_str()))
            })
    }

    /// The reply for a request that names a hidden topic.
    pub(super) fn refuse_hidden(
        &self,
        context: &RequestContext,
        body: &mut Request,
    ) -> Option<Reply> {
        let is_hidden = self.hidden_from(context.token)?;
        let is_refused = faults::topics_in(body)
            .iter()
            .any(|(name, id)| is_hidden(name, *id));
        let message = "The topic belongs to the queue server.";
        is_refused.then(|| {
            faults::refusal(
                body,
                context.version,
                ErrorCode::TopicAuthorizationFailed,
                message,
            )
        })
    }

    /// Removes the hidden topics that a response has although its request has not named them.
    pub(super) fn omit_hidden(&self, token: ReplyToken, reply: &mut Reply) {
        let (Some(is_hidden), Reply::Response(response)) = (self.hidden_from(token), reply) else {
            return;
        };
        let refused = ErrorCode::TopicAuthorizationFailed.code();
        match response {
            Response::Metadata(it) => it
                .topics
                .retain(|it| it.error_code == refused || !is_hidden("", it.topic_id)),
            Response::DescribeTopicPartitions(it) => {
                it.topics.retain(|it| !is_hidden("", it.topic_id))
            }
            Response::DescribeLogDirs(it) => {
                for dir in &mut it.results {
                    dir.topics.retain(|it| !is_hidden(&it.name, Uuid::nil()));
                }
            }
            Response::ListConfigResources(it) => it.config_resources.retain(|it| {
                it.resource_type != Resource::TOPIC || !is_hidden(&it.resource_name, Uuid::nil())
            }),
            // A subscription's pattern may match hidden topics.
            Response::ConsumerGroupHeartbeat(it) => {
                if let Some(assignment) = &mut it.assignment {
                    assignment
                        .topic_partitions
                        .retain(|it| !is_hidden("", it.topic_id));
                }
            }
            Response::ConsumerGroupDescribe(it) => {
                for member in it.groups.iter_mut().flat_map(|group| &mut group.members) {
                    for assignment in [&mut member.assignment, &mut member.target_assignment] {
                        assignment
                            .topic_partitions
                            .retain(|it| !is_hidden("", it.topic_id));
                    }
                }
            }
            // A fetch session may include hidden topics that this request does not name.
            Response::Fetch(it) => it.responses.retain(|it| {
                !is_hidden(&it.topic, it.topic_id)
                    || it.partitions.iter().all(|it| it.error_code == refused)
            }),
            _ => {}
        }
    }
}
