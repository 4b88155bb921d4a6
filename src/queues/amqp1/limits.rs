//! The limits of a connection.

/// The largest frame that a client may send.
pub(crate) const FRAME_BYTES_MAX: u32 = 131_072;
/// The smallest limit that a client may set for the server's frames.
pub(crate) const FRAME_BYTES_MIN: u32 = 512;
/// How deeply lists, maps, arrays and described values may be nested, except in a body that is not
/// read.
pub(crate) const DEPTH_MAX: usize = 32;
/// The most values in the sections of a message that are read.
pub(crate) const VALUES_MAX: usize = 1 << 18;
/// The most values in a performative. Thousands of attaches can wait for their answers, each with
/// its values.
pub(crate) const FRAME_VALUES_MAX: usize = 4096;
/// The most bytes that are kept of the description with which a client rejects messages.
pub(crate) const DESCRIPTION_BYTES_MAX: usize = 4096;
/// The most links of a connection.
pub(crate) const LINKS_MAX: usize = 16_384;
/// The most bytes in a connection's incomplete messages.
pub(crate) const PARTIAL_BYTES_MAX: usize = 128 << 20;
/// A client that leaves this many bytes unread and still sends frames is closed.
pub(crate) const UNSENT_BYTES_MAX: usize = 128 << 20;
/// The credit of a client's sender, which is renewed at half.
pub(crate) const CREDIT: u32 = 170;
/// The idle time-out that the server announces, in ms. It closes the socket after twice as long.
pub(crate) const IDLE_TIMEOUT_MS: u32 = 30_000;
