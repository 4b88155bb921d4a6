//! Injected faults: a test makes clients' requests fail, get a late response, or lose their
//! response.
//!
//! The host keeps the faults, because all brokers count down the same ones. An error for one
//! partition, or for one group of a batched request, takes that part out of the request
//! (`requests`). The broker serves the rest as usual, and the part returns in the response with its
//! error (`responses`).

mod causes;
mod requests;
mod responses;
mod rule;
mod share_fetch;
mod target;

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{LogId, TopicId, TopicName, Uuid};
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use tabmq_protocol::messages::{FetchRequest, FetchResponse};
use tabmq_protocol::{ApiKey, ErrorCode, Request, Response, StrBytes};

pub use requests::FaultFilters;
pub use rule::{Fault, FaultHit, FaultRule, FaultRules};

use super::{Broker, RequestContext};
pub(super) use responses::MESSAGE;
use target::{Failure, Target, Topic};

/// The faults of one request.
#[derive(Debug, Clone, Default)]
struct InjectedFaults {
    /// The parts that were taken out of it, in its order.
    failures: Vec<Failure>,
    /// The fault that applies to the rest of the request.
    rest: Option<Fault>,
}

/// The source of a broker's faults, and the requests that they currently affect.
#[derive(Debug, Clone, Default)]
pub(super) struct Faults {
    source: Option<FaultRules>,
    /// The requests that have no reply yet.
    served: SortedMap<ReplyToken, InjectedFaults>,
    delayed: Vec<DelayedReply>,
}

/// A reply that a fault holds back.
#[derive(Debug, Clone)]
struct DelayedReply {
    due_at: Instant,
    token: ReplyToken,
    reply: Reply,
}

impl Faults {
    /// Takes the oldest fault for a request that names no topic and no group.
    pub(crate) fn take(&self, key: ApiKey, client_id: &str) -> Option<Fault> {
        let host = self.source?;
        let hits = |rule: &&FaultRule| {
            !rule.has_filter() && (host.claim)(rule, &FaultHit::new(client_id, None))
        };
        host.pending_for(key, client_id)
            .iter()
            .find(hits)
            .map(|rule| rule.fault)
    }

    /// Applies a request's faults to its reply. `None` while it is delayed.
    pub(crate) fn pass(
        &mut self,
        now: Instant,
        token: ReplyToken,
        mut reply: Reply,
    ) -> Option<Reply> {
        let Some(InjectedFaults { failures, rest }) = self.served.remove(&token) else {
            return Some(reply);
        };
        match (&mut reply, failures.first()) {
            (Reply::Response(response), _) => {
                failures.iter().for_each(|it| responses::add(response, it))
            }
            // As in Kafka, a producer with acks=0 learns of an error by losing its connection.
            (Reply::None, Some(failure)) => reply = Reply::Close(failure.error),
            _ => {}
        }
        match rest {
            Some(Fault::Delay(delay)) => {
                self.delayed.push(DelayedReply {
                    due_at: now + delay,
                    token,
                    reply,
                });
                None
            }
            Some(Fault::LostResponse) => Some(Reply::Close(ErrorCode::NetworkException)),
            Some(Fault::Error(_)) | None => Some(reply),
        }
    }

    /// True if a fault has hit a request that has no reply yet.
    pub(crate) fn has_hit(&self, token: ReplyToken) -> bool {
        self.served.contains_key(&token)
    }

    /// The partitions of a request that have got an error.
    pub(crate) fn failed_partitions(&self, token: ReplyToken) -> Vec<LogId> {
        let failures = self
            .served
            .get(&token)
            .into_iter()
            .flat_map(|injected| &injected.failures);
        failures
            .filter_map(|failure| failure.target.log())
            .collect()
    }

    /// A delayed reply whose time has come.
    pub(crate) fn pop_due(&mut self, now: Instant) -> Option<(ReplyToken, Reply)> {
        let index = self.delayed.iter().position(|it| it.due_at <= now)?;
        let DelayedReply { token, reply, .. } = self.delayed.swap_remove(index);
        Some((token, reply))
    }

    /// Lets the delayed replies leave now. The replies to fetches lose their records, which a reset
    /// has deleted.
    pub(crate) fn end_delays(&mut self, now: Instant) {
        for DelayedReply { due_at, reply, .. } in &mut self.delayed {
            *due_at = now;
            if let Reply::Response(Response::Fetch(fetch)) = reply {
                let partitions = fetch
                    .responses
                    .iter_mut()
                    .flat_map(|topic| &mut topic.partitions);
                partitions.for_each(|partition| partition.records = Some(Bytes::new()));
            }
        }
    }

    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.delayed.iter().map(|it| it.due_at).min()
    }
}

impl Broker {
    /// Makes the broker ask `rules` about each request of a client.
    pub fn set_fault_rules(&mut self, rules: FaultRules) {
        self.faults.source = Some(rules);
    }

    /// The reply for a request that is not to be carried out. Otherwise `body` loses the parts that
    /// have got an error.
    pub(super) fn fault_for(
        &mut self,
        context: &RequestContext,
        body: &mut Request,
    ) -> Option<Reply> {
        let host = self.faults.source?;
        let client_id = &context.client.as_ref()?.client_id;
        let rules = host.pending_for(body.key(), client_id);
        if rules.is_empty() {
            return None;
        }
        if let Some(reply) = end_fetch_session(body) {
            return Some(reply);
        }

        // These are read first, because `apply` takes parts out of the request.
        let identities = causes::identities_of(body);
        let injected = self.apply(host, &rules, client_id, body);

        self.make_true(context.now, &injected, &identities);
        let refusal = match injected.rest {
            Some(Fault::Error(error)) => Some(refusal(body, context.version, error, MESSAGE)),
            _ => None,
        };
        if injected.rest.is_some() || !injected.failures.is_empty() {
            self.faults.served.insert(context.token, injected);
        }
        refusal
    }

