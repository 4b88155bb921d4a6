//! No link gets more than its credit, and a drain uses up exactly that (part 2.6.7 of AMQP 1.0). A
//! lower credit holds once the server has answered its flow, since transfers may be on their way.

use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::ledger::Reader;

/// Of one link. All are delivery counts.
#[derive(Debug, Clone, Default)]
pub(in crate::simulation) struct Credit {
    pub count: u32,
    /// What the last flow allows.
    limit: u32,
    /// The most that a flow allows which may still be in effect.
    allowed: u32,
}

impl Credit {
    /// The receiver sends a flow.
    pub fn set(&mut self, credit: u32) {
        self.limit = self.count + credit;
        self.allowed = self.allowed.max(self.limit);
    }

    pub fn delivered(&mut self, reader: &Reader) -> Checked {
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

    /// The server has answered the last flow with its own count.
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
