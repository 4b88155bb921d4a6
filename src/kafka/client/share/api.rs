//! What the host says to a share consumer, and what the share consumer answers. Its events are a
//! consumer's.

use tabmq_base::time::Duration;
use tabmq_base::types::TopicName;

use super::super::ClientOptions;
use super::super::fetcher::FetchedBatch;

/// A share consumer's settings.
#[derive(Debug, Clone)]
pub struct ShareOptions {
    /// Settings that all clients share.
    pub client: ClientOptions,
    /// `group.id` of a share group.
    pub group_id: String,
    /// This member's id, which no other member may have: a UUID.
    pub member_id: String,
    /// `max.poll.records`: how many records one fetch acquires.
    pub records_max: i32,
    /// `share.acquire.mode` (KIP-1206): true for `record_limit`, which never acquires more than
    /// `records_max`; false for `batch_optimized`, which acquires whole batches.
    pub strict_limit: bool,
    /// `fetch.max.wait.ms`: how long a broker holds a fetch that has no records.
    pub fetch_wait: Duration,
    /// `allow.auto.create.topics`: subscribing to an unknown topic may create it.
    pub create_topics: bool,
    /// True if the consumer extends the locks of the records that the host has. Otherwise the host
    /// does it.
    pub extends_locks: bool,
    /// True if the end of this member, however it comes, is to cost its records no delivery. Only
    /// tabmq's brokers can do that.
    pub is_end_uncounted: bool,
}

/// What becomes of a record that the host has finished, by its number in the protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// It is processed.
    Accept = 1,
    /// It is to be delivered again, to any member.
    Release = 2,
    /// It is never to be delivered again.
    Reject = 3,
    /// The host is not finished yet: its lock is extended.
    Renew = 4,
    /// Like `Release`, but tabmq's brokers do not count this delivery. It is sent as a release with
    /// a tagged field.
    ReleaseUncounted = 5,
}

/// A call to a share consumer.
#[derive(Debug, Clone)]
pub enum ShareCall {
    /// Subscribe to these topics, too.
    Subscribe(Vec<TopicName>),
    /// Join the group and start to read.
    Start,
    /// Ask for the next records. Without any, the result is empty after `wait`.
    Poll {
        /// The maximum number of records.
        records_max: usize,
        /// The longest wait.
        wait: Duration,
    },
    /// The host has finished a record.
    Finish {
        /// The number of the delivery.
        delivery: u64,
        /// What becomes of the record.
        outcome: Outcome,
    },
    /// As `Finish`, or extends the record's lock. Answered when the broker has done so.
    Acknowledge {
        /// The number of the delivery.
        delivery: u64,
        /// What becomes of the record.
        outcome: Outcome,
    },
    /// The host ends now: send the acknowledgements, leave the group, and wait for no answer.
    Depart,
    /// Wait for the records that the host is processing, send their acknowledgements, release all
    /// other records, leave the group, and close the connections.
    Close,
}

/// The result of a call.
#[derive(Debug, Clone, PartialEq)]
pub enum ShareReply {
    /// Done.
    Done,
    /// Records.
    Batches(Vec<ShareBatch>),
}

/// Records that the broker has locked for this member. The host finishes each of them.
#[derive(Debug, Clone, PartialEq)]
pub struct ShareBatch {
    /// The first record's delivery number. The other records have the following numbers. A record
    /// that is delivered again gets a new number.
    pub first_delivery: u64,
    /// How many times these records have been delivered, including this delivery.
    pub delivery_count: i16,
    /// The records. The high watermark is not known.
    pub batch: FetchedBatch,
}
