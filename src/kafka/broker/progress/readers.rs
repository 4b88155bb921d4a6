//! Tracks which connections fetch which partitions, and what they were sent. A *reader* is such a
//! connection.
//!
//! Only a fetch shows that a consumer has found its start offset. For a consumer without a group, a
//! fetch is the only sign that it exists.

use serde::Serialize;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{LeaderEpoch, LogId, Offset, PartitionIndex, TopicId, TopicName, Uuid};
use tabmq_controller::MetadataImage;
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::messages::{FetchRequest, ListOffsetsRequest};
use tabmq_protocol::{ErrorCode, Response};

use super::{CLOSED_MAX, topic_in_request};
use crate::connections::Connections;
use crate::{Broker, Conn};

/// Beyond this many client ids, all lookups are forgotten. They matter only until a consumer's
/// first commit.
const LOOKUP_CLIENTS_MAX: usize = 1000;
/// The lookups of a client with a longer id are not kept.
const CLIENT_ID_BYTES_MAX: usize = 255;

/// The connections that fetch from this broker, and their clients' offset lookups.
#[derive(Debug, Clone, Default)]
pub(super) struct Readers {
    by_connection: SortedMap<Conn, Reader>,
    /// The offset lookups, by client id.
    lookups: SortedMap<String, SortedMap<LogId, Lookup>>,
}

/// A client's last ListOffsets request for a log.
#[derive(Debug, Clone, Copy)]
struct Lookup {
    leader_epoch: LeaderEpoch,
    at: Instant,
}

/// A connection that fetches, and its position in each partition.
#[derive(Debug, Clone, Default)]
struct Reader {
    client_id: String,
    software: String,
    read_committed: bool,
    /// The time of its first fetch of any partition.
    began_at: Instant,
    fetched_at: Instant,
    /// The end of the broker's metadata at the last fetch.
    metadata_offset: Option<Offset>,
    topics: SortedMap<TopicName, FetchedTopic>,
}

/// A topic that a reader fetches.
#[derive(Debug, Clone)]
struct FetchedTopic {
    id: TopicId,
    /// False if the reader names the topic by its id.
    is_by_name: bool,
    positions: SortedMap<PartitionIndex, Position>,
}

/// A reader's state in one partition.
#[derive(Debug, Clone)]
struct Position {
    offset: i64,
    first_fetched_at: Instant,
    /// The time of the last fetch of this partition, if later ones have left it out.
    left_at: Option<Instant>,
    /// True if the client had asked this leader for an offset before it got records.
    has_looked_up: bool,
    /// True if the last response has said that the client may not read the partition.
    is_refused: bool,
    first_delivery: Option<Delivery>,
    last_delivery: Option<Delivery>,
}

/// A response that had records.
#[derive(Debug, Clone, Copy, Serialize)]
#[serde(rename_all = "camelCase")]
struct Delivery {
    from: i64,
    high_watermark: i64,
    at: u64,
}

/// One reader of one partition.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ReaderReport {
    client_id: String,
    pub(super) software: String,
    host: String,
    is_open: bool,
    is_fetching: bool,
    read_committed: bool,
    pub(super) offset: i64,
    began_at: u64,
    first_fetched_at: u64,
    fetched_at: u64,
    has_looked_up: bool,
    looked_up_at: u64,
    first_delivery: Option<Delivery>,
    last_delivery: Option<Delivery>,
}

impl Position {
    fn new(offset: i64, date: Instant) -> Self {
        Self {
            offset,
            first_fetched_at: date,
            left_at: None,
            has_looked_up: false,
            is_refused: false,
            first_delivery: None,
            last_delivery: None,
        }
    }
}

impl Reader {
    fn positions(&mut self) -> impl Iterator<Item = &mut Position> {
        self.topics
            .values_mut()
            .flat_map(|topic| topic.positions.values_mut())
    }

