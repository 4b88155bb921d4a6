//! What the topic of a stream can do without, if the cluster has a policy.

use tabmq_files::journal::{Configs, Setting};

/// The values to try if the wanted one is refused: the limits of Confluent Cloud, and Kafka's
/// default.
const OTHERS: [(&str, &[&str]); 2] = [
    ("max.message.bytes", &["8388608", "2097164", "1048588"]),
    ("segment.bytes", &["52428800"]),
];

/// The retention is essential, because the cluster's default would delete other messages than the
/// stream's arguments say.
pub fn stream_settings(configs: Vec<(&str, String)>) -> Vec<Setting> {
    let configs = configs
        .into_iter()
        .map(|(name, value)| (name.to_owned(), value));
    let (retention, tuning): (Configs, Configs) =
        configs.partition(|(name, _)| name.starts_with("retention."));
    // Kafka's default, on a cluster that does not know the config or lets nobody set it.
    let mut by_time = retention.clone();
    by_time.retain(|(name, value)| (name.as_str(), value.as_str()) != ("retention.bytes", "-1"));
    let mut settings = vec![vec![retention, by_time]];
    settings[0].dedup();
    for (name, value) in tuning {
        let others = OTHERS
            .iter()
            .filter(|(own, _)| *own == name)
            .flat_map(|(_, values)| *values);
        let values = std::iter::once(value).chain(others.map(|value| (*value).to_owned()));
        settings.push(values.map(|value| vec![(name.clone(), value)]).collect());
    }
    settings
}
