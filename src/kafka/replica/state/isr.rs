//! Sends ISR changes to the controller (`AlterPartition`, KIP-497). One request is in flight at a
//! time; it has all changes that waited, and is repeated until the controller has decided.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{
    BrokerEpoch, BrokerId, LeaderEpoch, LogId, PartitionEpoch, PartitionIndex, TopicId,
};
use tabmq_effects::{Lane, PeerRequester, PeerResult, RequestId, Turn};
use tabmq_protocol::messages::alter_partition_request::{BrokerState, PartitionData, TopicData};
use tabmq_protocol::messages::{self, AlterPartitionRequest};
use tabmq_protocol::{ErrorCode, Response};

/// Time between two attempts while the controller is unknown, does not answer or refuses.
const RETRY: Duration = Duration::from_millis(50);

/// An ISR that a leader proposes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct IsrProposal {
    pub(crate) leader_epoch: LeaderEpoch,
    pub(crate) partition_epoch: PartitionEpoch,
    /// The members with their broker epochs; `None` for a member that has not fetched yet.
    pub(crate) isr: Vec<(BrokerId, Option<BrokerEpoch>)>,
}

/// The controller's decision on a proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum IsrDecision {
    /// The partition has the proposed ISR.
    Committed {
        leader_epoch: LeaderEpoch,
        partition_epoch: PartitionEpoch,
        isr: Vec<BrokerId>,
    },
    /// The proposal has no effect. The same ISR may be proposed again later.
    Rejected,
    /// The partition has changed since the proposal; the metadata log will say how.
    Superseded,
}

/// Proposals that wait or are in flight.
#[derive(Debug, Clone, Default)]
pub(crate) struct IsrChanges {
    controller: Option<BrokerId>,
    waiting: SortedMap<LogId, IsrProposal>,
    in_flight: Option<(RequestId, SortedMap<LogId, IsrProposal>)>,
    retry_at: Option<Instant>,
}

impl IsrChanges {
    /// Takes a proposal; it replaces one for the same partition that has not been sent.
    pub(crate) fn propose(&mut self, log: LogId, proposal: IsrProposal) {
        self.waiting.insert(log, proposal);
    }

    /// Drops the proposal for a partition that has changed.
    pub(crate) fn withdraw(&mut self, log: LogId) {
        self.waiting.remove(&log);
        if let Some((_, proposals)) = &mut self.in_flight {
            proposals.remove(&log);
        }
    }

    /// Sets the controller. A new one gets the proposals at the next `send`, without a delay.
    /// Returns false if the controller is the same as before.
    pub(crate) fn set_controller(&mut self, controller: Option<BrokerId>) -> bool {
        let changed = self.controller != controller;
        if changed {
            self.controller = controller;
            self.retry_at = None;
        }
        changed
    }

    /// Sends the waiting proposals if no request is in flight.
    pub(crate) fn send(
        &mut self,
        turn: &mut Turn<'_>,
        sender: (BrokerId, Option<BrokerEpoch>),
        timeout: Duration,
    ) {
        let is_backing_off = self.retry_at.is_some_and(|at| at > turn.now);
        if self.waiting.is_empty() || self.in_flight.is_some() || is_backing_off {
            return;
        }
        let (Some(controller), (node_id, Some(epoch))) = (self.controller, sender) else {
            self.retry_at = Some(turn.now + RETRY);
            return;
        };
        self.retry_at = None;
        let proposals = std::mem::take(&mut self.waiting);
        let body = request(node_id, epoch, &proposals);
        let id = turn.fx.request(
            PeerRequester::Leaders,
            controller,
            Lane::Control,
            body.into(),
            timeout,
        );
        self.in_flight = Some((id, proposals));
    }

    /// When `send` may have something to do.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.retry_at
            .filter(|_| !self.waiting.is_empty() && self.in_flight.is_none())
    }

    /// Takes the controller's answer. Proposals without a decision wait to be sent again.
    pub(crate) fn on_response(
        &mut self,
        now: Instant,
        id: RequestId,
        result: &PeerResult,
    ) -> Vec<(LogId, IsrProposal, IsrDecision)> {
        let mut decisions = Vec::new();
        let Some((_, mut proposals)) = self.in_flight.take_if(|(in_flight, _)| *in_flight == id)
        else {
            return decisions;
        };

        if let Ok(Response::AlterPartition(response)) = result
            && response.error_code == 0
        {
            for topic in &response.topics {
                for partition in &topic.partitions {
                    let log = LogId {
                        topic_id: TopicId(topic.topic_id),
                        partition: PartitionIndex(partition.partition_index),
                    };
                    let Some(proposal) = proposals.remove(&log) else {
                        continue;
                    };
                    match decision(partition) {
                        Some(decision) => decisions.push((log, proposal, decision)),
                        None => drop(proposals.insert(log, proposal)),
                    }
                }
            }
        }

        if !proposals.is_empty() {
            self.retry_at = Some(now + RETRY);
        }
        for (log, proposal) in proposals {
            self.waiting.entry(log).or_insert(proposal);
        }
        decisions
    }
}

fn request(
    node_id: BrokerId,
    epoch: BrokerEpoch,
    proposals: &SortedMap<LogId, IsrProposal>,
) -> AlterPartitionRequest {
    let mut topics: SortedMap<TopicId, Vec<PartitionData>> = SortedMap::new();
    for (log, proposal) in proposals {
        let member = |(id, epoch): &(BrokerId, Option<BrokerEpoch>)| {
            BrokerState::default()
                .with_broker_id(messages::BrokerId(id.0))
                .with_broker_epoch(epoch.map_or(-1, |epoch| epoch.0))
        };
        topics.entry(log.topic_id).or_default().push(
            PartitionData::default()
                .with_partition_index(log.partition.0)
                .with_leader_epoch(proposal.leader_epoch.0)
                .with_partition_epoch(proposal.partition_epoch.0)
                .with_new_isr_with_epochs(proposal.isr.iter().map(member).collect()),
        );
    }

    let topics = topics
        .into_iter()
        .map(|(id, partitions)| {
            TopicData::default()
                .with_topic_id(id.0)
                .with_partitions(partitions)
        })
        .collect();
    AlterPartitionRequest::default()
        .with_broker_id(messages::BrokerId(node_id.0))
        .with_broker_epoch(epoch.0)
        .with_topics(topics)
}

/// The decision in a partition's result; `None` for an error after which the proposal is sent
/// again.
fn decision(partition: &messages::alter_partition_response::PartitionData) -> Option<IsrDecision> {
    match ErrorCode::try_from_code(partition.error_code) {
        None => Some(IsrDecision::Committed {
            leader_epoch: LeaderEpoch(partition.leader_epoch),
            partition_epoch: PartitionEpoch(partition.partition_epoch),
            isr: partition.isr.iter().map(|id| BrokerId(id.0)).collect(),
        }),
        Some(ErrorCode::OperationNotAttempted | ErrorCode::IneligibleReplica) => {
            Some(IsrDecision::Rejected)
        }
        Some(
            ErrorCode::UnknownTopicOrPartition
            | ErrorCode::UnknownTopicId
            | ErrorCode::FencedLeaderEpoch
            | ErrorCode::InvalidRequest
            | ErrorCode::InvalidUpdateVersion
            | ErrorCode::NewLeaderElected,
        ) => Some(IsrDecision::Superseded),
        Some(_) => None,
    }
}
