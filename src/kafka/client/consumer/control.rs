//! What a consumer offers to a host that runs a program's handlers in turns. Each call takes
//! effect in the next turn.

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{TopicName, TopicPartition, Uuid};

use super::super::CallId;
use super::{Consumer, ConsumerReply};

impl Consumer {
    /// Tells a new consumer how many batches its host works on at a time. They share one bound on
    /// memory.
    pub fn set_concurrency(&mut self, batches: usize) {
        self.deliveries.demand.concurrency = batches;
    }

    /// For a new consumer whose host stops processing a batch when the partition's turn is over.
    /// Each batch then has about twice as many records as the host has finished of the last one, so
    /// that few are copied in vain.
    pub fn pace_batches(&mut self) {
        self.deliveries.demand.is_paced = true;
    }

    /// Gives a new consumer another software name in ApiVersions than `tabmq`.
    pub fn set_software(&mut self, name: &'static str) {
        self.net.software = name;
    }

    /// The id of the topic to which the positions under this name belong.
    pub fn topic_id(&self, topic: &TopicName) -> Option<Uuid> {
        self.start_positions.topic_id(topic)
    }

    /// While this is on, an automatic commit is sent as soon as the host has finished all fetched
    /// records, instead of at the end of the interval. It is for the times when somebody waits for
    /// the commit.
    pub fn set_prompt_commits(&mut self, is_prompt: bool) {
        self.commits.is_prompt = is_prompt;
    }

    /// Makes a new consumer keep the start positions that an earlier one has chosen.
    pub fn keep_starts_of(&mut self, earlier: &Self) {
        self.start_positions = earlier.start_positions.clone();
    }

    /// A call that ends when the start of each assigned partition is known and, with automatic
    /// commits, stored. Then no later record is skipped. It also ends after `wait`, since a
    /// partition may have no leader. Nothing is fetched meanwhile.
    pub fn await_starts(&mut self, now: Instant, id: CallId, wait: Duration) {
        if let Some((earlier, _)) = self.awaits_starts.replace((id, now + wait)) {
            self.out.reply(earlier, Ok(ConsumerReply::Done));
        }
        self.answer_if_started(now);
    }

    /// Pauses a partition before a retry. Call it before the host reports the batch as `Processed`.
    /// A seek or a rebalance ends the pause.
    pub fn postpone(&mut self, now: Instant, tp: &TopicPartition, pause: Duration) {
        self.deliveries.postpone(tp, now + pause);
    }

    /// Requests metadata, because the host has heard that a topic was created, has grown or was
    /// deleted.
    pub fn refresh_metadata(&mut self, now: Instant) {
        self.net.refresh_after_change(now);
    }

    /// Suspends or resumes the consumer, for a host that will not run for a while, such as a frozen
    /// page. A suspended member leaves its group, so that others get its partitions, and joins
    /// again when it is resumed. A static member stays in the group.
    pub fn set_suspended(&mut self, now: Instant, is_suspended: bool) {
        if is_suspended {
            self.commit_at_once(now);
        }
        let is_static = self
            .group
            .as_ref()
            .is_some_and(|group| group.membership.member().instance_id.is_some());
        self.is_suspended = is_suspended && !is_static;
    }
}
