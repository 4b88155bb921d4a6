//! The work of a group's leader in the classic protocol: it divides the partitions of all topics
//! among the members.

use bytes::Bytes;

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{Generation, TopicName};
use tabmq_protocol::consumer_protocol::{decode_owned, decode_subscription, encode_assignment};
use tabmq_protocol::messages::join_group_response::JoinGroupResponseMember;

use super::super::assignor::{Assignment, Assignor};
use super::super::net::Net;

/// The number of partitions of each topic.
type PartitionCounts = SortedMap<TopicName, i32>;

/// The members among whom the leader divides the partitions.
#[derive(Debug, Clone)]
pub(super) struct GroupSubscriptions {
    /// Each member's topics.
    subscriptions: SortedMap<String, Vec<TopicName>>,
    /// The data of each member's assignor, for an assignor of the host. It is moved out when the
    /// host is asked.
    pub metadata: Vec<(String, Bytes)>,
}

impl GroupSubscriptions {
    /// Reads the subscriptions of the members in a JoinGroup response.
    pub(crate) fn new(members: Vec<JoinGroupResponseMember>) -> Self {
        let members = members
            .into_iter()
            .map(|member| (member.member_id.to_string(), member.metadata));
        let metadata: Vec<(String, Bytes)> = members.collect();
        let subscriptions = metadata.iter().map(|(member, metadata)| {
            (
                member.clone(),
                decode_subscription(metadata).unwrap_or_default(),
            )
        });
        Self {
            subscriptions: subscriptions.collect(),
            metadata,
        }
    }

    /// The topics that any member is subscribed to.
    pub(crate) fn topics(&self) -> impl Iterator<Item = &TopicName> {
        self.subscriptions.values().flatten()
    }

    /// The number of partitions of each topic; `None` until the metadata of all topics is known.
    pub(crate) fn counts(&self, net: &Net) -> Option<PartitionCounts> {
        let count =
            |topic: &TopicName| Some((topic.clone(), net.topic(topic)?.partitions.len() as i32));
        self.topics().map(count).collect()
    }

    /// All partitions of the topics to which only this member is subscribed.
    pub(crate) fn sole(&self, member: &str, counts: &PartitionCounts) -> Assignment {
        let others = || {
            self.subscriptions
                .iter()
                .filter(|(id, _)| id.as_str() != member)
        };
        let sole = counts
            .iter()
            .filter(|(topic, _)| others().all(|(_, topics)| !topics.contains(topic)));
        sole.map(|(topic, count)| (topic.clone(), (0..*count).collect()))
            .collect()
    }

    /// Each member's assignment, encoded.
    pub(crate) fn assign(
        &self,
        assignor: Assignor,
        counts: &PartitionCounts,
    ) -> Vec<(String, Bytes)> {
        let owned = self
            .metadata
            .iter()
            .map(|(member, metadata)| (member.clone(), decode_owned(metadata)));
        let assignments = assignor
            .assign(&self.subscriptions, counts, &owned.collect())
            .into_iter();
        assignments
            .map(|(member, assignment)| (member, encode_assignment(&assignment)))
            .collect()
    }
}

/// The number of partitions of each topic when this member last divided them. It starts a rebalance
/// if there are more.
#[derive(Debug, Clone, Default)]
pub(super) struct LastPartitionCounts(Option<(Generation, PartitionCounts)>);

impl LastPartitionCounts {
    /// Records the counts of an assignment.
    pub(crate) fn set(&mut self, generation: Generation, mut counts: PartitionCounts) {
        // If this leader has already sent an assignment for this generation and the response was
        // lost, that assignment may be in force. So the smaller count is kept.
        if let Some((_, earlier)) = self.0.take_if(|(earlier_generation, _)| {
            *earlier_generation == generation && !mutated(Mutation::LastAssignmentCounts)
        }) {
            for (topic, count) in &mut counts {
                *count = earlier
                    .get(topic)
                    .map_or(*count, |earlier| (*count).min(*earlier));
            }
        }
        self.0 = Some((generation, counts));
    }

    /// Forgets the counts, because another member is the leader.
    pub(crate) fn clear(&mut self) {
        self.0 = None;
    }

    /// True if a topic has more partitions by now.
    pub(crate) fn are_outgrown(&self, net: &Net) -> bool {
        self.0
            .iter()
            .flat_map(|(_, counts)| counts)
            .any(|(topic, count)| {
                net.topic(topic).is_some_and(|meta| {
                    meta.error.is_none() && meta.partitions.len() as i32 > *count
                })
            })
    }
}