    /// Gives each part of a request the oldest fault that matches it.
    fn apply(
        &self,
        host: FaultRules,
        rules: &[FaultRule],
        client_id: &str,
        body: &mut Request,
    ) -> InjectedFaults {
        if let Request::ShareFetch(fetch) = body {
            share_fetch::name_all(fetch, self.shares.session_partitions(fetch));
        }

        let mut unaffected = self.targets_of(body);
        let mut partial_errors = Vec::new();
        let mut rest = None;
        for rule in rules {
            let matched = unaffected.iter().find(|target| rule.matches(target));
            if (matched.is_none() && rule.has_filter())
                || !(host.claim)(rule, &FaultHit::new(client_id, matched))
            {
                continue;
            }
            unaffected.retain(|target| !rule.covers(target));
            match rule.fault {
                Fault::Error(error) if rule.partition.is_some() || !unaffected.is_empty() => {
                    partial_errors.push((rule, error))
                }
                fault => {
                    rest = Some(fault);
                    break;
                }
            }
            if unaffected.is_empty() {
                break;
            }
        }

        InjectedFaults {
            failures: self.take_out(body, &partial_errors),
            rest,
        }
    }

    /// Takes the groups and partitions that `errors` cover out of a request.
    fn take_out(&self, body: &mut Request, errors: &[(&FaultRule, ErrorCode)]) -> Vec<Failure> {
        let mut failures = Vec::new();
        if errors.is_empty() {
            return failures;
        }

        let acknowledged = share_fetch::acknowledged(body);
        let mut keep = |target: Target| {
            let target = self.resolved(target);
            let is_for =
                |rule: &FaultRule| rule.partition == target.partition && rule.covers(&target);
            let Some(&(_, error)) = errors.iter().find(|(rule, _)| is_for(rule)) else {
                return true;
            };
            let has_acknowledgements = target.log().is_some_and(|log| acknowledged.contains(&log));
            failures.push(Failure {
                target,
                error,
                has_acknowledgements,
            });
            false
        };
        requests::retain_groups(body, &mut keep);
        requests::retain_partitions(body, &mut |target| {
            target.partition.is_none() || keep(target)
        });

        // As in Kafka, a fetch does not wait if a partition has an error.
        match body {
            // A session would lack the partitions that were taken out, and the client would never
            // get their records.
            Request::Fetch(fetch) => (fetch.session_epoch, fetch.max_wait_ms) = (-1, 0),
            Request::ShareFetch(fetch) => {
                share_fetch::name_all(
                    fetch,
                    failures.iter().filter_map(|it| it.target.log()).collect(),
                );
                fetch.max_wait_ms = 0;
            }
            _ => {}
        }
        failures
    }

    fn targets_of(&self, body: &mut Request) -> Vec<Target> {
        requests::targets(body)
            .into_iter()
            .map(|target| self.resolved(target))
            .collect()
    }

    /// A request names a topic either by its name or by its id. This adds the other, if the topic
    /// exists.
    fn resolved(&self, mut target: Target) -> Target {
        if let Some(Topic { name, id }) = &mut target.topic {
            if !name.is_empty() {
                *id = self
                    .image
                    .topic_id(&TopicName::from(name.as_str()))
                    .map_or(*id, |found| found.0);
            } else if let Some(topic) = self.image.topic(TopicId(*id)) {
                *name = StrBytes::from_string(topic.name.to_string());
            }
        }
        target
    }
}

/// A fetch within a session does not name its topics. After this error the client names them all.
fn end_fetch_session(body: &Request) -> Option<Reply> {
    let ended = FetchResponse::default().with_error_code(ErrorCode::FetchSessionIdNotFound.code());
    matches!(body, Request::Fetch(fetch) if fetch.session_epoch > 0)
        .then(|| Reply::Response(ended.into()))
}

/// The name and the id of each topic in a request. It usually has only one of the two.
pub(super) fn topics_in(body: &mut Request) -> Vec<(StrBytes, Uuid)> {
    requests::targets(body)
        .into_iter()
        .filter_map(|it| it.topic)
        .map(|it| (it.name, it.id))
        .collect()
}

pub(super) fn refusal(body: &Request, version: i16, error: ErrorCode, message: &str) -> Reply {
    match body {
        Request::Produce(produce) if produce.acks == 0 => Reply::Close(error),
        Request::Fetch(fetch) => Reply::Response(refused_fetch(fetch, error).into()),
        _ => Reply::Response(body.refuse(version, error, message)),
    }
}

/// Puts the error into each partition, because clients would read a top-level error as one of the
/// fetch session.
fn refused_fetch(fetch: &FetchRequest, error: ErrorCode) -> FetchResponse {
    let topics = fetch.topics.iter().map(|topic| {
        let failed = PartitionData::default()
            .with_error_code(error.code())
            .with_high_watermark(-1);
        let partitions = topic
            .partitions
            .iter()
            .map(|it| failed.clone().with_partition_index(it.partition));
        FetchableTopicResponse::default()
            .with_topic(topic.topic.clone())
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions.collect())
    });
    FetchResponse::default().with_responses(topics.collect())
}
