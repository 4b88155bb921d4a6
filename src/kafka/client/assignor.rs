//! The `range`, `roundrobin` and `cooperative-sticky` assignors, which divide a group's partitions
//! among its members.

use bytes::Bytes;

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::TopicName;

/// An assignment strategy, by its name on the wire.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Assignor {
    /// Per topic, consecutive partitions for each member in order of their ids.
    Range,
    /// All partitions of all topics, one after the other, to the members in order of their ids.
    RoundRobin,
    /// `RoundRobin` under the name that kafkajs gives its default assigner, so that both libraries
    /// can be in one group.
    KafkaJsRoundRobin,
    /// Moves only the partitions that an even division needs (KIP-429). A member with no other
    /// assignor goes on reading during a rebalance.
    CooperativeSticky,
}

/// The assignor of a group's leader.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Strategy {
    /// An assignor of this crate.
    Own(Assignor),
    /// An assignor of the host, called with `ConsumerEvent::Assign`.
    Host {
        /// Its name on the wire.
        name: String,
        /// The data that this member sends to the leader's assignor when it joins.
        metadata: Bytes,
    },
}

impl Strategy {
    /// Its name on the wire.
    pub(crate) fn name(&self) -> &str {
        match self {
            Strategy::Own(assignor) => assignor.name(),
            Strategy::Host { name, .. } => name,
        }
    }
}

impl From<Assignor> for Strategy {
    fn from(assignor: Assignor) -> Self {
        Strategy::Own(assignor)
    }
}

/// Partitions by topic.
pub type Assignment = SortedMap<TopicName, Vec<i32>>;

impl Assignor {
    /// Its name on the wire.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Assignor::Range => "range",
            Assignor::RoundRobin => "roundrobin",
            Assignor::KafkaJsRoundRobin => "RoundRobinAssigner",
            Assignor::CooperativeSticky => "cooperative-sticky",
        }
    }

    /// The assignor of this name.
    pub fn by_name(name: &str) -> Option<Assignor> {
        let all = [
            Assignor::Range,
            Assignor::RoundRobin,
            Assignor::KafkaJsRoundRobin,
            Assignor::CooperativeSticky,
        ];
        all.into_iter().find(|assignor| assignor.name() == name)
    }

    /// Divides partitions among members. `counts` has the number of partitions of each topic; each
    /// member comes with its subscription. `owned` has the partitions that members still read.
    pub(crate) fn assign(
        self,
        members: &SortedMap<String, Vec<TopicName>>,
        counts: &SortedMap<TopicName, i32>,
        owned: &SortedMap<String, Assignment>,
    ) -> SortedMap<String, Assignment> {
        let mut assignments: SortedMap<String, Assignment> = members
            .keys()
            .map(|member| (member.clone(), Assignment::new()))
            .collect();
        let mut subscribed: SortedMap<String, SortedSet<TopicName>> = SortedMap::new();
        for (member, topics) in members {
            subscribed.insert(member.clone(), topics.iter().cloned().collect());
        }

        let wants = |member: &String, topic: &TopicName| {
            subscribed
                .get(member)
                .is_some_and(|topics| topics.contains(topic))
        };
        let mut give = |member: &String, topic: &TopicName, partition: i32| {
            if let Some(assignment) = assignments.get_mut(member) {
                assignment.entry(topic.clone()).or_default().push(partition);
            }
        };

        let member_ids: Vec<&String> = members.keys().collect();
        match self {
            Assignor::CooperativeSticky => {
                let owns = |member: &String, topic: &TopicName, partition: i32| {
                    owned
                        .get(member)
                        .and_then(|owned| owned.get(topic))
                        .is_some_and(|owned| owned.contains(&partition))
                };
                let mut owners = Vec::new();
                for (topic, count) in counts {
                    for partition in 0..*count {
                        let member = member_ids
                            .iter()
                            .position(|m| wants(m, topic) && owns(m, topic, partition));
                        owners.push(PartitionOwner {
                            topic,
                            partition,
                            member,
                        });
                    }
                }

                balance(&mut owners, member_ids.len(), |member, topic| {
                    wants(member_ids[member], topic)
                });
                for PartitionOwner {
                    topic,
                    partition,
                    member,
                } in owners
                {
                    let Some(member) = member.map(|member| member_ids[member]) else {
                        continue;
                    };
                    // A partition that changes its owner is assigned to nobody in this round. Its
                    // owner gives it up, and starts a second rebalance.
                    if member_ids
                        .iter()
                        .all(|other| *other == member || !owns(other, topic, partition))
                    {
                        give(member, topic, partition);
                    }
                }
            }
            Assignor::Range => {
                for (topic, count) in counts {
                    let subscribers: Vec<&String> = member_ids
                        .iter()
                        .copied()
                        .filter(|m| wants(m, topic))
                        .collect();
                    let Ok(subscriber_count) = i32::try_from(subscribers.len()) else {
                        continue;
                    };
                    if subscriber_count == 0 {
                        continue;
                    }

                    let per_member = count / subscriber_count;
                    let extra = count % subscriber_count;
                    let mut next = 0;
                    for (index, member) in subscribers.into_iter().enumerate() {
                        let share = per_member + i32::from((index as i32) < extra);
                        for partition in next..next + share {
                            give(member, topic, partition);
                        }
                        next += share;
                    }
                }
            }
            Assignor::RoundRobin | Assignor::KafkaJsRoundRobin => {
                let mut turn = 0;
                for (topic, count) in counts {
                    if !member_ids.iter().any(|member| wants(member, topic)) {
                        continue;
                    }
                    for partition in 0..*count {
                        // Members that are not subscribed to the topic are skipped.
                        while !member_ids
                            .get(turn % member_ids.len())
                            .is_some_and(|member| wants(member, topic))
                        {
                            turn += 1;
                        }
                        if let Some(member) = member_ids.get(turn % member_ids.len()) {
                            give(member, topic, partition);
                        }
                        turn += 1;
                    }
                }
            }
        }
        assignments
    }
}

