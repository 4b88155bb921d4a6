//! What a consumer offers to a host that runs a program's handlers in turns.

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{TopicName, TopicPartition, Uuid};

use super::super::CallId;
use super::{Consumer, ConsumerNotice, ConsumerReply};

/// The calls for a host that runs handlers in turns. Each takes effect in the next turn.
pub trait DeliveryControl {
    /// Tells a new consumer how many batches its host works on at a time. They share one bound on
    /// memory.
    fn set_concurrency(&mut self, batches: usize);

    /// For a new consumer whose host stops processing a batch when the partition's turn is over.
    /// Each batch then has about twice as many records as the host has finished of the last one, so
    /// that few are copied in vain.
    fn pace_batches(&mut self);

    /// While this is on, an automatic commit is sent as soon as the host has finished all fetched
    /// records, instead of at the end of the interval. It is for the times when somebody waits for
    /// the commit.
    fn set_prompt_commits(&mut self, is_prompt: bool);

    /// Gives a new consumer another software name in ApiVersions than `tabmq`.
    fn set_software(&mut self, name: &'static str);

    /// The id of the topic to which the positions under this name belong.
    fn topic_id(&self, topic: &TopicName) -> Option<Uuid>;

    /// Makes a new consumer keep the start positions that an earlier one has chosen.
    fn keep_starts_of(&mut self, earlier: &Self);

    /// A call that ends when the start of each assigned partition is known and, with automatic
    /// commits, stored. Then no later record is skipped. It also ends after `wait`, since a
    /// partition may have no leader. Nothing is fetched meanwhile.
    fn await_starts(&mut self, now: Instant, id: CallId, wait: Duration);

    /// Pauses a partition before a retry. Call it before the host reports the batch as `Processed`.
    /// A seek or a rebalance ends the pause.
    fn postpone(&mut self, now: Instant, tp: &TopicPartition, pause: Duration);

    /// Requests metadata, because the host has heard that a topic was created, has grown or was
    /// deleted.
    fn refresh_metadata(&mut self, now: Instant);

    /// Suspends or resumes the consumer, for a host that will not run for a while, such as a frozen
    /// page. A suspended member leaves its group, so that others get its partitions, and joins
    /// again when it is resumed. A static member stays in the group.
    fn set_suspended(&mut self, now: Instant, is_suspended: bool);

    /// Takes what the host should log. Waits are found only here, so call it at least once a second
    /// while the host waits.
    fn take_notices(&mut self, now: Instant) -> Vec<ConsumerNotice>;
}

impl DeliveryControl for Consumer {
    fn set_concurrency(&mut self, batches: usize) {
        self.deliveries.demand.concurrency = batches;
    }

    fn pace_batches(&mut self) {
        self.deliveries.demand.is_paced = true;
    }

    fn set_software(&mut self, name: &'static str) {
        self.net.software = name;
    }

    fn topic_id(&self, topic: &TopicName) -> Option<Uuid> {
        self.start_positions.topic_id(topic)
    }

    fn set_prompt_commits(&mut self, is_prompt: bool) {
        self.commits.is_prompt = is_prompt;
    }

    fn keep_starts_of(&mut self, earlier: &Self) {
        self.start_positions = earlier.start_positions.clone();
    }

    fn await_starts(&mut self, now: Instant, id: CallId, wait: Duration) {
        if let Some((earlier, _)) = self.awaits_starts.replace((id, now + wait)) {
            self.out.reply(earlier, Ok(ConsumerReply::Done));
        }
        self.answer_if_started(now);
    }

    fn postpone(&mut self, now: Instant, tp: &TopicPartition, pause: Duration) {
        self.deliveries.postpone(tp, now + pause);
    }

    fn refresh_metadata(&mut self, now: Instant) {
        self.net.refresh_after_change(now);
    }

    fn set_suspended(&mut self, now: Instant, is_suspended: bool) {
        if is_suspended {
            self.commit_at_once(now);
        }
        let is_static = self
            .group
            .as_ref()
            .is_some_and(|group| group.membership.member().instance_id.is_some());
        self.is_suspended = is_suspended && !is_static;
    }

    fn take_notices(&mut self, now: Instant) -> Vec<ConsumerNotice> {
        self.due_notices(now)
    }
}
