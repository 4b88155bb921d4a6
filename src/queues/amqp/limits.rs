//! The limits and timeouts of a connection.

use tabmq_base::time::Duration;

/// The most channels of a connection. One more closes the connection with 530.
pub(crate) const CHANNELS_MAX: u16 = 2047;
/// The largest `frame_max` in bytes that a client may choose. A larger frame closes the connection
/// with 501.
pub(crate) const FRAME_BYTES_MAX: u32 = 131_072;
/// The smallest `frame_max` in bytes that a client may choose, and the limit until it has chosen.
pub(crate) const FRAME_BYTES_MIN: u32 = 8192;
/// The smallest `frame_max` before RabbitMQ 4.1, which is also the least that AMQP allows.
pub(crate) const OLD_FRAME_BYTES_MIN: u32 = 4096;
/// The heartbeat interval that the server proposes, in seconds.
pub(crate) const HEARTBEAT_SECONDS: u16 = 60;
/// The largest body, unless the host sets another limit. A larger one closes the channel with 406.
pub(crate) const BODY_BYTES_MAX: u64 = 16 << 20;
/// The most publishes and acknowledged messages in a transaction. More close the channel with 406.
pub(crate) const TRANSACTION_STEPS_MAX: usize = 10_000;
/// The most bytes in a connection's open transactions and incomplete messages. More close the
/// connection with 506. It grows with the largest body.
pub(crate) const HELD_BYTES_MAX: usize = 128 << 20;
/// The most received bytes that wait to be read. Only a sender that ignores `take_read` has more,
/// and is closed with 506.
pub(crate) const UNREAD_BYTES_MAX: usize = 64 << 20;
/// With this many replies that wait for the journal, the connection is not read.
pub(crate) const PENDING_REPLIES_MAX: usize = 4096;
/// With this many bytes of replies, returns and confirms that were not taken, the connection is not
/// read.
pub(crate) const UNSENT_REPLY_BYTES_MAX: usize = 4 << 20;

/// From the socket's start to connection.open. Then the socket is dropped.
pub const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a closing channel or connection waits for the commit of what it has done. The Java
/// client waits 10 s for close-ok.
pub(crate) const DRAIN_TIMEOUT: Duration = Duration::from_secs(8);
/// How long a closed connection waits for the client to answer or to close the socket; at most one
/// heartbeat interval.
pub(crate) const CLOSE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the socket stays after a failed login or a broken frame. It slows down the guessing of
/// passwords.
pub(crate) const REFUSAL_DELAY: Duration = Duration::from_secs(3);
