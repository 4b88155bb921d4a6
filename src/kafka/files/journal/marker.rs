//! The record that keeps queue servers away from a journal while a migration writes it. Its
//! tombstone ends the migration.
//!
//! ```text
//! key     0xff, "move", a text that names the source
//! value   u8 version (1), i64 offset up to which the migration had read the journal before; big-endian
//! ```
//!
//! Each source has its own key, because the copied records may include the markers of the migration
//! that wrote them.

/// The key of the record that each queue server writes first. A server stops when it finds another
/// server's fence.
pub const FENCE_KEY: &[u8] = b"\xfffence";
const PREFIX: &[u8] = b"\xffmove";
const VERSION: u8 = 1;

/// The record that keeps queue servers away from a journal while a migration writes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Marker {
    /// A server that has written from this offset on was running when the migration began.
    pub checked_to: i64,
}

impl Marker {
    /// The value of a fence that belongs to no server: version 0, and no producer.
    pub const FENCE: [u8; 11] = [0, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255];

    /// The key for this source.
    pub fn key(source: &str) -> Vec<u8> {
        [PREFIX, source.as_bytes()].concat()
    }

    /// The source, if this is the key of a marker.
    pub fn source_in(key: &[u8]) -> Option<&[u8]> {
        key.strip_prefix(PREFIX)
    }

    /// The value of a marker.
    pub fn value(checked_to: i64) -> Vec<u8> {
        [&[VERSION][..], &checked_to.to_be_bytes()].concat()
    }

    /// `None` for a value of a newer version.
    pub(crate) fn read(value: &[u8]) -> Option<Self> {
        Some(Self {
            checked_to: i64::from_be_bytes(value.strip_prefix(&[VERSION])?.try_into().ok()?),
        })
    }
}
