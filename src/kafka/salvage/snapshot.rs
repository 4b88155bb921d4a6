//! Names the logs of a survey, and writes them as the topics and groups of a snapshot.

use std::collections::{BTreeMap, BTreeSet};

use tabmq_base::coded;
use tabmq_base::config::{InternalTopic, OFFSETS_TOPIC, SHARES_TOPIC, TRANSACTIONS_TOPIC};
use tabmq_base::types::{
    BrokerId, LogId, METADATA_TOPIC, Offset, PartitionIndex, TopicId, TopicName,
};
use tabmq_controller::Resource;
use tabmq_protocol::batch::BatchHeader;
use tabmq_protocol::records::{Record, decode_records};

use crate::acls::entries_of;
use crate::committed::Committed;
use crate::groups::Coordinators;
use crate::host::{Host, Stopped};
use crate::merge::Merge;
use crate::metadata::Metadata;
use crate::orphans::{is_invented, recognize};
use crate::queues::{ConsumedTo, QUEUES_TOPIC, Queues};
use crate::report::{Gap, GroupEntry, PartitionEntry, Position, Report, TopicEntry};
use crate::survey::{Log, Survey};
use crate::writer::Writer;

/// Exists while a restore is under way (`www/sdk/files/unfinished.js`).
const RESTORE_TOPIC: &str = "__tabmq_restore";
/// A higher partition number comes from a damaged key.
const PARTITIONS_MAX: i32 = 100_000;

type Partitions = BTreeMap<PartitionIndex, Log>;

/// Writes the files of all topics, and returns the rest of the snapshot.
pub async fn salvage(host: &impl Host, mut survey: Survey) -> Result<Report, Stopped> {
    let is_misnumbered = |id: &LogId, _: &mut Log| !(0..PARTITIONS_MAX).contains(&id.partition.0);
    let misnumbered = survey
        .logs
        .extract_if(.., is_misnumbered)
        .map(|(_, log)| log.spans);
    survey
        .orphans
        .extend(misnumbered.filter(|spans| !spans.is_empty()));
    survey.place_orphans(host).await?;

    let metadata = Metadata::read(host, &survey).await?;
    let mut topics: BTreeMap<TopicId, Partitions> = BTreeMap::new();
    for (id, log) in survey.logs {
        if log.live_spans().next().is_some() || metadata.partitions.contains_key(&id) {
            topics
                .entry(id.topic_id)
                .or_default()
                .insert(id.partition, log);
        }
    }
    for id in metadata.partitions.keys() {
        topics
            .entry(id.topic_id)
            .or_default()
            .entry(id.partition)
            .or_default();
    }
    topics.retain(|id, _| *id != TopicId::METADATA && !metadata.removed.contains(id));

    let mut salvage = Salvage {
        metadata,
        topics,
        sound: survey.sound,
        ..Salvage::default()
    };
    if salvage.sound.is_empty() || !salvage.metadata.gaps.is_empty() {
        salvage.suspect_brokers = &survey.brokers - &salvage.sound;
    }
    salvage
        .report
        .lacks(METADATA_TOPIC, PartitionIndex(0), &salvage.metadata.gaps);
    salvage.has_unindexed = salvage.metadata.has_unindexed;

    salvage.read_internal_topics(host).await?;
    salvage.name_topics();
    salvage.write_topics(host).await?;
    salvage.add_groups();
    Ok(salvage.finish())
}

/// A salvage in progress.
#[derive(Default)]
struct Salvage {
    metadata: Metadata,
    /// The topics that are not read yet.
    topics: BTreeMap<TopicId, Partitions>,
    coordinators: Coordinators,
    queues: Queues,
    /// The end of each partition that is written.
    ends: BTreeMap<LogId, Offset>,
    /// The brokers whose index or write-ahead log is intact, so that they know where their logs
    /// end.
    sound: BTreeSet<BrokerId>,
    /// Brokers that are not sound, and may have had records that no sound one has.
    suspect_brokers: BTreeSet<BrokerId>,
    /// True if some records were found in data files whose index does not list them.
    has_unindexed: bool,
    report: Report,
}

