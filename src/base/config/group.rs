//! A group's configuration: the values set on the group, with the broker's as defaults.

use super::groups::{GROUP, row};
use super::kind::duration_of;
use super::topic::entry;
use super::{BrokerConfig, ConfigEntry, ConfigError, Kind, Source};
use crate::sorted::SortedMap;
use crate::time::Duration;

/// Group configs whose value must be between those of two broker configs (inclusive).
const RANGES: &[(&str, &str, &str)] = &[
    (
        "consumer.heartbeat.interval.ms",
        "group.consumer.min.heartbeat.interval.ms",
        "group.consumer.max.heartbeat.interval.ms",
    ),
    (
        "consumer.session.timeout.ms",
        "group.consumer.min.session.timeout.ms",
        "group.consumer.max.session.timeout.ms",
    ),
    (
        "share.heartbeat.interval.ms",
        "group.share.min.heartbeat.interval.ms",
        "group.share.max.heartbeat.interval.ms",
    ),
    (
        "share.session.timeout.ms",
        "group.share.min.session.timeout.ms",
        "group.share.max.session.timeout.ms",
    ),
    (
        "share.record.lock.duration.ms",
        "group.share.min.record.lock.duration.ms",
        "group.share.max.record.lock.duration.ms",
    ),
];

/// Session timeouts, each with the heartbeat interval that must be shorter.
const TIMEOUTS_AND_HEARTBEATS: &[(&str, &str)] = &[
    (
        "consumer.session.timeout.ms",
        "consumer.heartbeat.interval.ms",
    ),
    ("share.session.timeout.ms", "share.heartbeat.interval.ms"),
];

const DEAD_LETTER_TOPIC: &str = "errors.deadletterqueue.topic.name";

/// The configs of a group, for each protocol that it may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GroupConfig {
    /// For the new consumer protocol.
    pub consumer: ConsumerGroupConfig,
    /// For a share group.
    pub share: ShareGroupConfig,
}

impl GroupConfig {
    /// The configs of a group. `own`: the values set on it.
    pub fn new(broker: &BrokerConfig, own: &SortedMap<String, String>) -> Self {
        Self {
            consumer: ConsumerGroupConfig::new(broker, own),
            share: ShareGroupConfig::new(broker, own),
        }
    }
}

/// Where a share group begins to read a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ShareStart {
    /// At the first record.
    Earliest,
    /// At the next record to be written.
    Latest,
    /// At the first record that is not older than this.
    Since(Duration),
}

/// The configs of a share group (KIP-932).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ShareGroupConfig {
    /// A member that is silent for this long is removed.
    pub session_timeout: Duration,
    /// The time between two heartbeats of a member.
    pub heartbeat_interval: Duration,
    /// How long a member may hold a record before another member gets it.
    pub lock_duration: Duration,
    /// Maximum number of deliveries of a record.
    pub deliveries_max: i16,
    /// Maximum number of records of a partition in delivery.
    pub locks_max: i64,
    /// Where the group begins.
    pub start: ShareStart,
    /// True if the group gets no records of open and aborted transactions.
    pub read_committed: bool,
    /// True if members may hold a record for longer.
    pub renews: bool,
    /// True if the group has a topic for dead letters.
    pub dead_letters: bool,
}

/// A share group's topic for dead letters (KIP-1191).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeadLetterConfig {
    /// The topic's name. Empty: the group has none.
    pub topic: String,
    /// True if a dead letter has the key and the value of the record.
    pub copies: bool,
}

impl DeadLetterConfig {
    /// The configs of a group. `own`: the values set on it.
    pub fn new(broker: &BrokerConfig, own: &SortedMap<String, String>) -> Self {
        Self {
            topic: value(broker, own, DEAD_LETTER_TOPIC),
            copies: value(broker, own, "errors.deadletterqueue.copy.record.enable") == "true",
        }
    }
}

fn value(broker: &BrokerConfig, own: &SortedMap<String, String>, name: &str) -> String {
    row(name)
        .and_then(|row| entry(broker, row, own, Source::Group).value)
        .unwrap_or_default()
}

impl ShareGroupConfig {
    /// The configs of a group. `own`: the values set on it.
    pub fn new(broker: &BrokerConfig, own: &SortedMap<String, String>) -> Self {
        let text = |name| value(broker, own, name);
        let number = |name| text(name).parse::<i64>().unwrap_or_default();
        let ms = |name| Duration::from_millis(number(name).unsigned_abs());
        let start = match text("share.auto.offset.reset").as_str() {
            "earliest" => ShareStart::Earliest,
            other => duration_of(other).map_or(ShareStart::Latest, ShareStart::Since),
        };
        Self {
            session_timeout: ms("share.session.timeout.ms"),
            heartbeat_interval: ms("share.heartbeat.interval.ms"),
            lock_duration: ms("share.record.lock.duration.ms"),
            deliveries_max: number("share.delivery.count.limit")
                .try_into()
                .unwrap_or(i16::MAX),
            locks_max: number("share.partition.max.record.locks"),
            start,
            read_committed: text("share.isolation.level") == "read_committed",
            renews: text("share.renew.acknowledge.enable") == "true",
            dead_letters: !text(DEAD_LETTER_TOPIC).is_empty(),
        }
    }
}

