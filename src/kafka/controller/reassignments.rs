//! AlterPartitionReassignments 0-1 and ListPartitionReassignments 0 (KIP-455): partitions move to
//! other replicas while clients read and write them.
//!
//! During a reassignment the replicas are the targets, followed by those to be removed. New
//! replicas fetch from the leader like any follower. When all targets are in the ISR, one record
//! removes the others (`change`). It raises the leader epoch, and elects a new leader if the old
//! one is removed. Cancelling a reassignment removes the added replicas.

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::{BrokerId, PartitionIndex, TopicName};
use tabmq_protocol::Serve;
use tabmq_protocol::messages::alter_partition_reassignments_request::ReassignablePartition;
use tabmq_protocol::messages::alter_partition_reassignments_response::{
    ReassignablePartitionResponse, ReassignableTopicResponse,
};
use tabmq_protocol::messages::list_partition_reassignments_response::{
    OngoingPartitionReassignment, OngoingTopicReassignment,
};
use tabmq_protocol::messages::{
    self, AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse,
    ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse,
};
use tabmq_protocol::{ErrorCode, StrBytes};

use super::change::Change;
use super::limits::Refusal;
use super::partition::PartitionState;
use super::record::MetadataRecord;
use super::{Controller, ControllerRequestContext, Decision};

impl Controller {
    /// Starts, changes or cancels reassignments. Each partition succeeds or fails by itself.
    pub(crate) fn alter_partition_reassignments(
        &mut self,
        request: &AlterPartitionReassignmentsRequest,
    ) -> Decision {
        let mut decision = Decision::default();
        let mut responses = Vec::new();
        for topic in &request.topics {
            let name = TopicName::from(topic.name.as_str());
            let mut partitions = Vec::new();
            for asked in &topic.partitions {
                let answer = ReassignablePartitionResponse::default()
                    .with_error_message(None)
                    .with_partition_index(asked.partition_index);
                let planned =
                    self.plan_reassignment(&name, asked, request.allow_replication_factor_change);
                partitions.push(match planned {
                    Ok(record) => {
                        self.decide_all(record.into_iter().collect(), &mut decision);
                        answer
                    }
                    Err((error, message)) => answer
                        .with_error_code(error.code())
                        .with_error_message(Some(StrBytes::from_string(message))),
                });
            }
            responses.push(
                ReassignableTopicResponse::default()
                    .with_name(topic.name.clone())
                    .with_partitions(partitions),
            );
        }

        let response = AlterPartitionReassignmentsResponse::default()
            .with_error_message(None)
            .with_allow_replication_factor_change(request.allow_replication_factor_change)
            .with_responses(responses);
        decision.response = Some(response.into());
        decision
    }

    fn plan_reassignment(
        &self,
        topic: &TopicName,
        asked: &ReassignablePartition,
        allows_factor_change: bool,
    ) -> Result<Option<MetadataRecord>, Refusal> {
        let unknown = |what: String| (ErrorCode::UnknownTopicOrPartition, what);
        let index = PartitionIndex(asked.partition_index);
        let (id, found) = self
            .image
            .topic_named(topic)
            .ok_or_else(|| unknown(format!("Unable to find a topic named {topic}.")))?;
        let state = found
            .partitions
            .get(&index)
            .ok_or_else(|| unknown(format!("Unable to find partition {topic}:{index}.")))?;

        let acceptable = |id: BrokerId| self.image.is_active(id);
        let mut change = Change::of(state, self.rules(topic), &acceptable, &self.sessions);
        match &asked.replicas {
            None => cancel(state, &mut change)?,
            Some(replicas) => {
                let target: Vec<BrokerId> = replicas.iter().map(|id| BrokerId(id.0)).collect();
                self.check_assignment(&target)?;
                // During a reassignment, the factor is that of its target (KIP-860).
                let factor = state.replicas.len() - state.removing.len();
                if !allows_factor_change && target.len() != factor {
                    let message = format!(
                        "The replication factor is changed from {factor} to {}, which the request does not allow.",
                        target.len()
                    );
                    return Err((ErrorCode::InvalidReplicationFactor, message));
                }
                begin(state, target, &mut change);
            }
        }
        Ok(change.record(id, index))
    }

