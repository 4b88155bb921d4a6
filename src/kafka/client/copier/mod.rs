//! Reads and writes whole record batches, for export, import, `mirror` and `migrate`.

mod batch_client;
mod calls;
mod identity;
mod polls;

pub use batch_client::Copier;
pub use calls::{Bound, CopierCall, CopierReply, ReadBatches, Writes};
