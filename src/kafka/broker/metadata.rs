//! Metadata 0-13 and FindCoordinator 0-6: the leaders of partitions and the coordinators of groups
//! and transactions. A client's request for an unknown topic creates the topic if
//! `auto.create.topics.enable` and the request allow it.

use tabmq_base::config::{Creation, InternalTopic, KeyType};
use tabmq_base::sorted::SortedSet;
use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, PartitionIndex, TopicId, TopicName, check_topic_name};
use tabmq_controller::{ANONYMOUS, PartitionState, Topic};
use tabmq_coordinator::{ClientInfo, partition_for};
use tabmq_effects::ReplyToken;
use tabmq_protocol::acl::ResourceType;
use tabmq_protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use tabmq_protocol::messages::find_coordinator_response::Coordinator;
use tabmq_protocol::messages::metadata_request::MetadataRequestTopic;
use tabmq_protocol::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use tabmq_protocol::messages::{
    self, CreateTopicsRequest, FindCoordinatorRequest, FindCoordinatorResponse, MetadataRequest,
    MetadataResponse,
};
use tabmq_protocol::{ApiKey, ErrorCode, Refuse, Serve, StrBytes, newest_version};
use tabmq_share::share_key;

use super::{Broker, Origin, RequestContext};

/// The first version in which a FindCoordinator request may have several keys.
pub(super) const FIND_BATCHED: i16 = 4;
/// The first version in which a topic may be named by its id alone. Requests have the field from
/// version 10 on, but Kafka refuses its use before 12.
const BY_ID_VERSION: i16 = 12;
/// One Metadata request creates topics with about this many partitions. The client's next request
/// creates more.
const CREATED_PARTITIONS_MAX: usize = 1000;

/// The client that causes the creation of a topic, and its user.
#[derive(Clone)]
pub(super) struct Creator {
    client: ClientInfo,
    user: StrBytes,
}

impl Broker {
    /// The topics that the broker is creating, because a client has asked for their metadata.
    pub fn auto_creating(&self) -> impl Iterator<Item = &TopicName> {
        self.creating.iter()
    }

