//! The producer id and epoch, with which brokers recognize duplicates (KIP-98), and how a producer gets new ones.

use tabmq_base::coded;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{ProducerEpoch, ProducerId};
use tabmq_protocol::messages::InitProducerIdRequest;
use tabmq_protocol::{ApiKey, ErrorCode, Response};

use super::super::net::Pace;
use super::super::transactional::failure_of;
use super::super::{ClientError, FailureKind, NetError};
use super::{Place, Producer};

/// Brokers deny a producer id in the name of the cluster, although a permission on any topic is enough (KIP-679).
const NEEDS_WRITE: &str =
    "An idempotent producer needs Write on a topic, or IdempotentWrite on the cluster before Kafka 2.8.";

impl Producer {
    pub(super) fn needs_identity(&self) -> bool {
        // A transactional producer gets its id from the transaction coordinator.
        self.options.idempotent
            && self.transactions.is_none()
            && (self.reset || self.identity.is_none())
            && self.queues.values().flat_map(|queue| &queue.batches).any(|batch| batch.acks == -1)
    }

    /// Requests a new producer id, once no batch of the old one is in flight or possibly in a log.
    pub(super) fn renew_identity(&mut self, now: Instant) {
        if !self.needs_identity() || self.init.is_some() || self.init_at > now || !self.requests.is_empty() {
            return;
        }
        let mut batches = self.queues.values().flat_map(|queue| &queue.batches);
        if self.identity.is_some() && batches.any(|batch| batch.unknown && !batch.refused) {
            return;
        }
        self.identity = None;
        let body = InitProducerIdRequest::default()
            .with_transactional_id(None)
            .with_transaction_timeout_ms(i32::MAX)
            .with_producer_id(tabmq_protocol::messages::ProducerId(-1))
            .with_producer_epoch(-1);
        // All sends wait for the producer id, and any other broker can give one.
        let timeout = self.options.client.request_timeout.min(Duration::from_secs(5));
        self.init = Some(self.net.send_to_any(now, body.into(), 4, timeout));
    }

    pub(super) fn on_identity(&mut self, now: Instant, result: Result<Response, NetError>) {
        self.init = None;
        match result {
            Ok(Response::InitProducerId(body)) if body.error_code == 0 => {
                self.identity = Some((ProducerId(body.producer_id.0), ProducerEpoch(body.producer_epoch)));
                self.reset = false;
                self.idle.clear();
                let places: Vec<Place> = self.queues.keys().cloned().collect();
                for place in places {
                    self.restart_sequence(&place);
                }
            }
            result => {
                self.init_at = self.init_backoff.retry_at(now, Pace::REQUEST, self.net.salt());
                let failure = failure_of(&self.net, ApiKey::InitProducerId, &result);
                if let Some(mut error) = failure.filter(|error| !error.retriable()) {
                    if error.code() == Some(ErrorCode::ClusterAuthorizationFailed) {
                        error.message = NEEDS_WRITE.to_owned();
                    }
                    self.fail_unsent(self.queues.keys().cloned().collect(), &error);
                }
            }
        }
    }

    /// Starts sequence numbers at 0 for a new producer id. A batch that may already be in a log must not be sent under it.
    fn restart_sequence(&mut self, place: &Place) {
        let Some(queue) = self.queues.get_mut(place) else { return };
        queue.next_sequence = 0;
        let (unknown, known) = queue.batches.drain(..).partition::<Vec<_>, _>(|batch| batch.unknown);
        queue.batches = known.into();
        for batch in &mut queue.batches {
            batch.producer = None;
            batch.refused = false;
        }
        for batch in unknown {
            let message =
                coded!("beganAnew", "The outcome is not known, and the producer had to begin anew.");
            self.batch_failed(place, batch, ClientError::of(FailureKind::Timeout, message));
        }
    }
}
