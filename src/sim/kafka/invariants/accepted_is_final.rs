//! When a broker has confirmed that a member accepted a record, the record is finished in
//! `__share_group_state`, stays finished, and is never delivered again (KIP-932, "Durable
//! share-partition state"). As in Kafka, a deposed leader that has not heard of its successor may
//! still deliver the record.

use std::collections::BTreeMap;

use tabmq_base::event::HeldRecords;
use tabmq_base::types::LeaderEpoch;
use tabmq_coordinator::ShareState;

use super::{Checked, Violation};

/// The numbers of the states "acknowledged" and "archived".
const FINISHED: [i8; 2] = [2, 4];

/// Checks that a record whose acceptance was confirmed stays finished.
#[derive(Debug, Clone, Default)]
pub(crate) struct AcceptedIsFinal {
    /// The confirmed records, each with the leader epoch of the group's state at that time.
    confirmed: BTreeMap<i64, i32>,
}

impl AcceptedIsFinal {
    /// Notes that a member has received the confirmation for the record at `offset`. `state` is the
    /// group's committed state.
    pub(crate) fn confirmed(&mut self, offset: i64, state: &ShareState) {
        self.confirmed.entry(offset).or_insert(state.leader_epoch);
    }

    /// Checks the group's committed state.
    pub(crate) fn written(&self, state: &ShareState) -> Checked {
        for (offset, _) in self.confirmed.range(state.start..) {
            let batch = state
                .batches
                .iter()
                .find(|batch| (batch.first..=batch.last).contains(offset));
            if batch.is_none_or(|batch| !FINISHED.contains(&batch.state)) {
                return violation(format!(
                    "record {offset} was accepted, but is not finished in {state:?}"
                ));
            }
        }
        Ok(())
    }

    /// Checks the records that members hold according to the leader of `epoch`: none may have been
    /// confirmed in that epoch or an earlier one.
    pub(crate) fn held(&self, epoch: LeaderEpoch, held: &[HeldRecords]) -> Checked {
        let mut confirmed = held
            .iter()
            .flat_map(|held| self.confirmed.range(held.first.0..=held.last.0));
        match confirmed.find(|(_, confirmed_in_epoch)| **confirmed_in_epoch <= epoch.0) {
            Some((offset, _)) => violation(format!(
                "record {offset} was accepted, and is delivered again"
            )),
            None => Ok(()),
        }
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "accepted_is_final",
        what,
    })
}