    fn serve_metadata(&mut self, context: &RequestContext, request: &MetadataRequest) {
        let &RequestContext {
            now,
            token,
            version,
            ref client,
        } = context;
        // Responses before version 12 cannot describe a topic without a name.
        let by_id = |topic: &MetadataRequestTopic| topic.name.is_none() || !topic.topic_id.is_nil();
        if version < BY_ID_VERSION && request.topics.iter().flatten().any(by_id) {
            let refusal = request.refuse(version, ErrorCode::InvalidRequest, "");
            return self.fx.reply(token, refusal);
        }

        let wants_all_topics = match &request.topics {
            None => true,
            // Version 0 has no null: there an empty list means all.
            Some(topics) => version == 0 && topics.is_empty(),
        };
        let may_create =
            request.allow_auto_topic_creation && self.config.auto_create_topics_enable();
        let rights = self.access.rights(&self.image, token);
        let refused = ErrorCode::TopicAuthorizationFailed.code();
        let mut topics = Vec::new();
        let mut answered = SortedSet::new();
        let mut missing = Vec::new();
        if wants_all_topics {
            topics.extend(
                self.image
                    .topics()
                    .filter(|(_, topic)| rights.lists(ResourceType::Topic, topic.name.as_str()))
                    .map(|(id, topic)| self.describe_topic(id, topic)),
            );
        }
        for requested in request
            .topics
            .iter()
            .flatten()
            .filter(|_| !wants_all_topics)
        {
            let id = TopicId(requested.topic_id);
            // Java's client sends an empty name together with the id.
            let name = requested.name.as_ref().filter(|_| id.0.is_nil());
            // As in Kafka, a topic that is named more than once is described once.
            if !answered.insert((id, name.map(|name| name.as_str()))) {
                continue;
            }
            let found = match name {
                Some(name) => self.image.topic_named(&TopicName::from(name.as_str())),
                None => self.image.topic(id).map(|topic| (id, topic)),
            };
            let internal = name.is_some_and(|name| InternalTopic::named(name.as_str()).is_some());
            let answer = MetadataResponseTopic::default()
                .with_name(name.cloned())
                .with_topic_id(id.0)
                .with_is_internal(internal);
            let known_name = name
                .map(|name| name.as_str())
                .or(found.map(|(_, topic)| topic.name.as_str()));
            if known_name.is_some_and(|name| !rights.permits(ResourceType::Topic, name)) {
                topics.push(answer.with_is_internal(false).with_error_code(refused));
                continue;
            }

            topics.push(match (found, name) {
                (Some((id, topic)), _) => self.describe_topic(id, topic),
                (None, None) => answer.with_error_code(ErrorCode::UnknownTopicId.code()),
                (None, Some(name)) if may_create && !rights.permits_creation(name) => {
                    answer.with_error_code(refused)
                }
                (None, Some(name)) => {
                    let name = name.to_string();
                    let code = match check_topic_name(&name) {
                        Err(_) => ErrorCode::InvalidTopicException,
                        Ok(()) if may_create => {
                            missing.push(name);
                            self.error_while_creating()
                        }
                        // A broker that is starting has not yet read which topics there are.
                        Ok(()) if !self.caught_up => ErrorCode::LeaderNotAvailable,
                        Ok(()) => ErrorCode::UnknownTopicOrPartition,
                    };
                    answer.with_error_code(code.code())
                }
            });
        }

        if request.include_topic_authorized_operations {
            for topic in topics
                .iter_mut()
                .filter(|topic| topic.error_code != refused)
            {
                if let Some(name) = &topic.name {
                    topic.topic_authorized_operations =
                        rights.operations(ResourceType::Topic, name);
                }
            }
        }
        let mut response = MetadataResponse::default();
        if request.include_cluster_authorized_operations {
            response.cluster_authorized_operations = rights.cluster_operations();
        }

        if !missing.is_empty() {
            let creator = client.clone().map(|client| Creator {
                client,
                user: self.user_of(token),
            });
            self.create_missing_topics(now, creator, &missing);
        }

        let brokers = self
            .image
            .brokers()
            .filter(|(_, broker)| !broker.fenced)
            .map(|(id, broker)| {
                MetadataResponseBroker::default()
                    .with_node_id(messages::BrokerId(id.0))
                    .with_host(StrBytes::from_string(broker.host.clone()))
                    .with_port(i32::from(broker.port))
                    .with_rack(broker.rack.clone().map(StrBytes::from_string))
            });
        let response = response
            .with_brokers(brokers.collect())
            .with_cluster_id(Some(StrBytes::from_string(self.config.cluster_id.clone())))
            .with_controller_id(messages::BrokerId(
                self.controller_for_clients().map_or(-1, |id| id.0),
            ))
            .with_topics(topics);
        self.fx.reply(token, response);
    }

    /// The error for a topic that is being created. With ZooKeeper, Kafka answers
    /// LEADER_NOT_AVAILABLE, and kafkajs retries a subscription only after that error.
    fn error_while_creating(&self) -> ErrorCode {
        match self.config.value("zookeeper.connect") {
            Some(address) if !address.is_empty() => ErrorCode::LeaderNotAvailable,
            _ => ErrorCode::UnknownTopicOrPartition,
        }
    }

    /// The broker to which clients should send requests for the controller: the active controller
    /// if it is unfenced, else any unfenced broker, since every broker forwards them.
    fn controller_for_clients(&self) -> Option<BrokerId> {
        let is_unfenced =
            |id: &BrokerId| self.image.broker(*id).is_some_and(|broker| !broker.fenced);
        self.quorum
            .leader()
            .filter(is_unfenced)
            .or_else(|| self.image.brokers().map(|(id, _)| id).find(is_unfenced))
    }

    fn describe_topic(&self, id: TopicId, topic: &Topic) -> MetadataResponseTopic {
        let partitions = topic
            .partitions
            .iter()
            .map(|(partition, state)| self.describe_partition(*partition, state));
        MetadataResponseTopic::default()
            .with_name(Some(messages::TopicName(StrBytes::from_string(
                topic.name.to_string(),
            ))))
            .with_topic_id(id.0)
            .with_is_internal(InternalTopic::named(topic.name.as_str()).is_some())
            .with_partitions(partitions.collect())
    }

    fn describe_partition(
        &self,
        partition: PartitionIndex,
        state: &PartitionState,
    ) -> MetadataResponsePartition {
        let ids = |ids: &[BrokerId]| ids.iter().map(|id| messages::BrokerId(id.0)).collect();
        let error = state
            .leader
            .is_none()
            .then_some(ErrorCode::LeaderNotAvailable);
        MetadataResponsePartition::default()
            .with_error_code(tabmq_protocol::error::code_of(error))
            .with_partition_index(partition.0)
            .with_leader_id(messages::BrokerId(state.leader.map_or(-1, |id| id.0)))
            .with_leader_epoch(state.leader_epoch.0)
            .with_replica_nodes(ids(&state.replicas))
            .with_isr_nodes(ids(&state.isr))
            .with_offline_replicas(ids(&self.offline_replicas(state)))
    }

