//! Finds the coordinator of a group or of a transactional id with FindCoordinator, and looks for it
//! again when that broker fails or is no longer the coordinator.

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::BrokerId;
use tabmq_protocol::messages::{self, FindCoordinatorRequest};
use tabmq_protocol::{ApiKey, ErrorCode, Request, Response, StrBytes};

use super::net::{Backoff, BackoffPolicy, Lane, Net, RETRY, Tag, TransactionProtocol, may_pass};
use super::{ClientError, NetError, Resource};

/// Up to this version FindCoordinator names a single key.
const FIND_VERSION_MAX: i16 = 3;
/// The first request for a coordinator may create the coordinators' topic. tabmq's brokers answer
/// when it exists, but Kafka's refuse meanwhile. So a client's first pauses are short: the first
/// has this length, and each one adds half, up to `RETRY`.
const FIRST_SHORT_PAUSE: Duration = Duration::from_millis(4);

/// What has a coordinator, with FindCoordinator's `key_type`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum KeyType {
    /// A consumer group.
    Group = 0,
    /// A transactional id.
    Transaction = 1,
}

/// The broker that coordinates one group or transactional id, or the search for it.
#[derive(Debug, Clone)]
pub(crate) struct Coordinator {
    key_type: KeyType,
    key: StrBytes,
    request_timeout: Duration,
    broker: Option<BrokerId>,
    finding: Option<Tag>,
    find_at: Option<Instant>,
    /// The pauses between lookups. A successful `find` does not reset them, because the other
    /// brokers name a dead coordinator until it is fenced.
    backoff: Backoff,
    /// The next of the short pauses. `None` after the last one, and once a coordinator was found.
    short_pause: Option<Duration>,
    salt: u64,
}

/// What a part of a client needs to send a request to its coordinator: the time, the network and
/// the coordinator.
pub(crate) struct Turn<'a> {
    /// The time.
    pub now: Instant,
    /// The client's connections and metadata.
    pub net: &'a mut Net,
    /// The coordinator.
    pub coordinator: &'a mut Coordinator,
}

impl Turn<'_> {
    /// True if the coordinator has not yet answered a request on this lane.
    pub(crate) fn has_in_flight(&self, lane: Lane) -> bool {
        self.coordinator
            .broker
            .is_some_and(|broker| self.net.has_in_flight(broker, lane))
    }

    /// Sends a request to the coordinator, if it is known.
    pub(crate) fn ask(
        &mut self,
        lane: Lane,
        body: impl Into<Request>,
        version_max: i16,
        timeout: Duration,
    ) -> Option<Tag> {
        let broker = self.coordinator.broker?;
        let body = body.into();
        // The cluster's features decide the protocol of the producer's transactions, so a producer
        // that is not on version 2 yet requests them again with each InitProducerId.
        if body.key() == ApiKey::InitProducerId
            && self.net.transaction_protocol() != TransactionProtocol::V2
        {
            self.net.refresh_features(self.now, broker);
        }
        Some(
            self.net
                .send(self.now, broker, lane, body, version_max, timeout),
        )
    }
}

impl Coordinator {
    /// The coordinator of this group or transactional id, not known yet.
    pub(crate) fn new(key_type: KeyType, key: String, request_timeout: Duration) -> Self {
        let key = StrBytes::from_string(key);
        let backoff = Backoff::default();
        let short_pause = Some(FIRST_SHORT_PAUSE);
        Self {
            key_type,
            key,
            request_timeout,
            broker: None,
            finding: None,
            find_at: None,
            backoff,
            short_pause,
            salt: 0,
        }
    }

    /// The group's id.
    pub(crate) fn group_id(&self) -> messages::GroupId {
        messages::GroupId(self.key.clone())
    }

    /// Names the group or the transactional id in an error.
    pub(crate) fn name_in(&self, error: ClientError) -> ClientError {
        error.about(match self.key_type {
            KeyType::Group => Resource::Group(self.key.to_string()),
            KeyType::Transaction => Resource::TransactionalId(self.key.to_string()),
        })
    }

    /// True if the coordinator's broker is known.
    pub(crate) fn is_known(&self) -> bool {
        self.broker.is_some()
    }

    /// Asks which broker is the coordinator, unless it is known.
    pub(crate) fn find(&mut self, now: Instant, net: &mut Net) {
        if self.is_known() || self.finding.is_some() || self.find_at.is_some_and(|at| at > now) {
            return;
        }

        let body = FindCoordinatorRequest::default()
            .with_key(self.key.clone())
            .with_key_type(self.key_type as i8);
        let timeout = self.request_timeout.min(Duration::from_secs(5));
        self.finding = Some(net.send_to_any(now, body.into(), FIND_VERSION_MAX, timeout));
    }

    /// True if this is the response to `find`.
    pub(crate) fn finds(&self, tag: Tag) -> bool {
        self.finding == Some(tag)
    }

    /// Handles the response to `find`. Returns the error, if a retry would not help.
    pub(crate) fn on_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Option<ClientError> {
        self.finding.take_if(|finding| *finding == tag)?;
        self.salt = net.salt();

        let fatal = match &result {
            Ok(Response::FindCoordinator(body)) => ErrorCode::try_from_code(body.error_code)
                .filter(|error| !may_pass(*error))
                .map(|error| {
                    ClientError::protocol(error, body.error_message.as_deref()).to(tag.api)
                }),
            _ => net.fatal(&result),
        };

        match result {
            Ok(Response::FindCoordinator(body)) if body.error_code == 0 => {
                self.found(net, BrokerId(body.node_id.0), &body.host, body.port as u16);
            }
            Ok(_) if self.short_pause.is_some() => {
                self.find_at = self.short_pause.map(|pause| now + pause);
                self.short_pause = self
                    .short_pause
                    .map(|pause| pause * 3 / 2)
                    .filter(|pause| *pause < RETRY);
            }
            _ => {
                self.find_at = Some(
                    self.backoff
                        .failed(now, BackoffPolicy::LOOKUP, self.salt)
                        .max(now + FIRST_SHORT_PAUSE),
                )
            }
        }
        fatal.map(|error| self.name_in(error))
    }

    /// Remembers a broker as the coordinator.
    pub(crate) fn found(&mut self, net: &mut Net, id: BrokerId, host: &str, port: u16) {
        net.learn_broker(id, host.to_owned(), port);
        self.broker = Some(id);
        self.find_at = None;
        self.short_pause = None;
    }

    /// Forgets the coordinator, because it did not answer, or said that it is not the coordinator.
    pub(crate) fn lost(&mut self, now: Instant) {
        self.broker = None;
        self.find_at = Some(self.backoff.retry_at(now, BackoffPolicy::LOOKUP, self.salt));
    }

    /// When `find` is due.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.find_at
            .filter(|_| !self.is_known() && self.finding.is_none())
    }
}
