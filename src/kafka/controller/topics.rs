//! Creates and deletes topics, and adds partitions to them: CreateTopics 2-7, DeleteTopics 1-6 and
//! CreatePartitions 0-3.

use tabmq_base::config::{METADATA_TOPIC, check_topic_configs, topic_config_kind, topic_entries};
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::{BrokerId, PartitionIndex, TopicId, TopicName, check_topic_name};
use tabmq_protocol::Serve;
use tabmq_protocol::messages::create_partitions_request::CreatePartitionsTopic;
use tabmq_protocol::messages::create_partitions_response::CreatePartitionsTopicResult;
use tabmq_protocol::messages::create_topics_request::CreatableTopic;
use tabmq_protocol::messages::create_topics_response::{
    CreatableTopicConfigs, CreatableTopicResult,
};
use tabmq_protocol::messages::delete_topics_request::DeleteTopicState;
use tabmq_protocol::messages::delete_topics_response::DeletableTopicResult;
use tabmq_protocol::messages::{
    CreatePartitionsRequest, CreatePartitionsResponse, CreateTopicsRequest, CreateTopicsResponse,
    DeleteTopicsRequest, DeleteTopicsResponse,
};
use tabmq_protocol::{ErrorCode, StrBytes};

use tabmq_base::event::ClusterEvent;

use super::image::configs_bytes;
use super::limits::{self, Refusal};
use super::mutations::Allowance;
use super::partition::PartitionState;
use super::placement::place;
use super::record::{MetadataRecord, Resource};
use super::{Controller, ControllerRequestContext, Decision};

/// The first versions with the error THROTTLING_QUOTA_EXCEEDED.
const CREATE_TOPICS_STRICT: i16 = 6;
const DELETE_TOPICS_STRICT: i16 = 5;
const CREATE_PARTITIONS_STRICT: i16 = 3;

/// The refusal of a client that exceeds its quota. As in Kafka, it has no message.
fn exceeded(error: ErrorCode) -> Refusal {
    (error, String::new())
}

/// The message of a refusal; `None` if it is empty.
fn message_or_none(message: String) -> Option<StrBytes> {
    (!message.is_empty()).then(|| StrBytes::from_string(message))
}

/// A validated topic to create: the replicas of each partition, and its configs.
struct Plan {
    replicas: Vec<Vec<BrokerId>>,
    configs: SortedMap<String, String>,
}

impl Controller {
    /// Creates topics. Each succeeds or fails by itself.
    pub(super) fn create_topics(
        &mut self,
        request: &CreateTopicsRequest,
        mut allowance: Allowance,
    ) -> Decision {
        let mut decision = Decision::default();
        let mut mentions = SortedMap::new();
        for topic in &request.topics {
            *mentions.entry(topic.name.to_string()).or_insert(0) += 1;
        }
        let partitions = request
            .topics
            .iter()
            .map(|topic| match topic.num_partitions {
                _ if !topic.assignments.is_empty() => topic.assignments.len(),
                -1 => self.config.num_partitions() as usize,
                count => count.max(0) as usize,
            });
        let size_check = limits::check_request(partitions.fold(0, usize::saturating_add));

        let mut last_described = None;
        let mut results = Vec::new();
        for topic in &request.topics {
            // A name that occurs more than once gets one result.
            let Some(count) = mentions.remove(topic.name.as_str()) else {
                continue;
            };
            let planned = size_check.clone().and_then(|()| match count {
                1 => self.plan(topic).and_then(|plan| {
                    self.spend(&mut allowance, plan.replicas.len())
                        .map_err(exceeded)?;
                    Ok(plan)
                }),
                _ => Err((
                    ErrorCode::InvalidRequest,
                    "Duplicate topic name.".to_owned(),
                )),
            });
            let result = CreatableTopicResult::default()
                .with_name(topic.name.clone())
                .with_error_message(None);
            results.push(match planned {
                Err((error, message)) => result
                    .with_error_code(error.code())
                    .with_error_message(message_or_none(message))
                    .with_num_partitions(-1)
                    .with_replication_factor(-1),
                Ok(plan) => {
                    // The topics of a request mostly have the same configs, so the last topic's
                    // description is reused.
                    last_described.take_if(|(configs, _)| *configs != plan.configs);
                    let (_, configs) = last_described.get_or_insert_with(|| {
                        (plan.configs.clone(), self.describe_new_configs(&plan))
                    });
                    let result = result.with_configs(Some(configs.clone()));
                    self.create(topic, plan, request.validate_only, result, &mut decision)
                }
            });
        }

        let response = CreateTopicsResponse::default()
            .with_throttle_time_ms(allowance.throttle_time_ms())
            .with_topics(results);
        decision.response = Some(response.into());
        decision
    }