    /// Marks the partitions that a request no longer fetches.
    fn mark_unfetched(&mut self, image: &MetadataImage, request: &FetchRequest) {
        let last_fetch = self.fetched_at;

        // Only a fetch that continues a session includes the partitions of the last one.
        if request.session_epoch <= 0 {
            for position in self.positions() {
                position.left_at.get_or_insert(last_fetch);
            }
        }

        for forgotten in &request.forgotten_topics_data {
            let name = match image.topic(TopicId(forgotten.topic_id)) {
                Some(topic) => topic.name.clone(),
                None => TopicName::from(forgotten.topic.as_str()),
            };
            let Some(topic) = self.topics.get_mut(&name) else {
                continue;
            };
            for index in &forgotten.partitions {
                if let Some(position) = topic.positions.get_mut(&PartitionIndex(*index)) {
                    position.left_at.get_or_insert(last_fetch);
                }
            }
        }
    }

    /// Forgets deleted topics. But a session that knows a topic by name continues in the next topic
    /// of that name, and its client doesn't repeat the partitions whose offsets have stayed the
    /// same.
    fn forget_deleted_topics(&mut self, image: &MetadataImage, date: Instant) {
        self.topics.retain(|name, topic| {
            let current_id = image.topic_id(name);
            if current_id == Some(topic.id) {
                return true;
            }

            topic
                .positions
                .retain(|_, position| position.left_at.is_none());
            for position in topic.positions.values_mut() {
                *position = Position::new(position.offset, date);
            }
            topic.id = current_id.unwrap_or(topic.id);
            topic.is_by_name && !topic.positions.is_empty()
        });
    }
}

impl Readers {
    /// Forgets the closed readers with their lookups, and what the open ones were sent.
    pub(super) fn reset(&mut self, connections: &Connections) {
        self.by_connection
            .retain(|conn, _| connections.is_open(*conn));
        self.lookups.retain(|client_id, _| {
            self.by_connection
                .values()
                .any(|reader| reader.client_id == *client_id)
        });
        for position in self.by_connection.values_mut().flat_map(Reader::positions) {
            position.first_delivery = None;
            position.last_delivery = None;
        }
    }

    /// Forgets the closed readers that got no records, and the oldest of the others.
    fn forget_closed(&mut self, connections: &Connections) {
        let mut closed = SortedMap::new();
        self.by_connection.retain(|conn, reader| {
            if connections.is_open(*conn) {
                return true;
            }
            let has_got_records = reader
                .positions()
                .any(|position| position.last_delivery.is_some());
            if has_got_records {
                closed.insert((reader.fetched_at, *conn), ());
            }
            has_got_records
        });

        for (_, conn) in closed.keys().rev().skip(CLOSED_MAX) {
            self.by_connection.remove(conn);
        }
    }

    pub(super) fn report(&self, connections: &Connections) -> Vec<(LogId, ReaderReport)> {
        let mut reports = Vec::new();
        for (conn, reader) in &self.by_connection {
            let is_open = connections.is_open(*conn);
            let lookups = self.lookups.get(&reader.client_id);
            for topic in reader.topics.values() {
                for (partition, position) in &topic.positions {
                    if (!is_open || position.is_refused) && position.last_delivery.is_none() {
                        continue;
                    }

                    let log = LogId {
                        topic_id: topic.id,
                        partition: *partition,
                    };
                    let report = ReaderReport {
                        client_id: reader.client_id.clone(),
                        software: reader.software.clone(),
                        host: connections.host(*conn).to_owned(),
                        is_open,
                        is_fetching: is_open && position.left_at.is_none() && !position.is_refused,
                        read_committed: reader.read_committed,
                        offset: position.offset,
                        began_at: reader.began_at.0,
                        first_fetched_at: position.first_fetched_at.0,
                        fetched_at: position.left_at.unwrap_or(reader.fetched_at).0,
                        has_looked_up: position.has_looked_up,
                        looked_up_at: lookups
                            .and_then(|lookups| lookups.get(&log))
                            .map_or(0, |it| it.at.0),
                        first_delivery: position.first_delivery,
                        last_delivery: position.last_delivery,
                    };
                    reports.push((log, report));
                }
            }
        }
        reports
    }
}

