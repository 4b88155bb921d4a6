//! The exchange types of RabbitMQ's plugins. A `Router` holds the state with which such an exchange
//! decides which bindings get a message.

mod erlang;
mod history;
mod jms_topic;
mod router;
mod slots;

pub(crate) use history::HistoryEntry;
pub(crate) use router::Router;

/// The name and the description of each exchange type.
pub const EXCHANGE_TYPES: [(&str, &str); 11] = [
    (
        "direct",
        "Routes to the bindings whose key equals the routing key",
    ),
    ("fanout", "Routes to all bindings"),
    (
        "headers",
        "Routes to the bindings whose arguments match the headers",
    ),
    (
        "topic",
        "Routes to the bindings whose pattern matches the routing key",
    ),
    (
        "x-consistent-hash",
        "Routes each key to one binding, by a weighted consistent hash",
    ),
    ("x-delayed-message", "Holds a message back for its x-delay"),
    (
        "x-jms-topic",
        "Routes to the bindings whose JMS selector matches the headers",
    ),
    ("x-local-random", "Routes to one random classic queue"),
    (
        "x-modulus-hash",
        "Routes each key to one binding, by its hash modulo the number of bindings",
    ),
    ("x-random", "Routes to one random binding"),
    (
        "x-recent-history",
        "Routes to all bindings, and gives a new binding the latest messages",
    ),
];
