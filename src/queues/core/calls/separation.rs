//! Keeps the queues apart from Kafka's topics, for a host whose queues have other logins than its
//! brokers.

use tabmq_journal::streams::is_plain_topic;

use super::streams::SEPARATE;
use crate::queue::Role;
use crate::{Name, Queues, ReaderId, TopicRequest};

impl Queues {
    /// From now on, no topic is a stream, and a new stream's topic begins with `amq.stream.`.
    pub fn separate_from_kafka(&mut self) {
        let owned = self.queues.values().filter(|it| {
            matches!(
                it.role,
                Role::Stream {
                    owns_topic: true,
                    ..
                }
            )
        });
        let kept = owned
            .filter_map(|it| it.topic())
            .filter(|topic| is_plain_topic(topic));
        self.topics.kept = Some(kept.cloned().collect());
    }

    /// The topics that streams had created under their own names before the separation. The queues
    /// may keep using them.
    pub fn kept_topics(&self) -> Vec<Name> {
        self.topics.kept.iter().flatten().cloned().collect()
    }

    pub(super) fn is_separate(&self) -> bool {
        self.topics.kept.is_some()
    }

    /// Refuses a request for one of Kafka's topics, which a queue from before the separation can
    /// make. Returns false, and does nothing, for any other request.
    pub(super) fn refuse_separate(&mut self, request: &TopicRequest) -> bool {
        let (TopicRequest::Create { id, topic, .. }
        | TopicRequest::Append { id, topic, .. }
        | TopicRequest::Open {
            reader: ReaderId(id),
            topic,
            ..
        }) = request
        else {
            return false;
        };
        if self
            .topics
            .kept
            .as_ref()
            .is_none_or(|kept| !is_plain_topic(topic) || kept.contains(topic))
        {
            return false;
        }
        self.warn(
            "separate topics",
            topic,
            &format!("no queue or stream can use the topic '{topic}'. {SEPARATE}."),
        );
        self.topic_done(*id, Err(SEPARATE.into()));
        true
    }
}