/// The configs of a group of the new consumer protocol (KIP-848).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConsumerGroupConfig {
    /// A member that is silent for this long is removed.
    pub session_timeout: Duration,
    /// The time between two heartbeats of a member.
    pub heartbeat_interval: Duration,
    /// The shortest time between two assignments.
    pub assignment_interval: Duration,
}

impl ConsumerGroupConfig {
    /// The configs of a group. `own`: the values set on it.
    pub(crate) fn new(broker: &BrokerConfig, own: &SortedMap<String, String>) -> Self {
        let ms = |name| Duration::from_millis(value(broker, own, name).parse().unwrap_or_default());
        Self {
            session_timeout: ms("consumer.session.timeout.ms"),
            heartbeat_interval: ms("consumer.heartbeat.interval.ms"),
            assignment_interval: ms("consumer.assignment.interval.ms"),
        }
    }
}

/// All group configs, ordered by name. `own`: the values set on the group.
pub fn group_entries(broker: &BrokerConfig, own: &SortedMap<String, String>) -> Vec<ConfigEntry> {
    GROUP
        .iter()
        .map(|row| entry(broker, row, own, Source::Group))
        .collect()
}

/// The type of a group config, and its value if the group has none of its own.
pub fn group_config_kind(broker: &BrokerConfig, name: &str) -> Option<(Kind, Option<String>)> {
    row(name).map(|row| {
        (
            row.kind,
            entry(broker, row, &SortedMap::new(), Source::Group).value,
        )
    })
}

/// Checks the configs to be set on a group, each by itself and in combination.
pub fn check_group_configs(
    broker: &BrokerConfig,
    own: &SortedMap<String, String>,
) -> Result<(), ConfigError> {
    for (name, value) in own {
        let row = row(name).ok_or_else(|| ConfigError::Unknown {
            scope: "group",
            name: name.clone(),
        })?;
        row.kind.normalize(name, value)?;
    }

    let number = |name: &str| -> i64 {
        let found = row(name).and_then(|row| entry(broker, row, own, Source::Group).value);
        found
            .and_then(|value| value.parse().ok())
            .unwrap_or_default()
    };
    let limit = |name: &'static str| -> i64 {
        broker
            .value(name)
            .and_then(|value| value.parse().ok())
            .unwrap_or_default()
    };

    for (name, min, max) in RANGES {
        let min = limit(min);
        let max = limit(max);
        if !(min..=max).contains(&number(name)) {
            let reason = format!("{name} must be in the range {min} to {max} inclusive.");
            return Err(ConfigError::Conflict { reason });
        }
    }
    for (longer, shorter) in TIMEOUTS_AND_HEARTBEATS {
        if number(longer) <= number(shorter) {
            return Err(ConfigError::Conflict {
                reason: format!("{longer} must be greater than {shorter}"),
            });
        }
    }
    if value(broker, own, DEAD_LETTER_TOPIC).starts_with("__") {
        let reason = format!("{DEAD_LETTER_TOPIC}: DLQ topic name must not start with '__'");
        return Err(ConfigError::Conflict { reason });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Profile;
    use crate::types::BrokerId;

    #[test]
    fn a_share_group_may_begin_a_duration_ago() {
        let broker = BrokerConfig::new(Profile::Kafka, BrokerId(1), vec![BrokerId(1)]);
        let start = |value: &str| {
            let own = SortedMap::from([("share.auto.offset.reset".to_owned(), value.to_owned())]);
            ShareGroupConfig::new(&broker, &own).start
        };
        assert_eq!(start("earliest"), ShareStart::Earliest);
        assert_eq!(start("latest"), ShareStart::Latest);
        let ms = ((24 + 2) * 3600 + 3 * 60) * 1000 + 4500;
        assert_eq!(
            start("by_duration:P1DT2H3M4.5S"),
            ShareStart::Since(Duration::from_millis(ms))
        );
    }

    /// The expected results are those of Apache Kafka 4.4.0.
    #[test]
    fn a_groups_configs_are_checked_as_by_kafka() {
        let broker = BrokerConfig::new(Profile::Kafka, BrokerId(1), vec![BrokerId(1)]);
        let check = |name: &str, value: &str| {
            let own = SortedMap::from([(name.to_owned(), value.to_owned())]);
            check_group_configs(&broker, &own).map_err(|error| error.to_string())
        };
        assert_eq!(check("consumer.session.timeout.ms", "50000"), Ok(()));
        let refused = |text: &str| Err(text.to_owned());
        assert_eq!(
            check("consumer.session.timeout.ms", "500"),
            refused("consumer.session.timeout.ms must be in the range 45000 to 60000 inclusive.")
        );
        assert_eq!(
            check("consumer.heartbeat.interval.ms", "99000"),
            refused("consumer.heartbeat.interval.ms must be in the range 5000 to 15000 inclusive.")
        );
        assert_eq!(
            check("session.timeout.ms", "5000"),
            refused("Unknown group config name: session.timeout.ms")
        );
        assert_eq!(
            check("errors.deadletterqueue.topic.name", "dlq.orders"),
            Ok(())
        );
        assert_eq!(
            check("errors.deadletterqueue.topic.name", "__orders"),
            refused("errors.deadletterqueue.topic.name: DLQ topic name must not start with '__'")
        );
    }
}
