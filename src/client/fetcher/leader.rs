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
/// How long a broker may hold a fetch that leaves partitions out: they may soon have room again.
const SHORT_WAIT: Duration = Duration::from_millis(50);

/// The place in a partition that a fetch reads from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct FetchFrom {
    pub offset: i64,
    pub leader_epoch: i32,
}

/// See the file's head.
#[derive(Debug, Clone, Default)]
pub(super) struct Leader {
    pub session: FetchSession<TopicPartition, FetchFrom>,
    /// Its partitions that have no room, or pause after an error.
    pub left_out: SortedSet<TopicPartition>,
    /// The fetch in flight, with `Fetcher::last_version` at its time.
    pub fetching: Option<(Tag, u64)>,
}

impl Leader {
    /// Sends the session's next request.
    pub fn send(&mut self, now: Instant, net: &mut Net, id: BrokerId, options: &FetchOptions) -> Tag {
        let wait = if self.left_out.is_empty() { options.wait } else { SHORT_WAIT.min(options.wait) };
        let request = self.session.request();
        let mut topics: SortedMap<TopicName, Vec<FetchPartition>> = SortedMap::new();
        for (tp, from) in request.changed {
            let asked = FetchPartition::default()
                .with_partition(tp.partition.0)
                .with_current_leader_epoch(from.leader_epoch)
                .with_fetch_offset(from.offset)
                .with_partition_max_bytes(options.partition_bytes);
            topics.entry(tp.topic).or_default().push(asked);
        }
        let topics = topics.into_iter().map(|(topic, partitions)| {
            FetchTopic::default().with_topic(wire_topic(topic.as_str())).with_partitions(partitions)
        });
        let mut forgotten: SortedMap<TopicName, Vec<i32>> = SortedMap::new();
        for tp in request.forgotten {
            forgotten.entry(tp.topic).or_default().push(tp.partition.0);
        }
        let forgotten = forgotten.into_iter().map(|(topic, partitions)| {
            ForgottenTopic::default().with_topic(wire_topic(topic.as_str())).with_partitions(partitions)
        });
        let body = FetchRequest::default()
            .with_max_wait_ms(wait.as_millis() as i32)
            .with_min_bytes(options.min_bytes)
            .with_max_bytes(options.max_bytes)
            .with_isolation_level(options.isolation_level())
            .with_session_id(request.session_id)
            .with_session_epoch(request.epoch)
            .with_topics(topics.collect())
            .with_forgotten_topics_data(forgotten.collect());
        let timeout = wait + options.request_timeout.min(Duration::from_secs(5));
        net.send(now, id, Lane::Fetch, body.into(), FETCH_VERSION_MAX, timeout)
    }
}
