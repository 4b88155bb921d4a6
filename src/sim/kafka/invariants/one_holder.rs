//! A record of a share group has one holder at a time: the leader takes it back before another
//! member gets it. Each delivery counts, and the count never exceeds the group's limit (KIP-932,
//! "In-flight records"). Acquisitions are not written, so each leader epoch is checked by itself.

use std::collections::BTreeMap;

use tabmq_base::event::HeldRecords;
use tabmq_base::types::LeaderEpoch;

use super::{Checked, Violation};

/// A member, and the number of the delivery with which it got a record.
#[derive(Debug, Clone)]
struct Delivery {
    member: String,
    count: u32,
}

/// Checks which member of a share group holds each record, and its number of deliveries.
#[derive(Debug, Clone, Default)]
pub(crate) struct OneHolder {
    /// The records that members have now.
    held: BTreeMap<LeaderEpoch, Vec<HeldRecords>>,
    /// The last delivery of each record.
    last: BTreeMap<(LeaderEpoch, i64), Delivery>,
}

impl OneHolder {
    /// Checks the records that members have according to the leader of `epoch`.
    pub(crate) fn look(
        &mut self,
        epoch: LeaderEpoch,
        held: &[HeldRecords],
        deliveries_max: i64,
    ) -> Checked {
        let before = self.held.insert(epoch, held.to_vec()).unwrap_or_default();
        for HeldRecords {
            first,
            last,
            member,
            deliveries,
            ..
        } in held
        {
            if i64::from(*deliveries) > deliveries_max {
                return violation(format!(
                    "record {first} has {deliveries} of {deliveries_max} deliveries"
                ));
            }

            let mut overlapping = before
                .iter()
                .filter(|other| other.first <= *last && other.last >= *first);
            if let Some(other) = overlapping.find(|other| other.member != *member) {
                return violation(format!(
                    "{member} got records {first} to {last} during {other:?}"
                ));
            }

            for offset in first.0..=last.0 {
                let earlier = self.last.insert(
                    (epoch, offset),
                    Delivery {
                        member: member.clone(),
                        count: *deliveries,
                    },
                );
                if earlier.is_some_and(|earlier| {
                    earlier.member != *member && earlier.count >= *deliveries
                }) {
                    return violation(format!(
                        "two members got delivery {deliveries} of record {offset}"
                    ));
                }
            }
        }
        Ok(())
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "one_holder",
        what,
    })
}
