//! The headers of `tabmq/jobs` that are read from the journal's records.

use bytes::{Buf, Bytes};

use crate::codec::{read_properties, read_short};
use crate::{Table, record};

/// The id of a job's first message. A job that moves becomes a new message, and this header keeps
/// its place in a list.
pub const ADDED: &str = "x-job-added";
/// Names the job's files, which a browser stores outside the journal. Without it, they are the end
/// of the body.
pub const FILES: &str = "x-job-files";

/// The headers in the first piece of a content, if it is a job.
pub fn headers(mut piece: Bytes) -> Option<Table> {
    // Check the version, and skip the length and the exchange.
    (piece.try_get_u8().ok()? == record::VERSION).then(|| piece.try_get_u32().ok())??;
    let _ = read_short(&mut piece).ok()?;

    let routing_key = read_short(&mut piece).ok()?;
    let is_job = routing_key.starts_with(b"jobs.") || routing_key.starts_with(b"failed-jobs.");
    is_job.then(|| read_properties(&mut piece).ok()?.headers)?
}
