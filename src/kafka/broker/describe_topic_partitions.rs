//! DescribeTopicPartitions 0 (KIP-966): partitions with their eligible leader replicas, one page
//! per request.

use tabmq_base::config::InternalTopic;
use tabmq_base::sorted::SortedMap;
use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{BrokerId, PartitionIndex, TopicName, check_topic_name};
use tabmq_controller::PartitionState;
use tabmq_effects::ReplyToken;
use tabmq_protocol::acl::ResourceType;
use tabmq_protocol::messages::describe_topic_partitions_response::{
    Cursor, DescribeTopicPartitionsResponsePartition, DescribeTopicPartitionsResponseTopic,
};
use tabmq_protocol::messages::{
    self, DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse,
};
use tabmq_protocol::{ErrorCode, Refuse, Serve, StrBytes};

use super::{Broker, RequestContext};

/// Maximum number of partitions in a response (Kafka's `max.request.partition.size.limit`).
const PARTITIONS_MAX: usize = 2000;

impl Broker {
    /// Returns topics in the order of their names, starting at the cursor. A request without topics
    /// means all of them.
    pub(super) fn serve_describe_topic_partitions(
        &mut self,
        token: ReplyToken,
        request: &DescribeTopicPartitionsRequest,
    ) {
        if request
            .cursor
            .as_ref()
            .is_some_and(|cursor| cursor.partition_index < 0)
        {
            return self
                .fx
                .reply(token, request.refuse(0, ErrorCode::InvalidRequest, ""));
        }

        let rights = self.access.rights(&self.image, token);
        let mut names: SortedSet<TopicName> = request
            .topics
            .iter()
            .map(|topic| TopicName::from(topic.name.as_str()))
            .collect();
        if names.is_empty() {
            names = self
                .image
                .topics()
                .map(|(_, topic)| topic.name.clone())
                .filter(|name| rights.lists(ResourceType::Topic, name.as_str()))
                .collect();
        }

        let (first_topic, mut first_partition) = match &request.cursor {
            Some(cursor) => (
                TopicName::from(cursor.topic_name.as_str()),
                cursor.partition_index,
            ),
            None => (TopicName::from(""), 0),
        };
        names.retain(|name| *name >= first_topic);

        let limit = usize::try_from(request.response_partition_limit).unwrap_or_default();
        let mut partitions_left = limit.clamp(1, PARTITIONS_MAX);
        let mut response = DescribeTopicPartitionsResponse::default();
        for name in names {
            let start = if name == first_topic {
                std::mem::take(&mut first_partition)
            } else {
                0
            };
            let wire_name = messages::TopicName(StrBytes::from_string(name.to_string()));
            let mut answer =
                DescribeTopicPartitionsResponseTopic::default().with_name(Some(wire_name.clone()));
            if !rights.permits(ResourceType::Topic, name.as_str()) {
                answer.error_code = ErrorCode::TopicAuthorizationFailed.code();
                response.topics.push(answer);
                continue;
            }

            answer.topic_authorized_operations =
                rights.operations(ResourceType::Topic, name.as_str());
            let Some((id, topic)) = self.image.topic_named(&name) else {
                let unknown = match check_topic_name(name.as_str()) {
                    Ok(()) => ErrorCode::UnknownTopicOrPartition,
                    Err(_) => ErrorCode::InvalidTopicException,
                };
                answer.error_code = unknown.code();
                response.topics.push(answer);
                continue;
            };

            let next_cursor = |index: i32| {
                Some(
                    Cursor::default()
                        .with_topic_name(wire_name.clone())
                        .with_partition_index(index),
                )
            };
            if partitions_left == 0 {
                response.next_cursor = next_cursor(start);
                break;
            }

            let remaining: SortedMap<_, _> =
                topic.partitions.range(PartitionIndex(start)..).collect();
            let described = remaining
                .iter()
                .take(partitions_left)
                .map(|(index, state)| self.partition_with_elr(**index, state))
                .collect();
            answer.topic_id = id.0;
            answer.is_internal = InternalTopic::named(name.as_str()).is_some();
            answer.partitions = described;
            let described_count = answer.partitions.len();
            response.topics.push(answer);

            partitions_left -= described_count;
            if described_count < remaining.len() {
                response.next_cursor = next_cursor(start + described_count as i32);
                break;
            }
        }

        self.fx.reply(token, response);
    }

    fn partition_with_elr(
        &self,
        partition: PartitionIndex,
        state: &PartitionState,
    ) -> DescribeTopicPartitionsResponsePartition {
        let ids = |ids: &[BrokerId]| {
            ids.iter()
                .map(|id| messages::BrokerId(id.0))
                .collect::<Vec<_>>()
        };
        let error = state
            .leader
            .is_none()
            .then_some(ErrorCode::LeaderNotAvailable);
        DescribeTopicPartitionsResponsePartition::default()
            .with_error_code(tabmq_protocol::error::code_of(error))
            .with_partition_index(partition.0)
            .with_leader_id(messages::BrokerId(state.leader.map_or(-1, |id| id.0)))
            .with_leader_epoch(state.leader_epoch.0)
            .with_replica_nodes(ids(&state.replicas))
            .with_isr_nodes(ids(&state.isr))
            .with_eligible_leader_replicas(Some(ids(&state.elr)))
            .with_last_known_elr(Some(ids(&state.last_known_elr)))
            .with_offline_replicas(ids(&self.offline_replicas(state)))
    }
}

impl Serve<DescribeTopicPartitionsRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: DescribeTopicPartitionsRequest, context: RequestContext) {
        self.serve_describe_topic_partitions(context.token, &request);
    }
}
