//! The configs of a stream's topic, with fallbacks for a cluster whose policy refuses some.

use tabmq_files::journal::{Configs, Setting};

/// The values to try if the wanted one is refused: the limits of Confluent Cloud, and Kafka's
/// default.
const FALLBACKS: [(&str, &[&str]); 2] = [
    ("max.message.bytes", &["8388608", "2097164", "1048588"]),
    ("segment.bytes", &["52428800"]),
];

/// The settings to negotiate for a stream's topic. The retention is essential, because the
/// cluster's default would delete different messages than the stream's arguments say.
pub(crate) fn stream_settings(configs: Vec<(&str, String)>) -> Vec<Setting> {
    let configs = configs
        .into_iter()
        .map(|(name, value)| (name.to_owned(), value));
    let (retention, tuning): (Configs, Configs) =
        configs.partition(|(name, _)| name.starts_with("retention."));

    // Fall back to omitting `retention.bytes=-1`, which is Kafka's default, for a cluster that does
    // not know this config or lets nobody set it.
    let mut by_time = retention.clone();
    by_time.retain(|(name, value)| (name.as_str(), value.as_str()) != ("retention.bytes", "-1"));
    let mut settings = vec![vec![retention, by_time]];
    settings[0].dedup();

    for (name, value) in tuning {
        let fallbacks = FALLBACKS
            .iter()
            .filter(|(config, _)| *config == name)
            .flat_map(|(_, values)| *values);
        let values = std::iter::once(value).chain(fallbacks.map(|value| (*value).to_owned()));
        settings.push(values.map(|value| vec![(name.clone(), value)]).collect());
    }
    settings
}
