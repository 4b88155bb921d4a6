//! Registration, heartbeats, fencing and controlled shutdown of brokers (KIP-631), and
//! UnregisterBroker 0 (KIP-543).

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerEpoch, BrokerId, Offset};
use tabmq_protocol::Serve;
use tabmq_protocol::messages::{
    BrokerHeartbeatRequest, BrokerHeartbeatResponse, BrokerRegistrationRequest,
    BrokerRegistrationResponse, UnregisterBrokerRequest, UnregisterBrokerResponse,
};
use tabmq_protocol::{ErrorCode, StrBytes};

use super::partitions::Departure;
use super::record::MetadataRecord;
use super::session::Session;
use super::{Controller, ControllerRequestContext, Decision};

impl Controller {
    /// Registers a new incarnation of a broker, fenced. An incarnation that is registered already
    /// keeps its epoch and its session. `log_end` is the offset of the registration's record, which
    /// becomes the broker epoch.
    pub(crate) fn register_broker(
        &mut self,
        now: Instant,
        request: &BrokerRegistrationRequest,
        log_end: Offset,
    ) -> Decision {
        let id = BrokerId(request.broker_id.0);
        let listener = request.listeners.first();
        let known = self.image.broker(id);
        // An incarnation that names the session's broker epoch is the same broker, not another with
        // the same id.
        let names_last_epoch =
            known.is_some_and(|broker| broker.epoch.0 == request.previous_broker_epoch);
        let id_is_in_use = !names_last_epoch
            && self
                .sessions
                .get(&id)
                .is_some_and(|session| session.has_heartbeat && session.ends_at > now);

        let error = if request.cluster_id.as_str() != self.config.cluster_id {
            Some(ErrorCode::InconsistentClusterId)
        } else if listener.is_none() {
            Some(ErrorCode::InvalidRegistration)
        } else if id_is_in_use
            && known.is_some_and(|broker| broker.incarnation != request.incarnation_id)
        {
            Some(ErrorCode::DuplicateBrokerRegistration)
        } else {
            None
        };
        let (Some(listener), None) = (listener, error) else {
            let code = tabmq_protocol::error::code_of(error);
            let response = BrokerRegistrationResponse::default()
                .with_error_code(code)
                .with_broker_epoch(-1);
            return Decision {
                response: Some(response.into()),
                ..Decision::default()
            };
        };

        let mut decision = Decision::default();
        if let Some(broker) = known.filter(|broker| broker.incarnation == request.incarnation_id) {
            // The broker repeats its registration because it did not get the response. It keeps its
            // leaderships.
            let epoch = broker.epoch.0;
            self.note_heartbeat(now, id);
            decision.response = Some(
                BrokerRegistrationResponse::default()
                    .with_broker_epoch(epoch)
                    .into(),
            );
            return decision;
        }

        // A broker that names its last epoch had a clean shutdown (KIP-966).
        let departure = match known.filter(|_| names_last_epoch) {
            Some(broker) if broker.fenced && broker.in_controlled_shutdown => Departure::Intact,
            Some(_) => Departure::Halted,
            None => Departure::Unclean,
        };
        let epoch = BrokerEpoch(log_end.0);
        let record = MetadataRecord::RegisterBroker {
            id,
            incarnation: request.incarnation_id,
            epoch,
            host: listener.host.to_string(),
            port: listener.port,
            rack: request.rack.as_ref().map(|rack| rack.to_string()),
            fenced: true,
        };
        self.decide(record, &mut decision);

        // The previous incarnation may have led with records that this one has lost. Other replicas
        // take over, in new leader epochs.
        if !mutated(Mutation::KeepLeadershipAcrossRestart) {
            self.leave_partitions(id, departure, &mut decision);
        }

        self.note_heartbeat(now, id);
        decision.response = Some(
            BrokerRegistrationResponse::default()
                .with_broker_epoch(epoch.0)
                .into(),
        );
        decision
    }

