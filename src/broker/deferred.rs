//! Lets a request wait for what this broker is about to have, instead of refusing it: its sender would back off.
//!
//! | a request | waits until |
//! |---|---|
//! | asks for metadata, or names a partition or leader that this broker does not know | the metadata records that have reached this broker are replayed |
//! | causes the creation of a topic | all brokers have the topic (`propagation`), or its creation has failed |
//! | initializes a transactional producer | the coordinator has loaded its partition, and has a producer id |
//! | initializes a transactional producer, or ends its transaction | the markers of its last transaction are written |
//! | joins or describes a group, or fetches its offsets | the coordinator has loaded its partition |
//!
//! All but the first apply only to tabmq's own clients. Others get the errors that they expect of Kafka. After `WAIT_MAX`, a
//! request is served with what there is. Nothing waits while the quorum has no leader.

use std::collections::VecDeque;

use tabmq_base::config::KeyType;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{Offset, PartitionIndex, TopicId, TopicName, Uuid};
use tabmq_controller::PartitionState;
use tabmq_coordinator::transaction::is_getting_ready;
use tabmq_effects::Reply;
use tabmq_protocol::any::AnyRequest::{self, Frozen};
use tabmq_protocol::messages::{self, FetchRequest, ProduceRequest};
use tabmq_protocol::{ErrorCode, Request, Response};
use tabmq_quorum::Starting;

use super::connections::Conn;
use super::{Asked, Broker};

/// Well below the shortest timeout of a client's or a follower's request.
const WAIT_MAX: Duration = Duration::from_millis(200);

/// The requests that wait, oldest first. It has no `Debug`, because they may contain keys.
#[derive(Clone, Default)]
pub(super) struct DeferredRequests(VecDeque<Deferred>);

#[derive(Clone)]
struct Deferred {
    asked: Asked,
    conn: Conn,
    body: AnyRequest,
    awaited: Awaited,
    deadline: Instant,
}

#[derive(Clone, Default)]
struct Awaited {
    /// The end of the metadata records that must be replayed.
    metadata_end: Offset,
    /// The topics that are being created.
    topics: Vec<TopicName>,
    /// The transactional id whose coordinator must be ready.
    transactional_id: Option<String>,
    /// The transactional id whose markers must be written.
    markers_of: Option<String>,
    /// The group whose coordinator must have loaded it.
    group: Option<String>,
}

impl DeferredRequests {
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.0.front().map(|deferred| deferred.deadline)
    }

    /// Takes the controller's reply to the creation of `topics`. No request waits any longer for those that it refused.
    pub(super) fn creation_ended(&mut self, topics: &[TopicName], reply: &Reply) {
        let results = match reply {
            Reply::Response(Response::CreateTopics(response)) => response.topics.as_slice(),
            _ => &[],
        };
        let exists = |topic: &TopicName| {
            let result = results.iter().find(|result| result.name.as_str() == topic.as_str());
            result
                .is_some_and(|result| [0, ErrorCode::TopicAlreadyExists.code()].contains(&result.error_code))
        };
        for deferred in &mut self.0 {
            deferred.awaited.topics.retain(|topic| !topics.contains(topic) || exists(topic));
        }
    }
}

impl Broker {
    /// Serves a request that needs no controller, now or when its wait is over.
    pub(super) fn serve_or_defer(&mut self, asked: Asked, mut body: AnyRequest) {
        let Some(conn) = self.conn_of(asked.token) else { return self.serve_here(asked, body) };
        let awaited = match &mut body {
            Frozen(request) if self.quorum.hears_leader() => self.awaited_by(&asked, conn, request),
            _ => Awaited::default(),
        };
        // A follower has two fetches in flight, and its session needs them in order.
        let follows_another = self.deferred.0.iter().any(|deferred| deferred.conn == conn);
        if !follows_another && self.has_come(&awaited) {
            return self.serve_here(asked, body);
        }

        self.connections.hold(conn, true);
        let deadline = asked.now + WAIT_MAX;
        self.deferred.0.push_back(Deferred { asked, conn, body, awaited, deadline });
    }

    /// Serves the requests whose wait is over. Returns false if there was none.
    pub(super) fn serve_deferred(&mut self, now: Instant) -> bool {
        let mut has_served = false;
        for deferred in std::mem::take(&mut self.deferred.0) {
            let follows_another = self.deferred.0.iter().any(|earlier| earlier.conn == deferred.conn);
            if follows_another || (now < deferred.deadline && !self.has_come(&deferred.awaited)) {
                self.deferred.0.push_back(deferred);
                continue;
            }
            self.connections.hold(deferred.conn, false);
            self.serve_here(Asked { now, ..deferred.asked }, deferred.body);
            has_served = true;
        }
        has_served
    }

