//! Coordinators. Each keeps its state in an internal topic. A broker coordinates the groups whose partition of that
//! topic it leads.
//!
//! | folder | contents |
//! |---|---|
//! | `runtime` | what all coordinators need: loading a partition, writing records and undoing failed writes, timers, loss of leadership |
//! | `group` | consumer groups and committed offsets, on `__consumer_offsets` |
//! | `transaction` | producers' transactions, on `__transaction_state` |
//! | `share` | how far share groups are in each partition, on `__share_group_state` |

pub mod group;
pub mod runtime;
pub mod share;
pub mod transaction;

/// The longest id of a share group's member, in bytes: that of a UUID.
pub const SHARE_MEMBER_ID_MAX: usize = 36;

/// A regular expression that matches only whole texts, as those in requests do.
fn whole_match(pattern: &str) -> Result<regex_lite::Regex, regex_lite::Error> {
    regex_lite::Regex::new(&format!("^(?:{pattern})$"))
}

pub use group::{ClientInfo, GroupCoordinator, KnownTopic, schema};
pub use runtime::{Coordinator, Log, OpenTxn, PendingWrite, WriteId, partition_for};
pub use share::{ShareCoordinator, ShareKey, ShareState, StateBatch};
pub use transaction::{MarkerOrder, TransactionCoordinator};
