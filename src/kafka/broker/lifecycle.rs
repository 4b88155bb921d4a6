//! This broker's life as the controller sees it: registration, heartbeats, controlled shutdown
//! (KIP-631).
//!
//! | state | means | leaves it when |
//! |---|---|---|
//! | starting | no registration of this incarnation | the controller answers a registration with a broker epoch |
//! | registered | sends heartbeats; the controller keeps the broker fenced until it has replayed its own registration | a heartbeat's answer says unfenced |
//! | running | unfenced: may lead and be in ISRs | the host asks for a shutdown, the controller no longer knows the broker's epoch, or the broker registers anew |
//! | stopping | heartbeats ask to stop; the controller moves leadership to other brokers | a heartbeat's answer allows it |
//! | stopped | stores its epoch under `CLEAN_SHUTDOWN_KEY`; then the host ends the broker | |

use bytes::Bytes;

use tabmq_base::config::BrokerConfig;
use tabmq_base::event::ClusterEvent;
use tabmq_base::rng::Rng;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerEpoch, BrokerId, Offset, Uuid};
use tabmq_effects::{Lane, PeerRequester, PeerResult, RequestId, Turn};
use tabmq_protocol::messages::broker_registration_request::{Feature, Listener};
use tabmq_protocol::messages::{self, BrokerHeartbeatRequest, BrokerRegistrationRequest};
use tabmq_protocol::{ErrorCode, Response, StrBytes};

/// The meta key under which a broker stores its epoch (int64) when it shuts down cleanly. Its next
/// registration names this epoch, which tells the controller that no record was lost (KIP-966).
/// After a crash the key has an older epoch or none.
pub(crate) const CLEAN_SHUTDOWN_KEY: &str = "clean-shutdown";

/// The pause between attempts while the controller does not respond, or refuses.
const RETRY: Duration = Duration::from_millis(50);

/// Registers the broker with the controller, sends its heartbeats, and asks for its shutdown.
#[derive(Debug, Clone)]
pub(crate) struct Lifecycle {
    rng: Rng,
    incarnation: Uuid,
    epoch: Option<BrokerEpoch>,
    /// The previous epoch to name in the next registration: the one stored by a clean shutdown, or
    /// given up by `register_anew`.
    previous_epoch: Option<BrokerEpoch>,
    fenced: bool,
    want_shut_down: bool,
    stopped: bool,
    halted: bool,
    /// True if the heartbeat in flight was sent before this broker had caught up.
    heartbeat_is_stale: bool,
    /// True if the controller waits for a newer offset than that of the last heartbeat.
    owes_offset: bool,
    /// True while a request is due and no controller is known. `controller_changed` clears it.
    lacks_controller: bool,
    in_flight: Option<RequestId>,
    next_at: Instant,
}

impl Lifecycle {
    /// A broker that has just started. `clean_shutdown`: what storage has under
    /// `CLEAN_SHUTDOWN_KEY`.
    pub(crate) fn new(mut rng: Rng, now: Instant, clean_shutdown: Option<Bytes>) -> Self {
        let epoch = clean_shutdown
            .and_then(|bytes| Some(i64::from_be_bytes(bytes.as_ref().try_into().ok()?)));
        Self {
            incarnation: rng.uuid(),
            rng,
            epoch: None,
            previous_epoch: epoch.map(BrokerEpoch),
            fenced: true,
            want_shut_down: false,
            stopped: false,
            halted: false,
            heartbeat_is_stale: false,
            owes_offset: false,
            lacks_controller: false,
            in_flight: None,
            next_at: now,
        }
    }

    /// The broker epoch of this incarnation.
    pub(crate) fn broker_epoch(&self) -> Option<BrokerEpoch> {
        self.epoch
    }

    /// True while this broker is registered and not fenced.
    pub(crate) fn is_running(&self) -> bool {
        self.epoch.is_some() && !self.fenced
    }

    /// Registers again with a new incarnation id. The controller then elects other leaders for the
    /// partitions that this broker leads, and removes it from ISRs with other members. It rejoins
    /// them when it has caught up.
    pub(crate) fn register_anew(&mut self, now: Instant) {
        let Some(epoch) = self.epoch.take() else {
            return;
        };
        // During a shutdown, naming the old epoch would claim that nothing was lost.
        self.previous_epoch = (!self.want_shut_down).then_some(epoch);
        self.incarnation = self.rng.uuid();
        self.fenced = true;
        self.in_flight = None;
        self.next_at = now;
    }

    /// Asks for a controlled shutdown.
    pub(crate) fn shut_down(&mut self, now: Instant) {
        self.want_shut_down = true;
        // The response to a heartbeat in flight must not postpone the heartbeat that asks for the
        // shutdown.
        self.beat_soon(now);
    }

    /// Stops without asking the controller.
    pub(crate) fn halt(&mut self) {
        self.stopped = true;
        self.halted = true;
    }

    pub(crate) fn is_halted(&self) -> bool {
        self.halted
    }

    /// True when the controller has let this broker stop, or it has halted.
    pub(crate) fn has_stopped(&self) -> bool {
        self.stopped
    }

    /// The value to store under `CLEAN_SHUTDOWN_KEY`; `None` until this broker has stopped.
    pub(crate) fn clean_shutdown(&self) -> Option<Bytes> {
        let epoch = self.epoch.filter(|_| self.stopped)?;
        Some(Bytes::copy_from_slice(&epoch.0.to_be_bytes()))
    }

