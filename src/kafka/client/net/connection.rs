//! One connection to a broker. It is ready when the broker has sent its API versions. Requests wait
//! until then. They also wait while the broker throttles the client (KIP-219), and back off after a
//! request of the same API has failed with a retriable error (KIP-580).
//!
//! A request that was sent times out after a time of silence. So a large response may take as long
//! as its bytes keep coming.

use std::collections::VecDeque;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_protocol::frame::{FRAME_BYTES_MAX_DEFAULT, FrameReader};
use tabmq_protocol::{ApiKey, ErrorCode, Request, Response};

use super::backoff::{Backoff, BackoffPolicy};
use super::timeouts::Timeouts;
use super::versions::Versions;
use super::{Address, Lane, Tag};

/// The largest response, in bytes: a fetch brings many batches.
const RESPONSE_BYTES_MAX: usize = 8 * FRAME_BYTES_MAX_DEFAULT;

/// A connection to one broker, with its waiting requests and those in flight.
#[derive(Debug, Clone)]
pub(super) struct Connection {
    pub address: Address,
    pub lane: Lane,
    pub reader: FrameReader,
    /// `None` until the connection is ready.
    pub versions: Option<Versions>,
    pub queued: VecDeque<Queued>,
    pub in_flight: VecDeque<InFlight>,
    /// The time at which the last bytes came, or the connection was begun.
    pub received_at: Instant,
    throttled_until: Instant,
    /// The APIs whose last request failed with a retriable error.
    pub backoffs: SortedMap<ApiKey, Backoff>,
}

/// A request that waits to be sent.
#[derive(Debug, Clone)]
pub(super) struct Queued {
    pub tag: Tag,
    pub body: Request,
    pub version_max: i16,
    pub since: Instant,
    pub timeout: Duration,
}

/// A request that was sent and has no response yet.
#[derive(Debug, Clone)]
pub(super) struct InFlight {
    /// `None` for ApiVersions.
    pub tag: Option<Tag>,
    pub correlation_id: i32,
    pub api: ApiKey,
    pub version: i16,
    pub since: Instant,
    pub timeout: Duration,
}

impl Connection {
    pub(crate) fn new(now: Instant, address: Address, lane: Lane) -> Self {
        Self {
            address,
            lane,
            reader: FrameReader::new(RESPONSE_BYTES_MAX),
            versions: None,
            queued: VecDeque::new(),
            in_flight: VecDeque::new(),
            received_at: now,
            throttled_until: Instant::default(),
            backoffs: SortedMap::new(),
        }
    }

    /// From when a request of this API may be sent; `None` until the connection is ready.
    pub(crate) fn free_at(&self, api: ApiKey) -> Option<Instant> {
        let backoff_until = self
            .backoffs
            .get(&api)
            .map(Backoff::until)
            .unwrap_or_default();
        self.versions
            .as_ref()
            .map(|_| self.throttled_until.max(backoff_until))
    }

    /// When a waiting request is sent, or fails because the connection is not ready.
    fn due_at(&self, queued: &Queued, timeouts: &Timeouts) -> Instant {
        let api = queued.tag.api;
        self.free_at(api)
            .unwrap_or_else(|| queued.since + timeouts.allowed(api, queued.timeout))
    }

    /// Takes the waiting requests that are due, in order.
    pub(crate) fn take_due(&mut self, now: Instant, timeouts: &Timeouts) -> VecDeque<Queued> {
        let mut due = VecDeque::new();
        if self
            .queued
            .iter()
            .any(|queued| self.due_at(queued, timeouts) <= now)
        {
            for queued in std::mem::take(&mut self.queued) {
                let is_due = self.due_at(&queued, timeouts) <= now;
                if is_due { &mut due } else { &mut self.queued }.push_back(queued);
            }
        }
        due
    }

    /// The API of the request that times out first, and when. Throttled time does not count,
    /// because a broker does not read requests while it throttles.
    pub(crate) fn first_timeout(&self, timeouts: &Timeouts) -> Option<(Instant, ApiKey)> {
        let silent_since = self.received_at.max(self.throttled_until);
        if self.versions.is_none() {
            return Some((silent_since + timeouts.request, ApiKey::ApiVersions));
        }

        let deadline = |flight: &InFlight| {
            flight.since.max(silent_since) + timeouts.allowed(flight.api, flight.timeout)
        };
        self.in_flight
            .iter()
            .map(|flight| (deadline(flight), flight.api))
            .min()
    }

    pub(crate) fn next_deadline(&self, timeouts: &Timeouts) -> Option<Instant> {
        let queued = self
            .queued
            .iter()
            .map(|queued| self.due_at(queued, timeouts))
            .min();
        earliest(queued, self.first_timeout(timeouts).map(|(at, _)| at))
    }

    /// Notes how long a response wants the next requests to wait.
    pub(crate) fn note_backoff(&mut self, now: Instant, response: &mut Response, salt: u64) {
        if let Some(ms) = response.throttle_time_ms().filter(|ms| **ms > 0) {
            self.throttled_until = self
                .throttled_until
                .max(now + Duration::from_millis(*ms as u64));
        }

        if is_retriable_failure(response) {
            self.backoffs.entry(response.key()).or_default().failed(
                now,
                BackoffPolicy::REQUEST,
                salt,
            );
        } else {
            self.backoffs.remove(&response.key());
        }
    }
}

/// True if a consumer's request has failed as a whole with a retriable error.
fn is_retriable_failure(response: &Response) -> bool {
    let mut partition_codes = Vec::new();
    let top_level_code = match response {
        Response::Fetch(body) => {
            partition_codes.extend(
                body.responses
                    .iter()
                    .flat_map(|topic| &topic.partitions)
                    .map(|partition| partition.error_code),
            );
            body.error_code
        }
        Response::ShareFetch(body) => {
            partition_codes.extend(
                body.responses
                    .iter()
                    .flat_map(|topic| &topic.partitions)
                    .map(|partition| partition.error_code),
            );
            body.error_code
        }
        Response::ListOffsets(body) => {
            partition_codes.extend(
                body.topics
                    .iter()
                    .flat_map(|topic| &topic.partitions)
                    .map(|partition| partition.error_code),
            );
            0
        }
        Response::OffsetCommit(body) => {
            partition_codes.extend(
                body.topics
                    .iter()
                    .flat_map(|topic| &topic.partitions)
                    .map(|partition| partition.error_code),
            );
            0
        }
        // One failed partition makes the consumer ask for all again.
        Response::OffsetFetch(body) => {
            let mut partitions = body.topics.iter().flat_map(|topic| &topic.partitions);
            partitions
                .find(|partition| partition.error_code != 0)
                .map_or(body.error_code, |partition| partition.error_code)
        }
        Response::JoinGroup(body) => body.error_code,
        Response::ConsumerGroupHeartbeat(body) => body.error_code,
        Response::ShareGroupHeartbeat(body) => body.error_code,
        _ => 0,
    };

    let is_retriable_code =
        |code: &i16| ErrorCode::try_from_code(*code).is_some_and(ErrorCode::is_retriable);
    is_retriable_code(&top_level_code)
        || (!partition_codes.is_empty() && partition_codes.iter().all(is_retriable_code))
}
