//! Reports the progress of share groups, so that a test can wait until records are finished.

use serde::Serialize;

use tabmq_base::types::LogId;

use super::Shares;

/// The progress of one share group in one partition.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct ShareProgress {
    group: String,
    /// The first offset that is not finished.
    start: i64,
    /// True once the start offset is stored. Until then, a new leader could choose another one.
    has_begun: bool,
    read_committed: bool,
    /// The ids of the members that fetch this partition.
    members: Vec<String>,
}

/// The progress in each share partition whose state this broker has loaded.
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
