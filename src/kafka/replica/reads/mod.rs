//! Requests that read logs: Fetch with its sessions, ListOffsets, descriptions, and the
//! coordinators' reads.

pub(crate) mod describe;
pub(crate) mod fetch;
pub(crate) mod fetch_entry;
pub(crate) mod list_offsets;
pub(crate) mod local;
mod read_ahead;
mod session;
mod session_partitions;
