//! In one generation of a group, each partition is assigned to at most one member (Kafka's consumer
//! rebalance protocol; KIP-62).

use std::collections::BTreeMap;

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{Generation, TopicName};

use super::{Checked, Violation};

/// A group, its generation, a topic and a partition, in the form in which a violation prints them.
type PartitionKey = (String, Generation, TopicName, i32);

/// The owners of all partitions in each generation.
#[derive(Debug, Default)]
pub(crate) struct OneOwner {
    owners: BTreeMap<PartitionKey, String>,
}

impl OneOwner {
    /// Checks a member's new assignment.
    pub(crate) fn assigned(
        &mut self,
        group: &str,
        generation: Generation,
        member: &str,
        assignment: &SortedMap<TopicName, Vec<i32>>,
    ) -> Checked {
        for (topic, partitions) in assignment {
            for partition in partitions {
                let key = (group.to_owned(), generation, topic.clone(), *partition);
                let owner = self
                    .owners
                    .entry(key.clone())
                    .or_insert_with(|| member.to_owned());
                if owner != member {
                    let what = format!("{key:?} is assigned to {owner} and to {member}");
                    return Err(Violation {
                        invariant: "one_owner",
                        what,
                    });
                }
            }
        }
        Ok(())
    }
}