    /// Renews a broker's session, and unfences the broker or advances its controlled shutdown if it
    /// asks for that.
    pub(crate) fn heartbeat(&mut self, now: Instant, request: &BrokerHeartbeatRequest) -> Decision {
        let id = BrokerId(request.broker_id.0);
        if let Some(error) = self.broker_epoch_error(id, BrokerEpoch(request.broker_epoch)) {
            let response = BrokerHeartbeatResponse::default()
                .with_error_code(error.code())
                .with_is_fenced(true);
            return Decision {
                response: Some(response.into()),
                ..Decision::default()
            };
        }

        let is_first = self
            .sessions
            .get(&id)
            .is_none_or(|session| !session.has_heartbeat);
        self.note_heartbeat(now, id);
        let mut decision = Decision::default();
        // A recovery needs the broker's replicas, which it opens only after the record of its
        // registration.
        let caught_up = request.current_metadata_offset
            >= request.broker_epoch + i64::from(!self.recoveries.is_empty());
        let (fenced, stopping) = self.image.broker(id).map_or((true, false), |broker| {
            (broker.fenced, broker.in_controlled_shutdown)
        });

        if request.want_shut_down {
            if !stopping {
                self.change_registration(id, None, true, &mut decision);
                self.leave_partitions(id, Departure::Intact, &mut decision);
            }
        } else if fenced && !request.want_fence && caught_up {
            self.change_registration(id, Some(false), false, &mut decision);
            self.join_partitions(id, &mut decision);
        } else if !fenced && request.want_fence {
            self.fence(id, &mut decision);
        } else if is_first && self.image.is_active(id) {
            self.join_partitions(id, &mut decision);
        }
        self.recover_partitions(now, &mut decision);

        // Heartbeats are frequent, so only that of a broker that wants to stop searches all
        // partitions.
        let leads = || {
            self.image
                .partitions()
                .any(|(_, _, _, state)| state.leader == Some(id))
        };
        let should_shut_down = request.want_shut_down && !leads();
        if should_shut_down && !fenced {
            // The broker stops now and sends no more heartbeats, so it is fenced at once.
            self.fence(id, &mut decision);
        }

        let fenced = self.image.broker(id).is_none_or(|broker| broker.fenced);
        let response = BrokerHeartbeatResponse::default()
            .with_is_caught_up(caught_up)
            .with_is_fenced(fenced)
            .with_should_shut_down(should_shut_down);
        decision.response = Some(response.into());
        decision
    }

    /// Unregisters a broker and takes it out of every ISR. Partitions that still have a replica on
    /// it keep it in their assignment until they are reassigned or the broker returns.
    pub(crate) fn unregister_broker(&mut self, request: &UnregisterBrokerRequest) -> Decision {
        let id = BrokerId(request.broker_id.0);
        let mut decision = Decision::default();
        let mut response = UnregisterBrokerResponse::default();
        match self.image.broker(id).map(|broker| broker.epoch) {
            None => {
                let message = format!("Broker ID {id} is not currently registered");
                response = response
                    .with_error_code(ErrorCode::BrokerIdNotRegistered.code())
                    .with_error_message(Some(StrBytes::from_string(message)));
            }
            Some(epoch) => {
                self.sessions.remove(&id);
                self.leave_partitions(id, Departure::Unclean, &mut decision);
                self.decide(
                    MetadataRecord::UnregisterBroker { id, epoch },
                    &mut decision,
                );
            }
        }
        decision.response = Some(response.into());
        decision
    }

    /// Fences the brokers whose sessions have ended by `now`.
    pub(super) fn fence_silent(&mut self, now: Instant, decision: &mut Decision) {
        let silent: Vec<BrokerId> = self
            .sessions
            .iter()
            .filter(|(_, session)| session.ends_at <= now)
            .map(|(id, _)| *id)
            .collect();
        for id in silent {
            self.fence(id, decision);
        }
    }

    /// The error for a request whose broker epoch is not the registered one.
    pub(super) fn broker_epoch_error(&self, id: BrokerId, epoch: BrokerEpoch) -> Option<ErrorCode> {
        match self.image.broker(id) {
            None => Some(ErrorCode::BrokerIdNotRegistered),
            Some(broker) if broker.epoch != epoch => Some(ErrorCode::StaleBrokerEpoch),
            Some(_) => None,
        }
    }

    fn note_heartbeat(&mut self, now: Instant, id: BrokerId) {
        let ends_at = now + self.config.broker_session_timeout();
        self.sessions.insert(
            id,
            Session {
                ends_at,
                has_heartbeat: true,
            },
        );
    }

    pub(super) fn fence(&mut self, id: BrokerId, decision: &mut Decision) {
        self.sessions.remove(&id);
        if self.image.broker(id).is_some_and(|broker| !broker.fenced) {
            self.change_registration(id, Some(true), false, decision);
            self.leave_partitions(id, Departure::Intact, decision);
        }
    }

    fn change_registration(
        &mut self,
        id: BrokerId,
        fenced: Option<bool>,
        in_controlled_shutdown: bool,
        decision: &mut Decision,
    ) {
        if let Some(broker) = self.image.broker(id) {
            let epoch = broker.epoch;
            let record = MetadataRecord::BrokerRegistrationChange {
                id,
                epoch,
                fenced,
                in_controlled_shutdown,
            };
            self.decide(record, decision);
        }
    }
}

impl Serve<BrokerRegistrationRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(
        &mut self,
        request: BrokerRegistrationRequest,
        context: ControllerRequestContext,
    ) -> Decision {
        self.register_broker(context.now, &request, context.log_end)
    }
}

impl Serve<BrokerHeartbeatRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(
        &mut self,
        request: BrokerHeartbeatRequest,
        context: ControllerRequestContext,
    ) -> Decision {
        self.heartbeat(context.now, &request)
    }
}

impl Serve<UnregisterBrokerRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(&mut self, request: UnregisterBrokerRequest, _: ControllerRequestContext) -> Decision {
        self.unregister_broker(&request)
    }
}
