//! Makes a ShareFetch name all partitions of its session. It comes with only those that are new in
//! the session, or that have acknowledgements. Unlike a fetch session, a share session can't be ended
//! to learn the others, because the acknowledgements would be lost.

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{LogId, PartitionIndex, TopicId};
use tabmq_protocol::Request;
use tabmq_protocol::messages::share_fetch_request::{FetchPartition, FetchTopic};
use tabmq_protocol::messages::{ShareFetchRequest, ShareFetchResponse};

use super::target::Failure;

/// Makes the request name these partitions too. Naming a partition that is in the session changes
/// nothing.
pub(crate) fn name_all(fetch: &mut ShareFetchRequest, logs: Vec<LogId>) {
    let named = named_partitions(fetch);
    for log in logs.into_iter().filter(|log| !named.contains(log)) {
        let partition = FetchPartition::default().with_partition_index(log.partition.0);
        match fetch
            .topics
            .last_mut()
            .filter(|topic| topic.topic_id == log.topic_id.0)
        {
            Some(topic) => topic.partitions.push(partition),
            None => fetch.topics.push(
                FetchTopic::default()
                    .with_topic_id(log.topic_id.0)
                    .with_partitions(vec![partition]),
            ),
        }
    }
}

pub(crate) fn named_partitions(fetch: &ShareFetchRequest) -> SortedSet<LogId> {
    partitions(fetch).map(|(log, _)| log).collect()
}

/// Removes the failed partitions from a response. The session still has them, so the broker may have
/// reported other errors for them.
pub(super) fn omit_failed(response: &mut ShareFetchResponse, failures: &[Failure]) {
    let failed: SortedSet<LogId> = failures.iter().filter_map(|it| it.target.log()).collect();
    response.responses.retain_mut(|topic| {
        let topic_id = TopicId(topic.topic_id);
        topic.partitions.retain(|it| {
            let partition = PartitionIndex(it.partition_index);
            !failed.contains(&LogId {
                topic_id,
                partition,
            })
        });
        !topic.partitions.is_empty()
    });
}

/// The partitions for which a ShareFetch has acknowledgements.
pub(super) fn acknowledged(request: &Request) -> SortedSet<LogId> {
    let Request::ShareFetch(fetch) = request else {
        return SortedSet::new();
    };
    partitions(fetch)
        .filter(|(_, it)| !it.acknowledgement_batches.is_empty())
        .map(|(log, _)| log)
        .collect()
}

fn partitions(fetch: &ShareFetchRequest) -> impl Iterator<Item = (LogId, &FetchPartition)> {
    fetch.topics.iter().flat_map(|topic| {
        let topic_id = TopicId(topic.topic_id);
        let log = move |it: &FetchPartition| LogId {
            topic_id,
            partition: PartitionIndex(it.partition_index),
        };
        topic.partitions.iter().map(move |it| (log(it), it))
    })
}
