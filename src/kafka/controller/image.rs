//! The metadata image: the cluster's metadata as one value, built by replaying records. Every
//! broker has one; the controller bases its decisions on its own.

use tabmq_base::config::InternalTopic;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::{
    BrokerEpoch, BrokerId, PartitionIndex, ProducerId, TopicId, TopicName, Uuid,
};
use tabmq_sasl::users;

use super::acl_index::Acls;
use super::credential_record::CredentialRecord;
use super::partition::PartitionState;
use super::quotas::{QuotaEntity, QuotaValue};
use super::record::{MetadataRecord, Resource};

/// A registered broker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrokerRegistration {
    /// The incarnation id, which is new after each start.
    pub incarnation: Uuid,
    /// The broker epoch: the offset of its registration record.
    pub epoch: BrokerEpoch,
    /// The host name of the broker's listener.
    pub host: String,
    /// The port of the broker's listener.
    pub port: u16,
    /// The broker's rack.
    pub rack: Option<String>,
    /// True while the controller keeps the broker fenced.
    pub fenced: bool,
    /// True during the broker's controlled shutdown.
    pub in_controlled_shutdown: bool,
}

impl BrokerRegistration {
    /// True if the broker may become a leader.
    pub fn is_active(&self) -> bool {
        !self.fenced && !self.in_controlled_shutdown
    }
}

/// One topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Topic {
    /// The topic's name.
    pub name: TopicName,
    /// The partitions by number.
    pub partitions: SortedMap<PartitionIndex, PartitionState>,
}

/// The changes that replayed records made to an image.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Changes {
    /// Partitions that were created or changed, or whose topic's configs changed.
    pub partitions: SortedSet<(TopicId, PartitionIndex)>,
    /// Deleted topics, with their last state.
    pub removed: SortedMap<TopicId, Topic>,
    /// True if a broker was registered, fenced or unfenced.
    pub brokers: bool,
    /// True if configs of brokers or groups changed.
    pub configs: bool,
}

impl Changes {
    pub(super) fn remove_topic(&mut self, id: TopicId, topic: Topic) {
        for partition in topic.partitions.keys() {
            self.partitions.remove(&(id, *partition));
        }
        self.removed.insert(id, topic);
    }
}

/// The sizes that have limits.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Sizes {
    /// Topics that are not internal.
    pub(super) topics: usize,
    /// The replicas of these topics' partitions.
    pub(super) replicas: usize,
    /// The `setting_bytes` of all configs and quotas, and the size of the credentials.
    pub(super) settings_bytes: usize,
}

impl Sizes {
    fn replicas_changed(&mut self, topic: &TopicName, before: usize, after: usize) {
        if counts_toward_limits(topic) {
            self.replicas = self.replicas + after - before;
        }
    }
}

/// Estimates the size of a config's or quota's record from the lengths of its strings.
pub(super) fn setting_bytes(owner_bytes: usize, name: &str, value: &str) -> usize {
    owner_bytes + name.len() + value.len() + 32
}

/// The `setting_bytes` of a resource's configs.
pub(super) fn configs_bytes(resource: &Resource, configs: &SortedMap<String, String>) -> usize {
    let owner_bytes = resource.name().len();
    configs.iter().fold(0, |sum, (name, value)| {
        sum.saturating_add(setting_bytes(owner_bytes, name, value))
    })
}

/// Two topic names collide if they differ only in `.` and `_`, because Kafka's metrics have the
/// same name for both.
fn collision_key(name: &TopicName) -> String {
    name.as_str().replace('.', "_")
}

fn counts_toward_limits(name: &TopicName) -> bool {
    InternalTopic::named(name.as_str()).is_none()
}

