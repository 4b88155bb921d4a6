//! Ends idle fetches before their `max_wait_ms`. kafkajs waits for its fetch before it stops or
//! sends a heartbeat, and sends nothing by which the broker could know that. So a fetch's wait
//! grows with the time since its connection last got records: a test that has just consumed
//! something ends at once, and an idle connection makes four requests a second.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{TopicId, TopicName};
use tabmq_controller::MetadataImage;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::messages::fetch_response::PartitionData;
use tabmq_protocol::messages::{FetchRequest, FetchResponse, ShareFetchResponse};

use crate::Conn;
use crate::connections::Connections;

const WAIT_MIN: Duration = Duration::from_millis(5);
const WAIT_MAX: Duration = Duration::from_millis(250);
/// A fetch waits for the idle time so far, divided by this.
const IDLE_DIVISOR: u32 = 8;
/// The `session_epoch` of a fetch without a session (KIP-227).
const NO_SESSION: i32 = -1;

/// The connections that fetch.
#[derive(Clone, Default)]
pub(super) struct Fetchers(SortedMap<Conn, Fetcher>);

/// A connection that fetches, and how long it has been idle.
#[derive(Clone, Default)]
pub(super) struct Fetcher {
    idle_since: Instant,
    /// The topics that the last fetch has named, with the ids that they had.
    topics: SortedMap<TopicName, TopicId>,
    /// The topics of the current fetch that were deleted since the last one.
    lost_topics: Vec<TopicName>,
}

impl Fetchers {
    pub(super) fn of(
        &mut self,
        conn: Conn,
        now: Instant,
        connections: &Connections,
    ) -> &mut Fetcher {
        if !self.0.contains_key(&conn) {
            self.0.retain(|known, _| connections.is_open(*known));
        }
        self.0.entry(conn).or_insert_with(|| Fetcher {
            idle_since: now,
            ..Fetcher::default()
        })
    }

    pub(super) fn has_lost_topics(&self, conn: Conn) -> bool {
        self.0
            .get(&conn)
            .is_some_and(|fetcher| !fetcher.lost_topics.is_empty())
    }

    /// Adds the errors of lost topics to a response, and restarts the idle time if the response has
    /// records or an error.
    pub(super) fn complete_fetch(
        &mut self,
        conn: Conn,
        now: Instant,
        response: &mut FetchResponse,
    ) {
        let Some(fetcher) = self.0.get_mut(&conn) else {
            return;
        };

        let lost_topics = std::mem::take(&mut fetcher.lost_topics);
        for topic in &mut response.responses {
            if lost_topics
                .iter()
                .any(|lost| lost.as_str() == topic.topic.as_str())
            {
                topic.partitions.iter_mut().for_each(refuse_as_deleted);
            }
        }

        let partitions = || {
            response
                .responses
                .iter()
                .flat_map(|topic| &topic.partitions)
        };
        let has_error = partitions().any(|data| data.error_code != 0);
        let has_records =
            partitions().any(|data| data.records.as_ref().is_some_and(|it| !it.is_empty()));
        if has_error {
            // The client now looks up its topics again.
            fetcher.topics = SortedMap::new();
        }
        if has_error || has_records {
            fetcher.idle_since = now;
        }
    }

    pub(super) fn complete_share_fetch(
        &mut self,
        conn: Conn,
        now: Instant,
        response: &ShareFetchResponse,
    ) {
        let mut partitions = response
            .responses
            .iter()
            .flat_map(|topic| &topic.partitions);
        if let Some(fetcher) = self.0.get_mut(&conn)
            && partitions.any(|data| !data.acquired_records.is_empty())
        {
            fetcher.idle_since = now;
        }
    }
}

impl Fetcher {
    /// The longest wait of a fetch that begins now.
    pub(super) fn wait_ms(&self, now: Instant) -> i32 {
        if !self.lost_topics.is_empty() {
            return 0;
        }
        (now.since(self.idle_since) / IDLE_DIVISOR)
            .clamp(WAIT_MIN, WAIT_MAX)
            .as_millis() as i32
    }

    /// A client that names its topics learns of a deletion only from a fetch that is waiting at
    /// that moment. With short fetches, `reset` could create the topic again between two of them.
    /// The next fetch then gets the error that the long one would have got.
    pub(super) fn find_lost_topics(&mut self, image: &MetadataImage, request: &FetchRequest) {
        let earlier_topics = std::mem::take(&mut self.topics);
        let named = request
            .topics
            .iter()
            .filter(|_| request.session_epoch == NO_SESSION);
        for topic in named {
            let name = TopicName::from(topic.topic.as_str());
            let Some(id) = image.topic_id(&name) else {
                continue;
            };
            if earlier_topics
                .get(&name)
                .is_some_and(|earlier| *earlier != id)
            {
                self.lost_topics.push(name.clone());
            }
            self.topics.insert(name, id);
        }
    }
}

fn refuse_as_deleted(data: &mut PartitionData) {
    *data = PartitionData::default()
        .with_partition_index(data.partition_index)
        .with_error_code(ErrorCode::UnknownTopicOrPartition.code())
        .with_high_watermark(-1);
}
