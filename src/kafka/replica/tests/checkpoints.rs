//! When logs write their checkpoints.

use super::harness::*;
use tabmq_base::types::BrokerId;
use tabmq_log::LogOpening;
use tabmq_log::io::{IoOp, RecoveredLog};

#[test]
fn only_small_appends_that_share_their_commits_with_many_have_early_checkpoints() {
    for (logs, bytes, has_checkpoint) in [(12, 1000, true), (3, 1000, false), (12, 9000, false)] {
        let mut cluster = Cluster::new(1);
        let all = Vec::from_iter(
            (b'a'..)
                .take(logs)
                .map(|name| cluster.create(&char::from(name).to_string(), &[1], 1)),
        );
        let mut rows = Vec::new();
        for _ in 0..8 {
            cluster.hold_storage(1, true);
            for tp in &all {
                cluster.produce(1, tp, 1, batch_of(&[&"x".repeat(bytes)]));
            }
            for op in cluster.commit_held(BrokerId(1)) {
                if let IoOp::Append { rows: written, .. } = op {
                    rows.extend(written);
                }
            }
        }
        assert!(rows.len() >= logs);
        let opening = LogOpening::from(RecoveredLog {
            rows: Vec::from_iter(rows.pop()),
            tail: Vec::new(),
        });
        assert_eq!(
            opening.checkpoint().is_some(),
            has_checkpoint,
            "{logs} logs, {bytes} bytes"
        );
    }
}
