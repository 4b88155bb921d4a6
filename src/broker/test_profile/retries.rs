//! Spares clients the errors that only mean "try again", after which they back off for 100 ms to a second. If the broker can see
//! that the cause will soon be gone, it defers the request until then.

use tabmq_base::config::{InternalTopic, OFFSETS_TOPIC, TRANSACTIONS_TOPIC};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::TopicName;
use tabmq_coordinator::partition_for;
use tabmq_protocol::any::AnyRequest::Frozen;
use tabmq_protocol::messages::CreateTopicsResponse;
use tabmq_protocol::{ErrorCode, Request};

use crate::{Asked, Broker};

/// After this time a deferred request is served anyway, and gets its error.
const DEFERRAL_MAX: Duration = Duration::from_secs(3);

/// The requests that wait, oldest first.
#[derive(Clone, Default)]
pub(super) struct Deferrals(Vec<Deferral>);

#[derive(Clone)]
struct Deferral {
    asked: Asked,
    request: Request,
    /// The topics whose creation it waits for. Without any, it waits for its coordinator.
    topics: Vec<TopicName>,
    deadline: Instant,
}

impl Deferrals {
    /// Ends the wait for topics that could not be created.
    pub(super) fn note_creation(&mut self, now: Instant, response: &CreateTopicsResponse) {
        let exists = [0, ErrorCode::TopicAlreadyExists.code()];
        for failed in response.topics.iter().filter(|topic| !exists.contains(&topic.error_code)) {
            for deferral in &mut self.0 {
                if deferral.topics.iter().any(|topic| topic.as_str() == failed.name.as_str()) {
                    deferral.deadline = now;
                }
            }
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.0.iter().map(|deferral| deferral.deadline).min()
    }
}

/// A group or a transactional id, with the topic of its coordinator.
struct CoordinatorKey<'a> {
    topic: &'static InternalTopic,
    key: &'a str,
}

/// The key of the requests with which a client begins its work at a coordinator.
fn coordinator_key(request: &Request) -> Option<CoordinatorKey<'_>> {
    let group = |key| Some(CoordinatorKey { topic: OFFSETS_TOPIC, key });
    let transaction = |key| Some(CoordinatorKey { topic: TRANSACTIONS_TOPIC, key });
    match request {
        Request::JoinGroup(it) => group(it.group_id.as_str()),
        Request::ConsumerGroupHeartbeat(it) => group(it.group_id.as_str()),
        Request::ShareGroupHeartbeat(it) => group(it.group_id.as_str()),
        Request::OffsetCommit(it) => group(it.group_id.as_str()),
        Request::OffsetFetch(it) => group(it.groups.first().map_or(&it.group_id, |it| &it.group_id).as_str()),
        Request::InitProducerId(it) => transaction(it.transactional_id.as_ref()?.as_str()),
        Request::AddPartitionsToTxn(it) => transaction(it.v3_and_below_transactional_id.as_str()),
        Request::AddOffsetsToTxn(it) => transaction(it.transactional_id.as_str()),
        _ => None,
    }
}

/// True for the requests that `Broker::serve_or_defer` takes.
pub(super) fn may_be_retried(request: &Request) -> bool {
    matches!(request, Request::Metadata(_) | Request::FindCoordinator(_))
        || coordinator_key(request).is_some()
}

impl Broker {
    pub(super) fn serve_or_defer(&mut self, asked: Asked, request: Request) {
        let mut topics = Vec::new();
        if coordinator_key(&request).is_none() {
            // Serving it starts the creation of the missing topics.
            self.serve_here(asked.clone(), Frozen(request.clone()));
            topics = self.awaited_topics(&request);
            if topics.is_empty() {
                return;
            }
            self.drop_reply(asked.token);
        } else if !self.awaits_coordinator(&request) {
            return self.serve_now(asked, request);
        }

        let deadline = asked.now + DEFERRAL_MAX;
        if let Some(profile) = &mut self.test_profile {
            profile.deferrals.0.push(Deferral { asked, request, topics, deadline });
        }
    }

    /// Serves the deferred requests whose wait is over. Returns true if there were any.
    pub(super) fn resume_deferred(&mut self, now: Instant) -> bool {
        let Some(profile) = &mut self.test_profile else { return false };
        let deferrals = std::mem::take(&mut profile.deferrals.0);
        let (waiting, due): (Vec<_>, Vec<_>) = deferrals.into_iter().partition(|deferral| {
            let lacks_topic = deferral.topics.iter().any(|topic| self.image.topic_id(topic).is_none());
            now < deferral.deadline && (lacks_topic || self.awaits_coordinator(&deferral.request))
        });
        if let Some(profile) = &mut self.test_profile {
            profile.deferrals.0 = waiting;
        }

        let has_resumed = !due.is_empty();
        for Deferral { asked, mut request, .. } in due {
            // No client may create a topic in the middle of a `reset`.
            if let Request::Metadata(metadata) = &mut request {
                metadata.allow_auto_topic_creation &= !self.connections.holds_clients();
            }
            self.serve_now(Asked { now, ..asked }, request);
        }
        has_resumed
    }

    /// The topics that this request needs, and that this broker is creating.
    fn awaited_topics(&mut self, request: &Request) -> Vec<TopicName> {
        let names: Vec<&str> = match request {
            _ if self.creating.is_empty() => Vec::new(),
            Request::Metadata(it) => {
                let topics = it.topics.iter().flatten();
                topics.filter_map(|topic| Some(topic.name.as_ref()?.as_str())).collect()
            }
            Request::FindCoordinator(it) => {
                self.coordinators.topic_of(it.key_type).map(|topic| topic.name).into_iter().collect()
            }
            _ => Vec::new(),
        };
        names.into_iter().map(TopicName::from).filter(|name| self.creating.contains(name)).collect()
    }

    /// True if this broker is about to become the request's coordinator, or is still ending the producer's last transaction.
    fn awaits_coordinator(&self, request: &Request) -> bool {
        let Some(CoordinatorKey { topic, key }) = coordinator_key(request) else { return false };
        // Another broker may have named this one as the coordinator before this one has heard of the topic.
        let Some((_, known)) = self.image.topic_named(&TopicName::from(topic.name)) else { return true };

        let partition = partition_for(key, known.partitions.len());
        let leader = known.partitions.get(&partition).and_then(|state| state.leader);
        if leader != Some(self.config.node_id) || !self.is_running() {
            return false;
        }

        if topic.name == OFFSETS_TOPIC.name {
            return self.coordinators.groups.check_serves(partition).is_err();
        }
        let transactions = &self.coordinators.transactions;
        transactions.check_serves(partition).is_err() || transactions.is_ending(key)
    }

    fn serve_now(&mut self, asked: Asked, request: Request) {
        match request {
            Request::JoinGroup(join) => self.serve_join(asked, join),
            other => self.serve_here(asked, Frozen(other)),
        }
    }
}
