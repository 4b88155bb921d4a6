//! The producer that a copier writes as: its id and epoch, its sequence numbers, and the end of its transactions.

use crate::protocol::messages::{self, EndTxnRequest, InitProducerIdRequest, TransactionalId};
use crate::protocol::{ErrorCode, Request, Response, StrBytes};
use crate::sorted::SortedMap;
use crate::time::{Duration, Instant};
use crate::types::{ProducerEpoch, ProducerId, TopicName};

use super::super::NetError;
use super::super::coordinator::{Coordinator, KeyType, Turn};
use super::super::net::{Lane, Net, RETRY, Tag};

/// Of InitProducerId and of EndTxn.
const VERSION_MAX: i16 = 5;
/// Kafka's default of `transaction.max.timeout.ms`. A transaction may span a whole partition.
const TRANSACTION_TIMEOUT_MS: i32 = 900_000;
/// The pause while the coordinator writes a marker.
const MARKER_PAUSE: Duration = Duration::from_millis(5);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// Without a producer id.
    New,
    Ready,
    /// The coordinator answers EndTxn before it writes the marker. It answers the same request a second time only after
    /// that, and then the next batch gets the offset after the marker.
    Ending {
        commit: bool,
        is_decided: bool,
    },
}

/// See the file's head.
#[derive(Debug)]
pub(super) struct Identity {
    pub transactional_id: Option<TransactionalId>,
    /// The next sequence number of each partition.
    pub sequences: SortedMap<(TopicName, i32), i32>,
    coordinator: Option<Coordinator>,
    request_timeout: Duration,
    /// Halved until the coordinator allows it.
    transaction_timeout_ms: i32,
    phase: Phase,
    id: i64,
    epoch: i16,
    asked: Option<Tag>,
    ask_at: Instant,
}

impl Identity {
    pub fn new(transactional_id: Option<String>, request_timeout: Duration) -> Self {
        let coordinator = |id| Coordinator::new(KeyType::Transaction, id, request_timeout);
        Self {
            coordinator: transactional_id.clone().map(coordinator),
            transactional_id: transactional_id.map(|id| TransactionalId(StrBytes::from_string(id))),
            sequences: SortedMap::new(),
            request_timeout,
            transaction_timeout_ms: TRANSACTION_TIMEOUT_MS,
            phase: Phase::New,
            id: -1,
            epoch: -1,
            asked: None,
            ask_at: Instant::default(),
        }
    }

    /// The id and epoch for the next batch; `None` while `act` has work left.
    pub fn producer(&self) -> Option<(ProducerId, ProducerEpoch)> {
        (self.phase == Phase::Ready).then_some((ProducerId(self.id), ProducerEpoch(self.epoch)))
    }

    /// Begins to end the open transaction, if there is one.
    pub fn end(&mut self, commit: bool) {
        if self.coordinator.is_some() && !self.sequences.is_empty() {
            self.sequences.clear();
            self.phase = Phase::Ending { commit, is_decided: false };
        }
    }

    /// Sends the request that is due.
    pub fn act(&mut self, now: Instant, net: &mut Net) {
        if self.asked.is_some() || self.ask_at > now {
            return;
        }
        let body: Request = match self.phase {
            Phase::Ready => return,
            Phase::New => InitProducerIdRequest::default()
                .with_transactional_id(self.transactional_id.clone())
                .with_transaction_timeout_ms(self.transaction_timeout_ms)
                .with_producer_id(messages::ProducerId(self.id))
                .with_producer_epoch(self.epoch)
                .into(),
            Phase::Ending { commit, .. } => EndTxnRequest::default()
                .with_transactional_id(self.transactional_id.clone().unwrap_or_default())
                .with_producer_id(messages::ProducerId(self.id))
                .with_producer_epoch(self.epoch)
                .with_committed(commit)
                .into(),
        };
        self.asked = match &mut self.coordinator {
            None => Some(net.send_to_any(now, body, VERSION_MAX, self.request_timeout)),
            Some(coordinator) => {
                coordinator.find(now, net);
                Turn { now, net, coordinator }.ask(Lane::Meta, body, VERSION_MAX, self.request_timeout)
            }
        };
    }

    /// Takes a response that no read or append waits for. Returns an error that another attempt would get, too.
    pub fn on_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Option<ErrorCode> {
        if self.asked.take_if(|asked| *asked == tag).is_none() {
            self.coordinator.as_mut()?.on_response(now, net, tag, result);
            return None;
        }
        let (code, id, epoch) = match &result {
            Ok(Response::InitProducerId(body)) => (body.error_code, body.producer_id.0, body.producer_epoch),
            Ok(Response::EndTxn(body)) => (body.error_code, body.producer_id.0, body.producer_epoch),
            _ => (ErrorCode::NetworkException.code(), -1, -1),
        };
        match (ErrorCode::try_from_code(code), &mut self.phase) {
            (None, Phase::Ending { is_decided: is_decided @ false, .. }) => *is_decided = true,
            (None, _) => (self.phase, self.id, self.epoch) = (Phase::Ready, id, epoch),
            (Some(ErrorCode::ConcurrentTransactions), _) => self.ask_at = now + MARKER_PAUSE,
            (Some(ErrorCode::InvalidTransactionTimeout), _) if self.transaction_timeout_ms > 1 => {
                self.transaction_timeout_ms /= 2
            }
            (Some(error), _) if error.is_retriable() => {
                self.ask_at = now + RETRY;
                self.coordinator.as_mut()?.lost(now);
            }
            (error, _) => return error,
        }
        None
    }

    /// When `act` has something to do, while there is no `producer`.
    pub fn next_deadline(&self) -> Option<Instant> {
        match &self.coordinator {
            _ if self.asked.is_some() => None,
            Some(coordinator) if !coordinator.is_known() => coordinator.next_deadline(),
            _ => Some(self.ask_at),
        }
    }
}
