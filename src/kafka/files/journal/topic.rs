//! The configs of the journal's topic, and what the queue server needs of a topic that somebody
//! else has created.

use super::negotiation::{Configs, Setting};

/// The topic's name.
pub const TOPIC: &str = "__queues";
/// The batch size that the topic must accept. It is a little above the queue server's largest
/// batch, and a little below Kafka's default limit.
const BATCH_BYTES_MAX: u64 = 1_000_000;

/// The settings for a `Negotiation`, each with its choices, best first. Only the first setting is
/// required.
const SETTINGS: [&[&[(&str, &str)]]; 9] = [
    &[
        &[
            ("cleanup.policy", "compact,delete"),
            ("retention.ms", "-1"),
            ("retention.bytes", "-1"),
        ],
        // Compaction frees the space later than trimming, but needs no further permission.
        &[("cleanup.policy", "compact")],
        &[
            ("cleanup.policy", "delete"),
            ("retention.ms", "-1"),
            ("retention.bytes", "-1"),
        ],
    ],
    // Trimming frees whole segments only, and the last one stays on each replica. So segments
    // should be small: the first size is Kafka's minimum, which holds any batch, and the second is
    // Confluent Cloud's.
    &[
        &[("segment.bytes", "1048576")],
        &[("segment.bytes", "52428800")],
    ],
    &[
        &[("max.message.bytes", "4194304")],
        &[("max.message.bytes", "2097164")],
        &[("max.message.bytes", "1048588")],
    ],
    // Most records are trimmed by then, which costs much less than compacting them.
    &[&[("min.compaction.lag.ms", "30000")]],
    // Each pass of the cleaner reads the log from its start, and a backlog has nothing to remove.
    &[&[("min.cleanable.dirty.ratio", "0.9")]],
    &[&[("delete.retention.ms", "120000")]],
    &[&[("compression.type", "producer")]],
    &[&[("unclean.leader.election.enable", "false")]],
    // A batch is repeated through an outage of any length, and a migration brings old ones.
    &[&[("message.timestamp.before.max.ms", "9223372036854775807")]],
];

/// The choices for a `Negotiation`.
pub fn topic_settings() -> Vec<Setting> {
    let owned = |configs: &&[(&str, &str)]| {
        configs
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect()
    };
    SETTINGS
        .iter()
        .map(|setting| setting.iter().map(owned).collect())
        .collect()
}

/// The configs on a cluster without a policy.
pub fn topic_configs() -> Configs {
    topic_settings()
        .into_iter()
        .flat_map(|mut setting| setting.swap_remove(0))
        .collect()
}

/// Returns warnings, or why the topic can't be the journal. `config` gives the values in effect, as
/// far as the cluster tells.
pub fn check_topic(
    partitions: usize,
    config: impl Fn(&str) -> Option<String>,
) -> Result<Vec<String>, String> {
    let deletes = config("cleanup.policy").is_some_and(|policy| policy.contains("delete"));
    for name in ["retention.ms", "retention.bytes"] {
        if let Some(value) = config(name).filter(|value| deletes && value != "-1") {
            return Err(format!(
                "The topic {TOPIC} has {name}={value}, which would delete messages. Set it to -1, or set cleanup.policy=compact."
            ));
        }
    }
    let mut warnings = Vec::new();
    for name in ["max.message.bytes", "segment.bytes"] {
        let value = config(name).and_then(|value| value.parse::<u64>().ok());
        if let Some(value) = value.filter(|value| *value < BATCH_BYTES_MAX) {
            warnings.push(format!(
                "the topic {TOPIC} has {name}={value}, so the queue server fails when it writes a larger batch. Set it to at least {BATCH_BYTES_MAX}"
            ));
        }
    }
    if partitions > 1 {
        warnings.push(format!(
            "the topic {TOPIC} has {partitions} partitions, but the queue server uses only the first"
        ));
    }
    if config("unclean.leader.election.enable").is_some_and(|value| value == "true") {
        warnings.push(format!(
            "the topic {TOPIC} has unclean.leader.election.enable=true, so an election can lose confirmed messages"
        ));
    }
    Ok(warnings)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topic_of_somebody_else_is_checked() {
        for (partitions, configs, outcome) in [
            (1, "", "Ok([])"),
            (
                1,
                "cleanup.policy=compact retention.ms=1000 max.message.bytes=1046528",
                "Ok([])",
            ),
            (1, "cleanup.policy=delete retention.ms=-1", "Ok([])"),
            (
                1,
                "cleanup.policy=compact,delete retention.ms=1000",
                "Err(\"The topic __queues has retention.ms=1000",
            ),
            (
                1,
                "cleanup.policy=delete retention.bytes=9",
                "Err(\"The topic __queues has retention.bytes=9",
            ),
            (
                1,
                "max.message.bytes=262144",
                "Ok([\"the topic __queues has max.message.bytes=262144",
            ),
            (
                1,
                "segment.bytes=1024",
                "Ok([\"the topic __queues has segment.bytes=1024",
            ),
            (6, "", "Ok([\"the topic __queues has 6 partitions"),
            (
                1,
                "unclean.leader.election.enable=true",
                "Ok([\"the topic __queues has unclean",
            ),
        ] {
            let config = |name: &str| {
                configs
                    .split(' ')
                    .find_map(|it| Some(it.strip_prefix(name)?.strip_prefix('=')?.to_owned()))
            };
            let found = format!("{:?}", check_topic(partitions, config));
            assert!(found.starts_with(outcome), "{configs}: {found}");
        }
    }
}
