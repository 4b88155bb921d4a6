//! Applies committed metadata to this broker: to its image, its replicas and its coordinators.

use bytes::Bytes;

use tabmq_base::config::{
    GroupConfig, InternalTopic, OFFSETS_TOPIC, SHARES_TOPIC, TRANSACTIONS_TOPIC, TopicConfig,
};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{LogId, Offset, TopicId, TopicName, TopicPartition};
use tabmq_controller::{Changes, MetadataRecord, PartitionState, Resource};
use tabmq_coordinator::KnownTopic;
use tabmq_effects::Turn;
use tabmq_protocol::batch::batches;
use tabmq_protocol::records::decode_records;
use tabmq_quorum::{Committed, Snapshot};
use tabmq_replica::{LiveBroker, PartitionSpec};

use super::Broker;
use super::propagation::{changes_access, is_propagated_record};

impl Broker {
    /// Replays the newly committed records, and acts on the changes.
    pub(super) fn replay_committed(&mut self, now: Instant) {
        let mut has_replayed = false;
        while let Some(committed) = self.quorum.next_committed(&mut Turn {
            now,
            fx: &mut self.fx,
        }) {
            has_replayed = true;
            match committed {
                Committed::Snapshot(snapshot) => self.load_snapshot(&snapshot),
                Committed::Batches(bytes) => self.replay(&bytes),
            }
        }

        if self.quorum.wants_snapshot(now) {
            let values = self
                .image
                .records()
                .iter()
                .map(MetadataRecord::encode)
                .collect();
            self.quorum.write_snapshot(
                &mut Turn {
                    now,
                    fx: &mut self.fx,
                },
                values,
            );
        }

        if std::mem::take(&mut self.unapplied.configs) {
            self.apply_configs();
        }
        self.release_committed();

        // Until this broker has replayed its own registration, its image is out of date, and the
        // broker could lead in an epoch that has ended. Therefore all changes up to the
        // registration are applied at once.
        let registered = self
            .lifecycle
            .broker_epoch()
            .is_some_and(|epoch| self.replayed > Offset(epoch.0));
        if registered && (has_replayed || !self.caught_up) {
            let changes = std::mem::take(&mut self.unapplied);
            self.apply_changes(now, changes);
        }
    }

    /// Applies the dynamic configs of brokers and groups. Topics inherit from the broker configs,
    /// so each partition's configuration is resolved again.
    fn apply_configs(&mut self) {
        let overrides = self
            .image
            .configs(&Resource::Broker(Some(self.config.node_id)));
        let cluster_defaults = self.image.configs(&Resource::Broker(None));
        if !self.config.has_dynamic(&overrides, &cluster_defaults) {
            self.config.set_dynamic(overrides, cluster_defaults);
            self.control.controller.set_config(&self.config);
            self.replicas.set_config(&self.config);
            self.unapplied
                .partitions
                .extend(self.image.partitions().map(|(id, _, index, _)| (id, index)));
        }

        let group_config = |resource: &Resource| match resource {
            Resource::Group(name) => {
                let overrides = self.image.configs(resource);
                Some((name.clone(), GroupConfig::new(&self.config, &overrides)))
            }
            _ => None,
        };
        let groups = self.image.configured().filter_map(group_config).collect();
        let default_config = GroupConfig::new(&self.config, &SortedMap::new());
        self.coordinators.groups.configure(default_config, groups);
    }

    /// Replaces the image with a snapshot. Comparing the two images gives the changes.
    fn load_snapshot(&mut self, snapshot: &Snapshot) {
        let before = std::mem::take(&mut self.image);
        self.replay(&snapshot.bytes);
        self.replayed = snapshot.id.end;
        self.unapplied.between(&before, &self.image);
        self.rights_changed();
    }

    fn replay(&mut self, bytes: &Bytes) {
        for (header, range) in batches(bytes).map_while(Result::ok) {
            self.replayed = header.next_offset();
            if header.is_control() {
                continue;
            }

            // This broker checked every batch when it appended it, so decoding cannot fail.
            let records = match decode_records(&bytes.slice(range)) {
                Ok(records) => records,
                Err(error) => panic!(
                    "the metadata log can't be read at {}: {error}",
                    header.base_offset
                ),
            };
            for record in records {
                let value = record.value.unwrap_or_default();
                let Ok(decoded) = MetadataRecord::decode(&value) else {
                    panic!(
                        "the metadata record at {} has an unknown schema",
                        record.offset
                    );
                };
                self.image.replay(&decoded, &mut self.unapplied);
                if let MetadataRecord::Acl { .. } | MetadataRecord::RemoveAcl { .. } = decoded {
                    self.rights_changed();
                }

                if changes_access(&decoded) {
                    // As the next controller, this broker may get the same request again.
                    let last_change = &mut self.control.propagation.last_change;
                    *last_change = self.replayed.max(*last_change);
                }

                let must_report = changes_access(&decoded)
                    || (is_propagated_record(&decoded)
                        && self.caught_up
                        && !self.control.is_active());
                if must_report {
                    // The response to this change waits until the brokers report that they have
                    // replayed it: see `propagation.rs`.
                    self.lifecycle.beat_soon(self.turn_at);
                }
            }
        }
    }

