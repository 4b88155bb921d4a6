//! Lets a request wait briefly for something that this broker is about to have, such as newer
//! metadata. A refusal would make the sender back off, which takes longer.
//!
//! | a request that | waits until | if it is from |
//! |---|---|---|
//! | asks for metadata, or names a partition or leader that this broker does not know | the metadata records that have reached this broker are replayed | anyone |
//! | needs ACLs, after a start or a pause | the metadata is current again | a client that is checked |
//! | causes the creation of a topic | all brokers have the topic (`propagation`), or its creation has failed | some clients |
//! | initializes a transactional producer | the coordinator has loaded its partition, and has a producer id | some clients |
//! | goes on with a transactional producer | the markers of its last transaction are written | some clients |
//! | joins or describes a group, or fetches its offsets | the coordinator has loaded its partition | some clients |
//!
//! "Some clients" are tabmq's own, and all in the profile `test`. The others get the errors that
//! they expect of Kafka.
//!
//! Each wait has a limit, after which the request is served with what there is. Only one that
//! needs ACLs begins to wait while the quorum has no leader.

use std::collections::VecDeque;

use tabmq_base::config::KeyType;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{Offset, PartitionIndex, TopicId, TopicName, Uuid};
use tabmq_controller::PartitionState;
use tabmq_effects::Reply;
use tabmq_protocol::messages::{self, FetchRequest, ProduceRequest};
use tabmq_protocol::{ErrorCode, Request, Response};

use super::connections::Conn;
use super::metadata::FIND_BATCHED;
use super::{Broker, RequestContext};

/// The longest wait. It is short, because a client may have a short request timeout, and because a
/// follower's fetch of all its partitions waits if one of them is new.
const WAIT_MAX: Duration = Duration::from_millis(200);
/// The longest wait for clients other than tabmq's in the profile `test`. Their backoff can be as
/// long.
const TEST_PROFILE_WAIT_MAX: Duration = Duration::from_secs(1);
/// The longest wait for ACLs, after which the connection is closed. A login waits as long.
const ACLS_WAIT_MAX: Duration = Duration::from_secs(10);

/// The requests that wait.
#[derive(Clone, Default)]
pub(super) struct DeferredRequests {
    /// In the order in which they have come.
    by_conn: SortedMap<Conn, VecDeque<Deferred>>,
    /// The topics whose creation has failed in this turn. They stay in `Broker::creating` until the
    /// requests that have waited for them are served, which would otherwise begin the creation
    /// again.
    refused_topics: Vec<TopicName>,
}

/// A request that waits, with what it waits for.
#[derive(Clone)]
struct Deferred {
    context: RequestContext,
    body: Request,
    wait: Wait,
    deadline: Instant,
}

/// What a request waits for. After `Replay` or `Acls`, it may wait for one of the others.
#[derive(Clone)]
enum Wait {
    /// The replay of the metadata log up to this offset.
    Replay(Offset),
    /// Metadata that is new enough for the authorizer.
    Acls,
    /// The creation of these topics.
    Topics(Vec<TopicName>),
    /// The coordinator of this group.
    Group(String),
    /// The coordinator of this transactional id, and the end of its last transaction.
    Producer(String),
    /// The end of this transactional id's last transaction.
    Markers(String),
}

impl DeferredRequests {
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.by_conn
            .values()
            .filter_map(|queue| Some(queue.front()?.deadline))
            .min()
    }
}

impl Broker {
    /// Serves a request of a connection, when this broker has replayed the metadata that it may
    /// need.
    pub(super) fn serve_after_replay(
        &mut self,
        conn: Conn,
        context: RequestContext,
        body: Request,
    ) {
        let known_end = self.quorum.known_end_offset();
        let is_ahead = self.replayed < known_end
            && self.quorum.hears_leader()
            && self.needs_newest_metadata(&body);
        let lacks_acls = self.lacks_acls_for(context.token);
        // A follower has two fetches in flight, and its session needs them in order.
        if !is_ahead && !lacks_acls && !self.deferred.by_conn.contains_key(&conn) {
            return self.serve_replayed(conn, context, body);
        }

        let (wait, wait_max) = match (lacks_acls, is_ahead) {
            (true, _) => (Wait::Acls, ACLS_WAIT_MAX),
            (false, true) => (Wait::Replay(known_end), WAIT_MAX),
            (false, false) => (Wait::Replay(Offset::ZERO), WAIT_MAX),
        };
        let deadline = context.now + wait_max;
        self.deferred_of(conn).push_back(Deferred {
            context,
            body,
            wait,
            deadline,
        });
    }