    /// The replicas on brokers that are fenced or not registered.
    pub(super) fn offline_replicas(&self, state: &PartitionState) -> Vec<BrokerId> {
        let offline = |id: &BrokerId| self.image.broker(*id).is_none_or(|broker| broker.fenced);
        state.replicas.iter().copied().filter(offline).collect()
    }

    /// Begins the creations that serving the request would cause. Returns the missing topics that
    /// are being created.
    pub(super) fn create_named_topics(
        &mut self,
        context: &RequestContext,
        request: &MetadataRequest,
    ) -> Vec<TopicName> {
        if !request.allow_auto_topic_creation || !self.config.auto_create_topics_enable() {
            return Vec::new();
        }
        let rights = self.access.rights(&self.image, context.token);
        let named = request
            .topics
            .iter()
            .flatten()
            .filter(|topic| topic.topic_id.is_nil());
        let missing: SortedSet<String> = named
            .filter_map(|topic| Some(topic.name.as_ref()?.to_string()))
            .filter(|name| check_topic_name(name).is_ok())
            .filter(|name| {
                self.image
                    .topic_id(&TopicName::from(name.as_str()))
                    .is_none()
            })
            .filter(|name| {
                rights.permits(ResourceType::Topic, name) && rights.permits_creation(name)
            })
            .collect();
        let missing: Vec<String> = missing.into_iter().collect();

        let creator = context.client.clone().map(|client| Creator {
            client,
            user: self.user_of(context.token),
        });
        self.create_missing_topics(context.now, creator, &missing);

        let missing = missing.iter().map(|name| TopicName::from(name.as_str()));
        missing
            .filter(|name| self.creating.contains(name))
            .collect()
    }

    /// Begins to create the topic of the coordinators for this `KeyType`, and returns it. `None` if
    /// it exists.
    pub(super) fn create_coordinators_topic(
        &mut self,
        now: Instant,
        key_type: i8,
    ) -> Option<TopicName> {
        let name = TopicName::from(self.coordinators.topic_of(key_type)?.name);
        if self.image.topic_id(&name).is_some() {
            return None;
        }
        self.create_missing_topic(now, None, name.as_str());
        Some(name)
    }

    /// Creates topics that a client's Metadata request named. The client finds them with its next
    /// Metadata request.
    fn create_missing_topics(&mut self, now: Instant, creator: Option<Creator>, names: &[String]) {
        let (internal, others): (Vec<_>, Vec<_>) = names
            .iter()
            .partition(|name| InternalTopic::named(name).is_some());
        internal
            .into_iter()
            .for_each(|name| self.create_missing_topic(now, creator.clone(), name));
        let count = (CREATED_PARTITIONS_MAX / self.config.num_partitions().max(1) as usize).max(1);
        let topics = others
            .into_iter()
            .map(|name| (name.as_str(), self.creation_of(name)))
            .collect();
        self.create_topics(now, creator, topics, count);
    }

    fn create_missing_topic(&mut self, now: Instant, creator: Option<Creator>, name: &str) {
        self.create_topic(now, creator, name, self.creation_of(name));
    }

    fn creation_of(&self, name: &str) -> Creation {
        let defaults = Creation {
            partitions: -1,
            replication_factor: -1,
            configs: Vec::new(),
        };
        InternalTopic::named(name).map_or(defaults, |internal| internal.creation(&self.config))
    }

    /// Creates a topic unless that is under way. Its partitions count for the client's
    /// `controller_mutation_rate`.
    pub(super) fn create_topic(
        &mut self,
        now: Instant,
        creator: Option<Creator>,
        name: &str,
        creation: Creation,
    ) {
        self.create_topics(now, creator, vec![(name, creation)], 1);
    }

