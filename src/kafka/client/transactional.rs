//! The requests for producer ids and transactions that the producer and the copier share.

use tabmq_base::types::TopicName;
use tabmq_protocol::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use tabmq_protocol::messages::{
    AddPartitionsToTxnRequest, EndTxnRequest, InitProducerIdRequest, ProducerId, TransactionalId,
};
use tabmq_protocol::{ApiKey, ErrorCode, Request, Response};

use super::net::{Net, TransactionProtocol};
use super::{ClientError, NetError, wire_topic};

/// The producer in whose name a request is sent. Its id and epoch are -1 until it has got them.
pub(crate) struct Writer {
    pub transactional_id: Option<TransactionalId>,
    pub producer_id: i64,
    pub epoch: i16,
}

impl Writer {
    /// Asks for a producer id, or for the next epoch (KIP-360).
    pub(crate) fn init(self, transaction_timeout_ms: i32) -> Request {
        InitProducerIdRequest::default()
            .with_transactional_id(self.transactional_id)
            .with_transaction_timeout_ms(transaction_timeout_ms)
            .with_producer_id(ProducerId(self.producer_id))
            .with_producer_epoch(self.epoch)
            .into()
    }

    /// Adds partitions to the transaction. `partitions` must be sorted by topic.
    pub(crate) fn add_partitions<'a>(
        self,
        partitions: impl Iterator<Item = (&'a TopicName, i32)>,
    ) -> Request {
        let mut topics: Vec<AddPartitionsToTxnTopic> = Vec::new();
        for (topic, partition) in partitions {
            match topics
                .last_mut()
                .filter(|last| last.name.as_str() == topic.as_str())
            {
                Some(last) => last.partitions.push(partition),
                None => topics.push(AddPartitionsToTxnTopic {
                    name: wire_topic(topic.as_str()),
                    partitions: vec![partition],
                }),
            }
        }
        AddPartitionsToTxnRequest::default()
            .with_v3_and_below_transactional_id(self.transactional_id.unwrap_or_default())
            .with_v3_and_below_producer_id(ProducerId(self.producer_id))
            .with_v3_and_below_producer_epoch(self.epoch)
            .with_v3_and_below_topics(topics)
            .into()
    }

    pub(crate) fn end(self, commit: bool) -> Request {
        EndTxnRequest::default()
            .with_transactional_id(self.transactional_id.unwrap_or_default())
            .with_producer_id(ProducerId(self.producer_id))
            .with_producer_epoch(self.epoch)
            .with_committed(commit)
            .into()
    }
}

/// The newest version to use of a request to a coordinator.
pub(crate) fn version_max(protocol: TransactionProtocol, api: ApiKey) -> i16 {
    match api {
        ApiKey::InitProducerId => 5,
        // Later versions are for brokers.
        ApiKey::AddPartitionsToTxn => 3,
        ApiKey::AddOffsetsToTxn => 4,
        _ => protocol.version_max(api),
    }
}

/// Like `error_of`, for the user: with the topic that was denied, or the version that is missing.
pub(crate) fn failure_of(
    net: &Net,
    api: ApiKey,
    result: &Result<Response, NetError>,
) -> Option<ClientError> {
    let error = error_of(result)?;
    let denied = ErrorCode::TopicAuthorizationFailed.code();
    let topic = match result {
        Err(NetError::Unsupported(_)) => {
            return Some(ClientError::protocol(
                error,
                Some(&net.why_unsupported(api)),
            ));
        }
        Ok(Response::AddPartitionsToTxn(body)) => body
            .results_by_topic_v3_and_below
            .iter()
            .find(|topic| {
                topic
                    .results_by_partition
                    .iter()
                    .any(|partition| partition.partition_error_code == denied)
            })
            .map(|topic| topic.name.as_str()),
        Ok(Response::TxnOffsetCommit(body)) => body
            .topics
            .iter()
            .find(|topic| {
                topic
                    .partitions
                    .iter()
                    .any(|partition| partition.error_code == denied)
            })
            .map(|topic| topic.name.as_str()),
        _ => None,
    };

    let failure = ClientError::protocol(error, None).to(api);
    Some(match topic {
        Some(topic) => failure.at(topic, None),
        None => failure,
    })
}

/// The error in the response to one of these requests. If there are several, a fatal one is
/// preferred.
pub(crate) fn error_of(result: &Result<Response, NetError>) -> Option<ErrorCode> {
    let codes = match result {
        Ok(Response::InitProducerId(body)) => vec![body.error_code],
        Ok(Response::AddOffsetsToTxn(body)) => vec![body.error_code],
        Ok(Response::EndTxn(body)) => vec![body.error_code],
        Ok(Response::AddPartitionsToTxn(body)) => {
            let partitions = body
                .results_by_topic_v3_and_below
                .iter()
                .flat_map(|one| &one.results_by_partition);
            partitions
                .map(|partition| partition.partition_error_code)
                .collect()
        }
        Ok(Response::TxnOffsetCommit(body)) => body
            .topics
            .iter()
            .flat_map(|topic| &topic.partitions)
            .map(|one| one.error_code)
            .collect(),
        Err(NetError::Unsupported(_)) => return Some(ErrorCode::UnsupportedVersion),
        _ => return Some(ErrorCode::NetworkException),
    };
    let errors = codes.into_iter().filter_map(ErrorCode::try_from_code);
    // OPERATION_NOT_ATTEMPTED only says that another partition has an error.
    errors.min_by_key(|error| {
        (
            *error == ErrorCode::OperationNotAttempted,
            error.is_retriable(),
        )
    })
}