    /// Lists the reassignments of the partitions named, or all.
    pub(crate) fn list_partition_reassignments(
        &self,
        request: &ListPartitionReassignmentsRequest,
    ) -> Decision {
        let mut topics = Vec::new();
        let mut named: SortedMap<&str, SortedSet<i32>> = SortedMap::new();
        for asked in request.topics.iter().flatten() {
            named
                .entry(asked.name.as_str())
                .or_default()
                .extend(asked.partition_indexes.iter().copied());
        }

        for (_, topic) in self.image.topics() {
            let asked = named.get(topic.name.as_str());
            let wanted = |index: &PartitionIndex| {
                request.topics.is_none() || asked.is_some_and(|indexes| indexes.contains(&index.0))
            };
            let ongoing = topic
                .partitions
                .iter()
                .filter(|(index, state)| wanted(index) && state.is_reassigning());
            let partitions: Vec<_> = ongoing
                .map(|(index, state)| ongoing_of(*index, state))
                .collect();
            if !partitions.is_empty() {
                let name = messages::TopicName(StrBytes::from_string(topic.name.to_string()));
                topics.push(
                    OngoingTopicReassignment::default()
                        .with_name(name)
                        .with_partitions(partitions),
                );
            }
        }

        let response = ListPartitionReassignmentsResponse::default()
            .with_error_message(None)
            .with_topics(topics);
        Decision {
            response: Some(response.into()),
            ..Decision::default()
        }
    }
}

/// Sets the lists of replicas in `change` for a reassignment to `target`.
fn begin(state: &PartitionState, target: Vec<BrokerId>, change: &mut Change<'_>) {
    change.removing = state
        .replicas
        .iter()
        .copied()
        .filter(|id| !target.contains(id))
        .collect();
    let is_original = |id: &BrokerId| state.replicas.contains(id) && !state.adding.contains(id);
    change.adding = target
        .iter()
        .copied()
        .filter(|id| !is_original(id))
        .collect();
    change.replicas = target;

    // An earlier reassignment may have been adding replicas that are not in the new target. They
    // are removed at once, unless that would empty the ISR.
    let was_being_added = |id: &BrokerId| state.adding.contains(id);
    let stays = |id: &BrokerId| !was_being_added(id) || !change.removing.contains(id);
    let isr: Vec<BrokerId> = change.isr.iter().copied().filter(stays).collect();
    if !isr.is_empty() {
        change.isr = isr;
        change.removing.retain(|id| !was_being_added(id));
    }
    change.replicas.extend(&change.removing);
}

/// Restores the replicas from before the reassignment. If only added replicas are in sync, that
/// elects a leader that lacks committed records, so it is refused unless unclean elections are
/// allowed.
fn cancel(state: &PartitionState, change: &mut Change<'_>) -> Result<(), Refusal> {
    if !state.is_reassigning() {
        let message = "No partition reassignment is in progress.".to_owned();
        return Err((ErrorCode::NoReassignmentInProgress, message));
    }

    change.replicas.retain(|id| !state.adding.contains(id));
    change.isr.retain(|id| !state.adding.contains(id));
    change.adding.clear();
    change.removing.clear();

    let eligible = state.elr.iter().chain(&state.last_known_elr);
    let unclean =
        change.isr.is_empty() && !eligible.into_iter().any(|id| change.replicas.contains(id));
    let Some(first) = change
        .replicas
        .first()
        .copied()
        .filter(|_| !unclean || change.rules.unclean)
    else {
        let message = "Only replicas that the reassignment adds are in sync: cancelling it would need an unclean election.";
        return Err((ErrorCode::InvalidReplicaAssignment, message.to_owned()));
    };
    if unclean {
        change.isr.push(first);
    }
    Ok(())
}

fn ongoing_of(index: PartitionIndex, state: &PartitionState) -> OngoingPartitionReassignment {
    let ids = |ids: &[BrokerId]| ids.iter().map(|id| messages::BrokerId(id.0)).collect();
    OngoingPartitionReassignment::default()
        .with_partition_index(index.0)
        .with_replicas(ids(&state.replicas))
        .with_adding_replicas(ids(&state.adding))
        .with_removing_replicas(ids(&state.removing))
}

impl Serve<AlterPartitionReassignmentsRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(
        &mut self,
        request: AlterPartitionReassignmentsRequest,
        _: ControllerRequestContext,
    ) -> Decision {
        self.alter_partition_reassignments(&request)
    }
}

impl Serve<ListPartitionReassignmentsRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(
        &mut self,
        request: ListPartitionReassignmentsRequest,
        _: ControllerRequestContext,
    ) -> Decision {
        self.list_partition_reassignments(&request)
    }
}
