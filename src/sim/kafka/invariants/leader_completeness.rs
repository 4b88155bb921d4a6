//! A new leader has every record that was committed in earlier epochs (Raft, section 5.4 and figure
//! 3, "Leader Completeness"). The same holds for every clean election of a partition leader,
//! because it comes from the ISR (Kafka's design, "Replicated Logs: Quorums, ISRs, and State
//! Machines"). A broker may learn of its election only after later epochs have begun. It need not
//! have the records that were committed in those epochs, whenever they were written.

use bytes::Bytes;

use tabmq_base::types::Offset;
use tabmq_protocol::batch::batches;

use super::{BatchMark, Checked, History, LogView, Violation};

#[derive(Debug, Clone, Default)]
pub(super) struct LeaderCompleteness;

impl LeaderCompleteness {
    pub(super) fn elected(
        &self,
        view: &LogView<'_>,
        history: &History,
        read: &mut dyn FnMut(Offset, Offset) -> Bytes,
    ) -> Checked {
        let (Some(committed), Some(epoch)) = (history.log(view.id), view.leads) else {
            return Ok(());
        };

        let end = committed.end_before(epoch);
        let mut at = view.log.log_start_offset();
        let bytes = read(
            at,
            view.log
                .damaged_from()
                .map_or(end, |damaged| damaged.min(end)),
        );

        for (header, _) in batches(&bytes).map_while(Result::ok) {
            let stored = BatchMark::from(&header);
            if committed.batch(stored.base) != Some(&stored) {
                break;
            }
            at = stored.next;
        }
        if at >= end {
            return Ok(());
        }

        let what = format!(
            "broker {} leads {} in epoch {epoch} without the committed batch at {at} (committed up to {end}, its log ends at {})",
            view.broker,
            view.name(),
            view.log.log_end_offset()
        );
        Err(Violation {
            invariant: "leader_completeness",
            what,
        })
    }
}
