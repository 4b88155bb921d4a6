//! Runs the active controller inside its broker. Each of the controller's decisions is appended to
//! the metadata log as one batch. The request that caused it is answered when the quorum has
//! committed that batch.

use std::collections::VecDeque;

use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, LeaderEpoch, Offset};
use tabmq_controller::{Controller, ControllerRequestContext, Decision};
use tabmq_effects::{Reply, ReplyToken, Turn};
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_protocol::{ControllerRequest, ErrorCode, Response};

use super::log_queries::LogQuery;
use super::propagation::{Propagation, wait_for_propagation};
use super::{Broker, RequestContext};

const NOT_CONTROLLER: &str = "This broker is not the active controller.";

/// The controller, and the responses that wait until its records are committed.
#[derive(Clone)]
pub(crate) struct ControlPlane {
    pub(super) controller: Controller,
    /// The leader epoch in which this broker is the active controller.
    active: Option<LeaderEpoch>,
    /// In order of their end offsets.
    uncommitted: VecDeque<UncommittedDecision>,
    /// The last registration or heartbeat of each broker, while this broker leads the quorum but is
    /// not active yet.
    early: SortedMap<BrokerId, EarlyRequest>,
    pub(super) log_queries: SortedMap<BrokerId, LogQuery>,
    pub(super) propagation: Propagation,
}

/// A request that arrived before the controller became active.
#[derive(Clone)]
struct EarlyRequest {
    context: RequestContext,
    request: ControllerRequest,
}

/// A decision that is appended, but not committed.
#[derive(Clone)]
struct UncommittedDecision {
    /// Committed when the high watermark reaches this offset.
    end: Offset,
    reply: Option<PendingReply>,
    events: Vec<ClusterEvent>,
}

/// The response to the request that caused a decision. It is sent when the decision is committed.
#[derive(Clone)]
struct PendingReply {
    token: ReplyToken,
    response: Response,
    /// The response if this broker loses the leadership first.
    refusal: Response,
}

impl ControlPlane {
    pub(super) fn new(controller: Controller) -> Self {
        Self {
            controller,
            active: None,
            uncommitted: VecDeque::new(),
            early: SortedMap::new(),
            log_queries: SortedMap::new(),
            propagation: Propagation::default(),
        }
    }

    pub(super) fn is_active(&self) -> bool {
        self.active.is_some()
    }

    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.active.and_then(|_| self.controller.next_deadline())
    }
}

impl Broker {
    /// Activates the controller when this broker becomes the quorum's leader, and deactivates it
    /// when the leadership ends.
    pub(super) fn follow_quorum(&mut self, now: Instant) {
        let leading = self
            .quorum
            .leadership_established()
            .then(|| self.quorum.epoch());
        if self.control.active.is_some() && self.control.active != leading {
            self.control.active = None;
            self.control.controller.deactivate();
            for decision in std::mem::take(&mut self.control.uncommitted) {
                if let Some(pending) = decision.reply {
                    self.fx
                        .replies
                        .push_back((pending.token, Reply::Response(pending.refusal)));
                }
            }
        }

        // Before this controller decides anything, its image must hold every decision of earlier
        // controllers.
        if let Some(epoch) = leading
            && self.control.active.is_none()
            && self.replayed == self.quorum.high_watermark()
            && self.replayed == self.quorum.log_end_offset()
        {
            self.control.active = Some(epoch);
            self.fx.event(ClusterEvent::ControllerActive { epoch });
            self.control.controller.activate(now, self.image.clone());
        }
    }

    /// Serves a request for the active controller. Brokers learn of a new leader before its
    /// controller is active, and would back off if it refused them. So their registrations and
    /// heartbeats wait here.
    pub(super) fn serve_when_active(
        &mut self,
        context: RequestContext,
        request: ControllerRequest,
    ) {
        let sender = match &request {
            ControllerRequest::BrokerRegistration(request) => Some(BrokerId(request.broker_id.0)),
            ControllerRequest::BrokerHeartbeat(request) => Some(BrokerId(request.broker_id.0)),
            _ => None,
        };
        let is_early = self.quorum.is_leader() && !self.control.is_active();
        let Some(sender) = sender.filter(|_| is_early) else {
            return self.serve_controller(context, request);
        };

        let now = context.now;
        if let Some(replaced) = self
            .control
            .early
            .insert(sender, EarlyRequest { context, request })
        {
            // The older request may come from an incarnation that has ended. An inactive controller
            // refuses it.
            self.decide(
                RequestContext {
                    now,
                    ..replaced.context
                },
                replaced.request,
            );
        }
    }

