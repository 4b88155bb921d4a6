//! InitProducerId 0-5 for idempotent producers. The ids come from blocks that the controller
//! allocates (KIP-730). The transaction coordinator takes its producer ids from the same blocks.

use std::collections::VecDeque;
use std::ops::Range;

use tabmq_base::config::BrokerConfig;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerEpoch, BrokerId, ProducerId};
use tabmq_effects::{Lane, PeerRequester, PeerResult, ReplyToken, RequestId, Turn};
use tabmq_protocol::messages::{self, AllocateProducerIdsRequest, InitProducerIdResponse};
use tabmq_protocol::{ErrorCode, Response};

const RETRY: Duration = Duration::from_millis(50);

/// The block in use, and the requests that wait for the next one.
#[derive(Debug, Clone, Default)]
pub(crate) struct ProducerIds {
    block: Range<i64>,
    waiting: VecDeque<(ReplyToken, Instant)>,
    /// True if the transaction coordinator waits for an id.
    coordinator_waits: bool,
    in_flight: Option<RequestId>,
    retry_at: Option<Instant>,
}

impl ProducerIds {
    /// Responds with an id of the block. If none is left, the request waits for the next block.
    pub(crate) fn init(&mut self, turn: Turn<'_>, config: &BrokerConfig, token: ReplyToken) {
        match self.block.next() {
            Some(id) => turn.fx.reply(token, granted(id)),
            None => {
                self.waiting
                    .push_back((token, turn.now + config.request_timeout()));
                self.retry_at.get_or_insert(turn.now);
            }
        }
    }

    /// An id of the block. `None` if no id is left: another block is on its way, so try again
    /// later.
    pub(crate) fn next(&mut self, now: Instant) -> Option<ProducerId> {
        let id = self.block.next();
        self.coordinator_waits = id.is_none();
        if self.coordinator_waits {
            self.retry_at.get_or_insert(now);
        }
        id.map(ProducerId)
    }

    /// Requests a block from the controller if one is needed. Requests past their deadline get an
    /// error.
    pub(crate) fn tick(
        &mut self,
        turn: &mut Turn<'_>,
        config: &BrokerConfig,
        controller: Option<BrokerId>,
        epoch: Option<BrokerEpoch>,
    ) {
        while let Some((token, _)) = self
            .waiting
            .pop_front_if(|(_, deadline)| *deadline <= turn.now)
        {
            // Every client tries again after this error. Kafka sends it, too, while it waits for a
            // block.
            turn.fx
                .reply(token, refusal(ErrorCode::CoordinatorLoadInProgress));
        }

        if !self.is_needed()
            || self.in_flight.is_some()
            || self.retry_at.is_none_or(|at| at > turn.now)
        {
            return;
        }
        let (Some(controller), Some(epoch)) = (controller, epoch) else {
            self.retry_at = Some(turn.now + RETRY);
            return;
        };

        self.retry_at = None;
        let body = AllocateProducerIdsRequest::default()
            .with_broker_id(messages::BrokerId(config.node_id.0))
            .with_broker_epoch(epoch.0);
        // This timeout is shorter than the clients', so that a lost request can be repeated. A
        // block that is never used does no harm.
        let timeout = config
            .request_timeout()
            .min(config.broker_session_timeout());
        self.in_flight = Some(turn.fx.request(
            PeerRequester::ProducerIds,
            controller,
            Lane::Control,
            body.into(),
            timeout,
        ));
    }

    fn is_needed(&self) -> bool {
        self.coordinator_waits || !self.waiting.is_empty()
    }

    /// The time at which `tick` must be called next.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        let retry = self
            .retry_at
            .filter(|_| self.in_flight.is_none() && self.is_needed());
        earliest(retry, self.waiting.front().map(|(_, deadline)| *deadline))
    }

    /// Handles the controller's response.
    pub(crate) fn on_response(&mut self, turn: &mut Turn<'_>, id: RequestId, result: &PeerResult) {
        if self.in_flight != Some(id) {
            return;
        }
        self.in_flight = None;
        match result {
            Ok(Response::AllocateProducerIds(response)) if response.error_code == 0 => {
                let start = response.producer_id_start.0;
                self.block = start..start + i64::from(response.producer_id_len);
                while !self.block.is_empty() {
                    let Some((token, _)) = self.waiting.pop_front() else {
                        break;
                    };
                    if let Some(id) = self.block.next() {
                        turn.fx.reply(token, granted(id));
                    }
                }
                self.retry_at = (!self.waiting.is_empty()).then_some(turn.now);
            }
            _ => self.retry_at = Some(turn.now + RETRY),
        }
    }
}

fn granted(id: i64) -> InitProducerIdResponse {
    InitProducerIdResponse::default()
        .with_producer_id(messages::ProducerId(id))
        .with_producer_epoch(0)
}

fn refusal(error: ErrorCode) -> InitProducerIdResponse {
    InitProducerIdResponse::default()
        .with_error_code(error.code())
        .with_producer_id(messages::ProducerId(-1))
        .with_producer_epoch(-1)
}
