//! Elections of partition leaders: those that an admin requests with ElectLeaders 0-2 (KIP-183,
//! KIP-460), and the periodic election of preferred leaders.
//!
//! `change` chooses the leader. The controller itself is elected by Raft, in `tabmq_quorum`.

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{BrokerId, PartitionIndex, TopicName};
use tabmq_protocol::error::code_of;
use tabmq_protocol::messages::elect_leaders_response::{PartitionResult, ReplicaElectionResult};
use tabmq_protocol::messages::{self, ElectLeadersRequest, ElectLeadersResponse};
use tabmq_protocol::{ApiKey, ErrorCode, StrBytes, newest_version};
use tabmq_protocol::{Refuse, Serve};

use super::change::{Change, Election};
use super::partition::PartitionState;
use super::record::MetadataRecord;
use super::{Controller, ControllerRequestContext, Decision};

// The values of the request's `election_type`.
const PREFERRED: i8 = 0;
const UNCLEAN: i8 = 1;

impl Controller {
    /// Elects leaders. A request without partitions means all; the response then omits those that
    /// needed no election.
    pub(crate) fn elect_leaders(&mut self, request: &ElectLeadersRequest) -> Decision {
        let mut decision = Decision::default();
        let election = match request.election_type {
            PREFERRED => Election::Preferred,
            UNCLEAN => Election::Unclean,
            _ => {
                let message = "Unknown election type";
                let refusal = request.refuse(
                    newest_version(ApiKey::ElectLeaders),
                    ErrorCode::InvalidRequest,
                    message,
                );
                return Decision {
                    response: Some(refusal.into()),
                    ..decision
                };
            }
        };

        let requested: Vec<(TopicName, Vec<i32>)> = match &request.topic_partitions {
            Some(topics) => topics
                .iter()
                .map(|topic| {
                    (
                        TopicName::from(topic.topic.as_str()),
                        topic.partitions.clone(),
                    )
                })
                .collect(),
            None => self
                .image
                .topics()
                .map(|(_, topic)| {
                    (
                        topic.name.clone(),
                        topic.partitions.keys().map(|index| index.0).collect(),
                    )
                })
                .collect(),
        };

        let mut results = Vec::new();
        for (topic, partitions) in requested {
            let mut partition_results = Vec::new();
            for index in partitions {
                let error = self
                    .elect_one(&topic, PartitionIndex(index), election, &mut decision)
                    .err();
                if request.topic_partitions.is_none() && error == Some(ErrorCode::ElectionNotNeeded)
                {
                    continue;
                }
                let message = error.map(|error| StrBytes::from_static_str(error_message(error)));
                partition_results.push(
                    PartitionResult::default()
                        .with_partition_id(index)
                        .with_error_code(code_of(error))
                        .with_error_message(message),
                );
            }

            if !partition_results.is_empty() || request.topic_partitions.is_some() {
                let name = messages::TopicName(StrBytes::from_string(topic.to_string()));
                results.push(
                    ReplicaElectionResult::default()
                        .with_topic(name)
                        .with_partition_result(partition_results),
                );
            }
        }

        let response = ElectLeadersResponse::default().with_replica_election_results(results);
        decision.response = Some(response.into());
        decision
    }

    /// Elects the leader of one partition, and adds the record to `decision`.
    fn elect_one(
        &mut self,
        topic: &TopicName,
        partition: PartitionIndex,
        election: Election,
        decision: &mut Decision,
    ) -> Result<(), ErrorCode> {
        let (id, found) = self
            .image
            .topic_named(topic)
            .ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let state = found
            .partitions
            .get(&partition)
            .ok_or(ErrorCode::UnknownTopicOrPartition)?;

        let needed = match election {
            Election::Preferred => !led_by_preferred(state),
            Election::Unclean | Election::Online => state.leader.is_none(),
        };
        if !needed {
            return Err(ErrorCode::ElectionNotNeeded);
        }

        let acceptable = |id: BrokerId| self.image.is_active(id);
        let record = Change::of(state, self.rules(topic), &acceptable, &self.sessions)
            .elect(election)
            .record(id, partition);
        let record = record.ok_or(match election {
            Election::Preferred => ErrorCode::PreferredLeaderNotAvailable,
            Election::Unclean | Election::Online => ErrorCode::EligibleLeadersNotAvailable,
        })?;
        self.decide(record, decision);
        Ok(())
    }

    /// Elects the preferred leader of every partition that has another leader, where possible,
    /// unless that broker's imbalance is within `leader.imbalance.per.broker.percentage`.
    pub(super) fn balance_leaders(&mut self, decision: &mut Decision) {
        let allowed = self.config.leader_imbalance_per_broker_percentage();
        // A broker's excess is positive if others lead more than the allowed percentage of the
        // partitions that prefer it.
        let mut excess: SortedMap<BrokerId, i64> = SortedMap::new();
        for (.., state) in self.image.partitions() {
            let Some(first) = state.replicas.first() else {
                continue;
            };
            *excess.entry(*first).or_default() +=
                100 * i64::from(!led_by_preferred(state)) - allowed;
        }

        let acceptable = |id: BrokerId| self.image.is_active(id);
        let needs_election = |state: &PartitionState| {
            let should_lead = |first: &BrokerId| {
                excess.get(first) > Some(&0) && state.isr.contains(first) && acceptable(*first)
            };
            state.replicas.first().is_some_and(should_lead)
                && state.leader.is_some()
                && !led_by_preferred(state)
        };
        let changes: Vec<MetadataRecord> = self.changes(needs_election, &acceptable, |change| {
            change.elect(Election::Preferred)
        });
        self.decide_all(changes, decision);
    }
}

fn led_by_preferred(state: &PartitionState) -> bool {
    state.leader.is_some() && state.leader == state.replicas.first().copied()
}

fn error_message(error: ErrorCode) -> &'static str {
    match error {
        ErrorCode::UnknownTopicOrPartition => "The partition does not exist.",
        ErrorCode::ElectionNotNeeded => "Leader election not needed for topic partition.",
        ErrorCode::PreferredLeaderNotAvailable => "The preferred leader is not available.",
        _ => "No eligible leader is available.",
    }
}

impl Serve<ElectLeadersRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(&mut self, request: ElectLeadersRequest, _: ControllerRequestContext) -> Decision {
        self.elect_leaders(&request)
    }
}
