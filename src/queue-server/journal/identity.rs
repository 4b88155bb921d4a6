//! Gets the server's producer id and epoch. All servers of a cluster share one transactional id, so each gets a higher epoch
//! than its predecessor (KIP-98). They write no transactions.

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, ProducerEpoch, ProducerId};
use tabmq_client::net::{Lane, Net, Tag};
use tabmq_protocol::messages::{self, FindCoordinatorRequest, InitProducerIdRequest};
use tabmq_protocol::{ErrorCode, Response, StrBytes};

use super::end::End;
use super::records::Producer;
use crate::partition::{Failure, REQUEST_TIMEOUT};
use crate::retry::{Answer, Retry};

const TRANSACTIONAL_ID: &str = "tabmq-queues";
/// FindCoordinator's `key_type` for a transactional id.
const TRANSACTION: i8 = 1;
/// A cluster that has to create its topic of transactions refuses for less than this.
const REFUSAL_USUAL: Duration = Duration::from_secs(5);

/// See the file's head.
#[derive(Debug, Clone, Default)]
pub struct Identity {
    coordinator: Option<BrokerId>,
    /// The last error of a broker, and when the first one came.
    refusal: Option<(ErrorCode, Instant)>,
    /// The request to the coordinator, or for it.
    pub retry: Retry,
}

impl Identity {
    /// Asks for a new epoch. With `current`, the coordinator refuses if another server has got one since (KIP-360).
    pub fn request(&mut self, now: Instant, net: &mut Net, current: Option<Producer>) {
        if !self.retry.is_free(now) {
            return;
        }
        let key = StrBytes::from_static_str(TRANSACTIONAL_ID);
        let Some(coordinator) = self.coordinator else {
            let body = FindCoordinatorRequest::default().with_key(key).with_key_type(TRANSACTION);
            return self.retry.sent(Some(net.send_to_any(now, body.into(), 3, REQUEST_TIMEOUT)));
        };
        let (id, epoch) = current.map_or((-1, -1), |(id, epoch)| (id.0, epoch.0));
        let body = InitProducerIdRequest::default()
            .with_transactional_id(Some(messages::TransactionalId(key)))
            .with_transaction_timeout_ms(1000)
            .with_producer_id(messages::ProducerId(id))
            .with_producer_epoch(epoch);
        self.retry.sent(Some(net.send(now, coordinator, Lane::Meta, body.into(), 4, REQUEST_TIMEOUT)));
    }

    /// Takes a response. Returns the new producer once there is one.
    pub fn answered(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: Answer,
    ) -> Result<Option<Producer>, End> {
        if !self.retry.ends(tag) {
            return Ok(None);
        }
        match self.read(net, answer) {
            Ok(producer) => Ok(producer),
            Err(Failure::Code(ErrorCode::ProducerFenced | ErrorCode::InvalidProducerEpoch)) => {
                Err(End::Fenced)
            }
            Err(failure) => {
                if let Failure::Code(error) = failure {
                    self.refusal.get_or_insert((error, now)).0 = error;
                }
                self.coordinator = None;
                self.retry.failed(now, net);
                End::unless_retriable(&failure, "get a producer id for").map(|()| None)
            }
        }
    }

    /// The error with which brokers have refused for unusually long.
    pub fn refusal(&self, now: Instant) -> Option<ErrorCode> {
        self.refusal.filter(|(_, since)| now.since(*since) >= REFUSAL_USUAL).map(|(error, _)| error)
    }

    fn read(&mut self, net: &mut Net, answer: Answer) -> Result<Option<Producer>, Failure> {
        match answer? {
            Response::FindCoordinator(body) => {
                Failure::check(body.error_code)?;
                let id = BrokerId(body.node_id.0);
                net.learn_broker(id, body.host.to_string(), body.port as u16);
                self.coordinator = Some(id);
                Ok(None)
            }
            Response::InitProducerId(body) => {
                Failure::check(body.error_code)?;
                Ok(Some((ProducerId(body.producer_id.0), ProducerEpoch(body.producer_epoch))))
            }
            _ => Err(Failure::incomplete()),
        }
    }
}
