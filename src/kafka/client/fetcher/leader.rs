//! The fetches from one leader, in one fetch session.

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, TopicName, TopicPartition};
use tabmq_protocol::fetch_session::FetchSession;
use tabmq_protocol::messages::FetchRequest;
use tabmq_protocol::messages::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};

use super::super::net::{Lane, Net, Tag};
use super::super::wire_topic;
use super::options::FetchOptions;

/// Up to this version Fetch names topics; later versions use topic ids.
const FETCH_VERSION_MAX: i16 = 12;
/// How long a broker may hold a fetch that leaves partitions out. It is short, because their
/// prefetch buffers may soon have room again.
const SHORT_WAIT: Duration = Duration::from_millis(50);

/// The offset at which a fetch reads a partition, and the leader epoch that it expects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct FetchFrom {
    pub offset: i64,
    pub leader_epoch: i32,
}

/// A fetch that has no response yet.
#[derive(Debug, Clone, Copy)]
pub(super) struct FetchInFlight {
    pub tag: Tag,
    /// `Fetcher::last_revision` when it was sent. A position with a higher revision has moved
    /// since, and ignores the response.
    pub revision: u64,
}

/// The fetch session with one broker, and its request in flight.
#[derive(Debug, Clone, Default)]
pub(super) struct Leader {
    pub session: FetchSession<TopicPartition, FetchFrom>,
    /// The leader's partitions whose prefetch buffer is full, or that back off after an error.
    pub left_out: SortedSet<TopicPartition>,
    pub fetching: Option<FetchInFlight>,
    /// True if the last fetch has failed as a whole.
    pub has_failed: bool,
    /// The number of fetches that were sent.
    sent: usize,
}

impl Leader {
    /// True if it has partitions to fetch, and no fetch in flight.
    pub(crate) fn wants_to_fetch(&self) -> bool {
        self.fetching.is_none() && !self.session.is_empty()
    }

    /// Sends the session's next request, for at most `room` bytes. The broker exceeds that only for
    /// its first batch.
    pub(crate) fn send(
        &mut self,
        now: Instant,
        net: &mut Net,
        id: BrokerId,
        options: &FetchOptions,
        room: usize,
    ) -> Tag {
        let wait = if self.left_out.is_empty() {
            options.wait
        } else {
            SHORT_WAIT.min(options.wait)
        };
        let max_bytes = options
            .max_bytes
            .min(room.clamp(1, i32::MAX as usize) as i32);
        // If `min_bytes` were above `max_bytes`, the broker would always hold the fetch for the
        // whole wait.
        let min_bytes = if max_bytes < options.max_bytes {
            options.min_bytes.min(max_bytes)
        } else {
            options.min_bytes
        };

        // The broker fills a response in the order of the request. It rotates that order only
        // within a session.
        let mut request = self.session.request();
        if request.full && !request.changed.is_empty() {
            let first = self.sent % request.changed.len();
            request.changed.rotate_left(first);
        }
        self.sent = self.sent.wrapping_add(1);

        let mut topics: Vec<FetchTopic> = Vec::new();
        for (tp, from) in request.changed {
            let fetch_partition = FetchPartition::default()
                .with_partition(tp.partition.0)
                .with_current_leader_epoch(from.leader_epoch)
                .with_fetch_offset(from.offset)
                .with_partition_max_bytes(options.partition_bytes);
            match topics
                .last_mut()
                .filter(|topic| topic.topic.as_str() == tp.topic.as_str())
            {
                Some(topic) => topic.partitions.push(fetch_partition),
                None => {
                    let topic = FetchTopic::default().with_topic(wire_topic(tp.topic.as_str()));
                    topics.push(topic.with_partitions(vec![fetch_partition]));
                }
            }
        }

        let mut forgotten: SortedMap<TopicName, Vec<i32>> = SortedMap::new();
        for tp in request.forgotten {
            forgotten.entry(tp.topic).or_default().push(tp.partition.0);
        }
        let forgotten = forgotten.into_iter().map(|(topic, partitions)| {
            ForgottenTopic::default()
                .with_topic(wire_topic(topic.as_str()))
                .with_partitions(partitions)
        });

        let body = FetchRequest::default()
            .with_max_wait_ms(wait.as_millis() as i32)
            .with_min_bytes(min_bytes)
            .with_max_bytes(max_bytes)
            .with_isolation_level(options.isolation_level())
            .with_session_id(request.session_id)
            .with_session_epoch(request.epoch)
            .with_topics(topics)
            .with_forgotten_topics_data(forgotten.collect());
        let timeout = wait + options.request_timeout.min(Duration::from_secs(5));
        net.send(
            now,
            id,
            Lane::Fetch,
            body.into(),
            FETCH_VERSION_MAX,
            timeout,
        )
    }
}
