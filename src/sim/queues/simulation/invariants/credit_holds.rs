//! No link gets more deliveries than its credit, and a drain uses up exactly the credit (section
//! 2.6.7 of AMQP 1.0). A reduced credit only holds once the server has answered the flow, since
//! transfers may be in flight until then.

use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::ledger::Reader;

/// The credit of one link. All fields are delivery counts.
#[derive(Debug, Clone, Default)]
pub(in crate::simulation) struct Credit {
    pub count: u32,
    /// The count up to which the last flow allows deliveries.
    limit: u32,
    /// The highest limit of any flow that may still be in effect.
    allowed: u32,
}

impl Credit {
    /// Notes that the receiver has sent a flow with this credit.
    pub(crate) fn set(&mut self, credit: u32) {
        self.limit = self.count + credit;
        self.allowed = self.allowed.max(self.limit);
    }

    pub(crate) fn delivered(&mut self, reader: &Reader) -> Checked {
        self.count += 1;
        if self.count <= self.allowed {
            return Ok(());
        }
        violation(
            reader,
            format!(
                "gets delivery {}, but its credit ends at {}",
                self.count, self.allowed
            ),
        )
    }

    /// Checks the delivery count with which the server has answered the last flow.
    pub fn answered(&mut self, reader: &Reader, count: u32, is_drain: bool) -> Checked {
        self.allowed = self.limit.max(self.count);
        let expected = if is_drain { self.allowed } else { self.count };
        self.count = count;
        if count == expected {
            return Ok(());
        }
        violation(
            reader,
            format!("is told the delivery count {count} instead of {expected}"),
        )
    }
}

fn violation(reader: &Reader, what: String) -> Checked {
    Err(Violation {
        invariant: "credit_holds",
        what: format!("channel {} {what}", reader.channel),
    })
}
