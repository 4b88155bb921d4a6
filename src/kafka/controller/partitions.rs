//! Leaders and in-sync replicas of partitions. Only the controller elects leaders. Leaders request
//! changes of their ISR with AlterPartition (KIP-497).

use tabmq_base::config::topic_value;
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::types::{BrokerEpoch, BrokerId, PartitionIndex, TopicId, TopicName};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::Serve;
use tabmq_protocol::error::code_of;
use tabmq_protocol::messages::alter_partition_request::PartitionData as RequestedPartition;
use tabmq_protocol::messages::alter_partition_response::{PartitionData, TopicData};
use tabmq_protocol::messages::{self, AlterPartitionRequest, AlterPartitionResponse};

use super::change::{Change, Rules};
use super::features::ELR_FEATURE;
use super::partition::PartitionState;
use super::record::{MetadataRecord, Resource};
use super::{Controller, ControllerRequestContext, Decision};

/// How a broker came to leave its partitions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Departure {
    /// It has all its records, and becomes eligible.
    Intact,
    /// It has restarted after a clean shutdown that the controller did not see. Its storage may
    /// have changed meanwhile, so its logs are compared with other replicas where there are any.
    Halted,
    /// It may have lost records.
    Unclean,
}

impl Controller {
    /// Removes an inactive broker from every ISR and leadership. Without ELR, the last in-sync
    /// replica stays in the ISR, because it alone has every acknowledged record; the partition then
    /// has no leader.
    pub(super) fn leave_partitions(
        &mut self,
        id: BrokerId,
        how: Departure,
        decision: &mut Decision,
    ) {
        let concerned = |state: &PartitionState| {
            state.isr.contains(&id)
                || state.leader == Some(id)
                || (how != Departure::Intact && state.elr.contains(&id))
        };
        let acceptable = |other: BrokerId| other != id && self.image.is_active(other);
        let changes = self.changes(concerned, &acceptable, |change| match how {
            Departure::Intact => change.without(id),
            Departure::Halted if change.replicas.len() == 1 => change.without(id),
            Departure::Halted | Departure::Unclean => change.without_unclean(id),
        });
        self.decide_all(changes, decision);
    }

    /// Elects a broker that is active again as leader of partitions without one, where it may lead.
    pub(super) fn join_partitions(&mut self, id: BrokerId, decision: &mut Decision) {
        let concerned =
            |state: &PartitionState| state.leader.is_none() && state.replicas.contains(&id);
        let acceptable = |other: BrokerId| other == id || self.image.is_active(other);
        let changes = self.changes(concerned, &acceptable, |change| change);
        self.decide_all(changes, decision);
    }

    /// Re-evaluates a topic's partitions after a change of its configs.
    pub(super) fn apply_topic_configs(&mut self, topic: &TopicName, decision: &mut Decision) {
        let Some((id, found)) = self.image.topic_named(topic) else {
            return;
        };

        let rules = self.rules(topic);
        let acceptable = |other: BrokerId| self.image.is_active(other);
        let concerned = found.partitions.iter().filter(|(_, state)| {
            state.leader.is_none() || !state.elr.is_empty() || !state.last_known_elr.is_empty()
        });
        let changes = concerned
            .filter_map(|(partition, state)| {
                Change::of(state, rules, &acceptable, &self.sessions).record(id, *partition)
            })
            .collect();
        self.decide_all(changes, decision);
    }

    /// The records that `make` produces for the partitions that are `concerned`. `acceptable` tells
    /// whether a broker may become leader.
    pub(super) fn changes(
        &self,
        concerned: impl Fn(&PartitionState) -> bool,
        acceptable: &dyn Fn(BrokerId) -> bool,
        make: impl Fn(Change<'_>) -> Change<'_>,
    ) -> Vec<MetadataRecord> {
        let mut changes = Vec::new();
        for (id, topic) in self.image.topics() {
            let mut rules = None;
            for (partition, state) in topic
                .partitions
                .iter()
                .filter(|(_, state)| concerned(state))
            {
                let rules = *rules.get_or_insert_with(|| self.rules(&topic.name));
                changes.extend(
                    make(Change::of(state, rules, acceptable, &self.sessions))
                        .record(id, *partition),
                );
            }
        }
        changes
    }

    pub(super) fn decide_all(&mut self, records: Vec<MetadataRecord>, decision: &mut Decision) {
        for record in records {
            self.decide(record, decision);
        }
    }

    /// The configs that govern elections in a topic.
    pub(super) fn rules(&self, topic: &TopicName) -> Rules {
        let resource = Resource::Topic(topic.clone());
        let value = |name: &'static str| {
            topic_value(&self.config, name, self.image.config(&resource, name))
        };
        Rules {
            min_isr: value("min.insync.replicas").parse().unwrap_or(1),
            unclean: value("unclean.leader.election.enable") == "true",
            elr: self.image.feature(ELR_FEATURE) > 0,
        }
    }

