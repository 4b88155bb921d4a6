//! The partitions that the host has paused: whole topics, single partitions, and exceptions for
//! partitions that were resumed while their topic is paused. They stay paused through rebalances.

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{TopicName, TopicPartition};

/// The topics and partitions that the host has paused.
#[derive(Debug, Clone, Default)]
pub(crate) struct Pauses {
    topics: SortedSet<TopicName>,
    partitions: SortedSet<TopicPartition>,
    /// Resumed partitions of paused topics.
    resumed: SortedSet<TopicPartition>,
}

impl Pauses {
    /// Pauses these partitions, or the whole topic if the list is empty.
    pub(crate) fn pause(&mut self, topic: &TopicName, partitions: &[i32]) {
        if partitions.is_empty() {
            self.topics.insert(topic.clone());
            self.resumed.retain(|tp| tp.topic != *topic);
        }
        for partition in partitions {
            let tp = TopicPartition::new(topic.clone(), *partition);
            self.resumed.remove(&tp);
            self.partitions.insert(tp);
        }
    }

    /// Resumes these partitions, or the whole topic if the list is empty.
    pub(crate) fn resume(&mut self, topic: &TopicName, partitions: &[i32]) {
        if partitions.is_empty() {
            self.topics.remove(topic);
            self.partitions.retain(|tp| tp.topic != *topic);
            self.resumed.retain(|tp| tp.topic != *topic);
        }
        for partition in partitions {
            let tp = TopicPartition::new(topic.clone(), *partition);
            self.partitions.remove(&tp);
            if self.topics.contains(topic) {
                self.resumed.insert(tp);
            }
        }
    }

    /// True while the partition is paused.
    pub(crate) fn contains(&self, tp: &TopicPartition) -> bool {
        self.partitions.contains(tp)
            || (self.topics.contains(&tp.topic) && !self.resumed.contains(tp))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_is_paused_with_its_topic_or_alone_and_resumed_likewise() {
        let topic = TopicName::from("t");
        let mut pauses = Pauses::default();
        let paused = |pauses: &Pauses| {
            (0..3)
                .filter(|p| pauses.contains(&TopicPartition::new("t", *p)))
                .collect::<Vec<i32>>()
        };
        pauses.pause(&topic, &[1]);
        assert_eq!(paused(&pauses), [1]);
        pauses.pause(&topic, &[]);
        assert_eq!(paused(&pauses), [0, 1, 2]);
        pauses.resume(&topic, &[1]);
        assert_eq!(paused(&pauses), [0, 2]);
        pauses.pause(&topic, &[1]);
        assert_eq!(paused(&pauses), [0, 1, 2]);
        pauses.resume(&topic, &[0]);
        assert_eq!(paused(&pauses), [1, 2]);
        pauses.resume(&topic, &[]);
        assert!(paused(&pauses).is_empty());
        pauses.pause(&topic, &[]);
        assert_eq!(
            paused(&pauses),
            [0, 1, 2],
            "what was resumed of an earlier pause is forgotten"
        );
    }
}