    /// Creates up to `count` of the topics, with one request.
    fn create_topics(
        &mut self,
        now: Instant,
        creator: Option<Creator>,
        topics: Vec<(&str, Creation)>,
        count: usize,
    ) {
        let new = topics
            .into_iter()
            .filter(|(name, _)| self.creating.insert(TopicName::from(*name)));
        let topics: Vec<_> = new.take(count).map(creatable).collect();
        if topics.is_empty() {
            return;
        }
        let names = topics
            .iter()
            .map(|topic| TopicName::from(topic.name.as_str()))
            .collect();
        let (client, user) = creator
            .map(|Creator { client, user }| (client, user))
            .unzip();
        let origin = Origin::Creating {
            topics: names,
            user: user.unwrap_or(ANONYMOUS.into()),
        };
        let token = self.token(origin);
        let version = newest_version(ApiKey::CreateTopics);
        let request = CreateTopicsRequest::default()
            .with_topics(topics)
            .with_timeout_ms(self.config.request_timeout().as_millis() as i32);
        self.serve_by_controller(
            RequestContext {
                now,
                token,
                version,
                client,
            },
            request.into(),
        );
    }

    pub(super) fn serve_find_coordinator(
        &mut self,
        now: Instant,
        token: ReplyToken,
        version: i16,
        request: &FindCoordinatorRequest,
    ) {
        let keys = match version < FIND_BATCHED {
            true => vec![request.key.clone()],
            false => request.coordinator_keys.clone(),
        };

        let mut coordinators = Vec::new();
        for key in keys {
            let coordinator = Coordinator::default().with_key(key.clone());
            let address = match request.key_type == KeyType::Share as i8 {
                true => share_key(version, key.as_str())
                    .and_then(|key| self.coordinator_of(now, request.key_type, &key.to_string())),
                false => self.coordinator_of(now, request.key_type, key.as_str()),
            };
            coordinators.push(match address {
                Ok((id, host, port)) => coordinator
                    .with_node_id(messages::BrokerId(id.0))
                    .with_host(StrBytes::from_string(host))
                    .with_port(i32::from(port)),
                Err((error, message)) => coordinator
                    .with_node_id(messages::BrokerId(-1))
                    .with_port(-1)
                    .with_error_code(error.code())
                    .with_error_message(Some(StrBytes::from_static_str(message))),
            });
        }

        let response = FindCoordinatorResponse::default();
        let response = match coordinators.pop() {
            Some(only) if version < FIND_BATCHED => response
                .with_error_code(only.error_code)
                .with_error_message(only.error_message)
                .with_node_id(only.node_id)
                .with_host(only.host)
                .with_port(only.port),
            last => {
                coordinators.extend(last);
                response.with_coordinators(coordinators)
            }
        };
        self.fx.reply(token, response);
    }

    /// The broker that coordinates a group or transaction.
    pub(super) fn coordinator_of(
        &mut self,
        now: Instant,
        key_type: i8,
        key: &str,
    ) -> Result<(BrokerId, String, u16), (ErrorCode, &'static str)> {
        let Some(internal) = self.coordinators.topic_of(key_type) else {
            return Err((
                ErrorCode::InvalidRequest,
                "Only groups, transactions and share groups have coordinators.",
            ));
        };
        let Some((_, topic)) = self.image.topic_named(&TopicName::from(internal.name)) else {
            self.create_missing_topic(now, None, internal.name);
            return Err((
                ErrorCode::CoordinatorNotAvailable,
                "The coordinators' topic is being created.",
            ));
        };
        let partition = partition_for(key, topic.partitions.len());
        let leader = topic
            .partitions
            .get(&partition)
            .and_then(|state| state.leader);
        let broker = leader.and_then(|id| self.image.broker(id).map(|broker| (id, broker)));
        match broker {
            Some((id, broker)) => Ok((id, broker.host.clone(), broker.port)),
            None => Err((
                ErrorCode::CoordinatorNotAvailable,
                "The coordinator's partition has no leader.",
            )),
        }
    }
}

fn creatable((name, creation): (&str, Creation)) -> CreatableTopic {
    let configs = creation.configs.into_iter().map(|(name, value)| {
        CreatableTopicConfig::default()
            .with_name(StrBytes::from_static_str(name))
            .with_value(Some(StrBytes::from_string(value)))
    });
    CreatableTopic::default()
        .with_name(messages::TopicName(StrBytes::from_string(name.to_owned())))
        .with_num_partitions(creation.partitions)
        .with_replication_factor(creation.replication_factor)
        .with_configs(configs.collect())
}

impl Serve<MetadataRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: MetadataRequest, context: RequestContext) {
        self.serve_metadata(&context, &request);
    }
}

impl Serve<FindCoordinatorRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: FindCoordinatorRequest, context: RequestContext) {
        self.serve_find_coordinator(context.now, context.token, context.version, &request);
    }
}
