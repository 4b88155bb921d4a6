//! Gets the server's producer id and epoch. All servers of a cluster share one transactional id, so
//! each gets a higher epoch than its predecessor (KIP-98). They write no transactions.
//!
//! The coordinator stores the transaction timeout with the epoch, so the timeout tells a standby
//! whether the server with that epoch is in the group. A record in the journal could not: it would
//! be trimmed.

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, ProducerEpoch, ProducerId};
use tabmq_client::NetError;
use tabmq_client::net::{Lane, Net, Tag};
use tabmq_protocol::messages::{
    self, DescribeTransactionsRequest, EndTxnRequest, FindCoordinatorRequest, InitProducerIdRequest,
};
use tabmq_protocol::{ApiKey, ErrorCode, Request, Response, StrBytes};

use super::fatal::FatalError;
use super::records::Producer;
use crate::JOURNAL_TOPIC;
use crate::partition::{Failure, REQUEST_TIMEOUT};
use crate::retry::{RequestResult, Retry};

const TRANSACTIONAL_ID: &str = "tabmq-queues";
/// FindCoordinator's `key_type` for a transactional id.
const TRANSACTION: i8 = 1;
/// A cluster that has to create its topic of transactions refuses for less than this.
const REFUSAL_USUAL: Duration = Duration::from_secs(5);
/// The transaction timeout of a server outside the failover group. Servers of releases without
/// standbys use it too.
const OUTSIDER_TIMEOUT_MS: i32 = 1000;
const MEMBER_TIMEOUT_MS: i32 = 999;

/// The coordinator's response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reply {
    /// To `request`.
    Epoch(Producer),
    /// To `probe`.
    Allowed,
    /// To `describe`: true if the last server is not in the group. `None` if the coordinator does
    /// not know: no server has started within `transactional.id.expiration.ms`, or the brokers lack
    /// the API.
    IsOutsider(Option<bool>),
}

/// The state machine that gets a producer id and an epoch from the transaction coordinator.
#[derive(Debug, Clone, Default)]
pub(crate) struct Identity {
    /// True if this server is a member of the group.
    pub is_in_group: bool,
    coordinator: Option<BrokerId>,
    /// The last error of a broker, and when the first one came.
    refusal: Option<(ErrorCode, Instant)>,
    /// Retries the request that finds the coordinator, or the request to the coordinator.
    pub retry: Retry,
}

impl Identity {
    /// Asks for a new epoch. With `current`, the coordinator refuses if another server has got one
    /// since (KIP-360).
    pub(crate) fn request(&mut self, now: Instant, net: &mut Net, current: Option<Producer>) {
        let (id, epoch) = current.map_or((-1, -1), |Producer { id, epoch }| (id.0, epoch.0));
        let body = InitProducerIdRequest::default()
            .with_transactional_id(Some(transactional_id()))
            .with_transaction_timeout_ms(if self.is_in_group {
                MEMBER_TIMEOUT_MS
            } else {
                OUTSIDER_TIMEOUT_MS
            })
            .with_producer_id(messages::ProducerId(id))
            .with_producer_epoch(epoch);
        self.send(now, net, body.into());
    }

    /// Asks whether `request` would be allowed, without an effect: it aborts the transaction of a
    /// producer that does not exist, which needs the same permission.
    pub(crate) fn probe(&mut self, now: Instant, net: &mut Net) {
        let body = EndTxnRequest::default().with_transactional_id(transactional_id());
        self.send(
            now,
            net,
            body.with_producer_id(messages::ProducerId(i64::MAX)).into(),
        );
    }

    /// Asks about the server with the last epoch.
    pub(crate) fn describe(&mut self, now: Instant, net: &mut Net) {
        self.send(
            now,
            net,
            DescribeTransactionsRequest {
                transactional_ids: vec![transactional_id()],
            }
            .into(),
        );
    }

