//! Coordinators. Each keeps its state in an internal topic. A broker coordinates the groups whose
//! partition of that topic it leads.
//!
//! | folder | contents |
//! |---|---|
//! | `runtime` | what all coordinators need: loading a partition, writing records and undoing failed writes, timers, loss of leadership |
//! | `group` | consumer groups and committed offsets, on `__consumer_offsets` |
//! | `pattern` | the regular expressions of subscriptions and of ListTransactions |
//! | `transaction` | producers' transactions, on `__transaction_state` |
//! | `share` | how far share groups are in each partition, on `__share_group_state` |

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

pub mod group;
mod pattern;
mod runtime;
pub mod share;
pub mod transaction;

/// The longest id of a share group's member, in bytes: that of a UUID.
pub const SHARE_MEMBER_ID_MAX: usize = 36;

/// True if `text` fits a string of the records' schemas, whose lengths are int16.
fn fits_schema(text: &str) -> bool {
    text.len() <= i16::MAX as usize
}

pub use group::progress::{GroupDates, GroupProgress};
pub use group::{ClientInfo, GroupCoordinator, KnownTopic, schema};
pub use runtime::{Coordinator, Log, OpenTxn, PendingWrite, WriteId, partition_for};
pub use share::{ShareCoordinator, ShareKey, ShareState, StateBatch};
pub use transaction::{MarkerOrder, TransactionCoordinator};
