//! The requests about transactions and producers.

use tabmq_protocol::Request;
use tabmq_protocol::messages::write_txn_markers_request::{
    WritableTxnMarker, WritableTxnMarkerTopic,
};
use tabmq_protocol::messages::{
    self, DescribeProducersRequest, DescribeTransactionsRequest, InitProducerIdRequest,
    ListTransactionsRequest, WriteTxnMarkersRequest, describe_producers_request,
};

use super::{PATIENCE_MS, text};
use crate::admin::calls::{HangingTransaction, TransactionFilter};
use crate::wire_topic;

pub(super) fn list(filter: &TransactionFilter) -> Request {
    let producers = filter
        .producer_ids
        .iter()
        .map(|id| messages::ProducerId(*id));
    ListTransactionsRequest::default()
        .with_state_filters(filter.states.iter().map(|state| text(state)).collect())
        .with_producer_id_filters(producers.collect())
        .with_duration_filter(filter.duration.unwrap_or(-1))
        .with_transactional_id_pattern(filter.pattern.as_deref().map(text))
        .into()
}

pub(super) fn describe(id: &str) -> Request {
    DescribeTransactionsRequest::default()
        .with_transactional_ids(vec![text(id).into()])
        .into()
}

pub(super) fn describe_producers(topic: &str, led: &[i32]) -> Request {
    let topic = describe_producers_request::TopicRequest::default()
        .with_name(wire_topic(topic))
        .with_partition_indexes(led.to_vec());
    DescribeProducersRequest::default()
        .with_topics(vec![topic])
        .into()
}

pub(super) fn abort(txn: &HangingTransaction) -> Request {
    let topic = WritableTxnMarkerTopic::default()
        .with_name(wire_topic(&txn.topic))
        .with_partition_indexes(vec![txn.partition]);
    let marker = WritableTxnMarker::default()
        .with_producer_id(messages::ProducerId(txn.producer_id))
        .with_producer_epoch(txn.producer_epoch)
        .with_coordinator_epoch(txn.coordinator_epoch)
        .with_transaction_result(false)
        .with_topics(vec![topic]);
    WriteTxnMarkersRequest::default()
        .with_markers(vec![marker])
        .into()
}

/// As in Kafka, a new producer with the same id aborts the transaction of the last one.
pub(super) fn force_terminate(id: &str) -> Request {
    InitProducerIdRequest::default()
        .with_transactional_id(Some(text(id).into()))
        .with_transaction_timeout_ms(PATIENCE_MS)
        .with_producer_epoch(-1)
        .into()
}
