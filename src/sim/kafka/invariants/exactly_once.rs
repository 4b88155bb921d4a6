//! A program that reads records, and writes its results and its offsets in one transaction, has
//! exactly one committed result for each record, in the order of the records (KIP-98,
//! "consume-transform-produce"). The program is `relay`.

use tabmq_base::types::Offset;
use tabmq_protocol::records::Record;

use super::{Checked, Violation};

/// The topic of the results. It has one partition.
pub(crate) const RESULTS: &str = "relay.results";

/// Checks that the committed results have each input record once, in order.
#[derive(Debug, Clone, Default)]
pub struct ExactlyOnce {
    next: Offset,
}

impl ExactlyOnce {
    /// Checks a result whose transaction is committed. Its value is the offset of the record that
    /// was read.
    pub(super) fn result(&mut self, result: &Record) -> Checked {
        let value = String::from_utf8_lossy(result.value.as_deref().unwrap_or_default());
        if value.parse() != Ok(self.next.0) {
            let what = format!(
                "the result of record {value} is committed, but record {} is next",
                self.next
            );
            return Err(Violation {
                invariant: "exactly_once",
                what,
            });
        }
        self.next = self.next.plus(1);
        Ok(())
    }

    /// The first record without a committed result.
    pub(crate) fn next(&self) -> Offset {
        self.next
    }
}
