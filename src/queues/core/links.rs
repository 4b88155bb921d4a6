//! What a link of AMQP 1.0 needs beyond the calls of a channel. The calls are in `calls/links.rs`.

use std::fmt;

use tabmq_base::time::Instant;

use crate::Message;

/// In the `extra_headers` of a link's delivery, how many earlier ones have failed, as an `I64`.
/// Absent if none has.
pub const FAILURES: &str = "x-tabmq-failures";

/// Which messages a stream's consumer wants.
pub trait MessageFilter {
    /// `now` is a date. Adds its work to `steps`.
    fn matches(&self, message: &Message, now: Instant, steps: &mut u64) -> bool;
}

/// Implemented here, because `Debug` as a supertrait would add each filter's code for it to the
/// wasm.
impl fmt::Debug for dyn MessageFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("MessageFilter")
    }
}
