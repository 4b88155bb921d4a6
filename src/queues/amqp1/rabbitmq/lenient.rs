//! Warnings about what tabmq accepts and RabbitMQ refuses. Each is given once.

use tabmq_queues::Queues;

use crate::types::Value;

const KIND: &str = "requests that RabbitMQ refuses";

/// Warns if a v2 address has a character that must be percent-encoded.
pub(crate) fn warn_of_unescaped(address: &str, queues: &mut Queues) {
    let is_allowed = |it: &char| it.is_ascii_alphanumeric() || "!$%&'()*+,-./:;=@_~".contains(*it);
    if let Some(character) = address.chars().find(|it| !is_allowed(it)) {
        let text = format!(
            "RabbitMQ refuses the AMQP 1.0 address '{address:.255}', because of its '{character}'. Percent-encode each name \
             and key, as encodeURIComponent does."
        );
        queues.warn(KIND, "unescaped address", &text);
    }
}

/// Warns of an annotation whose name does not begin with `x-`. Part 3.2.10 of the specification
/// reserves such names.
pub(crate) fn warn_of_reserved(annotations: &Value, queues: &mut Queues) {
    let mut names = annotations
        .entries()
        .iter()
        .map(|(key, _)| key.as_str().unwrap_or_default());
    if let Some(name) = names.find(|name| !name.starts_with("x-")) {
        let text = format!(
            "RabbitMQ refuses the AMQP 1.0 annotation '{name:.255}'. Begin its name with 'x-', or use an application property."
        );
        queues.warn(KIND, "reserved annotation", &text);
    }
}

/// Warns that a receiver has attached with the settle mode `second`.
pub(crate) fn warn_of_mode_second(queues: &mut Queues) {
    let text = "RabbitMQ refuses an AMQP 1.0 receiver with the settle mode 'second'. Use 'first'.";
    queues.warn(KIND, "settle mode second", text);
}