    /// Lists all configs of a new topic, including the defaults, for the response.
    fn describe_new_configs(&self, plan: &Plan) -> Vec<CreatableTopicConfigs> {
        let described = topic_entries(&self.config, &plan.configs)
            .into_iter()
            .map(|entry| {
                let source = entry.source() as i8;
                CreatableTopicConfigs::default()
                    .with_name(StrBytes::from_string(entry.name))
                    .with_value(entry.value.map(StrBytes::from_string))
                    .with_config_source(source)
            });
        described.collect()
    }

    fn create(
        &mut self,
        topic: &CreatableTopic,
        plan: Plan,
        validate_only: bool,
        result: CreatableTopicResult,
        decision: &mut Decision,
    ) -> CreatableTopicResult {
        let name = TopicName::from(topic.name.as_str());
        let id = TopicId(self.rng.uuid());
        let partitions = plan.replicas.len();
        let replication = plan.replicas.first().map_or(0, Vec::len);

        if !validate_only {
            let event = ClusterEvent::TopicCreated {
                topic: name.clone(),
                partitions,
                replication_factor: replication,
            };
            decision.events.push(event);
            self.decide(
                MetadataRecord::Topic {
                    name: name.clone(),
                    id,
                },
                decision,
            );
            for (config, value) in plan.configs {
                let resource = Resource::Topic(name.clone());
                self.decide(
                    MetadataRecord::Config {
                        resource,
                        name: config,
                        value: Some(value),
                    },
                    decision,
                );
            }
            for (index, replicas) in plan.replicas.into_iter().enumerate() {
                self.add_partition(id, PartitionIndex(index as i32), replicas, decision);
            }
        }
        result
            .with_topic_id(if validate_only {
                Default::default()
            } else {
                id.0
            })
            .with_num_partitions(partitions as i32)
            .with_replication_factor(replication as i16)
    }

    fn add_partition(
        &mut self,
        topic: TopicId,
        partition: PartitionIndex,
        replicas: Vec<BrokerId>,
        decision: &mut Decision,
    ) {
        let isr: Vec<BrokerId> = replicas
            .iter()
            .copied()
            .filter(|id| self.image.is_active(*id))
            .collect();
        let leader = isr.first().copied();
        let state = PartitionState {
            isr,
            replicas,
            leader,
            ..PartitionState::default()
        };
        self.decide(
            MetadataRecord::Partition {
                topic,
                partition,
                state,
            },
            decision,
        );
    }

    fn plan(&mut self, topic: &CreatableTopic) -> Result<Plan, Refusal> {
        let name = TopicName::from(topic.name.as_str());
        check_topic_name(name.as_str())
            .map_err(|reason| (ErrorCode::InvalidTopicException, reason))?;
        if name.as_str() == METADATA_TOPIC {
            let message = format!("Creation of internal topic {METADATA_TOPIC} is prohibited.");
            return Err((ErrorCode::InvalidRequest, message));
        }
        if self.image.topic_id(&name).is_some() {
            return Err((
                ErrorCode::TopicAlreadyExists,
                format!("Topic '{name}' already exists."),
            ));
        }
        if let Some(other) = self.image.colliding(&name) {
            let message = format!("Topic '{name}' collides with existing topic: {other}");
            return Err((ErrorCode::InvalidTopicException, message));
        }

        let configs = self.topic_configs(topic)?;
        let replicas = match topic.assignments.is_empty() {
            true => self.default_replicas(topic.num_partitions, topic.replication_factor)?,
            false => self.manual_replicas(topic)?,
        };

        self.image.check_room(name.as_str(), 0, &replicas)?;
        self.image
            .check_settings(0, configs_bytes(&Resource::Topic(name), &configs))?;
        Ok(Plan { replicas, configs })
    }