    fn send(&mut self, now: Instant, net: &mut Net, body: Request) {
        if !self.retry.is_free(now) {
            return;
        }
        let Some(coordinator) = self.coordinator else {
            let body = FindCoordinatorRequest::default()
                .with_key(transactional_id().0)
                .with_key_type(TRANSACTION);
            return self
                .retry
                .sent(Some(net.send_to_any(now, body.into(), 3, REQUEST_TIMEOUT)));
        };
        self.retry.sent(Some(net.send(
            now,
            coordinator,
            Lane::Meta,
            body,
            4,
            REQUEST_TIMEOUT,
        )));
    }

    /// Takes a response. Returns the coordinator's reply once there is one.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
    ) -> Result<Option<Reply>, FatalError> {
        if !self.retry.ends(tag) {
            return Ok(None);
        }
        match self.read(net, answer) {
            Ok(reply) => Ok(reply),
            Err(Failure::Code(ErrorCode::ProducerFenced | ErrorCode::InvalidProducerEpoch)) => {
                Err(FatalError::Fenced)
            }
            Err(failure @ Failure::Code(ErrorCode::TransactionalIdAuthorizationFailed)) => {
                Err(FatalError::Failed(format!(
                    "Can't get a producer id for the topic {JOURNAL_TOPIC}: {failure}. The user needs the permission Write on the transactional id {TRANSACTIONAL_ID}."
                )))
            }
            Err(failure) => {
                if let Failure::Code(error) = failure {
                    self.refusal.get_or_insert((error, now)).0 = error;
                }
                self.coordinator = None;
                self.retry.failed(now, net);
                FatalError::unless_retriable(&failure, "get a producer id for").map(|()| None)
            }
        }
    }

    /// Why there is no reply, if brokers have refused for unusually long.
    pub(crate) fn pending_reason(&self, now: Instant) -> Option<String> {
        let (error, _) = self
            .refusal
            .filter(|(_, since)| now.since(*since) >= REFUSAL_USUAL)?;
        Some(format!(
            "the journal's cluster gives no transactional id: {}. Its topic __transaction_state needs as many \
             running brokers as transaction.state.log.replication.factor and transaction.state.log.min.isr say",
            Failure::Code(error)
        ))
    }

    fn read(&mut self, net: &mut Net, answer: RequestResult) -> Result<Option<Reply>, Failure> {
        let response = match answer {
            Err(NetError::Unsupported(ApiKey::EndTxn)) => return Ok(Some(Reply::Allowed)),
            Err(NetError::Unsupported(ApiKey::DescribeTransactions)) => {
                return Ok(Some(Reply::IsOutsider(None)));
            }
            answer => answer?,
        };
        match response {
            Response::FindCoordinator(body) => {
                Failure::check(body.error_code)?;
                let id = BrokerId(body.node_id.0);
                net.learn_broker(id, body.host.to_string(), body.port as u16);
                self.coordinator = Some(id);
                Ok(None)
            }
            Response::InitProducerId(body) => {
                Failure::check(body.error_code)?;
                Ok(Some(Reply::Epoch(Producer {
                    id: ProducerId(body.producer_id.0),
                    epoch: ProducerEpoch(body.producer_epoch),
                })))
            }
            Response::EndTxn(body) => match Failure::check(body.error_code) {
                Err(failure @ Failure::Code(ErrorCode::TransactionalIdAuthorizationFailed)) => {
                    Err(failure)
                }
                Err(failure) if failure.is_retriable() => Err(failure),
                _ => Ok(Some(Reply::Allowed)),
            },
            Response::DescribeTransactions(body) => {
                let state = body
                    .transaction_states
                    .first()
                    .ok_or_else(Failure::incomplete)?;
                match Failure::check(state.error_code) {
                    Ok(()) => Ok(Some(Reply::IsOutsider(Some(
                        state.transaction_timeout_ms == OUTSIDER_TIMEOUT_MS,
                    )))),
                    Err(failure) if failure.is_retriable() => Err(failure),
                    Err(_) => Ok(Some(Reply::IsOutsider(None))),
                }
            }
            _ => Err(Failure::incomplete()),
        }
    }
}

fn transactional_id() -> messages::TransactionalId {
    messages::TransactionalId(StrBytes::from_static_str(TRANSACTIONAL_ID))
}