    fn apply_changes(&mut self, now: Instant, changes: Changes) {
        let changed = self.changed_specs(&changes);
        if changes.brokers {
            // A change of the live brokers may raise a high watermark. The leaders that lose their
            // replica step down first, so that they acknowledge nothing because of it.
            let is_lost = |spec: &&PartitionSpec| {
                !spec.replicas.contains(&self.config.node_id)
                    && self.replicas.led(spec.log_id()).is_some()
            };
            let lost = changed.iter().filter(is_lost).cloned().collect();
            self.replicas.apply(
                &mut Turn {
                    now,
                    fx: &mut self.fx,
                },
                lost,
                Vec::new(),
                None,
            );
            let live = self.live_brokers();
            self.replicas.set_live_brokers(
                &mut Turn {
                    now,
                    fx: &mut self.fx,
                },
                live,
            );
        }

        let mut removed_logs = Vec::new();
        let mut removed_names = Vec::new();
        for (id, topic) in &changes.removed {
            let logs = topic.partitions.keys().map(|index| LogId {
                topic_id: *id,
                partition: *index,
            });
            removed_logs.extend(logs);
            removed_names.push(topic.name.clone());
        }

        // Visits only the changed topics: ISRs change often, and there may be many topics.
        let topics: SortedMap<TopicName, KnownTopic> = changed
            .iter()
            .filter_map(|spec| {
                let partitions = self.image.topic(spec.topic_id)?.partitions.len();
                Some((
                    spec.tp.topic.clone(),
                    KnownTopic {
                        id: spec.topic_id,
                        partitions,
                    },
                ))
            })
            .collect();

        if changed.iter().any(|spec| self.is_in_recovery(spec)) {
            // The controller asks for the end of a log only when it gets a heartbeat.
            self.lifecycle.beat_soon(now);
        }
        let epoch = self.lifecycle.broker_epoch();
        self.replicas.apply(
            &mut Turn {
                now,
                fx: &mut self.fx,
            },
            changed,
            removed_logs,
            epoch,
        );

        if !removed_names.is_empty() || !topics.is_empty() {
            let turn = &mut Turn {
                now,
                fx: &mut self.fx,
            };
            let count = |topic: &InternalTopic| {
                topics
                    .get(&TopicName::from(topic.name))
                    .map(|topic| topic.partitions)
            };
            let transactions = count(TRANSACTIONS_TOPIC);
            let offsets = count(OFFSETS_TOPIC);
            self.coordinators.shares.set_partitions(count(SHARES_TOPIC));
            self.coordinators
                .transactions
                .set_partitions(transactions, offsets);
            self.coordinators
                .groups
                .topics_changed(turn, topics, &removed_names);
        }
        if !changes.removed.is_empty() {
            let removed_ids: Vec<TopicId> = changes.removed.keys().copied().collect();
            self.coordinators.shares.topics_deleted(
                &mut Turn {
                    now,
                    fx: &mut self.fx,
                },
                &removed_ids,
            );
        }

        if !std::mem::replace(&mut self.caught_up, true) {
            // By now every existing topic has claimed its logs. The remaining logs belong to
            // deleted topics.
            self.replicas.remove_strays(&mut Turn {
                now,
                fx: &mut self.fx,
            });
            self.lifecycle.caught_up(now);
        }
    }

    /// True if the partition's election waits for the log of a replica here.
    fn is_in_recovery(&self, spec: &PartitionSpec) -> bool {
        spec.replicas.contains(&self.config.node_id)
            && self
                .image
                .partition(spec.topic_id, spec.tp.partition)
                .is_some_and(PartitionState::needs_recovery)
    }

    fn live_brokers(&self) -> Vec<LiveBroker> {
        self.image
            .brokers()
            .filter(|(_, broker)| broker.is_active())
            .map(|(id, broker)| LiveBroker {
                id,
                epoch: broker.epoch,
                host: broker.host.clone(),
                port: broker.port,
                rack: broker.rack.clone(),
            })
            .collect()
    }

    /// The changed partitions, in the form that the replicas need.
    fn changed_specs(&self, changes: &Changes) -> Vec<PartitionSpec> {
        // Resolving a configuration is cached in two ways: the partitions of a topic are adjacent
        // and share one, and most topics have the same overrides.
        let mut resolved: SortedMap<Vec<(String, String)>, TopicConfig> = SortedMap::new();
        let mut last_topic: Option<(TopicId, TopicConfig)> = None;
        let mut specs = Vec::with_capacity(changes.partitions.len());
        for (topic_id, partition) in &changes.partitions {
            let Some(topic) = self.image.topic(*topic_id) else {
                continue;
            };
            let Some(state) = topic.partitions.get(partition) else {
                continue;
            };
            let config = match last_topic.take().filter(|(id, _)| id == topic_id) {
                Some((_, config)) => config,
                None => {
                    let overrides = self.image.configs(&Resource::Topic(topic.name.clone()));
                    let cached = resolved.entry(overrides.clone().into_iter().collect());
                    cached
                        .or_insert_with(|| TopicConfig::resolve(&self.config, &overrides))
                        .clone()
                }
            };
            last_topic = Some((*topic_id, config.clone()));
            specs.push(PartitionSpec {
                tp: TopicPartition {
                    topic: topic.name.clone(),
                    partition: *partition,
                },
                topic_id: *topic_id,
                leader: state.leader,
                leader_epoch: state.leader_epoch,
                partition_epoch: state.partition_epoch,
                replicas: state.replicas.clone(),
                isr: state.isr.clone(),
                config,
            });
        }
        specs
    }
}