    /// The configs of a new topic, in their normal form.
    fn topic_configs(&self, topic: &CreatableTopic) -> Result<SortedMap<String, String>, Refusal> {
        let null_configs = topic.configs.iter().filter(|config| config.value.is_none());
        let null_configs: Vec<&str> = null_configs.map(|config| config.name.as_str()).collect();
        if !null_configs.is_empty() {
            let message = format!(
                "Null value not supported for topic configs: {}",
                null_configs.join(",")
            );
            return Err((ErrorCode::InvalidConfig, message));
        }

        let mut configs = SortedMap::new();
        for config in &topic.configs {
            let name = config.name.as_str();
            let value = config.value.as_ref().map(StrBytes::as_str);
            limits::check_value(value.unwrap_or_default())?;
            configs.insert(name.to_owned(), value.unwrap_or_default().to_owned());
        }

        check_topic_configs(&self.config, &configs)
            .map_err(|error| (ErrorCode::InvalidConfig, error.to_string()))?;
        for (name, value) in &mut configs {
            let normal =
                topic_config_kind(&self.config, name).map(|(kind, _)| kind.normalize(name, value));
            if let Some(Ok(normal)) = normal {
                *value = normal;
            }
        }
        Ok(configs)
    }

    fn default_replicas(
        &mut self,
        partitions: i32,
        replication: i16,
    ) -> Result<Vec<Vec<BrokerId>>, Refusal> {
        let replication = match replication {
            -1 => self.config.default_replication_factor(),
            count if count <= 0 => {
                let message =
                    "Replication factor must be larger than 0, or -1 to use the default value.";
                return Err((ErrorCode::InvalidReplicationFactor, message.to_owned()));
            }
            count => i64::from(count),
        };
        let partitions = match partitions {
            -1 => self.config.num_partitions(),
            count if count <= 0 => {
                let message = "Number of partitions was set to an invalid non-positive value.";
                return Err((ErrorCode::InvalidPartitions, message.to_owned()));
            }
            count => i64::from(count),
        };
        self.place(partitions as usize, replication as usize)
    }

    /// Chooses replicas for `partitions` new partitions.
    fn place(
        &mut self,
        partitions: usize,
        replication: usize,
    ) -> Result<Vec<Vec<BrokerId>>, Refusal> {
        let (active, inactive): (Vec<BrokerId>, Vec<BrokerId>) = self
            .image
            .brokers()
            .map(|(id, _)| id)
            .partition(|id| self.image.is_active(*id));
        let registered = active.len() + inactive.len();
        if active.is_empty() {
            return Err((
                ErrorCode::InvalidReplicationFactor,
                "All brokers are currently fenced.".to_owned(),
            ));
        }
        if replication > registered {
            let message = format!(
                "The replication factor of {replication} cannot be reached: only {registered} broker(s) are registered."
            );
            return Err((ErrorCode::InvalidReplicationFactor, message));
        }
        Ok(place(
            partitions,
            replication,
            &active,
            &inactive,
            &mut self.rng,
        ))
    }

