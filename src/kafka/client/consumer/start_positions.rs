//! Where a consumer begins in a partition for which its group has no offset.
//!
//! "The end" means the end at the time when reading began. If it were looked up again after a
//! rebalance or a restart, the records in between would be skipped. So a start is chosen once, and
//! remembered until the group has an offset:
//!
//! - With automatic commits, it is committed at once.
//! - Otherwise it is committed only in a rebalance, or if the group has other members. So a lone
//!   consumer that never commits usually leaves no offsets, as its program expects.
//!
//! A partition that appears later has only records that came after the consumer's start, so it
//! begins at offset 0.
//!
//! A position below the log's start moves to that start. Kafka's clients apply `auto.offset.reset`
//! there, and with `latest` they skip all records that are left.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{TopicName, TopicPartition, Uuid};

use super::super::fetcher::{EARLIEST, LATEST, Located, Unlocated};
use super::{Consumer, ConsumerNotice, ConsumerReply};

/// How long a closing consumer waits for its last check. The broker that it asks may be down.
const LAST_CHECK_WAIT: Duration = Duration::from_millis(300);

/// Before a consumer leaves, it finds the offsets that the next member will need: the start of a
/// topic that was just recreated, and the result of a seek to the start or the end.
#[derive(Debug, Clone, Copy)]
pub(super) struct LastCheck {
    /// The `Net::metadata_version` that is recent enough.
    metadata_version: u64,
    pub until: Instant,
}

/// What a consumer remembers of its starts, also for its next run.
#[derive(Debug, Clone, Default)]
pub(super) struct StartPositions {
    topics: SortedMap<TopicName, SeenTopic>,
    /// The chosen starts that the group may not have stored.
    chosen: SortedMap<TopicPartition, i64>,
}

/// A topic as the metadata has shown it.
#[derive(Debug, Clone)]
struct SeenTopic {
    /// Nil until the topic exists, and if the brokers send no ids.
    id: Uuid,
    /// The most partitions that it has had with this id.
    partitions: i32,
}

impl StartPositions {
    pub(crate) fn topic_id(&self, topic: &TopicName) -> Option<Uuid> {
        self.topics.get(topic).map(|seen| seen.id)
    }

    /// Forgets a start at or below an offset that the group has committed.
    pub(crate) fn committed(&mut self, tp: &TopicPartition, offset: i64) {
        if self.chosen.get(tp).is_some_and(|start| *start <= offset) {
            self.chosen.remove(tp);
        }
    }

    /// Replaces the start with the offset of the host's seek. `LATEST` and `EARLIEST` remove it.
    pub(crate) fn sought(&mut self, tp: &TopicPartition, offset: i64) {
        self.chosen.remove(tp);
        if offset >= 0 {
            self.chosen.insert(tp.clone(), offset);
        }
    }

    /// Where to begin in a topic that is not read from its beginning: at the remembered start, or
    /// else at `LATEST`.
    fn choose(&self, tp: &TopicPartition, cause: Unlocated) -> i64 {
        match (cause, self.chosen.get(tp)) {
            (Unlocated::Assigned, Some(start)) => *start,
            _ => LATEST,
        }
    }
}

impl Consumer {
    /// Compares the subscribed topics with new metadata.
    pub(super) fn follow_topics(&mut self, now: Instant) {
        for topic in Vec::from_iter(self.topics.keys().cloned()) {
            let Some(meta) = self.net.topic(&topic) else {
                continue;
            };
            let current = SeenTopic {
                id: meta.id,
                partitions: meta.partitions.len() as i32,
            };
            let seen = self
                .start_positions
                .topics
                .entry(topic.clone())
                .or_insert(current.clone());
            // A topic that is missing for the moment has not changed.
            if current.partitions == 0 {
                continue;
            }

            let is_recreated = !seen.id.is_nil() && !current.id.is_nil() && seen.id != current.id;
            let earlier_count = seen.partitions;
            let first_new = if is_recreated { 0 } else { earlier_count };
            *seen = SeenTopic {
                id: current.id,
                partitions: first_new.max(current.partitions),
            };

            self.commits.follow_topic(&topic, current.id);
            if is_recreated {
                self.forget_deleted_topic(now, &topic);
            }
            for partition in first_new..current.partitions {
                let tp = TopicPartition::new(topic.clone(), partition);
                // No start is committed for another member's partition, since it could overwrite
                // that member's first commit.
                let is_foreign = partition < earlier_count && !self.fetcher.reads(&tp);
                self.on_new_partition(tp, is_foreign);
            }
        }
    }