/// A partition, and the index of the member that is to read it.
struct PartitionOwner<'a> {
    topic: &'a TopicName,
    partition: i32,
    member: Option<usize>,
}

/// Gives partitions to their least busy subscribers: first the free partitions, then those of the
/// busiest members.
fn balance(
    owners: &mut [PartitionOwner<'_>],
    members: usize,
    wants: impl Fn(usize, &TopicName) -> bool,
) {
    let mut loads = vec![0; members];
    owners
        .iter()
        .filter_map(|owner| owner.member)
        .for_each(|member| loads[member] += 1);

    // Each pass takes one partition from the members that have `level` partitions. Unassigned
    // partitions count as the highest level.
    let unassigned_level = owners.len() + 2;
    for level in (2..=unassigned_level).rev() {
        for owner in &mut *owners {
            if owner
                .member
                .map_or(unassigned_level, |member| loads[member])
                < level
            {
                continue;
            }
            let takers = (0..members)
                .filter(|member| loads[*member] + 1 < level && wants(*member, owner.topic));
            let Some(taker) = takers.min_by_key(|member| loads[*member]) else {
                continue;
            };
            loads[taker] += 1;
            if let Some(giver) = owner.member.replace(taker) {
                loads[giver] -= 1;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assign(
        assignor: Assignor,
        topics: &[(&str, i32)],
        members: &[(&str, &[&str])],
    ) -> Vec<String> {
        let counts = topics
            .iter()
            .map(|(topic, count)| (TopicName::from(*topic), *count))
            .collect();
        let members = members
            .iter()
            .map(|(member, topics)| {
                (
                    (*member).to_owned(),
                    topics.iter().map(|t| TopicName::from(*t)).collect(),
                )
            })
            .collect();
        let assignments = assignor.assign(&members, &counts, &SortedMap::new());
        assignments
            .into_iter()
            .map(|(member, assignment)| format!("{member} {assignment:?}"))
            .collect()
    }

    /// One cooperative rebalance of a topic, from each member's partitions to its next ones.
    fn cooperate(count: i32, owned: &[&[i32]]) -> Vec<Vec<i32>> {
        let topic = TopicName::from("t");
        let owned: SortedMap<String, Assignment> = ('a'..)
            .zip(owned)
            .map(|(member, owned)| (member.to_string(), [(topic.clone(), owned.to_vec())].into()))
            .collect();
        let members = owned
            .keys()
            .map(|member| (member.clone(), vec![topic.clone()]))
            .collect();
        let assignments =
            Assignor::CooperativeSticky.assign(&members, &[(topic, count)].into(), &owned);
        assignments
            .into_values()
            .map(|assignment| assignment.into_values().flatten().collect())
            .collect()
    }

    #[test]
    fn only_surplus_partitions_move_and_only_after_their_owner_gave_them_up() {
        assert_eq!(
            cooperate(6, &[&[0, 1], &[2, 3, 4, 5], &[]]),
            [vec![0, 1], vec![4, 5], vec![]]
        );
        assert_eq!(
            cooperate(6, &[&[0, 1], &[4, 5], &[]]),
            [[0, 1], [4, 5], [2, 3]]
        );
    }

    #[test]
    fn a_partition_that_two_members_claim_is_taken_from_both() {
        assert_eq!(cooperate(3, &[&[0, 1], &[1, 2, 9]]), [[0], [2]]);
    }

    /// The examples in the documentation of Java's assignors.
    #[test]
    fn assignments_are_those_of_javas_assignors() {
        let topics = [("t0", 3), ("t1", 3)];
        let both = ["t0", "t1"];
        let members: [(&str, &[&str]); 2] = [("C0", &both), ("C1", &both)];
        assert_eq!(
            assign(Assignor::Range, &topics, &members),
            ["C0 {t0: [0, 1], t1: [0, 1]}", "C1 {t0: [2], t1: [2]}"]
        );
        assert_eq!(
            assign(Assignor::RoundRobin, &topics, &members),
            ["C0 {t0: [0, 2], t1: [1]}", "C1 {t0: [1], t1: [0, 2]}"]
        );
        let topics = [("t0", 1), ("t1", 2), ("t2", 3)];
        let members: [(&str, &[&str]); 3] = [
            ("C0", &["t0"]),
            ("C1", &["t0", "t1"]),
            ("C2", &["t0", "t1", "t2"]),
        ];
        assert_eq!(
            assign(Assignor::RoundRobin, &topics, &members),
            [
                "C0 {t0: [0]}",
                "C1 {t1: [0]}",
                "C2 {t1: [1], t2: [0, 1, 2]}"
            ]
        );
    }
}
