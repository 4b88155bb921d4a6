//! The topics that did not exist when a client asked for them.
//!
//! librdkafka leaves such a topic out of the subscription that it sends to a classic group, so the
//! group doesn't show it.

use serde::Serialize;

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{TopicName, check_topic_name};
use tabmq_protocol::messages::MetadataRequest;

use crate::connections::Connections;
use crate::{Broker, Conn};

/// The maximum number of unknown topics that are remembered, for all connections together.
const UNKNOWN_TOPICS_MAX: usize = 1000;

/// The missing topics that each connection has asked for.
#[derive(Debug, Clone, Default)]
pub(super) struct UnknownTopics {
    /// The client id of each connection that has asked.
    client_ids: SortedMap<(Conn, TopicName), String>,
}

/// A missing topic and the client that asked for it, as the host gets them.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct UnknownTopicReport {
    topic: TopicName,
    client_id: String,
    software: String,
}

impl UnknownTopics {
    pub(super) fn report(&self, connections: &Connections) -> Vec<UnknownTopicReport> {
        let open = self
            .client_ids
            .iter()
            .filter(|((conn, _), _)| connections.is_open(*conn));
        let reports = open.map(|((conn, topic), client_id)| UnknownTopicReport {
            topic: topic.clone(),
            client_id: client_id.clone(),
            software: connections.software(*conn).to_owned(),
        });
        reports.collect()
    }
}

impl Broker {
    pub(super) fn note_unknown_topics(
        &mut self,
        conn: Conn,
        client_id: &str,
        request: &MetadataRequest,
    ) {
        // Only consumers matter here. Producers allow the creation of a topic, and consumers by
        // default don't.
        if request.allow_auto_topic_creation {
            return;
        }

        let client_ids = &mut self.activity.unknown_topics.client_ids;
        if client_ids.len() >= UNKNOWN_TOPICS_MAX {
            client_ids.retain(|(conn, _), _| self.connections.is_open(*conn));
        }

        let names = request
            .topics
            .iter()
            .flatten()
            .filter_map(|topic| topic.name.as_ref());
        for name in names.filter(|name| check_topic_name(name).is_ok()) {
            let key = (conn, TopicName::from(name.as_str()));
            if self.image.topic_id(&key.1).is_some() {
                client_ids.remove(&key);
            } else if client_ids.len() < UNKNOWN_TOPICS_MAX {
                client_ids.insert(key, client_id.to_owned());
            }
        }
    }
}
