//! The KRaft controller, which decides all changes of the cluster's metadata: brokers, topics,
//! configs, and each partition's leader and ISR.
//!
//! It answers a request with a `Decision`, whose records the broker appends to the metadata log.
//! Every broker replays that log into a `MetadataImage`.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod acl;
mod acl_index;
mod acl_requests;
mod best_log;
mod brokers;
mod change;
mod configs;
mod credential_record;
mod credentials;
mod elections;
mod features;
mod image;
mod limits;
mod mutations;
mod partition;
mod partitions;
mod placement;
mod producer_ids;
mod quotas;
mod reassignments;
mod record;
mod recovery;
mod session;
mod snapshot;
#[cfg(test)]
mod tests;
mod topics;

use tabmq_base::config::BrokerConfig;
use tabmq_base::event::ClusterEvent;
use tabmq_base::rng::Rng;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, LogId, Offset, PartitionIndex, TopicName};
use tabmq_protocol::{Response, StrBytes};
use tabmq_sasl::users::ConfiguredUsers;

pub use acl::{Acl, Identity};
pub use acl_index::Acls;
pub use credential_record::CredentialRecord;
pub use features::{ELR_FEATURE, FEATURES, Feature, GROUP_VERSION, KRAFT_FEATURE, SHARE_VERSION};
pub use image::{BrokerRegistration, Changes, MetadataImage, Topic};
use mutations::Bucket;
pub use partition::{PartitionChange, PartitionState};
pub use quotas::{ANONYMOUS, QuotaEntity, QuotaValue};
pub use record::{MetadataRecord, Resource};
use recovery::Recovery;
use session::Session;
pub use tabmq_base::types::check_topic_name;

/// A decision of the controller: records to append, a response, and events. The response and the
/// events are sent when the records are committed.
#[derive(Debug, Default, PartialEq)]
pub struct Decision {
    /// The records, which are appended as one batch.
    pub records: Vec<MetadataRecord>,
    /// The response; `None` for a decision without a request.
    pub response: Option<Response>,
    /// Events for the web page that runs the cluster.
    pub events: Vec<ClusterEvent>,
}

/// The context of one request to the controller: its time, version and client, and the log's end.
#[derive(Debug, Clone)]
pub struct ControllerRequestContext {
    /// The time at which the request arrived.
    pub now: Instant,
    /// The end of the metadata log: the offset of the next record.
    pub log_end: Offset,
    /// The request's version.
    pub version: i16,
    /// The client id; `None` for a request of a broker.
    pub client_id: Option<String>,
    /// The user whose quotas apply.
    pub user: StrBytes,
}

/// The controller. Its image includes its decisions at once, so it is ahead of the committed image.
#[derive(Clone)]
pub struct Controller {
    config: BrokerConfig,
    rng: Rng,
    image: MetadataImage,
    sessions: SortedMap<BrokerId, Session>,
    /// The partitions whose leader is elected by comparing logs.
    recoveries: SortedMap<LogId, Recovery>,
    /// When to elect preferred leaders next.
    balance_at: Option<Instant>,
    /// True from the activation until every feature has a level.
    needs_feature_levels: bool,
    /// True until a change of the broker configs is applied to the topics that inherit them.
    has_unapplied_configs: bool,
    /// The token buckets for `controller_mutation_rate`, by client.
    mutations: SortedMap<QuotaEntity, Bucket>,
    /// The users whose passwords the host configures.
    users: ConfiguredUsers,
}

impl Controller {
    /// A new controller, which is not active yet.
    pub fn new(config: &BrokerConfig, rng: Rng) -> Self {
        Self {
            config: config.clone(),
            rng,
            image: MetadataImage::default(),
            sessions: SortedMap::new(),
            recoveries: SortedMap::new(),
            balance_at: None,
            needs_feature_levels: false,
            has_unapplied_configs: false,
            mutations: SortedMap::new(),
            users: ConfiguredUsers::default(),
        }
    }