    fn manual_replicas(&self, topic: &CreatableTopic) -> Result<Vec<Vec<BrokerId>>, Refusal> {
        if topic.num_partitions != -1 || topic.replication_factor != -1 {
            let message = "A manual partition assignment was specified, but numPartitions or replicationFactor was not set to -1.";
            return Err((ErrorCode::InvalidRequest, message.to_owned()));
        }

        let mut replicas = SortedMap::new();
        for assignment in &topic.assignments {
            let ids: Vec<BrokerId> = assignment
                .broker_ids
                .iter()
                .map(|id| BrokerId(id.0))
                .collect();
            self.check_new(&ids)?;
            replicas.insert(assignment.partition_index, ids);
        }

        if replicas.len() != topic.assignments.len()
            || !replicas.keys().copied().eq(0..replicas.len() as i32)
        {
            let message = "Partitions must be numbered from 0, each once.";
            return Err((ErrorCode::InvalidReplicaAssignment, message.to_owned()));
        }
        let replicas: Vec<Vec<BrokerId>> = replicas.into_values().collect();
        check_replication_factor(&replicas, replicas.first().map_or(0, Vec::len))?;
        Ok(replicas)
    }

    /// Checks a new partition's replicas: at least one must be active, to lead.
    fn check_new(&self, ids: &[BrokerId]) -> Result<(), Refusal> {
        self.check_assignment(ids)?;
        match ids.iter().any(|id| self.image.is_active(*id)) {
            true => Ok(()),
            false => {
                let message = "All brokers of the assignment are fenced or in controlled shutdown.";
                Err((ErrorCode::InvalidReplicaAssignment, message.to_owned()))
            }
        }
    }

    pub(super) fn check_assignment(&self, ids: &[BrokerId]) -> Result<(), Refusal> {
        let refused = |message: String| Err((ErrorCode::InvalidReplicaAssignment, message));
        if ids.is_empty() || ids.iter().collect::<SortedSet<_>>().len() != ids.len() {
            return refused(
                "An assignment must name at least one broker, and none twice.".to_owned(),
            );
        }
        match ids.iter().find(|id| self.image.broker(**id).is_none()) {
            Some(unknown) => refused(format!(
                "The assignment includes broker {unknown}, which is not registered."
            )),
            None => Ok(()),
        }
    }

    /// Deletes topics by name or id. A topic that is named more than once is not deleted.
    pub(super) fn delete_topics(
        &mut self,
        request: &DeleteTopicsRequest,
        mut allowance: Allowance,
    ) -> Decision {
        let named = request.topic_names.iter().cloned();
        let states: Vec<DeleteTopicState> = named
            .map(|name| DeleteTopicState::default().with_name(Some(name)))
            .chain(request.topics.iter().cloned())
            .collect();

        let mut mentions: SortedMap<(Option<TopicName>, TopicId), usize> = SortedMap::new();
        let mut mentions_by_id: SortedMap<TopicId, usize> = SortedMap::new();
        for state in &states {
            *mentions.entry(key_of(state)).or_insert(0) += 1;
        }
        for (name, id) in mentions.keys() {
            let found = name
                .as_ref()
                .map_or(Some(*id), |name| self.image.topic_id(name));
            if let Some(found) = found {
                *mentions_by_id.entry(found).or_insert(0) += 1;
            }
        }
        let mut decision = Decision::default();
        let mut responses = Vec::new();
        for state in states {
            let key = key_of(&state);
            // A topic that is named more than once in the same way gets one result.
            let Some(count) = mentions.remove(&key) else {
                continue;
            };
            let result = DeletableTopicResult::default()
                .with_name(state.name.clone())
                .with_topic_id(state.topic_id)
                .with_error_message(None);

            let refusal = match key {
                (None, id) if id.0.is_nil() => Some("Neither topic name nor id were specified."),
                (Some(_), id) if !id.0.is_nil() => {
                    Some("You may not specify both topic name and topic id.")
                }
                (Some(_), _) if count > 1 => Some("Duplicate topic name."),
                (None, _) if count > 1 => Some("Duplicate topic id."),
                _ => None,
            };
            let deleted = match refusal {
                Some(message) => Err((ErrorCode::InvalidRequest, message.to_owned())),
                None => self.delete(&state, &mentions_by_id, &mut allowance, &mut decision),
            };
            responses.push(match deleted {
                Ok((id, name)) => {
                    let name = StrBytes::from_string(name.to_string());
                    result
                        .with_topic_id(id.0)
                        .with_name(Some(tabmq_protocol::messages::TopicName(name)))
                }
                Err((error, message)) => result
                    .with_error_code(error.code())
                    .with_error_message(message_or_none(message)),
            });
        }

        let response = DeleteTopicsResponse::default()
            .with_throttle_time_ms(allowance.throttle_time_ms())
            .with_responses(responses);
        decision.response = Some(response.into());
        decision
    }

