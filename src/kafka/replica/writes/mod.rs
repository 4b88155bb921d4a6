//! Requests that append to logs: Produce and WriteTxnMarkers, with their checks and
//! acknowledgements.

mod acks;
pub(crate) mod intake;
pub(crate) mod markers;
pub(crate) mod pacing;
pub(crate) mod produce;
mod record_errors;
pub(crate) mod transactions;