    /// Becomes the active controller, on the committed image. Every unfenced broker gets a whole
    /// new session, as in Kafka: heartbeats are not in the metadata log, so only the previous
    /// controller knew when the last one came. If a broker dies together with that controller,
    /// its fencing is therefore delayed by as long as the election takes.
    pub fn activate(&mut self, now: Instant, image: MetadataImage) {
        let timeout = self.config.broker_session_timeout();
        self.sessions = image
            .brokers()
            .filter(|(_, broker)| !broker.fenced)
            .map(|(id, _)| {
                (
                    id,
                    Session {
                        ends_at: now + timeout,
                        has_heartbeat: false,
                    },
                )
            })
            .collect();

        self.recoveries = image
            .partitions()
            .filter(|(.., state)| state.needs_recovery())
            .map(|(topic_id, _, partition, _)| {
                (
                    LogId {
                        topic_id,
                        partition,
                    },
                    Recovery::default(),
                )
            })
            .collect();

        self.needs_feature_levels = true;
        // The previous controller may have ended after it changed configs, but before it applied
        // them to the topics.
        self.has_unapplied_configs = !image.is_empty();
        self.image = image;
        self.balance_at = self
            .config
            .auto_leader_rebalance_enable()
            .then(|| now + self.balance_interval());
    }

    /// Stops being the active controller, and forgets decisions that are not committed.
    pub fn deactivate(&mut self) {
        self.sessions.clear();
        self.recoveries.clear();
        self.image = MetadataImage::default();
        self.balance_at = None;
        self.needs_feature_levels = false;
        self.has_unapplied_configs = false;
        self.mutations.clear();
    }

    /// Extends all sessions by the length of a pause, during which this controller received no
    /// heartbeats.
    pub fn time_jumped(&mut self, late: Duration) {
        for session in self.sessions.values_mut() {
            session.ends_at = session.ends_at + late;
        }
    }

    /// Restarts the timeout of all sessions at `at`.
    pub fn renew_sessions(&mut self, at: Instant) {
        let ends_at = at + self.config.broker_session_timeout();
        self.sessions
            .values_mut()
            .for_each(|session| session.ends_at = ends_at);
    }

    /// Applies changed configs of this broker.
    pub fn set_config(&mut self, config: &BrokerConfig) {
        self.config = config.clone();
        self.has_unapplied_configs = true;
    }

    /// The controller's image.
    pub fn image(&self) -> &MetadataImage {
        &self.image
    }

    /// Fences brokers whose session is over, and elects preferred leaders when that is due.
    pub fn tick(&mut self, now: Instant) -> Decision {
        let mut decision = Decision::default();
        if std::mem::take(&mut self.needs_feature_levels) {
            self.init_feature_levels(&mut decision);
        }

        if std::mem::take(&mut self.has_unapplied_configs) {
            let topics: Vec<TopicName> = self
                .image
                .topics()
                .map(|(_, topic)| topic.name.clone())
                .collect();
            topics
                .iter()
                .for_each(|topic| self.apply_topic_configs(topic, &mut decision));
        }

        self.fence_silent(now - self.image.session_grace(), &mut decision);
        self.recover_partitions(now, &mut decision);

        if self.balance_at.is_some_and(|at| at <= now) {
            self.balance_at = Some(now + self.balance_interval());
            self.balance_leaders(&mut decision);
        }
        decision
    }

    /// When `tick` is to be called next.
    pub fn next_deadline(&self) -> Option<Instant> {
        let session = self.sessions.values().map(|session| session.ends_at).min();
        let session = session.map(|ends_at| ends_at + self.image.session_grace());
        let at_once =
            (self.needs_feature_levels || self.has_unapplied_configs).then_some(Instant(0));
        earliest(at_once, earliest(session, self.balance_at))
    }

    fn balance_interval(&self) -> Duration {
        Duration::from_secs(
            self.config
                .leader_imbalance_check_interval_seconds()
                .unsigned_abs(),
        )
    }