    /// Serves the requests that came before the controller was active, or refuses them if the
    /// leadership has ended.
    pub(super) fn serve_early_requests(&mut self, now: Instant) {
        if self.quorum.is_leader() && !self.control.is_active() {
            return;
        }
        for (_, EarlyRequest { context, request }) in std::mem::take(&mut self.control.early) {
            self.serve_controller(RequestContext { now, ..context }, request);
        }
    }

    /// Makes the decisions that are due: fences brokers that sent no heartbeat, and moves
    /// leadership back to preferred replicas.
    pub(super) fn tick_controller(&mut self, now: Instant) {
        while self.control.next_deadline().is_some_and(|at| at <= now) {
            let decision = self.control.controller.tick(now);
            self.commit(now, None, decision);
        }
    }

    /// Lets the controller decide on a request, or refuses it if the controller is not active.
    pub(super) fn decide(&mut self, context: RequestContext, request: ControllerRequest) {
        let RequestContext {
            now,
            token,
            version,
            client,
        } = context;
        let refusal = request.refuse(version, ErrorCode::NotController, NOT_CONTROLLER);
        if !self.control.is_active() {
            return self.fx.replies.push_back((token, Reply::Response(refusal)));
        }

        let client_id = client.map(|client| client.client_id);
        let context = ControllerRequestContext {
            now,
            log_end: self.quorum.log_end_offset(),
            version,
            client_id,
            user: self.user_of(token),
        };
        if let ControllerRequest::BrokerHeartbeat(heartbeat) = &request {
            let broker = BrokerId(heartbeat.broker_id.0);
            let offset = Offset(heartbeat.current_metadata_offset);
            self.control.propagation.replayed.insert(broker, offset);
        }

        let wait = wait_for_propagation(&request);
        let decision = request.serve_by(&mut self.control.controller, context);
        let token = match wait {
            Some(wait) => self.after_propagation(token, &decision.records, wait),
            None => token,
        };
        self.commit(now, Some((token, refusal)), decision);
    }

    /// Appends a decision's records. Its response and its events wait until the records are
    /// committed. A decision without records may be based on earlier decisions, so it waits for
    /// their records.
    pub(super) fn commit(
        &mut self,
        now: Instant,
        reply: Option<(ReplyToken, Response)>,
        decision: Decision,
    ) {
        let Decision {
            records,
            response,
            events,
        } = decision;
        let reply = reply
            .zip(response)
            .map(|((token, refusal), response)| PendingReply {
                token,
                response,
                refusal,
            });

        let end = if records.is_empty() {
            self.quorum.log_end_offset()
        } else {
            let mut batch = BatchBuilder::new(BatchOptions::default());
            for record in &records {
                batch.push(
                    self.fx.skew().date(now).as_timestamp(),
                    None,
                    Some(&record.encode()),
                    &[],
                );
            }
            match self.quorum.append(
                &mut Turn {
                    now,
                    fx: &mut self.fx,
                },
                &batch.build(),
            ) {
                Ok(end) => end,
                // The quorum lost its leadership in this turn. `follow_quorum` deactivates the
                // controller.
                Err(_) => {
                    if let Some(pending) = reply {
                        self.fx
                            .replies
                            .push_back((pending.token, Reply::Response(pending.refusal)));
                    }
                    return;
                }
            }
        };
        self.control
            .uncommitted
            .push_back(UncommittedDecision { end, reply, events });
        self.release_committed();
    }

    /// Answers the requests whose records the quorum has committed.
    pub(super) fn release_committed(&mut self) {
        let high_watermark = self.quorum.high_watermark();
        while let Some(decision) = self
            .control
            .uncommitted
            .pop_front_if(|decision| decision.end <= high_watermark)
        {
            if let Some(pending) = decision.reply {
                self.fx
                    .replies
                    .push_back((pending.token, Reply::Response(pending.response)));
            }
            decision
                .events
                .iter()
                .for_each(|event| self.metrics.decided(event));
            self.fx.events.extend(decision.events);
        }
    }
}
