//! In a consumer group, a member gets a partition only after its last owner has given it up or was
//! removed (KIP-848, "Reconciliation"). Members are in different epochs during a rebalance, so
//! `one_owner` does not see this.

use std::collections::BTreeMap;

use tabmq_base::types::LogId;
use tabmq_coordinator::group::consumer_group::{GroupChange, GroupKind};
use tabmq_coordinator::group::schema::GroupRecord;
use tabmq_protocol::records::Record;

use super::{Checked, Violation};

/// The owner of each partition in each group, by the log of `__consumer_offsets`.
#[derive(Debug, Clone, Default)]
pub(super) struct RevokedFirst {
    owners: BTreeMap<String, BTreeMap<LogId, String>>,
}

impl RevokedFirst {
    pub(super) fn record(&mut self, record: &Record) -> Checked {
        let decoded = record
            .key
            .as_ref()
            .and_then(|key| GroupRecord::decode(key, record.value.as_ref()));
        let Some(GroupRecord::Consumer {
            group,
            kind: GroupKind::Consumer,
            change,
        }) = decoded
        else {
            return Ok(());
        };
        let GroupChange::Current(member, current) = change else {
            return Ok(());
        };

        let owners = self.owners.entry(group).or_default();
        owners.retain(|_, owner| *owner != member);
        for partition in current
            .iter()
            .flat_map(|current| current.assigned.keys().chain(current.revoking.keys()))
        {
            if let Some(owner) = owners.insert(*partition, member.clone()) {
                let what = format!("{member} got {partition}, which {owner} has not given up");
                return Err(Violation {
                    invariant: "revoked_first",
                    what,
                });
            }
        }
        Ok(())
    }
}