    /// Adds a record to a decision and replays it in the controller's image.
    fn decide(&mut self, record: MetadataRecord, decision: &mut Decision) {
        let unclean = self.elects_uncleanly(&record);
        self.decide_election(record, unclean, decision);
    }

    /// Like `decide`, where the caller knows whether the record's new leader may lack committed
    /// records.
    fn decide_election(&mut self, record: MetadataRecord, unclean: bool, decision: &mut Decision) {
        let mut changes = Changes::default();
        self.image.replay(&record, &mut changes);
        if let MetadataRecord::PartitionChange {
            topic, partition, ..
        } = record
        {
            self.track_recovery(LogId {
                topic_id: topic,
                partition,
            });
        }

        if let Some(event) = self.event_of(&record, &changes, unclean) {
            decision.events.push(event);
        }
        decision.records.push(record);
    }

    /// True if the record elects a leader that was neither in sync nor eligible. Call it before the
    /// record is replayed.
    fn elects_uncleanly(&self, record: &MetadataRecord) -> bool {
        let MetadataRecord::PartitionChange {
            topic,
            partition,
            change,
        } = record
        else {
            return false;
        };

        let state = self.image.partition(*topic, *partition);
        let has_committed_records =
            |id, state: &PartitionState| state.isr.contains(&id) || state.elr.contains(&id);
        let elected = change.leader.flatten().zip(state);
        // A record that empties `adding` or `removing` ends a reassignment. Its leader may be a
        // replica that the same record adds to the ISR, and such a replica is in sync.
        let completes_reassignment = change
            .adding
            .iter()
            .chain(&change.removing)
            .any(Vec::is_empty);
        elected
            .is_some_and(|(id, state)| !completes_reassignment && !has_committed_records(id, state))
    }

    /// The event for a record that was just replayed.
    fn event_of(
        &self,
        record: &MetadataRecord,
        changes: &Changes,
        unclean: bool,
    ) -> Option<ClusterEvent> {
        match record {
            MetadataRecord::RegisterBroker { id, .. } => {
                Some(ClusterEvent::BrokerRegistered { id: *id })
            }
            MetadataRecord::BrokerRegistrationChange {
                id,
                fenced: Some(true),
                ..
            } => Some(ClusterEvent::BrokerFenced { id: *id }),
            MetadataRecord::BrokerRegistrationChange {
                id,
                fenced: Some(false),
                ..
            } => Some(ClusterEvent::BrokerUnfenced { id: *id }),
            MetadataRecord::UnregisterBroker { id, .. } => {
                Some(ClusterEvent::BrokerUnregistered { id: *id })
            }
            MetadataRecord::RemoveTopic { id } => {
                let topic = changes.removed.get(id)?.name.clone();
                Some(ClusterEvent::TopicDeleted { topic })
            }
            MetadataRecord::Config {
                resource: Resource::Topic(topic),
                name,
                value,
            } => {
                // The config records of a new topic precede its partitions, and cause no event.
                self.image
                    .partition(self.image.topic_id(topic)?, PartitionIndex(0))?;
                Some(ClusterEvent::ConfigChanged {
                    topic: topic.clone(),
                    name: name.clone(),
                    value: value.clone(),
                })
            }
            MetadataRecord::Partition {
                topic, partition, ..
            }
            | MetadataRecord::PartitionChange {
                topic, partition, ..
            } => {
                let state = self.image.partition(*topic, *partition)?;
                let elected = match record {
                    MetadataRecord::PartitionChange { change, .. } => change.leader.is_some(),
                    _ => true,
                };
                Some(ClusterEvent::PartitionChanged {
                    topic: self.image.topic(*topic)?.name.clone(),
                    partition: *partition,
                    leader: state.leader,
                    leader_epoch: state.leader_epoch,
                    partition_epoch: state.partition_epoch,
                    replicas: state.replicas.clone(),
                    adding: state.adding.clone(),
                    removing: state.removing.clone(),
                    isr: state.isr.clone(),
                    elr: state.elr.clone(),
                    elected,
                    unclean,
                })
            }
            _ => None,
        }
    }
}