impl Broker {
    pub(super) fn note_fetch(
        &mut self,
        date: Instant,
        conn: Conn,
        client_id: &str,
        request: &FetchRequest,
    ) {
        let readers = &mut self.activity.readers;
        if !readers.by_connection.contains_key(&conn) {
            readers.forget_closed(&self.connections);
        }
        let reader = readers.by_connection.entry(conn).or_insert_with(|| Reader {
            client_id: client_id.to_owned(),
            software: self.connections.software(conn).to_owned(),
            began_at: date,
            ..Reader::default()
        });

        reader.mark_unfetched(&self.image, request);
        if reader.metadata_offset.replace(self.replayed) != Some(self.replayed) {
            reader.forget_deleted_topics(&self.image, date);
        }
        reader.fetched_at = date;
        reader.read_committed = request.isolation_level == 1;

        let lookups = readers.lookups.get(client_id);
        for requested in &request.topics {
            let Some((id, name)) =
                topic_in_request(&self.image, &requested.topic, requested.topic_id)
            else {
                continue;
            };
            let is_by_name = !requested.topic.is_empty();
            let new_topic = || FetchedTopic {
                id,
                is_by_name,
                positions: SortedMap::new(),
            };
            let topic = reader.topics.entry(name).or_insert_with(new_topic);

            for wanted in &requested.partitions {
                let log = LogId {
                    topic_id: id,
                    partition: PartitionIndex(wanted.partition),
                };
                let Some(state) = self.image.partition(id, log.partition) else {
                    continue;
                };
                let offset = wanted.fetch_offset;
                let position = topic
                    .positions
                    .entry(log.partition)
                    .or_insert(Position::new(offset, date));

                if position.first_delivery.is_none()
                    && !(position.has_looked_up && position.offset == offset)
                {
                    let lookup = lookups.and_then(|lookups| lookups.get(&log));
                    position.has_looked_up =
                        lookup.is_some_and(|it| it.leader_epoch == state.leader_epoch);
                }
                position.offset = offset;
                position.left_at = None;
            }
        }
    }

    pub(super) fn note_lookup(
        &mut self,
        date: Instant,
        client_id: &str,
        request: &ListOffsetsRequest,
    ) {
        let lookups_by_client = &mut self.activity.readers.lookups;
        if client_id.len() > CLIENT_ID_BYTES_MAX {
            return;
        }
        if lookups_by_client.len() >= LOOKUP_CLIENTS_MAX
            && !lookups_by_client.contains_key(client_id)
        {
            lookups_by_client.clear();
        }

        let lookups = lookups_by_client.entry(client_id.to_owned()).or_default();
        for topic in &request.topics {
            let Some((topic_id, _)) = topic_in_request(&self.image, &topic.name, Uuid::nil())
            else {
                continue;
            };
            for requested in &topic.partitions {
                let log = LogId {
                    topic_id,
                    partition: PartitionIndex(requested.partition_index),
                };
                if let Some((leader_epoch, _, _)) = self.replicas.led(log) {
                    let is_new = lookups
                        .insert(
                            log,
                            Lookup {
                                leader_epoch,
                                at: date,
                            },
                        )
                        .is_none();
                    // Deleted topics are forgotten each time that the map has doubled.
                    if is_new && lookups.len().is_power_of_two() {
                        lookups.retain(|log, _| self.image.topic(log.topic_id).is_some());
                    }
                }
            }
        }
    }

    /// Records which batches a response delivers to a reader.
    pub(crate) fn note_delivery(&mut self, now: Instant, token: ReplyToken, reply: &Reply) {
        let Reply::Response(Response::Fetch(response)) = reply else {
            return;
        };
        let Some(conn) = self.conn_of(token) else {
            return;
        };
        let Some(reader) = self.activity.readers.by_connection.get_mut(&conn) else {
            return;
        };
        let date = self.fx.skew().date(now);

        for sent in &response.responses {
            let Some((_, name)) = topic_in_request(&self.image, &sent.topic, sent.topic_id) else {
                continue;
            };
            let Some(topic) = reader.topics.get_mut(&name) else {
                continue;
            };

            for data in &sent.partitions {
                let has_records = data
                    .records
                    .as_ref()
                    .is_some_and(|records| !records.is_empty());
                let index = PartitionIndex(data.partition_index);
                let Some(position) = topic.positions.get_mut(&index) else {
                    continue;
                };
                position.is_refused = data.error_code == ErrorCode::TopicAuthorizationFailed.code();
                if has_records {
                    let delivery = Delivery {
                        from: position.offset,
                        high_watermark: data.high_watermark,
                        at: date.0,
                    };
                    position.first_delivery.get_or_insert(delivery);
                    position.last_delivery = Some(delivery);
                }
            }
        }
    }
}
