//! How far the share groups are, for the waits of tests.

use serde::Serialize;

use tabmq_base::types::LogId;

use super::Shares;

/// One group in one partition.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct ShareProgress {
    group: String,
    /// The first offset that is not finished.
    start: i64,
    /// False while a new leader could begin elsewhere.
    has_begun: bool,
    read_committed: bool,
    /// Those that fetch it.
    members: Vec<String>,
}

/// The partitions whose state this broker has loaded.
pub fn share_progress(shares: &Shares) -> impl Iterator<Item = (LogId, ShareProgress)> {
    shares.partitions.iter().filter_map(|(key, shared)| {
        let records = shared.records.as_ref()?;
        let progress = ShareProgress {
            group: key.group.clone(),
            start: records.start(),
            has_begun: records.has_stored_start(),
            read_committed: shared.config.read_committed,
            members: shares
                .schedule
                .sessions(key)
                .iter()
                .map(|session| session.1.clone())
                .collect(),
        };
        Some((key.log, progress))
    })
}