/// The cluster's metadata after some record of the metadata log: its brokers, topics and configs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MetadataImage {
    brokers: SortedMap<BrokerId, BrokerRegistration>,
    topics: SortedMap<TopicId, Topic>,
    ids: SortedMap<TopicName, TopicId>,
    configs: SortedMap<Resource, SortedMap<String, String>>,
    features: SortedMap<String, i16>,
    /// The features that were set to level 0.
    disabled_features: SortedSet<String>,
    quotas: SortedMap<QuotaEntity, SortedMap<String, QuotaValue>>,
    credentials: users::Changes,
    acls: Acls,
    next_producer_id: ProducerId,
    /// The topics by their `collision_key`.
    collisions: SortedMap<String, TopicName>,
    /// How many entities have each quota.
    quota_counts: SortedMap<String, usize>,
    sizes: Sizes,
}

impl MetadataImage {
    /// Replays one record.
    pub fn replay(&mut self, record: &MetadataRecord, changes: &mut Changes) {
        match record {
            MetadataRecord::RegisterBroker {
                id,
                incarnation,
                epoch,
                host,
                port,
                rack,
                fenced,
            } => {
                let registration = BrokerRegistration {
                    incarnation: *incarnation,
                    epoch: *epoch,
                    host: host.clone(),
                    port: *port,
                    rack: rack.clone(),
                    fenced: *fenced,
                    in_controlled_shutdown: false,
                };
                self.brokers.insert(*id, registration);
                changes.brokers = true;
            }
            MetadataRecord::BrokerRegistrationChange {
                id,
                fenced,
                in_controlled_shutdown,
                ..
            } => {
                if let Some(broker) = self.brokers.get_mut(id) {
                    broker.fenced = fenced.unwrap_or(broker.fenced);
                    broker.in_controlled_shutdown |= in_controlled_shutdown;
                    changes.brokers = true;
                }
            }
            MetadataRecord::Topic { name, id } => {
                self.topics.insert(
                    *id,
                    Topic {
                        name: name.clone(),
                        partitions: SortedMap::new(),
                    },
                );
                self.ids.insert(name.clone(), *id);
                self.collisions.insert(collision_key(name), name.clone());
                self.sizes.topics += usize::from(counts_toward_limits(name));
            }
            MetadataRecord::Partition {
                topic,
                partition,
                state,
            } => {
                if let Some(topic_state) = self.topics.get_mut(topic) {
                    let before = topic_state.partitions.insert(*partition, state.clone());
                    let before = before.map_or(0, |before| before.replicas.len());
                    self.sizes
                        .replicas_changed(&topic_state.name, before, state.replicas.len());
                    changes.partitions.insert((*topic, *partition));
                }
            }
            MetadataRecord::PartitionChange {
                topic,
                partition,
                change,
            } => {
                if let Some(Topic { name, partitions }) = self.topics.get_mut(topic)
                    && let Some(state) = partitions.get_mut(partition)
                {
                    let before = state.replicas.len();
                    state.apply(change);
                    self.sizes
                        .replicas_changed(name, before, state.replicas.len());
                    changes.partitions.insert((*topic, *partition));
                }
            }
            MetadataRecord::UnregisterBroker { id, .. } => {
                self.brokers.remove(id);
                changes.brokers = true;
            }
            MetadataRecord::FeatureLevel { name, level: 0 } => {
                self.features.remove(name);
                self.disabled_features.insert(name.clone());
            }
            MetadataRecord::FeatureLevel { name, level } => {
                self.features.insert(name.clone(), *level);
                self.disabled_features.remove(name);
            }
            MetadataRecord::RemoveTopic { id } => self.remove_topic(*id, changes),
            MetadataRecord::Config {
                resource,
                name,
                value,
            } => self.replay_config(resource, name, value, changes),
            MetadataRecord::ClientQuota { entity, key, value } => {
                self.replay_quota(entity, key, *value)
            }
            MetadataRecord::ProducerIds { next, .. } => self.next_producer_id = *next,
            MetadataRecord::Credential(record) => self.replay_credential(record),
            MetadataRecord::Acl { id, acl } => self.acls.insert(*id, acl.clone()),
            MetadataRecord::RemoveAcl { id } => self.acls.remove(*id),
            MetadataRecord::NoOp => {}
        }
    }

