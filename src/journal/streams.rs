//! The names of streams' topics.

use crate::{Name, record};

/// True for the name of a topic that is a stream of `/`: valid in Kafka, not internal, and not that
/// of another stream's topic.
pub fn is_plain_topic(name: &str) -> bool {
    (1..=249).contains(&name.len())
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
        && !matches!(name, "." | "..")
        && !name.starts_with("__")
        && !name.starts_with("amq.")
}

/// The topic of a stream: its name if that is possible, and else `amq.stream.VHOST.NAME.HASH`.
/// Stored streams depend on this.
pub fn topic_of(vhost: &str, name: &Name, is_separate: bool) -> Name {
    if !is_separate && vhost == "/" && is_plain_topic(name) {
        return name.clone();
    }
    let sanitize = |text: &str| -> String {
        text.chars()
            .take(100)
            .map(|letter| {
                if letter.is_ascii_alphanumeric() {
                    letter
                } else {
                    '-'
                }
            })
            .collect()
    };
    let hash = <sha2::Sha256 as sha2::Digest>::digest(record::key(record::QUEUE, &[vhost, name]));
    let hash = hash
        .iter()
        .take(8)
        .fold(0u64, |number, byte| number << 8 | u64::from(*byte));
    format!(
        "amq.stream.{}.{}.{hash:016x}",
        sanitize(vhost),
        sanitize(name)
    )
    .into()
}
