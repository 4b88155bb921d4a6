//! Lets the items of a request fail alone, for the authorizer and for injected faults. An item is
//! taken out of the request (`requests`), the broker serves the rest as usual, and the item returns
//! in the response with its error (`responses`).

mod requests;
mod responses;
mod share_fetch;
mod target;

use tabmq_effects::Reply;
use tabmq_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use tabmq_protocol::messages::{FetchRequest, FetchResponse};
use tabmq_protocol::{ErrorCode, Request, Response};

pub(crate) use requests::{only_group, targets};
pub(crate) use share_fetch::{name_all, named_partitions};
pub(crate) use target::{Failure, Target, Topic};

/// An item's error and its message, or `None` to keep the item.
pub(crate) type Verdict = Option<(ErrorCode, Option<&'static str>)>;

/// Takes the items that `judge` gives an error out of a request. `judge` may change how the
/// response names an item, and where it puts it.
pub(crate) fn take_out(
    body: &mut Request,
    judge: &mut dyn FnMut(&mut Target) -> Verdict,
) -> Vec<Failure> {
    let acknowledged = share_fetch::acknowledged(body);
    let mut failures = Vec::new();
    let mut keep = |mut target: Target| {
        let Some((error, message)) = judge(&mut target) else {
            return true;
        };
        failures.push(Failure {
            has_acknowledgements: target.log().is_some_and(|log| acknowledged.contains(&log)),
            target,
            error,
            message,
        });
        false
    };
    requests::retain_batched(body, &mut keep);
    requests::retain_partitions(body, &mut keep);

    if let Request::ShareFetch(fetch) = body
        && !failures.is_empty()
    {
        if fetch.topics.is_empty() {
            fetch.max_wait_ms = 0;
        }
        // The partitions stay in the session.
        name_all(
            fetch,
            failures.iter().filter_map(|it| it.target.log()).collect(),
        );
    }
    failures
}

/// Adds the items that were taken out of a request to its reply.
pub(crate) fn put_back(reply: &mut Reply, failures: &[Failure]) {
    let Some(first) = failures.first() else {
        return;
    };
    match reply {
        Reply::Response(response) => {
            if let Response::ShareFetch(fetch) = response {
                share_fetch::omit_failed(fetch, failures);
            }
            failures.iter().for_each(|it| responses::add(response, it));
        }
        // As in Kafka, a producer with acks=0 learns of an error by losing its connection.
        Reply::None => *reply = Reply::Close(first.error),
        Reply::Close(_) => {}
    }
}

/// The reply for a request whose items all fail with `error`.
pub(crate) fn refusal(body: &Request, version: i16, error: ErrorCode, message: &str) -> Reply {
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