    /// Replays a record of SCRAM credentials.
    pub(super) fn replay_credential(&mut self, record: &CredentialRecord) {
        let CredentialRecord {
            user,
            mechanism,
            change,
        } = record;
        let by_mechanism = self.credentials.entry(user.clone()).or_default();
        let before = match change {
            Some(change) => by_mechanism.insert(*mechanism, change.clone()),
            None => by_mechanism.remove(mechanism),
        };
        if by_mechanism.is_empty() {
            self.credentials.remove(user);
        }

        let before = CredentialRecord {
            user: user.clone(),
            mechanism: *mechanism,
            change: before,
        };
        self.sizes.settings_bytes =
            self.sizes.settings_bytes + record.stored_bytes() - before.stored_bytes();
    }

    fn remove_topic(&mut self, id: TopicId, changes: &mut Changes) {
        let Some(topic) = self.topics.remove(&id) else {
            return;
        };
        self.ids.remove(&topic.name);
        self.collisions.remove(&collision_key(&topic.name));
        let resource = Resource::Topic(topic.name.clone());
        let configs = self.configs.remove(&resource).unwrap_or_default();

        self.sizes.settings_bytes -= configs_bytes(&resource, &configs);
        self.sizes.topics -= usize::from(counts_toward_limits(&topic.name));
        self.sizes.replicas_changed(
            &topic.name,
            topic
                .partitions
                .values()
                .map(|state| state.replicas.len())
                .sum(),
            0,
        );
        changes.remove_topic(id, topic);
    }

    fn replay_quota(&mut self, entity: &QuotaEntity, key: &str, value: Option<QuotaValue>) {
        let quotas = self.quotas.entry(entity.clone()).or_default();
        let before = match value {
            Some(value) => quotas.insert(key.to_owned(), value),
            None => quotas.remove(key),
        };
        if quotas.is_empty() {
            self.quotas.remove(entity);
        }

        let added = usize::from(value.is_some());
        let removed = usize::from(before.is_some());
        let bytes = entity.setting_bytes(key);
        self.sizes.settings_bytes = self.sizes.settings_bytes + added * bytes - removed * bytes;
        let count = self.quota_counts.entry(key.to_owned()).or_default();
        *count = *count + added - removed;
        self.quota_counts.retain(|_, count| *count > 0);
    }

    fn replay_config(
        &mut self,
        resource: &Resource,
        name: &str,
        value: &Option<String>,
        changes: &mut Changes,
    ) {
        let configs = self.configs.entry(resource.clone()).or_default();
        let before = match value {
            Some(value) => configs.insert(name.to_owned(), value.clone()),
            None => configs.remove(name),
        };
        let bytes = |value: Option<&str>| {
            value.map_or(0, |value| setting_bytes(resource.name().len(), name, value))
        };
        self.sizes.settings_bytes =
            self.sizes.settings_bytes + bytes(value.as_deref()) - bytes(before.as_deref());
        if configs.is_empty() {
            self.configs.remove(resource);
        }

        changes.configs |= matches!(resource, Resource::Broker(_) | Resource::Group(_));
        if let Resource::Topic(name) = resource
            && let Some(id) = self.ids.get(name)
            && let Some(topic) = self.topics.get(id)
        {
            changes
                .partitions
                .extend(topic.partitions.keys().map(|partition| (*id, *partition)));
        }
    }

    pub(super) fn sizes(&self) -> &Sizes {
        &self.sizes
    }

    /// The topic whose name collides with `name`.
    pub(super) fn colliding(&self, name: &TopicName) -> Option<&TopicName> {
        self.collisions.get(&collision_key(name))
    }

    /// True if any client has the quota `key`.
    pub fn has_quota(&self, key: &str) -> bool {
        self.quota_counts.contains_key(key)
    }

    /// All registered brokers.
    pub fn brokers(&self) -> impl Iterator<Item = (BrokerId, &BrokerRegistration)> {
        self.brokers.iter().map(|(id, broker)| (*id, broker))
    }

    /// A registered broker.
    pub fn broker(&self, id: BrokerId) -> Option<&BrokerRegistration> {
        self.brokers.get(&id)
    }

