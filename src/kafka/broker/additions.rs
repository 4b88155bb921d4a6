//! AddPartitionsToTxn at the transaction coordinator. A producer begins its next transaction while
//! the markers of the last one are written, and no partition can be added until then. A leader's
//! request waits for that here, so the leader need not poll.

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::TopicPartition;
use tabmq_coordinator::TransactionCoordinator;
use tabmq_effects::{Call, Turn};
use tabmq_protocol::Serve;
use tabmq_protocol::messages::AddPartitionsToTxnRequest;

use super::{Broker, RequestContext};

/// The longest wait. It is short, because the responses for other producers queue behind this one.
const WAIT_MAX: Duration = Duration::from_millis(50);

/// The requests that wait, oldest first.
#[derive(Debug, Clone, Default)]
pub(super) struct WaitingAdditions(Vec<(RequestContext, AddPartitionsToTxnRequest)>);

impl WaitingAdditions {
    /// When `Broker::add_waiting_partitions` must be called next.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.0.first().map(|(context, _)| context.now + WAIT_MAX)
    }
}

/// True for a leader's request to add partitions to a transaction that is still ending. The
/// versions that clients use have no `transactions`, and never wait.
fn must_wait(coordinator: &TransactionCoordinator, request: &AddPartitionsToTxnRequest) -> bool {
    matches!(&request.transactions[..], [txn] if !txn.verify_only && coordinator.is_ending(&txn.transactional_id))
}

impl Broker {
    /// Serves the requests whose wait is over. True if there were any.
    pub(super) fn add_waiting_partitions(&mut self, now: Instant) -> bool {
        let waiting = std::mem::take(&mut self.additions.0);
        let count = waiting.len();
        for (context, request) in waiting {
            self.add_partitions(now, context, request);
        }
        self.additions.0.len() < count
    }

    fn add_partitions(
        &mut self,
        now: Instant,
        context: RequestContext,
        request: AddPartitionsToTxnRequest,
    ) {
        if now < context.now + WAIT_MAX && must_wait(&self.coordinators.transactions, &request) {
            return self.additions.0.push((context, request));
        }
        let exists = |tp: &TopicPartition| {
            let topic = self.image.topic_named(&tp.topic);
            topic.is_some_and(|(_, topic)| topic.partitions.contains_key(&tp.partition))
        };
        let call = Call {
            turn: Turn {
                now,
                fx: &mut self.fx,
            },
            token: context.token,
            version: context.version,
        };
        self.coordinators
            .transactions
            .add_partitions(request, call, &exists);
    }
}

impl Serve<AddPartitionsToTxnRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: AddPartitionsToTxnRequest, context: RequestContext) {
        self.add_partitions(context.now, context, request);
    }
}
