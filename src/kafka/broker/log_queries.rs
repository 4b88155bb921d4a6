//! Sends the requests with which the controller asks a broker for its log end offsets
//! (`controller::recovery`).

use tabmq_base::time::Instant;
use tabmq_base::types::BrokerId;
use tabmq_effects::{Lane, PeerRequester, PeerResult, RequestId};
use tabmq_protocol::{ControllerRequest, Response};

use super::{Broker, RequestContext};

/// A request for a broker's log end offsets, while it is in flight.
#[derive(Clone)]
pub(super) struct LogQuery {
    id: RequestId,
    /// The heartbeat of a fenced broker waits for the answer, so that its partitions have leaders
    /// once it is unfenced.
    heartbeat: Option<(RequestContext, ControllerRequest)>,
}

impl Broker {
    /// Serves a request for the active controller. A heartbeat may first make the controller ask
    /// its sender for its log end offsets.
    pub(super) fn serve_controller(&mut self, context: RequestContext, request: ControllerRequest) {
        let ControllerRequest::BrokerHeartbeat(heartbeat) = &request else {
            return self.decide(context, request);
        };
        let broker = BrokerId(heartbeat.broker_id.0);
        if !self.control.log_queries.contains_key(&broker)
            && let Some((question, timeout)) = self.control.controller.log_query(heartbeat)
        {
            let id = self.fx.request(
                PeerRequester::Lifecycle,
                broker,
                Lane::Quorum,
                question.into(),
                timeout,
            );
            let query = self.control.log_queries.entry(broker).or_insert(LogQuery {
                id,
                heartbeat: None,
            });
            if !self.control.controller.image().is_active(broker) {
                query.heartbeat = Some((context, request));
                return;
            }
        }
        self.decide(context, request);
    }

    pub(super) fn is_log_query(&self, to: BrokerId, id: RequestId) -> bool {
        self.control
            .log_queries
            .get(&to)
            .is_some_and(|query| query.id == id)
    }

    pub(super) fn log_query_ended(&mut self, now: Instant, from: BrokerId, result: &PeerResult) {
        self.follow_quorum(now);
        if let Ok(Response::OffsetForLeaderEpoch(response)) = result
            && self.control.is_active()
        {
            let decision = self.control.controller.logs_reported(now, from, response);
            self.commit(now, None, decision);
        }
        if let Some((context, request)) = self
            .control
            .log_queries
            .remove(&from)
            .and_then(|query| query.heartbeat)
        {
            self.decide(RequestContext { now, ..context }, request);
        }
    }
}