    /// Restarts a recreated topic from its beginning: the positions and the progress belong to the
    /// deleted topic.
    fn forget_deleted_topic(&mut self, now: Instant, topic: &TopicName) {
        self.start_positions
            .chosen
            .retain(|tp, _| tp.topic != *topic);
        self.commits.starts.retain(&|tp| tp.topic != *topic);

        for tp in self.commits.partitions_of(topic) {
            self.deliveries.ignore(&tp);
            self.commits.moved(&tp, None);
            self.fetcher.seek(now, &tp, EARLIEST);
        }
    }

    fn on_new_partition(&mut self, tp: TopicPartition, is_foreign: bool) {
        // Unless this start is committed, a member that joins later would take the partition for an
        // old one, and begin at its end.
        if self.commits.are_automatic() && !is_foreign {
            self.commits.starts.offer(tp.clone(), 0);
        }
        self.start_positions.chosen.insert(tp, 0);
    }

    /// Finds offsets for the partitions that have none.
    pub(super) fn locate(&mut self, now: Instant) {
        if !self.crashed && (self.group.is_none() || self.commits.known) {
            let choose = |tp: &TopicPartition, cause| match self.topics.get(&tp.topic) {
                Some(true) => EARLIEST,
                _ => self.start_positions.choose(tp, cause),
            };
            self.fetcher.look_up_starts(now, &mut self.net, &choose);
        }

        for located in self.fetcher.take_located() {
            self.on_located(located);
        }
    }

    fn on_located(&mut self, Located { tp, offset, cause }: Located) {
        match cause {
            Unlocated::Sought(_) => self.commits.moved(&tp, Some(offset)),
            Unlocated::BeyondEnd(from) if offset == from => return,
            Unlocated::OutOfRange(from) | Unlocated::BeyondEnd(from) => {
                self.commits.moved(&tp, Some(offset));
                self.notices.push(ConsumerNotice::OffsetReset {
                    partition: tp.clone(),
                    from,
                    to: offset,
                });
                // The host looks for notices after each poll, and should report this one at once.
                self.deliveries.end_poll(&mut self.out);
            }
            Unlocated::Assigned if self.commits.are_automatic() => {
                self.commits.starts.store(tp.clone(), offset)
            }
            Unlocated::Assigned => {}
        }

        self.start_positions.chosen.insert(tp.clone(), offset);
        if cause == Unlocated::Assigned && self.has_peers() {
            self.hand_over_starts(&[tp]);
        }
    }

    /// Commits the starts of partitions that another member may get, unless the host has committed
    /// something.
    pub(super) fn hand_over_starts(&mut self, partitions: &[TopicPartition]) {
        for tp in partitions
            .iter()
            .filter(|tp| self.topics.get(&tp.topic) == Some(&false))
        {
            if let Some(start) = self.start_positions.chosen.get(tp) {
                self.commits.starts.offer(tp.clone(), *start);
            }
        }
    }

    /// Begins the `LastCheck`, when the consumer begins to close.
    pub(super) fn begin_last_check(&mut self, now: Instant) {
        if !self.commits.are_automatic() || !self.started || self.crashed {
            return;
        }

        let starts_at_end = self.topics.values().any(|from_beginning| !from_beginning);
        if starts_at_end {
            self.net.refresh_at_once(now);
        }
        let metadata_version = self.net.metadata_version() + u64::from(starts_at_end);
        self.last_check = Some(LastCheck {
            metadata_version,
            until: now + LAST_CHECK_WAIT,
        });
    }

    pub(super) fn is_last_check_pending(&self, now: Instant) -> bool {
        self.last_check.is_some_and(|check| {
            now < check.until
                && (self.net.metadata_version() < check.metadata_version
                    || self.fetcher.is_seeking())
        })
    }

    /// Answers the call of `await_starts`.
    pub(super) fn answer_if_started(&mut self, now: Instant) {
        let is_assigned = self.group.as_ref().is_some_and(|group| group.is_assigned);
        let is_located = is_assigned
            && self.commits.known
            && self.fetcher.located() == self.fetcher.partitions().len();
        let has_started = (is_located && self.commits.starts.is_empty()) || self.group.is_none();
        let has_ended = self.crashed || self.closing.is_some() || self.closed;

        if let Some((call, _)) = self
            .awaits_starts
            .take_if(|(_, until)| has_started || has_ended || *until <= now)
        {
            self.out.reply(call, Ok(ConsumerReply::Done));
        }
    }
}