impl Salvage {
    async fn read_internal_topics(&mut self, host: &impl Host) -> Result<(), Stopped> {
        let mut internal: BTreeMap<&str, Vec<TopicId>> = BTreeMap::new();
        for (id, partitions) in &self.topics {
            let name = match self.metadata.names.get(id) {
                Some(name) => InternalTopic::named(name.as_str()).map(|topic| topic.name),
                None => recognize(host, partitions.values().flat_map(Log::live_spans)).await?,
            };
            internal
                .entry(name.unwrap_or_default())
                .or_default()
                .push(*id);
        }
        // Go backwards to take the real ids first. The ids that were invented for logs without a
        // known topic (`orphans.rs`) sort lowest.
        for id in internal
            .remove(QUEUES_TOPIC)
            .unwrap_or_default()
            .into_iter()
            .rev()
        {
            match self.metadata.ids.get(&QUEUES_TOPIC.into()) {
                None => self.metadata.name(id, QUEUES_TOPIC.into()),
                Some(&topic_id) if is_invented(id) => self.move_spans(
                    id,
                    LogId {
                        topic_id,
                        partition: PartitionIndex(0),
                    },
                ),
                Some(_) => {}
            }
        }

        let readers = [
            (
                TRANSACTIONS_TOPIC.name,
                Coordinators::apply_transaction as fn(&mut Coordinators, Record),
            ),
            (OFFSETS_TOPIC.name, Coordinators::apply_offset),
            (SHARES_TOPIC.name, Coordinators::apply_share),
        ];
        for (name, apply) in readers {
            let mut ids = internal.remove(name).unwrap_or_default();
            let committing = self.coordinators.committing();
            // Replay the logs with invented ids last: the index lacks them, so they are newer than
            // what it lists.
            ids.sort_by_key(|id| is_invented(*id));
            for topic_id in ids {
                for (partition, log) in self.topics.remove(&topic_id).unwrap_or_default() {
                    let mut batches = Committed::new(Merge::new(host, &log).await?, &committing);
                    batches
                        .replay(host, &mut |record| apply(&mut self.coordinators, record))
                        .await?;
                    if name == TRANSACTIONS_TOPIC.name && !batches.merge.gaps.is_empty() {
                        self.coordinators.forget_transactions();
                    }
                    self.report_losses(
                        name,
                        LogId {
                            topic_id,
                            partition,
                        },
                        &batches.merge,
                    );
                }
            }
        }
        Ok(())
    }

    /// Makes the spans of an invented topic part of a log.
    fn move_spans(&mut self, invented: TopicId, to: LogId) {
        let spans = self
            .topics
            .remove(&invented)
            .unwrap_or_default()
            .into_values()
            .flat_map(|log| log.spans);
        self.topics
            .entry(to.topic_id)
            .or_default()
            .entry(to.partition)
            .or_default()
            .spans
            .extend(spans);
    }

    fn name_topics(&mut self) {
        // An offset commit has both the name and the id of its topic.
        for ((_, name, _), value) in &self.coordinators.offsets {
            if let Some(id) = value.as_ref().and_then(|value| value.topic_id)
                && self.topics.contains_key(&id)
                && !self.metadata.names.contains_key(&id)
                && !self.metadata.ids.contains_key(name)
            {
                self.metadata.name(id, name.clone());
            }
        }

        let mut unnamed = Vec::from_iter(
            self.topics
                .keys()
                .copied()
                .filter(|id| !self.metadata.names.contains_key(id)),
        );
        let empty = Vec::from_iter(self.topics.iter().flat_map(|(&topic_id, partitions)| {
            let empty = partitions.iter().filter(|(_, log)| log.spans.is_empty());
            empty.map(move |(&partition, _)| LogId {
                topic_id,
                partition,
            })
        }));
        // Match the only unnamed log with the only partition without records, if that log is an
        // orphan that begins at offset 0 and the metadata has no gaps.
        if let (&[id], &[log]) = (&unnamed[..], &empty[..])
            && is_invented(id)
            && self.metadata.gaps.is_empty()
            && self.topics[&id]
                .values()
                .flat_map(Log::live_spans)
                .any(|span| span.first == Offset::ZERO)
        {
            self.move_spans(id, log);
            unnamed.clear();
        }

        let mut names =
            (1..u32::MAX).map(|number| TopicName::from(format!("salvaged-{number}").as_str()));
        for id in unnamed {
            let Some(topic) = names.find(|name| !self.metadata.ids.contains_key(name)) else {
                break;
            };
            self.report.warnings.push(coded!(
                "topicUnnamed",
                "The name of a topic is lost. Its records are in {topic}.",
                topic
            ));
            self.metadata.name(id, topic);
        }
    }

