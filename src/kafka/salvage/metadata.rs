//! The topics, configs and ACLs in what is left of the metadata log. Unlike the controller's image,
//! this applies a record even if the records that it depends on are lost.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use tabmq_base::types::{LogId, Offset, TopicId, TopicName, Uuid};
use tabmq_controller::{Acl, MetadataRecord, PartitionState, Resource};
use tabmq_protocol::control::{ControlRecord, read_control};
use tabmq_protocol::records::{Record, decode_records};
use tabmq_quorum::snapshot_end;

use crate::chunk::batch_at;
use crate::committed::Committed;
use crate::host::{Host, Stopped};
use crate::merge::Merge;
use crate::report::{Configs, Gap};
use crate::survey::{Log, Survey};

/// The topics, partitions and configs that could be read from the metadata log.
#[derive(Default)]
pub(crate) struct Metadata {
    pub ids: BTreeMap<TopicName, TopicId>,
    pub names: BTreeMap<TopicId, TopicName>,
    pub partitions: BTreeMap<LogId, PartitionState>,
    pub configs: BTreeMap<Resource, Configs>,
    pub acls: BTreeMap<Uuid, Acl>,
    pub removed: BTreeSet<TopicId>,
    pub gaps: Vec<Gap>,
    pub has_unindexed: bool,
}

/// What is readable of a snapshot of the metadata log.
#[derive(Default)]
struct Snapshot {
    /// The time of its last record.
    timestamp: i64,
    records: Vec<Record>,
    is_whole: bool,
}

impl Metadata {
    /// Replays the snapshots, and then the whole log. Records that a snapshot already has lead to
    /// the same state again.
    pub(crate) async fn read(host: &impl Host, survey: &Survey) -> Result<Metadata, Stopped> {
        let mut metadata = Metadata::default();
        let empty_log = Log::default();
        let log = survey.logs.get(&LogId::METADATA).unwrap_or(&empty_log);
        let snapshot_log = survey.logs.get(&LogId::SNAPSHOTS).unwrap_or(&empty_log);
        let start = log.start();
        let mut snapshots = Vec::new();
        let mut snapshots_end = Offset::ZERO;
        for broker in &survey.brokers {
            let mut chunks = BTreeMap::new();
            for span in snapshot_log
                .live_spans()
                .filter(|span| span.broker == *broker)
            {
                chunks.extend(
                    span.chunks(host)
                        .await?
                        .into_iter()
                        .map(|chunk| (chunk.base, chunk.bytes)),
                );
            }
            let broker_snapshots =
                snapshots_in(&Vec::from_iter(chunks.into_values()).concat().into());
            if broker_snapshots.iter().any(|snapshot| snapshot.is_whole) {
                let row = snapshot_log
                    .rows
                    .get(broker)
                    .and_then(|rows| rows.values().next_back());
                snapshots_end =
                    snapshots_end.max(row.and_then(|row| snapshot_end(row)).unwrap_or(start));
            }
            snapshots.extend(broker_snapshots);
        }

        snapshots.sort_by_key(|snapshot| (snapshot.timestamp, snapshot.is_whole));
        let newest_complete = snapshots
            .iter()
            .rposition(|snapshot| snapshot.is_whole)
            .unwrap_or(0);
        snapshots
            .drain(newest_complete..)
            .flat_map(|snapshot| snapshot.records)
            .for_each(|record| metadata.apply(record));

        let mut batches = Committed::new(Merge::new(host, log).await?, &BTreeSet::new());
        batches
            .replay(host, &mut |record| metadata.apply(record))
            .await?;

        metadata.gaps.extend((snapshots_end < start).then_some(Gap {
            from: snapshots_end,
            to: Some(start),
        }));
        metadata.gaps.append(&mut batches.merge.gaps);
        if batches.merge.end == Offset::ZERO {
            metadata.gaps = vec![Gap {
                from: Offset::ZERO,
                to: None,
            }];
        }
        metadata.has_unindexed = batches.merge.has_unindexed;
        Ok(metadata)
    }

    /// Gives a topic its name. An earlier topic with that name becomes unnamed.
    pub(crate) fn name(&mut self, id: TopicId, name: TopicName) {
        if let Some(earlier) = self.ids.insert(name.clone(), id) {
            self.names.remove(&earlier);
        }
        self.names.insert(id, name);
    }

    fn apply(&mut self, record: Record) {
        match MetadataRecord::decode(&record.value.unwrap_or_default()) {
            Ok(MetadataRecord::Topic { name, id }) => {
                self.configs.remove(&Resource::Topic(name.clone()));
                self.name(id, name);
            }
            Ok(MetadataRecord::RemoveTopic { id }) => {
                self.removed.insert(id);
                if let Some(name) = self.names.remove(&id) {
                    self.ids.remove(&name);
                    self.configs.remove(&Resource::Topic(name));
                }
            }
            Ok(MetadataRecord::Partition {
                topic,
                partition,
                state,
            }) => {
                self.partitions.insert(
                    LogId {
                        topic_id: topic,
                        partition,
                    },
                    state,
                );
            }
            Ok(MetadataRecord::PartitionChange {
                topic,
                partition,
                change,
            }) => {
                if let Some(state) = self.partitions.get_mut(&LogId {
                    topic_id: topic,
                    partition,
                }) {
                    state.apply(&change);
                }
            }
            Ok(MetadataRecord::Config {
                resource,
                name,
                value,
            }) => {
                let configs = self.configs.entry(resource).or_default();
                match value {
                    Some(value) => configs.insert(name, value),
                    None => configs.remove(&name),
                };
            }
            Ok(MetadataRecord::Acl { id, acl }) => {
                self.acls.insert(id, acl);
            }
            Ok(MetadataRecord::RemoveAcl { id }) => {
                self.acls.remove(&id);
            }
            _ => {}
        }
    }
}

/// Finds the snapshots in these bytes, and skips damage. A snapshot is whole if nothing is damaged
/// between its header and its footer.
fn snapshots_in(bytes: &Bytes) -> Vec<Snapshot> {
    let mut snapshots = Vec::new();
    let mut current = Snapshot::default();
    let mut at = 0;
    let mut is_unbroken = false;
    while at < bytes.len() {
        let decoded = batch_at(bytes, at)
            .and_then(|(header, batch)| Some((header, decode_records(&batch).ok()?, batch)));
        let Some((header, records, batch)) = decoded else {
            at += 1;
            is_unbroken = false;
            continue;
        };
        at += batch.len();
        if !header.is_control() {
            current.records.extend(records);
        } else if begins_snapshot(&batch) {
            snapshots.push(std::mem::take(&mut current));
            is_unbroken = true;
        } else {
            current.is_whole = is_unbroken;
        }
        current.timestamp = header.max_timestamp;
    }
    snapshots.push(current);
    snapshots
}

pub(crate) fn begins_snapshot(batch: &Bytes) -> bool {
    matches!(
        read_control(batch).as_deref(),
        Ok([(_, ControlRecord::SnapshotHeader { .. }), ..])
    )
}
