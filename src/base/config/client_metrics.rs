//! Configs of client metrics subscriptions (KIP-714), for `kafka-client-metrics`. They are stored
//! and described, but have no effect: brokers here collect no metrics from clients.

use super::kind::items;
use super::topic::entry;
use super::{BrokerConfig, ConfigEntry, ConfigError, Kind, Row, Source};
use crate::sorted::SortedMap;

const INTERVAL: &str = "interval.ms";
const MATCH: &str = "match";

/// The client properties that a pattern may name.
const MATCHED: &[&str] = &[
    "client_id",
    "client_instance_id",
    "client_software_name",
    "client_software_version",
    "client_source_address",
    "client_source_port",
];

#[rustfmt::skip] // A table: what a row is on one line, what it means on the next.
pub(super) const CLIENT_METRICS: &[Row] = &[
    Row::new(INTERVAL, Kind::Int { min: i32::MIN, max: i32::MAX }, "300000",
        "Time between two reports of a client, in ms. No effect here: brokers collect no client metrics."),
    Row::new(MATCH, Kind::Texts, "",
        "Patterns for the clients that send metrics. No effect here: brokers collect no client metrics."),
    Row::new("metrics", Kind::Texts, "",
        "Prefixes of the metrics that clients send. No effect here: brokers collect no client metrics."),
];

/// All configs of a subscription, sorted by name. `own` has the values that are set.
pub fn client_metrics_entries(
    broker: &BrokerConfig,
    own: &SortedMap<String, String>,
) -> Vec<ConfigEntry> {
    CLIENT_METRICS
        .iter()
        .map(|row| entry(broker, row, own, Source::ClientMetrics))
        .collect()
}

/// Checks the configs of a subscription like Kafka's `ClientMetricsConfigs`, except the syntax of
/// regular expressions.
pub fn check_client_metrics(own: &SortedMap<String, String>) -> Result<(), ConfigError> {
    for (name, value) in own {
        let row = CLIENT_METRICS
            .iter()
            .find(|row| row.name == name)
            .ok_or_else(|| ConfigError::Conflict {
                reason: format!("Unknown client metrics configuration: {name}"),
            })?;
        let value = row.kind.normalize(name, value)?;

        let is_valid_interval = value
            .parse()
            .is_ok_and(|ms: i32| (100..=3_600_000).contains(&ms));
        if name == INTERVAL && !is_valid_interval {
            let reason = format!(
                "Invalid value {value} for {INTERVAL}, interval must be between 100 and 3600000 (1 hour)"
            );
            return Err(ConfigError::Conflict { reason });
        }

        let is_pattern = |item: &&str| {
            let parts: Vec<&str> = item.split('=').map(str::trim).collect();
            matches!(parts.as_slice(), [property, pattern] if MATCHED.contains(property) && !pattern.is_empty())
        };
        if name == MATCH
            && let Some(invalid) = items(&value).into_iter().find(|item| !is_pattern(item))
        {
            return Err(ConfigError::Pattern {
                pattern: invalid.to_owned(),
            });
        }
    }
    Ok(())
}