    fn delete(
        &mut self,
        state: &DeleteTopicState,
        mentions_by_id: &SortedMap<TopicId, usize>,
        allowance: &mut Allowance,
        decision: &mut Decision,
    ) -> Result<(TopicId, TopicName), Refusal> {
        if !self.config.delete_topic_enable() {
            return Err((
                ErrorCode::TopicDeletionDisabled,
                "Topic deletion is disabled.".to_owned(),
            ));
        }
        let name = state
            .name
            .as_ref()
            .map(|name| TopicName::from(name.as_str()));
        let (id, unknown) = match &name {
            Some(name) => (
                self.image.topic_id(name),
                ErrorCode::UnknownTopicOrPartition,
            ),
            None => (Some(TopicId(state.topic_id)), ErrorCode::UnknownTopicId),
        };
        let found = id.and_then(|id| Some((id, self.image.topic(id)?)));
        let found = found.map(|(id, topic)| (id, topic.name.clone(), topic.partitions.len()));
        let (id, name, partitions) =
            found.ok_or_else(|| (unknown, "The topic does not exist.".to_owned()))?;
        if mentions_by_id.get(&id).is_some_and(|count| *count > 1) {
            let message = "The provided topic name maps to an ID that was already supplied.";
            return Err((ErrorCode::InvalidRequest, message.to_owned()));
        }

        self.spend(allowance, partitions).map_err(exceeded)?;
        self.decide(MetadataRecord::RemoveTopic { id }, decision);
        Ok((id, name))
    }

    /// Adds partitions to topics.
    pub(super) fn create_partitions(
        &mut self,
        request: &CreatePartitionsRequest,
        mut allowance: Allowance,
    ) -> Decision {
        let mut decision = Decision::default();
        let mut mentions: SortedMap<&str, usize> = SortedMap::new();
        for requested in &request.topics {
            *mentions.entry(requested.name.as_str()).or_insert(0) += 1;
        }

        let partitions = request.topics.iter().filter_map(|requested| {
            let (_, topic) = self
                .image
                .topic_named(&TopicName::from(requested.name.as_str()))?;
            usize::try_from(requested.count)
                .ok()?
                .checked_sub(topic.partitions.len())
        });
        let size_check = limits::check_request(partitions.fold(0, usize::saturating_add));
        let mut results = Vec::new();
        for requested in &request.topics {
            // A name that occurs more than once gets one result.
            let Some(count) = mentions.remove(requested.name.as_str()) else {
                continue;
            };
            let result = CreatePartitionsTopicResult::default()
                .with_name(requested.name.clone())
                .with_error_message(None);
            let planned = size_check.clone().and_then(|()| match count {
                1 => self.plan_partitions(requested).and_then(|planned| {
                    self.spend(&mut allowance, planned.2.len())
                        .map_err(exceeded)?;
                    Ok(planned)
                }),
                _ => Err((
                    ErrorCode::InvalidRequest,
                    "Duplicate topic name.".to_owned(),
                )),
            });
            results.push(match planned {
                Err((error, message)) => result
                    .with_error_code(error.code())
                    .with_error_message(message_or_none(message)),
                Ok((id, first, replicas)) => {
                    if !request.validate_only {
                        let topic = TopicName::from(requested.name.as_str());
                        let partitions = requested.count as usize;
                        decision
                            .events
                            .push(ClusterEvent::PartitionsCreated { topic, partitions });
                        for (step, replicas) in replicas.into_iter().enumerate() {
                            let partition = PartitionIndex((first + step) as i32);
                            self.add_partition(id, partition, replicas, &mut decision);
                        }
                    }
                    result
                }
            });
        }

        let response = CreatePartitionsResponse::default()
            .with_throttle_time_ms(allowance.throttle_time_ms())
            .with_results(results);
        decision.response = Some(response.into());
        decision
    }