    /// Serves a client's request that needs no controller, when its topics and its coordinator are
    /// ready.
    pub(super) fn serve_when_ready(&mut self, conn: Conn, context: RequestContext, body: Request) {
        let is_own = self.connections.is_own_client(conn);
        let may_wait = is_own || self.test_profile.is_some();
        let wait = match may_wait && self.quorum.hears_leader() {
            true => self.begin_wait(&context, &body),
            false => None,
        };
        let Some(wait) = wait.filter(|wait| !self.is_over(wait)) else {
            return self.serve_here(context, body);
        };

        let deadline = context.now
            + if is_own {
                WAIT_MAX
            } else {
                TEST_PROFILE_WAIT_MAX
            };
        // Whatever else waits on this connection has come later.
        self.deferred_of(conn).push_front(Deferred {
            context,
            body,
            wait,
            deadline,
        });
    }

    /// Serves the requests whose wait is over. Returns false if there was none.
    pub(super) fn serve_deferred(&mut self, now: Instant) -> bool {
        let has_resumed = self.resume_deferred(now, |broker, _, deferred| {
            deferred.deadline <= now || broker.is_over(&deferred.wait)
        });
        for topic in self.deferred.refused_topics.drain(..) {
            self.creating.remove(&topic);
        }
        has_resumed
    }

    /// Serves all waiting requests of clients with what there is.
    pub(super) fn end_waits_of_clients(&mut self, now: Instant) {
        self.resume_deferred(now, |_, conn, _| matches!(conn, Conn::Client(_)));
    }

    /// Takes the controller's reply to an automatic creation of `topics`.
    pub(super) fn creation_ended(&mut self, topics: Vec<TopicName>, reply: &Reply) {
        let (created, refused): (Vec<_>, Vec<_>) = topics
            .into_iter()
            .partition(|topic| exists_after(reply, topic));
        for topic in &created {
            self.creating.remove(topic);
        }

        for deferred in self.deferred.by_conn.values_mut().flatten() {
            if let Wait::Topics(awaited) = &mut deferred.wait {
                awaited.retain(|topic| !refused.contains(topic));
            }
        }
        self.deferred.refused_topics.extend(refused);
    }

    /// The queue of a connection, whose further requests are held back from now on.
    fn deferred_of(&mut self, conn: Conn) -> &mut VecDeque<Deferred> {
        self.connections.hold(conn, true);
        self.deferred.by_conn.entry(conn).or_default()
    }

    /// Serves the first request of each connection for as long as it `is_due`. Returns false if
    /// none was.
    fn resume_deferred(
        &mut self,
        now: Instant,
        is_due: impl Fn(&Self, Conn, &Deferred) -> bool,
    ) -> bool {
        let mut has_resumed = false;
        let conns: Vec<Conn> = self.deferred.by_conn.keys().copied().collect();
        for conn in conns {
            while self
                .first_deferred(conn)
                .is_some_and(|deferred| is_due(self, conn, deferred))
            {
                self.resume_first(now, conn);
                has_resumed = true;
            }
        }
        has_resumed
    }

    fn first_deferred(&self, conn: Conn) -> Option<&Deferred> {
        self.deferred.by_conn.get(&conn)?.front()
    }

    fn resume_first(&mut self, now: Instant, conn: Conn) {
        let Some(queue) = self.deferred.by_conn.get_mut(&conn) else {
            return;
        };
        let Some(Deferred {
            context,
            body,
            wait,
            ..
        }) = queue.pop_front()
        else {
            return;
        };
        if queue.is_empty() {
            self.deferred.by_conn.remove(&conn);
            self.connections.hold(conn, false);
        }

        let context = RequestContext { now, ..context };
        match wait {
            Wait::Replay(_) | Wait::Acls => self.serve_replayed(conn, context, body),
            _ => self.serve_here(context, body),
        }
    }

