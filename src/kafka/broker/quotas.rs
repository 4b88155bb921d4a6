//! Client quotas (KIP-13, KIP-124, KIP-546, KIP-599). If a client uses more than its quota, the
//! response has a throttle time, and the client's next request waits until that time is over. Also
//! serves `DescribeClientQuotas` 0-1.
//!
//! | quota | what is counted |
//! |---|---|
//! | `producer_byte_rate` | bytes of Produce requests |
//! | `consumer_byte_rate` | bytes of fetched records |
//! | `request_percentage` | time in this broker's one thread, as the host measures it (`Input::Worked`) |
//! | `controller_mutation_rate` | created and deleted partitions, counted by the controller (`controller/mutations.rs`) |
//! | `connection_creation_rate` | nothing: it limits IP addresses, and all clients are on this machine |
//!
//! As in Kafka, a rate is averaged over eleven windows of one second, so that a short burst is not
//! throttled. If several quotas match a client, the most specific one applies
//! (`MetadataImage::quota_of`). A quota of a user has one rate for all of that user's
//! connections, and the same holds for the quota of a client id, or of a user together with a
//! client id.

use std::collections::VecDeque;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_controller::{MetadataImage, QuotaEntity, QuotaValue};
use tabmq_effects::Reply;
use tabmq_protocol::messages::describe_client_quotas_response::{EntityData, EntryData, ValueData};
use tabmq_protocol::messages::{DescribeClientQuotasRequest, DescribeClientQuotasResponse};
use tabmq_protocol::{ErrorCode, Refuse, Response, Serve, StrBytes};

use super::connections::Request;
use super::metrics::batch_bytes;
use super::{Broker, RequestContext};

const PRODUCER_BYTE_RATE: &str = "producer_byte_rate";
const CONSUMER_BYTE_RATE: &str = "consumer_byte_rate";
const REQUEST_PERCENTAGE: &str = "request_percentage";

/// Kafka's `quota.window.size.seconds`, in ms, and `quota.window.num`.
const WINDOW_MS: u64 = 1000;
const WINDOWS: u64 = 11;
/// Old rates are removed when the number of rates has doubled, counted from at least this many.
const RATES_MIN: usize = 500;
/// Longest throttle time of one response for `request_percentage`.
const REQUEST_THROTTLE_MAX: Duration = Duration::from_millis(WINDOW_MS);

/// A component's `MatchType`.
const EXACT: i8 = 0;
const DEFAULT: i8 = 1;
const ANY: i8 = 2;

/// The usage of all clients in the last eleven windows.
#[derive(Debug, Clone, Default)]
pub(crate) struct Quotas {
    rates: SortedMap<(&'static str, QuotaEntity), Rate>,
    /// The number of rates after old ones were last removed.
    rates_kept: usize,
    /// The users and client ids whose requests were served since the last call of `worked`. Empty
    /// if no client has a quota for `request_percentage`.
    served: Vec<(StrBytes, String)>,
}

/// The start of each window, and the bytes or percent-seconds in it.
#[derive(Debug, Clone, Default)]
struct Rate {
    windows: VecDeque<(Instant, f64)>,
}

impl Rate {
    fn record(&mut self, now: Instant, amount: f64) {
        let age = |begun: &Instant| now.0.saturating_sub(begun.0);
        while self
            .windows
            .front()
            .is_some_and(|(begun, _)| age(begun) >= WINDOW_MS * WINDOWS)
        {
            self.windows.pop_front();
        }
        match self
            .windows
            .back_mut()
            .filter(|(begun, _)| age(begun) < WINDOW_MS)
        {
            Some((_, sum)) => *sum += amount,
            None => self.windows.push_back((now, amount)),
        }
    }