    async fn write_topics(&mut self, host: &impl Host) -> Result<(), Stopped> {
        for (name, topic_id) in self.metadata.ids.clone() {
            let Some(mut logs) = self.topics.remove(&topic_id) else {
                continue;
            };
            if name.as_str() == RESTORE_TOPIC {
                self.report.warnings.push(coded!(
                    "restoreUnfinished",
                    "A restore was interrupted, so its topics are incomplete."
                ));
                continue;
            }

            let mut configs = self
                .metadata
                .configs
                .remove(&Resource::Topic(name.clone()))
                .unwrap_or_default();
            if name.as_str() == QUEUES_TOPIC && configs.is_empty() {
                configs.extend(tabmq_files::journal::topic_configs());
            }

            let mut partitions = Vec::new();
            let mut replication_factor = 1;
            for partition in
                (0..=logs.keys().next_back().map_or(0, |last| last.0)).map(PartitionIndex)
            {
                let id = LogId {
                    topic_id,
                    partition,
                };
                let log = logs.remove(&partition).unwrap_or_default();
                replication_factor =
                    replication_factor.max(match self.metadata.partitions.get(&id) {
                        Some(state) => state.replicas.len().saturating_sub(state.removing.len()),
                        None => BTreeSet::from_iter(log.live_spans().map(|span| span.broker)).len(),
                    });
                let entry = self.write_partition(host, name.as_str(), id, &log).await?;
                self.ends.insert(id, entry.end);
                partitions.push(entry);
            }

            self.report.topics.push(TopicEntry {
                topic: name.to_string(),
                replication_factor,
                configs,
                partitions,
            });
        }
        Ok(())
    }

    async fn write_partition(
        &mut self,
        host: &impl Host,
        topic: &str,
        id: LogId,
        log: &Log,
    ) -> Result<PartitionEntry, Stopped> {
        let mut merge = Merge::new(host, log).await?;
        let is_journal = topic == QUEUES_TOPIC;
        if is_journal {
            let mut dry_run = merge.clone();
            while dry_run.next(host).await?.is_some() {}
            // The queue server copies old messages to the journal's end before it trims the
            // journal. Any gap may have had those copies, so read the trimmed part too.
            if !dry_run.gaps.is_empty() {
                merge = merge.with_deleted(log);
            }
        }

        let start = merge.end;
        let mut writer = Writer::new(topic, id.partition, start);
        let mut batches = Committed::new(merge, &self.coordinators.committing());
        while let Some(batch) = batches.next(host).await? {
            writer.push(host, &batch.header, &batch.bytes).await?;
            if is_journal {
                let records = decode_records(&batch.bytes).unwrap_or_default();
                records
                    .iter()
                    .filter(|record| record.offset >= start)
                    .for_each(|record| self.queues.apply(record));
            }
        }
        if is_journal
            && !batches.merge.gaps.is_empty()
            && let Some(batch) = self.queues.definitions()
            && let Ok(header) = BatchHeader::parse(&batch)
        {
            writer.push(host, &header, &batch).await?;
            self.report
                .warnings
                .extend(self.queues.undefined().map(|(_, queue)| {
                    coded!(
                        "queueUnnamed",
                        "The definition of a queue is lost. Its messages are in {queue}.",
                        queue
                    )
                }));
        }

        self.report_losses(topic, id, &batches.merge);
        writer.finish(host).await
    }

