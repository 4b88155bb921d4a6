//! What is durable: its records, their way into the journal and back, and the part of the journal
//! that is still needed.

mod amendments;
mod changes;
mod copies;
mod definitions;
mod extent;
mod journal;
mod load;
mod mark;
mod messages;
mod moves;
mod page_out;
mod paging;
pub(crate) mod record;
mod removals;
mod rewrite;
mod state;

pub(crate) use amendments::{AMENDED_BYTES_MAX, ANNOTATIONS_MAX};
pub(crate) use journal::{CHANGES_PER_BATCH, Mark};
pub(crate) use load::Loading;
pub(crate) use state::{Fetched, Store};