    /// The time until the rate has fallen to `limit` per second, if nothing is added.
    fn excess(&self, now: Instant, limit: f64) -> Duration {
        let amount: f64 = self.windows.iter().map(|(_, sum)| sum).sum();
        let elapsed = self
            .windows
            .front()
            .map_or(0, |(begun, _)| now.0.saturating_sub(begun.0));
        // Windows from before the client's first request count as empty ones.
        let missing = (WINDOWS - 1).saturating_sub(elapsed / WINDOW_MS);
        let span = (elapsed + missing * WINDOW_MS) as f64;
        let rate = amount * 1000.0 / span;
        Duration::from_millis(((rate - limit).max(0.0) / limit * span).round() as u64)
    }
}

/// Maximum bytes of one fetch response: a larger one would be throttled even if the client had
/// fetched nothing before.
pub(crate) fn fetch_bytes_max(image: &MetadataImage, user: &str, client_id: &str) -> i32 {
    let quota = image.quota_of(user, client_id, CONSUMER_BYTE_RATE);
    quota.map_or(i32::MAX, |(_, limit)| {
        (limit * ((WINDOWS - 1) * WINDOW_MS / 1000) as f64) as i32
    })
}

/// True if any client has a quota for `request_percentage`.
pub(crate) fn counts_time(image: &MetadataImage) -> bool {
    image.has_quota(REQUEST_PERCENTAGE)
}

impl Quotas {
    /// Records that a client's request is served in this turn. `client` returns its user and its
    /// client id.
    pub(crate) fn serves(
        &mut self,
        image: &MetadataImage,
        client: impl FnOnce() -> (StrBytes, String),
    ) {
        match counts_time(image) {
            true => self.served.push(client()),
            false => self.served.clear(),
        }
    }

    /// Counts the duration of the last turn, in equal parts for the clients that it served.
    pub(crate) fn worked(&mut self, now: Instant, image: &MetadataImage, took: Duration) {
        let clients = std::mem::take(&mut self.served);
        let percent = took.as_secs_f64() * 100.0 / clients.len().max(1) as f64;
        for (user, client_id) in &clients {
            if let Some((entity, _)) = image.quota_of(user, client_id, REQUEST_PERCENTAGE) {
                self.rates
                    .entry((REQUEST_PERCENTAGE, entity))
                    .or_default()
                    .record(now, percent);
            }
        }
    }