    /// Sends the next registration or heartbeat at once, because there is a new controller.
    pub(crate) fn controller_changed(&mut self, now: Instant) {
        self.lacks_controller = false;
        self.in_flight = None;
        self.next_at = now;
    }

    /// Sends the next heartbeat at once: this broker has replayed its registration, so the
    /// controller can unfence it.
    pub(crate) fn caught_up(&mut self, now: Instant) {
        self.heartbeat_is_stale = self.in_flight.is_some();
        if self.fenced && self.in_flight.is_none() {
            self.next_at = now;
        }
    }

    /// Sends the next heartbeat as soon as possible, because the controller waits for what it says.
    pub(crate) fn beat_soon(&mut self, now: Instant) {
        self.owes_offset = true;
        self.next_at = now;
    }

    /// Sets the time of the next heartbeat.
    pub(crate) fn beat_at(&mut self, at: Instant) {
        self.next_at = at;
    }

    /// Sends the registration or heartbeat that is due.
    pub(crate) fn tick(
        &mut self,
        turn: &mut Turn<'_>,
        config: &BrokerConfig,
        controller: Option<BrokerId>,
        replayed: Offset,
    ) {
        if self.stopped || self.in_flight.is_some() || turn.now < self.next_at {
            return;
        }
        let Some(controller) = controller else {
            self.lacks_controller = true;
            return;
        };

        self.owes_offset = false;
        let timeout = config
            .request_timeout()
            .min(config.broker_session_timeout());
        self.in_flight = Some(match self.epoch {
            None => {
                let body = registration(config, self.incarnation, self.previous_epoch);
                turn.fx.request(
                    PeerRequester::Lifecycle,
                    controller,
                    Lane::Control,
                    body.into(),
                    timeout,
                )
            }
            Some(epoch) => {
                let body = BrokerHeartbeatRequest::default()
                    .with_broker_id(messages::BrokerId(config.node_id.0))
                    .with_broker_epoch(epoch.0)
                    .with_current_metadata_offset(replayed.0)
                    .with_want_fence(false)
                    .with_want_shut_down(self.want_shut_down);
                turn.fx.request(
                    PeerRequester::Lifecycle,
                    controller,
                    Lane::Control,
                    body.into(),
                    timeout,
                )
            }
        });
    }

    /// The time at which `tick` has a request to send.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        (!self.stopped && !self.lacks_controller && self.in_flight.is_none())
            .then_some(self.next_at)
    }

    /// Handles the response to a registration or heartbeat. A response to a request from before the
    /// controller changed, or from before this broker registered again, is ignored.
    pub(crate) fn on_response(
        &mut self,
        turn: &mut Turn<'_>,
        config: &BrokerConfig,
        id: RequestId,
        result: &PeerResult,
    ) {
        if self.in_flight != Some(id) {
            return;
        }

        self.in_flight = None;
        self.next_at = turn.now + RETRY;
        match result {
            Ok(Response::BrokerRegistration(response)) if response.error_code == 0 => {
                self.epoch = Some(BrokerEpoch(response.broker_epoch));
                self.previous_epoch = None;
                self.fenced = true;
                turn.fx.event(ClusterEvent::BrokerState {
                    state: "registered",
                });
                self.next_at = turn.now;
            }
            Ok(Response::BrokerHeartbeat(response)) if response.error_code == 0 => {
                if self.fenced != response.is_fenced {
                    self.fenced = response.is_fenced;
                    let state = if self.fenced { "registered" } else { "running" };
                    turn.fx.event(ClusterEvent::BrokerState { state });
                }
                self.next_at = turn.now
                    + config
                        .broker_heartbeat_interval()
                        .min(self.max_heartbeat_interval());
                if (std::mem::take(&mut self.heartbeat_is_stale) && self.fenced) || self.owes_offset
                {
                    self.next_at = turn.now;
                }
                self.stopped = self.want_shut_down && response.should_shut_down;
            }
            Ok(Response::BrokerHeartbeat(response)) => {
                let unregistered_errors = [
                    ErrorCode::StaleBrokerEpoch.code(),
                    ErrorCode::BrokerIdNotRegistered.code(),
                ];
                if unregistered_errors.contains(&response.error_code) {
                    self.epoch = None;
                    self.fenced = true;
                }
            }
            _ => {}
        }
    }

    /// While this broker waits to be unfenced or to stop, it sends heartbeats more often than the
    /// configured interval.
    fn max_heartbeat_interval(&self) -> Duration {
        if self.fenced || self.want_shut_down {
            RETRY
        } else {
            Duration::MAX
        }
    }
}

fn registration(
    config: &BrokerConfig,
    incarnation: Uuid,
    previous_epoch: Option<BrokerEpoch>,
) -> BrokerRegistrationRequest {
    let listener = Listener::default()
        .with_name(StrBytes::from_static_str("PLAINTEXT"))
        .with_host(StrBytes::from_string(config.host.clone()))
        .with_port(config.port)
        .with_security_protocol(0);
    let feature = Feature::default()
        .with_name(StrBytes::from_static_str("metadata.version"))
        .with_min_supported_version(1)
        .with_max_supported_version(27);
    BrokerRegistrationRequest::default()
        .with_broker_id(messages::BrokerId(config.node_id.0))
        .with_cluster_id(StrBytes::from_string(config.cluster_id.clone()))
        .with_incarnation_id(incarnation)
        .with_listeners(vec![listener])
        .with_features(vec![feature])
        .with_rack(config.rack.clone().map(StrBytes::from_string))
        .with_previous_broker_epoch(previous_epoch.map_or(-1, |epoch| epoch.0))
}
