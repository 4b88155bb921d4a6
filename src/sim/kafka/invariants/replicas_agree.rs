//! The records below a replica's high watermark are the same on all replicas (Kafka's replication
//! design, "a message is committed when all in-sync replicas have it"; Raft, figure 3, "State
//! Machine Safety"), and can be read.

use bytes::Bytes;

use tabmq_protocol::batch::{batches, validate_stored};

use super::{BatchMark, Checked, History, LogView, Violation};

#[derive(Debug, Clone, Default)]
pub(super) struct ReplicasAgree;

impl ReplicasAgree {
    /// Checks the batches that the replica's high watermark has just passed.
    pub(super) fn committed(
        &self,
        view: &LogView<'_>,
        bytes: &Bytes,
        history: &History,
    ) -> Checked {
        let mut at = None;
        for (header, range) in batches(bytes).map_while(Result::ok) {
            let stored = BatchMark::from(&header);
            let committed_batch = history.log(view.id).and_then(|log| log.batch(stored.base));
            if committed_batch != Some(&stored) || validate_stored(&bytes.slice(range)).is_err() {
                let what = format!(
                    "{} on broker {} has {stored:?} below its high watermark, but {committed_batch:?} is committed",
                    view.name(),
                    view.broker
                );
                return Err(Violation {
                    invariant: "replicas_agree",
                    what,
                });
            }
            at = Some(stored.next);
        }

        // After a restart a leader's high watermark is its log start, which DeleteRecords may have
        // left within a batch.
        let around = history
            .log(view.id)
            .and_then(|log| log.batch_around(view.high_watermark));
        let is_within = around.is_some_and(|batch| at.is_none_or(|at| at == batch.base));
        if is_within || at.is_some_and(|at| at >= view.high_watermark) {
            return Ok(());
        }
        let what = format!(
            "{} on broker {} can be read only up to {at:?}, but its high watermark is {}",
            view.name(),
            view.broker,
            view.high_watermark
        );
        Err(Violation {
            invariant: "replicas_agree",
            what,
        })
    }
}