    fn plan_partitions(
        &mut self,
        requested: &CreatePartitionsTopic,
    ) -> Result<(TopicId, usize, Vec<Vec<BrokerId>>), Refusal> {
        let name = TopicName::from(requested.name.as_str());
        let Some((id, topic)) = self.image.topic_named(&name) else {
            return Err((
                ErrorCode::UnknownTopicOrPartition,
                "The topic does not exist.".to_owned(),
            ));
        };

        let have = topic.partitions.len();
        let replication = topic
            .partitions
            .values()
            .next()
            .map_or(1, |state| state.replicas.len());
        let want = usize::try_from(requested.count).unwrap_or(0);
        if want <= have {
            let message = format!(
                "The topic {name} currently has {have} partition(s); {} would not be an increase.",
                requested.count
            );
            return Err((ErrorCode::InvalidPartitions, message));
        }

        let replicas = match &requested.assignments {
            None => self.place(want - have, replication)?,
            Some(assignments) => {
                if assignments.len() != want - have {
                    let message = format!(
                        "{} new partition(s), but {} assignment(s).",
                        want - have,
                        assignments.len()
                    );
                    return Err((ErrorCode::InvalidReplicaAssignment, message));
                }
                let mut all = Vec::new();
                for assignment in assignments {
                    let ids: Vec<BrokerId> = assignment
                        .broker_ids
                        .iter()
                        .map(|id| BrokerId(id.0))
                        .collect();
                    self.check_new(&ids)?;
                    all.push(ids);
                }
                check_replication_factor(&all, replication)?;
                all
            }
        };

        self.image.check_room(name.as_str(), have, &replicas)?;
        Ok((id, have, replicas))
    }
}

/// The name or the id by which a request names a topic.
fn key_of(state: &DeleteTopicState) -> (Option<TopicName>, TopicId) {
    (
        state
            .name
            .as_ref()
            .map(|name| TopicName::from(name.as_str())),
        TopicId(state.topic_id),
    )
}

/// Checks that all partitions of a topic have the same number of replicas.
fn check_replication_factor(
    assignments: &[Vec<BrokerId>],
    replication: usize,
) -> Result<(), Refusal> {
    match assignments.iter().find(|ids| ids.len() != replication) {
        None => Ok(()),
        Some(other) => {
            let message = format!(
                "The manual partition assignment includes a partition with {} replica(s), but other partitions have \
                 {replication} replica(s).",
                other.len()
            );
            Err((ErrorCode::InvalidReplicaAssignment, message))
        }
    }
}

impl Serve<CreateTopicsRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(
        &mut self,
        request: CreateTopicsRequest,
        context: ControllerRequestContext,
    ) -> Decision {
        self.create_topics(&request, self.allowance(&context, CREATE_TOPICS_STRICT))
    }
}

impl Serve<DeleteTopicsRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(
        &mut self,
        request: DeleteTopicsRequest,
        context: ControllerRequestContext,
    ) -> Decision {
        self.delete_topics(&request, self.allowance(&context, DELETE_TOPICS_STRICT))
    }
}

impl Serve<CreatePartitionsRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(
        &mut self,
        request: CreatePartitionsRequest,
        context: ControllerRequestContext,
    ) -> Decision {
        self.create_partitions(&request, self.allowance(&context, CREATE_PARTITIONS_STRICT))
    }
}