    /// Also begins the creations that the request would wait for.
    fn awaited_by(&mut self, asked: &Asked, conn: Conn, request: &mut Request) -> Awaited {
        let mut awaited = Awaited::default();
        let known_end = self.quorum.known_end_offset();
        if self.replayed < known_end && self.needs_newest_metadata(request) {
            awaited.metadata_end = known_end;
        }
        if !self.connections.is_own_client(conn) {
            return awaited;
        }

        match request {
            Request::Metadata(request) => awaited.topics = self.create_named_topics(asked, request),
            Request::FindCoordinator(request) => {
                awaited.topics.extend(self.create_coordinators_topic(asked.now, request.key_type));
            }
            Request::ShareFetch(request) if request.share_session_epoch == 0 => {
                awaited.topics.extend(self.create_coordinators_topic(asked.now, KeyType::Share as i8));
            }
            Request::InitProducerId(request) => {
                awaited.transactional_id = request.transactional_id.as_ref().map(|id| id.to_string());
                awaited.markers_of = awaited.transactional_id.clone();
            }
            Request::EndTxn(request) => awaited.markers_of = Some(request.transactional_id.to_string()),
            request => awaited.group = group_of(request).map(str::to_owned),
        }
        awaited
    }

    fn has_come(&self, awaited: &Awaited) -> bool {
        let is_created = |topic| self.image.topic_id(topic).is_some() && !self.creating.contains(topic);
        let is_loading =
            |group: &str| self.coordinators.groups.serves(group) == Err(ErrorCode::CoordinatorLoadInProgress);

        // A new leader may have truncated the log meanwhile.
        self.replayed >= awaited.metadata_end.min(self.quorum.known_end_offset())
            && awaited.topics.iter().all(is_created)
            && !awaited.group.as_deref().is_some_and(is_loading)
            && !awaited.markers_of.as_ref().is_some_and(|id| self.coordinators.transactions.is_ending(id))
            && awaited
                .transactional_id
                .as_ref()
                .is_none_or(|id| !is_getting_ready(&self.coordinators.transactions, id))
    }

    fn needs_newest_metadata(&self, request: &Request) -> bool {
        match request {
            Request::Metadata(_)
            | Request::DescribeCluster(_)
            | Request::DescribeConfigs(_)
            | Request::FindCoordinator(_)
            | Request::JoinGroup(_)
            | Request::ListOffsets(_) => true,
            Request::InitProducerId(request) => request.transactional_id.is_some(),
            Request::Produce(request) => self.is_produce_ahead(request),
            Request::Fetch(request) => self.is_fetch_ahead(request),
            _ => false,
        }
    }

    /// True if the producer takes this broker for the leader of a partition, and the broker does not.
    fn is_produce_ahead(&self, request: &ProduceRequest) -> bool {
        request.topic_data.iter().any(|topic| {
            topic.partition_data.iter().any(|data| {
                let state = self.named_partition(&topic.name, topic.topic_id, data.index);
                state.is_none_or(|state| state.leader != Some(self.config.node_id))
            })
        })
    }

    /// True if the fetcher knows of a partition or a leader epoch that this broker does not.
    fn is_fetch_ahead(&self, request: &FetchRequest) -> bool {
        let mut topics = request.topics.iter().filter(|topic| topic.topic_id != TopicId::METADATA.0);
        topics.any(|topic| {
            topic.partitions.iter().any(|wanted| {
                let state = self.named_partition(&topic.topic, topic.topic_id, wanted.partition);
                state.is_none_or(|state| state.leader_epoch.0 < wanted.current_leader_epoch)
            })
        })
    }

    /// A request names a topic by its id, or in older versions by its name.
    fn named_partition(&self, name: &messages::TopicName, id: Uuid, index: i32) -> Option<&PartitionState> {
        let id = match id.is_nil() {
            true => self.image.topic_id(&TopicName::from(name.as_str()))?,
            false => TopicId(id),
        };
        self.image.partition(id, PartitionIndex(index))
    }
}

/// The group of a request that a client may send as its first one to a coordinator. Of several groups, the first.
/// Commits are left out: one that has waited could undo a later one.
fn group_of(request: &Request) -> Option<&str> {
    let group = match request {
        Request::JoinGroup(request) => &request.group_id,
        Request::ConsumerGroupHeartbeat(request) => &request.group_id,
        Request::ShareGroupHeartbeat(request) => &request.group_id,
        Request::OffsetFetch(request) => {
            request.groups.first().map_or(&request.group_id, |group| &group.group_id)
        }
        Request::DescribeGroups(request) => request.groups.first()?,
        _ => return None,
    };
    Some(group.as_str())
}