    /// AlterPartition 2-3: a leader requests a new ISR.
    pub(crate) fn alter_partition(&mut self, request: &AlterPartitionRequest) -> Decision {
        let mut decision = Decision::default();
        let leader = BrokerId(request.broker_id.0);
        if let Some(error) = self.broker_epoch_error(leader, BrokerEpoch(request.broker_epoch)) {
            let response = AlterPartitionResponse::default().with_error_code(error.code());
            decision.response = Some(response.into());
            return decision;
        }

        let mut topics = Vec::new();
        for topic in &request.topics {
            let id = TopicId(topic.topic_id);
            let partitions = topic
                .partitions
                .iter()
                .map(|request| self.alter_one(leader, id, request, &mut decision))
                .collect();
            topics.push(
                TopicData::default()
                    .with_topic_id(topic.topic_id)
                    .with_partitions(partitions),
            );
        }

        decision.response = Some(AlterPartitionResponse::default().with_topics(topics).into());
        decision
    }

    fn alter_one(
        &mut self,
        leader: BrokerId,
        topic: TopicId,
        request: &RequestedPartition,
        decision: &mut Decision,
    ) -> PartitionData {
        let partition = PartitionIndex(request.partition_index);
        let isr: Vec<BrokerId> = match request.new_isr_with_epochs.is_empty() {
            true => request.new_isr.iter().map(|id| BrokerId(id.0)).collect(),
            false => request
                .new_isr_with_epochs
                .iter()
                .map(|state| BrokerId(state.broker_id.0))
                .collect(),
        };

        let mut error = self.alter_error(leader, topic, partition, request, &isr);
        let found = self
            .image
            .topic(topic)
            .and_then(|found_topic| Some((found_topic, found_topic.partitions.get(&partition)?)));
        if error.is_none()
            && let Some((found_topic, state)) = found
        {
            let acceptable = |id: BrokerId| self.image.is_active(id);
            let mut change = Change::of(
                state,
                self.rules(&found_topic.name),
                &acceptable,
                &self.sessions,
            );
            change.isr = isr;
            if let Some(record) = change.record(topic, partition) {
                self.decide(record, decision);
            }
            // The new ISR may have completed a reassignment that removed the leader.
            let leads = self
                .image
                .partition(topic, partition)
                .is_some_and(|now| now.leader == Some(leader));
            error = (!leads).then_some(ErrorCode::NewLeaderElected);
        }

        let response = PartitionData::default()
            .with_partition_index(request.partition_index)
            .with_error_code(code_of(error));
        match self.image.partition(topic, partition) {
            Some(state) if error.is_none() => response
                .with_leader_id(messages::BrokerId(state.leader.map_or(-1, |id| id.0)))
                .with_leader_epoch(state.leader_epoch.0)
                .with_isr(
                    state
                        .isr
                        .iter()
                        .map(|id| messages::BrokerId(id.0))
                        .collect(),
                )
                .with_partition_epoch(state.partition_epoch.0),
            _ => response,
        }
    }

    /// The reason to refuse a leader's request for a new ISR, if there is one.
    fn alter_error(
        &self,
        leader: BrokerId,
        topic: TopicId,
        partition: PartitionIndex,
        request: &RequestedPartition,
        isr: &[BrokerId],
    ) -> Option<ErrorCode> {
        let Some(known) = self.image.topic(topic) else {
            return Some(ErrorCode::UnknownTopicId);
        };
        let Some(state) = known.partitions.get(&partition) else {
            return Some(ErrorCode::UnknownTopicOrPartition);
        };

        let ineligible = |member: &BrokerId| {
            let stated = request
                .new_isr_with_epochs
                .iter()
                .find(|state| state.broker_id.0 == member.0);
            let epoch = stated
                .map(|state| state.broker_epoch)
                .filter(|epoch| *epoch >= 0);
            let stale = epoch.is_some_and(|epoch| {
                self.image
                    .broker(*member)
                    .is_none_or(|broker| broker.epoch != BrokerEpoch(epoch))
            });
            (stale || !self.image.is_active(*member)) && !mutated(Mutation::AcceptIneligibleReplica)
        };

        match () {
            () if mutated(Mutation::AcceptStaleIsr) => None,
            // The leader names a later epoch than this controller knows, so this controller is out
            // of date.
            () if request.leader_epoch > state.leader_epoch.0 => Some(ErrorCode::NotController),
            () if request.partition_epoch > state.partition_epoch.0 => {
                Some(ErrorCode::NotController)
            }
            () if request.leader_epoch < state.leader_epoch.0 => Some(ErrorCode::FencedLeaderEpoch),
            () if state.leader != Some(leader) => Some(ErrorCode::InvalidRequest),
            () if request.partition_epoch < state.partition_epoch.0 => {
                Some(ErrorCode::InvalidUpdateVersion)
            }
            () if !isr.contains(&leader) => Some(ErrorCode::InvalidRequest),
            () if isr.iter().any(|member| !state.replicas.contains(member)) => {
                Some(ErrorCode::InvalidRequest)
            }
            () if isr.iter().any(ineligible) => Some(ErrorCode::IneligibleReplica),
            () => None,
        }
    }
}

impl Serve<AlterPartitionRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(&mut self, request: AlterPartitionRequest, _: ControllerRequestContext) -> Decision {
        self.alter_partition(&request)
    }
}