    /// Counts the bytes of a client's produce request or fetch response. Returns the throttle time
    /// and sets it in the response. A throttled fetch returns no records and is not counted.
    pub(crate) fn throttle(
        &mut self,
        now: Instant,
        image: &MetadataImage,
        request: &Request<'_>,
        reply: &mut Reply,
    ) -> Duration {
        // The controller sets the throttle time for `controller_mutation_rate`.
        let controller_throttle = match reply {
            Reply::Response(response) => response.throttle_time_ms().map_or(0, |ms| *ms),
            _ => 0,
        };
        let controller_throttle = Duration::from_millis(controller_throttle.max(0) as u64);
        if image.quotas().is_empty() {
            return controller_throttle;
        }

        // Under a default quota each client id has a rate. Old rates are removed, so that departed
        // clients' rates don't stay for ever.
        if self.rates.len() > self.rates_kept.max(RATES_MIN) * 2 {
            let is_recent =
                |(begun, _): &(Instant, f64)| now.0.saturating_sub(begun.0) < WINDOW_MS * WINDOWS;
            self.rates
                .retain(|_, rate| rate.windows.back().is_some_and(is_recent));
            self.rates_kept = self.rates.len();
        }

        let byte_usage = match reply {
            // A Produce with acks=0 counts as well, although it has no response.
            _ if request.is_produce => Some((PRODUCER_BYTE_RATE, request.bytes as f64)),
            Reply::Response(Response::Fetch(fetch)) => {
                Some((CONSUMER_BYTE_RATE, batch_bytes(fetch) as f64))
            }
            _ => None,
        };
        let byte_usage = byte_usage.and_then(|(key, bytes)| {
            let (entity, limit) = image.quota_of(request.user, request.client_id, key)?;
            Some(((key, entity), limit, bytes))
        });
        let mut throttle_time = controller_throttle;
        if let Some((key, limit, bytes)) = &byte_usage {
            let rate = self.rates.entry(key.clone()).or_default();
            rate.record(now, *bytes);
            throttle_time = throttle_time.max(rate.excess(now, *limit));
        }

        let Reply::Response(response) = reply else {
            return throttle_time;
        };
        if let Some((entity, limit)) =
            image.quota_of(request.user, request.client_id, REQUEST_PERCENTAGE)
        {
            let excess = self
                .rates
                .get(&(REQUEST_PERCENTAGE, entity))
                .map_or(Duration::ZERO, |rate| rate.excess(now, limit));
            throttle_time = throttle_time.max(excess.min(REQUEST_THROTTLE_MAX));
        }
        if throttle_time == Duration::ZERO {
            return throttle_time;
        }

        if let Some(field) = response.throttle_time_ms() {
            *field = i32::try_from(throttle_time.as_millis()).unwrap_or(i32::MAX);
        }
        if let Response::Fetch(fetch) = response {
            fetch.responses.clear();
            if let Some((key, _, bytes)) = byte_usage {
                self.rates.entry(key).or_default().record(now, -bytes);
            }
        }
        throttle_time
    }
}

/// The quotas that match the filter of a request.
fn describe(
    image: &MetadataImage,
    request: &DescribeClientQuotasRequest,
) -> Result<Vec<EntryData>, (ErrorCode, String)> {
    let refused = |message: String| Err((ErrorCode::InvalidRequest, message));
    let mut filters: Vec<(&str, i8, Option<&str>)> = Vec::new();
    for component in &request.components {
        let kind = component.entity_type.as_str();
        let name = component.matched.as_ref().map(StrBytes::as_str);
        if kind.is_empty() {
            return refused("Invalid empty entity type.".to_owned());
        }
        if filters.iter().any(|(other, ..)| *other == kind) {
            return refused(format!(
                "Entity type {kind} cannot appear more than once in the filter."
            ));
        }
        if ![QuotaEntity::USER, QuotaEntity::CLIENT_ID, QuotaEntity::IP].contains(&kind) {
            return Err((
                ErrorCode::UnsupportedVersion,
                format!("Unsupported entity type {kind}"),
            ));
        }
        match (component.match_type, name) {
            (EXACT, Some(_)) | (DEFAULT | ANY, None) => {
                filters.push((kind, component.match_type, name))
            }
            (EXACT, None) => {
                return refused(
                    "Request specified MATCH_TYPE_EXACT, but set match string to null.".to_owned(),
                );
            }
            (DEFAULT | ANY, Some(_)) => {
                return refused(
                    "Request specified a match string beside a match type without one.".to_owned(),
                );
            }
            (other, _) => return refused(format!("Unknown match type {other}")),
        }
    }
    if filters.len() > 1 && filters.iter().any(|(kind, ..)| *kind == QuotaEntity::IP) {
        return refused(
            "Invalid entity filter component combination. IP filter component should not be used with user or \
             clientId filter component."
                .to_owned(),
        );
    }

    let matches = |entity: &QuotaEntity| {
        let has = |(kind, match_type, name): &(&str, i8, Option<&str>)| {
            let part = entity.parts().iter().find(|(other, _)| other == kind);
            part.is_some_and(|(_, entity_name)| {
                *match_type == ANY || entity_name.as_deref() == *name
            })
        };
        filters.iter().all(has) && (!request.strict || entity.parts().len() == filters.len())
    };
    Ok(image
        .quotas()
        .iter()
        .filter(|(entity, _)| matches(entity))
        .map(entry_of)
        .collect())
}

fn entry_of((entity, quotas): (&QuotaEntity, &SortedMap<String, QuotaValue>)) -> EntryData {
    let entity = entity.parts().iter().map(|(kind, name)| {
        EntityData::default()
            .with_entity_type(StrBytes::from_string(kind.clone()))
            .with_entity_name(name.clone().map(StrBytes::from_string))
    });
    let values = quotas.iter().map(|(key, value)| {
        ValueData::default()
            .with_key(StrBytes::from_string(key.clone()))
            .with_value(value.get())
    });
    EntryData::default()
        .with_entity(entity.collect())
        .with_values(values.collect())
}

impl Serve<DescribeClientQuotasRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: DescribeClientQuotasRequest, context: RequestContext) {
        let response = match describe(&self.image, &request) {
            Ok(entries) => DescribeClientQuotasResponse::default()
                .with_error_message(None)
                .with_entries(Some(entries)),
            Err((error, message)) => request.refuse(context.version, error, &message),
        };
        self.fx.reply(context.token, response);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The numbers of Kafka's `ClientQuotaManagerTest`: 6300 bytes in 10.5 s are 600 B/s, the limit
    /// is 500 B/s.
    #[test]
    fn the_throttle_time_is_kafkas() {
        let mut rate = Rate::default();
        for second in 0..10 {
            rate.record(Instant(second * 1000), 400.0);
        }
        assert_eq!(rate.excess(Instant(9_000), 500.0), Duration::ZERO);
        rate.record(Instant(10_500), 2300.0);
        assert_eq!(
            rate.excess(Instant(10_500), 500.0),
            Duration::from_millis(2100)
        );
    }
}