    fn report_losses(&mut self, topic: &str, id: LogId, merge: &Merge<'_>) {
        self.report.lacks(topic, id.partition, &merge.gaps);
        self.has_unindexed |= merge.has_unindexed;
        let Some(state) = self.metadata.partitions.get(&id) else {
            return;
        };

        let in_sync = [&state.isr[..], &state.elr, &state.last_known_elr].concat();
        if !in_sync.iter().any(|broker| self.sound.contains(broker)) {
            self.suspect_brokers.extend(
                state
                    .replicas
                    .iter()
                    .filter(|broker| !self.sound.contains(broker)),
            );
            // An empty partition may have lost everything. Internal topics are exempt, because most
            // of their partitions never had a record.
            if merge.end == Offset::ZERO
                && merge.gaps.is_empty()
                && InternalTopic::named(topic).is_none()
            {
                self.report.lacks(
                    topic,
                    id.partition,
                    &[Gap {
                        from: Offset::ZERO,
                        to: None,
                    }],
                );
            }
        }
    }

    /// The topic's name and the offset for a reader's position. The offset is capped at the
    /// salvaged end, because beyond it the reader would skip new records.
    fn position(&self, log: LogId, offset: Offset) -> Option<(String, Offset)> {
        let name = self.metadata.names.get(&log.topic_id)?;
        let end = self.ends.get(&log)?;
        (offset >= Offset::ZERO).then(|| (name.to_string(), offset.min(*end)))
    }

    fn add_groups(&mut self) {
        let consumers =
            self.coordinators
                .offsets
                .iter()
                .filter_map(|((group, topic, partition), value)| {
                    let value = value.as_ref()?;
                    let topic_id = value
                        .topic_id
                        .or_else(|| self.metadata.ids.get(topic).copied())?;
                    Some((
                        group,
                        "consumer",
                        LogId {
                            topic_id,
                            partition: *partition,
                        },
                        value.offset,
                        value.metadata.as_str(),
                    ))
                });
        let shares = self.coordinators.shares.iter();
        let shares = shares.filter_map(|(key, state)| {
            Some((
                &key.group,
                "share",
                key.log,
                Offset(state.as_ref()?.start),
                "",
            ))
        });

        let new_entry = |group: &String, r#type| GroupEntry {
            group: group.clone(),
            r#type,
            ..GroupEntry::default()
        };
        let mut groups = BTreeMap::new();
        for (group, kind, log, offset, metadata) in consumers.chain(shares) {
            let Some((topic, offset)) = self.position(log, offset) else {
                continue;
            };
            let entry = groups
                .entry(group)
                .or_insert_with(|| new_entry(group, kind));
            if !metadata.is_empty() {
                entry
                    .metadata
                    .entry(topic.clone())
                    .or_default()
                    .insert(log.partition.to_string(), metadata.to_owned());
            }
            entry
                .offsets
                .entry(topic)
                .or_default()
                .insert(log.partition.to_string(), offset);
        }

        for (resource, configs) in self
            .metadata
            .configs
            .iter()
            .filter(|(_, configs)| !configs.is_empty())
        {
            if let Resource::Group(group) = resource {
                groups
                    .entry(group)
                    .or_insert_with(|| new_entry(group, "consumer"))
                    .configs = configs.clone();
            }
        }
        self.report.groups = groups.into_values().collect();
    }

    fn finish(mut self) -> Report {
        for &ConsumedTo { queue, log, offset } in self.queues.positions.values() {
            if let Some((topic, offset)) = self.position(log, offset) {
                self.report.positions.push(Position {
                    queue,
                    topic,
                    partition: log.partition,
                    offset,
                });
            }
        }

        self.report.acls = entries_of(self.metadata.acls);
        if !self.metadata.gaps.is_empty() {
            self.report.warnings.push(coded!(
                "aclsUncertain",
                "Part of the metadata is lost. If the cluster had ACLs, some may be missing, and deleted ones may be back. Check them before you let clients in."
            ));
        }

        if self.has_unindexed && self.suspect_brokers.is_empty() {
            self.report.warnings.push(coded!(
                "recordsUnindexed",
                "Some records are newer than their index: a write was interrupted, the index is cut, or the data was copied while the cluster ran. Later records may be lost."
            ));
        }
        self.report.warnings.extend(self.suspect_brokers.iter().map(|id| {
            coded!(
                "brokerUnsound",
                "The storage of broker {id} is damaged or missing. More records than those listed may be lost, and deleted ones may be back.",
                id
            )
        }));
        self.report
    }
}