    /// What a request needs besides the replay. Begins the creations that it would wait for.
    fn begin_wait(&mut self, context: &RequestContext, request: &Request) -> Option<Wait> {
        let wait = match request {
            Request::Metadata(request) => Wait::Topics(self.create_named_topics(context, request)),
            // The authorizer may have taken out all keys.
            Request::FindCoordinator(request)
                if context.version >= FIND_BATCHED && request.coordinator_keys.is_empty() =>
            {
                return None;
            }
            Request::FindCoordinator(request) => Wait::Topics(vec![
                self.create_coordinators_topic(context.now, request.key_type)?,
            ]),
            Request::ShareFetch(request) if request.share_session_epoch == 0 => Wait::Topics(vec![
                self.create_coordinators_topic(context.now, KeyType::Share as i8)?,
            ]),
            Request::InitProducerId(request) => {
                Wait::Producer(request.transactional_id.as_ref()?.to_string())
            }
            Request::AddPartitionsToTxn(request) => {
                Wait::Markers(request.v3_and_below_transactional_id.to_string())
            }
            Request::AddOffsetsToTxn(request) => {
                Wait::Markers(request.transactional_id.to_string())
            }
            Request::EndTxn(request) => Wait::Markers(request.transactional_id.to_string()),
            request => Wait::Group(group_of(request)?.to_owned()),
        };
        Some(wait)
    }

    fn is_over(&self, wait: &Wait) -> bool {
        let transactions = &self.coordinators.transactions;
        match wait {
            // A new leader may have truncated the log meanwhile.
            Wait::Replay(end) => self.replayed >= self.quorum.known_end_offset().min(*end),
            Wait::Acls => self.has_current_metadata(),
            Wait::Topics(topics) => topics.iter().all(|topic| {
                let is_created =
                    self.image.topic_id(topic).is_some() && !self.creating.contains(topic);
                is_created || self.deferred.refused_topics.contains(topic)
            }),
            Wait::Group(group) => {
                self.coordinators.groups.serves(group) != Err(ErrorCode::CoordinatorLoadInProgress)
            }
            Wait::Producer(id) => !transactions.is_ending(id) && !transactions.is_getting_ready(id),
            Wait::Markers(id) => !transactions.is_ending(id),
        }
    }

    fn needs_newest_metadata(&self, request: &Request) -> bool {
        match request {
            Request::Metadata(_)
            | Request::DescribeAcls(_)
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

    /// True if the producer takes this broker for the leader of a partition, and the broker does
    /// not.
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
        let mut topics = request
            .topics
            .iter()
            .filter(|topic| topic.topic_id != TopicId::METADATA.0);
        topics.any(|topic| {
            topic.partitions.iter().any(|wanted| {
                let state = self.named_partition(&topic.topic, topic.topic_id, wanted.partition);
                state.is_none_or(|state| state.leader_epoch.0 < wanted.current_leader_epoch)
            })
        })
    }

    /// A request names a topic by its id, or in older versions by its name.
    fn named_partition(
        &self,
        name: &messages::TopicName,
        id: Uuid,
        index: i32,
    ) -> Option<&PartitionState> {
        let id = match id.is_nil() {
            true => self.image.topic_id(&TopicName::from(name.as_str()))?,
            false => TopicId(id),
        };
        self.image.partition(id, PartitionIndex(index))
    }
}

/// The group of a request that a client may send as its first one to a coordinator. Of several
/// groups, the first. Commits are left out: one that has waited could undo a later one.
fn group_of(request: &Request) -> Option<&str> {
    let group = match request {
        Request::JoinGroup(request) => &request.group_id,
        Request::ConsumerGroupHeartbeat(request) => &request.group_id,
        Request::ShareGroupHeartbeat(request) => &request.group_id,
        Request::OffsetFetch(request) => request
            .groups
            .first()
            .map_or(&request.group_id, |group| &group.group_id),
        Request::DescribeGroups(request) => request.groups.first()?,
        _ => return None,
    };
    Some(group.as_str())
}

/// True if the controller's reply to a CreateTopics says that the topic is there.
fn exists_after(reply: &Reply, topic: &TopicName) -> bool {
    let Reply::Response(Response::CreateTopics(response)) = reply else {
        return false;
    };
    let result = response
        .topics
        .iter()
        .find(|result| result.name.as_str() == topic.as_str());
    result.is_some_and(|result| {
        [0, ErrorCode::TopicAlreadyExists.code()].contains(&result.error_code)
    })
}
