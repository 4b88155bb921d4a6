//! Injected faults: a test makes clients' requests fail, get a late response, or lose their
//! response.
//!
//! The host keeps the faults, because all brokers count down the same ones. An error for one
//! partition, or for one group of a batched request, takes that part out of the request
//! (`items`).

mod causes;
mod filters;
mod rule;

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{TopicId, TopicName};
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::messages::FetchResponse;
use tabmq_protocol::{ApiKey, ErrorCode, Request, Response, StrBytes};

pub use filters::FaultFilters;
pub use rule::{Fault, FaultHit, FaultRule, FaultRules};

use super::items::{self, Failure, Target, Topic};
use super::{Broker, RequestContext};

/// The message of an injected error, in the responses that have one.
pub(super) const MESSAGE: &str = "An injected fault.";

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
        items::put_back(&mut reply, &failures);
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

    /// The parts of a request that have got an error.
    pub(crate) fn failures(&self, token: ReplyToken) -> &[Failure] {
        self.served.get(&token).map_or(&[], |it| &it.failures)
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
            Some(Fault::Error(error)) => {
                Some(items::refusal(body, context.version, error, MESSAGE))
            }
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
            items::name_all(fetch, self.shares.session_partitions(fetch));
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
        if errors.is_empty() {
            return Vec::new();
        }

        let failures = items::take_out(body, &mut |target| {
            *target = self.resolved(std::mem::take(target));
            let is_whole_topic = target.topic.is_some() && target.partition.is_none();
            let is_for =
                |rule: &FaultRule| rule.partition == target.partition && rule.covers(target);
            let found = errors
                .iter()
                .find(|(rule, _)| !is_whole_topic && is_for(rule));
            found.map(|(_, error)| (*error, Some(MESSAGE)))
        });

        // As in Kafka, a fetch does not wait if a partition has an error.
        match body {
            // A session would lack the partitions that were taken out, and the client would never
            // get their records.
            Request::Fetch(fetch) => (fetch.session_epoch, fetch.max_wait_ms) = (-1, 0),
            Request::ShareFetch(fetch) => fetch.max_wait_ms = 0,
            _ => {}
        }
        failures
    }

    fn targets_of(&self, body: &mut Request) -> Vec<Target> {
        items::targets(body)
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
