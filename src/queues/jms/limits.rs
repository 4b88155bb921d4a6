//! The limits and timeouts of a connection.

use tabmq_base::time::Duration;

/// The largest body.
pub const BODY_BYTES_MAX: usize = 16 << 20;
/// The most bytes of a message's properties. With the other fields they fit one frame of AMQP.
pub const PROPERTY_BYTES_MAX: usize = 120 << 10;
/// The most bytes of a client id or of a subscription's name.
pub const NAME_BYTES_MAX: usize = 1024;
/// The most parts of a composite destination.
pub const PARTS_MAX: usize = 1000;
/// The most bytes of all copies of a message for a composite destination.
pub(crate) const COPIED_BYTES_MAX: usize = 64 << 20;
/// The most consumers, temporary destinations or open transactions of a connection, each.
pub const OBJECTS_MAX: usize = 10_000;
/// A larger prefetch counts as this one.
pub(crate) const PREFETCH_MAX: u32 = 100_000;
/// The most sends and acknowledged messages in a transaction.
pub const TRANSACTION_STEPS_MAX: usize = 10_000;
/// The most bytes in a connection's open transactions.
pub const HELD_BYTES_MAX: usize = 128 << 20;
/// The most received bytes that wait to be read. Only a sender that ignores `take_read` has more,
/// and is closed.
pub const UNREAD_BYTES_MAX: usize = 128 << 20;
/// With this many answers that wait for the journal, the connection is not read.
pub const PENDING_ANSWERS_MAX: usize = 4096;
/// With this many bytes of answers that were not taken, the connection is not read.
pub const UNSENT_ANSWER_BYTES_MAX: usize = 4 << 20;

/// From the socket's start to the client's login. Then the socket is dropped.
pub(crate) const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a closing connection waits for the commit of what it has done.
pub const DRAIN_TIMEOUT: Duration = Duration::from_secs(8);
/// Shorter intervals of heartbeats count as this one.
pub(crate) const HEARTBEAT_MIN: Duration = Duration::from_millis(50);
