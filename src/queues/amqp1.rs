//! What the queues know of messages from AMQP 1.0.

/// The reserved header with a message's original sections. Other protocols neither show nor accept it.
pub const SECTIONS: &str = "x-tabmq-amqp-1.0";
/// The `type` of a message whose body is encoded sections: a value or sequences, and the footer.
pub const ENCODED: &str = "amqp-1.0";