    /// True if `id` is a registered broker that may lead.
    pub fn is_active(&self, id: BrokerId) -> bool {
        self.brokers
            .get(&id)
            .is_some_and(BrokerRegistration::is_active)
    }

    /// All topics.
    pub fn topics(&self) -> impl Iterator<Item = (TopicId, &Topic)> {
        self.topics.iter().map(|(id, topic)| (*id, topic))
    }

    /// A topic by its id.
    pub fn topic(&self, id: TopicId) -> Option<&Topic> {
        self.topics.get(&id)
    }

    /// A topic's id.
    pub fn topic_id(&self, name: &TopicName) -> Option<TopicId> {
        self.ids.get(name).copied()
    }

    /// A topic and its id, by name.
    pub fn topic_named(&self, name: &TopicName) -> Option<(TopicId, &Topic)> {
        let id = self.topic_id(name)?;
        Some((id, self.topics.get(&id)?))
    }

    /// A partition.
    pub fn partition(&self, topic: TopicId, partition: PartitionIndex) -> Option<&PartitionState> {
        self.topics.get(&topic)?.partitions.get(&partition)
    }

    /// All partitions.
    pub fn partitions(
        &self,
    ) -> impl Iterator<Item = (TopicId, &Topic, PartitionIndex, &PartitionState)> {
        self.topics.iter().flat_map(|(id, topic)| {
            topic
                .partitions
                .iter()
                .map(move |(partition, state)| (*id, topic, *partition, state))
        })
    }

    /// The configs set on a resource.
    pub fn configs(&self, resource: &Resource) -> SortedMap<String, String> {
        self.configs.get(resource).cloned().unwrap_or_default()
    }

    /// One config set on a resource.
    pub fn config(&self, resource: &Resource, name: &str) -> Option<&str> {
        self.configs.get(resource)?.get(name).map(String::as_str)
    }

    /// The resources with configs of their own.
    pub fn configured(&self) -> impl Iterator<Item = &Resource> {
        self.configs.keys()
    }

    /// The features in force, by name.
    pub fn features(&self) -> &SortedMap<String, i16> {
        &self.features
    }

    /// The features that were set to level 0.
    pub(super) fn disabled_features(&self) -> &SortedSet<String> {
        &self.disabled_features
    }

    /// True if a feature was ever given a level, even 0.
    pub(super) fn has_feature_level(&self, name: &str) -> bool {
        self.features.contains_key(name) || self.disabled_features.contains(name)
    }

    /// A feature's level; 0 if it is off.
    pub fn feature(&self, name: &str) -> i16 {
        self.features.get(name).copied().unwrap_or_default()
    }

    /// True if no record was ever replayed.
    pub(crate) fn is_empty(&self) -> bool {
        *self == MetadataImage::default()
    }

    /// All resources with configs of their own, and those configs.
    pub fn all_configs(&self) -> impl Iterator<Item = (&Resource, &SortedMap<String, String>)> {
        self.configs.iter()
    }

    /// The quotas of clients.
    pub fn quotas(&self) -> &SortedMap<QuotaEntity, SortedMap<String, QuotaValue>> {
        &self.quotas
    }

    /// The ACLs. They are kept even while the brokers have no authorizer.
    pub fn acls(&self) -> &Acls {
        &self.acls
    }

    /// The stored changes of users' SCRAM credentials.
    pub fn credentials(&self) -> &users::Changes {
        &self.credentials
    }

    /// The records from which `credentials` can be rebuilt.
    pub(super) fn credential_records(&self) -> impl Iterator<Item = CredentialRecord> {
        self.credentials.iter().flat_map(|(user, by_mechanism)| {
            by_mechanism
                .iter()
                .map(|(&mechanism, change)| CredentialRecord {
                    user: user.clone(),
                    mechanism,
                    change: Some(change.clone()),
                })
        })
    }

    /// The first producer id that is not allocated.
    pub(crate) fn next_producer_id(&self) -> ProducerId {
        self.next_producer_id
    }
}
