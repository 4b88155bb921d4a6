//! DescribeTransactions 0, ListTransactions 0-2 (KIP-664; from version 1 by duration, KIP-994; from
//! version 2 by a regular expression for the transactional id, KIP-1152).

use tabmq_base::sorted::SortedSet;
use tabmq_effects::Call;
use tabmq_protocol::messages::describe_transactions_response::{TopicData, TransactionState};
use tabmq_protocol::messages::{
    self, DescribeTransactionsRequest, DescribeTransactionsResponse, ListTransactionsRequest,
    ListTransactionsResponse, TransactionalId, list_transactions_response,
};
use tabmq_protocol::{ErrorCode, Serve, StrBytes};

use super::super::pattern::Matcher;
use super::TransactionCoordinator;
use super::state::{Status, Transaction};

impl Serve<DescribeTransactionsRequest, Call<'_>, ()> for TransactionCoordinator {
    fn serve(&mut self, request: DescribeTransactionsRequest, call: Call<'_>) {
        let states = request.transactional_ids.into_iter().map(|id| {
            let state = TransactionState::default().with_transactional_id(id.clone());
            match self.committed(&id) {
                Ok(txn) => described(state, &txn),
                Err(error) => state.with_error_code(error.code()),
            }
        });
        let states = states.collect();
        call.reply(DescribeTransactionsResponse::default().with_transaction_states(states));
    }
}

impl TransactionCoordinator {
    /// The committed state of a transactional id.
    fn committed(&mut self, id: &TransactionalId) -> Result<Transaction, ErrorCode> {
        if id.is_empty() {
            return Err(ErrorCode::InvalidRequest);
        }
        let partition = self.partition_of(id)?;
        let found = self.read(partition, |shard, _| {
            shard.transactions.get(id.as_str()).cloned()
        });
        found.flatten().ok_or(ErrorCode::TransactionalIdNotFound)
    }
}

fn described(state: TransactionState, txn: &Transaction) -> TransactionState {
    let mut topics: Vec<TopicData> = Vec::new();
    for tp in txn.partitions.iter() {
        match topics
            .last_mut()
            .filter(|topic| topic.topic.as_str() == tp.topic.as_str())
        {
            Some(topic) => topic.partitions.push(tp.partition.0),
            None => topics.push(
                TopicData::default()
                    .with_topic(messages::TopicName(StrBytes::from_string(
                        tp.topic.to_string(),
                    )))
                    .with_partitions(vec![tp.partition.0]),
            ),
        }
    }
    state
        .with_transaction_state(StrBytes::from_static_str(txn.status.name()))
        .with_transaction_timeout_ms(txn.timeout_ms)
        .with_transaction_start_time_ms(txn.started_at.unwrap_or(-1))
        .with_producer_id(messages::ProducerId(txn.producer_id.0))
        .with_producer_epoch(txn.epoch.0)
        .with_topics(topics)
}

impl Serve<ListTransactionsRequest, Call<'_>, ()> for TransactionCoordinator {
    fn serve(&mut self, request: ListTransactionsRequest, call: Call<'_>) {
        let response = ListTransactionsResponse::default();
        let partitions = self.led();
        if partitions
            .iter()
            .any(|partition| !self.is_active(*partition))
        {
            return call
                .reply(response.with_error_code(ErrorCode::CoordinatorLoadInProgress.code()));
        }

        let (known, unknown): (Vec<_>, Vec<_>) = request
            .state_filters
            .into_iter()
            .partition(|name| Status::named(name).is_some());
        let now = call.turn.date().as_timestamp();
        let pattern = request
            .transactional_id_pattern
            .filter(|pattern| !pattern.is_empty());
        let producers: SortedSet<i64> = request.producer_id_filters.iter().map(|id| id.0).collect();
        let statuses: SortedSet<&str> = known.iter().map(StrBytes::as_str).collect();
        let wanted = |txn: &Transaction| {
            let has_state =
                known.is_empty() && unknown.is_empty() || statuses.contains(txn.status.name());
            let has_producer = producers.is_empty() || producers.contains(&txn.producer_id.0);
            // As in Kafka, an id that never had a transaction counts as having begun one in 1970.
            let began = txn.started_at.unwrap_or(-1);
            let is_long_enough =
                request.duration_filter < 0 || now.saturating_sub(began) > request.duration_filter;
            has_state && has_producer && is_long_enough
        };

        let mut states = Vec::new();
        for partition in partitions {
            self.read(partition, |shard, _| {
                let listed = shard.transactions.iter().filter(|(_, txn)| wanted(txn));
                states.extend(listed.map(|(id, txn)| {
                    list_transactions_response::TransactionState::default()
                        .with_transactional_id(StrBytes::from_string(id.clone()).into())
                        .with_producer_id(messages::ProducerId(txn.producer_id.0))
                        .with_transaction_state(StrBytes::from_static_str(txn.status.name()))
                }));
            });
        }

        if let Some(pattern) = pattern {
            let matching = Matcher::new(&pattern)
                .and_then(|matcher| matcher.filter(states, |state| &state.transactional_id));
            let Ok(matching) = matching else {
                return call
                    .reply(response.with_error_code(ErrorCode::InvalidRegularExpression.code()));
            };
            states = matching;
        }
        call.reply(
            response
                .with_unknown_state_filters(unknown)
                .with_transaction_states(states),
        );
    }
}
