//! Unclean recovery (KIP-966): elects the leader of a partition whose in-sync replicas have all
//! restarted, by comparing their logs. `best_log` has the rules of the comparison.
//!
//! Heartbeats drive it. When one arrives, the controller asks that broker where its logs end, and
//! elects the leaders for which it has enough answers. Kafka has no released request for this, so
//! the question is an OffsetForLeaderEpoch for the current epoch, which any replica answers if a
//! broker asks.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{
    BrokerEpoch, BrokerId, LeaderEpoch, LogId, Offset, PartitionIndex, TopicName,
};
use tabmq_protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderPartition, OffsetForLeaderTopic,
};
use tabmq_protocol::messages::{
    self, BrokerHeartbeatRequest, OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse,
};
use tabmq_protocol::{ErrorCode, StrBytes};

use super::best_log::{Choice, Condition, LogEnd, Replica, choose};
use super::change::Change;
use super::partition::PartitionState;
use super::{Controller, Decision};

/// The recovery of one partition.
#[derive(Debug, Clone, Default)]
pub(super) struct Recovery {
    /// The incarnations that were asked, with their answers.
    asked: SortedMap<BrokerId, LogQuery>,
    /// Until this time, the election waits for the answer of each broker that may be alive.
    waits_until: Option<Instant>,
}

/// The question to one incarnation of a broker where its log ends.
#[derive(Debug, Clone)]
struct LogQuery {
    epoch: BrokerEpoch,
    /// `None` until the broker has answered.
    end: Option<LogEnd>,
}

impl Recovery {
    fn answer_of(&self, id: BrokerId, epoch: BrokerEpoch) -> Option<LogEnd> {
        self.asked
            .get(&id)
            .filter(|query| query.epoch == epoch)?
            .end
    }
}

impl Controller {
    /// Begins or ends the recovery of a partition that has changed.
    pub(super) fn track_recovery(&mut self, log: LogId) {
        if self
            .image
            .partition(log.topic_id, log.partition)
            .is_some_and(PartitionState::needs_recovery)
        {
            self.recoveries.entry(log).or_default();
        } else {
            self.recoveries.remove(&log);
        }
    }

    /// The question for the sender of a heartbeat, if elections wait for its logs, and its timeout.
    /// Ask a broker one question at a time.
    pub fn log_query(
        &mut self,
        heartbeat: &BrokerHeartbeatRequest,
    ) -> Option<(OffsetForLeaderEpochRequest, Duration)> {
        let id = BrokerId(heartbeat.broker_id.0);
        let epoch = BrokerEpoch(heartbeat.broker_epoch);
        // A broker opens its replicas when it has replayed its registration.
        if self.broker_epoch_error(id, epoch).is_some()
            || heartbeat.current_metadata_offset <= epoch.0
        {
            return None;
        }

        let mut topics: Vec<OffsetForLeaderTopic> = Vec::new();
        for (log, recovery) in self.recoveries.iter_mut() {
            let Some(topic) = self.image.topic(log.topic_id) else {
                continue;
            };
            let Some(state) = topic.partitions.get(&log.partition) else {
                continue;
            };
            if !state.replicas.contains(&id) || recovery.answer_of(id, epoch).is_some() {
                continue;
            }

            recovery.asked.insert(id, LogQuery { epoch, end: None });
            let partition = OffsetForLeaderPartition::default()
                .with_partition(log.partition.0)
                .with_current_leader_epoch(state.leader_epoch.0)
                .with_leader_epoch(state.leader_epoch.0);
            match topics
                .last_mut()
                .filter(|last| last.topic.as_str() == topic.name.as_str())
            {
                Some(last) => last.partitions.push(partition),
                None => topics.push(
                    OffsetForLeaderTopic::default()
                        .with_topic(messages::TopicName(StrBytes::from_string(
                            topic.name.to_string(),
                        )))
                        .with_partitions(vec![partition]),
                ),
            }
        }

        (!topics.is_empty()).then(|| {
            (
                OffsetForLeaderEpochRequest::default().with_topics(topics),
                self.session_length(),
            )
        })
    }

    fn session_length(&self) -> Duration {
        self.config.broker_session_timeout() + self.image.session_grace()
    }

    /// Takes a broker's answer to `log_query`, and elects the leaders that waited for it.
    pub fn logs_reported(
        &mut self,
        now: Instant,
        id: BrokerId,
        response: &OffsetForLeaderEpochResponse,
    ) -> Decision {
        for topic in &response.topics {
            let Some(topic_id) = self.image.topic_id(&TopicName::from(topic.topic.as_str())) else {
                continue;
            };
            for answer in &topic.partitions {
                let condition = match ErrorCode::try_from_code(answer.error_code) {
                    None => Condition::Intact,
                    Some(ErrorCode::CorruptMessage) => Condition::Damaged,
                    Some(ErrorCode::KafkaStorageError) => Condition::Short,
                    // The next heartbeat asks again.
                    Some(_) => continue,
                };
                let log = LogId {
                    topic_id,
                    partition: PartitionIndex(answer.partition),
                };
                if let Some(query) = self
                    .recoveries
                    .get_mut(&log)
                    .and_then(|recovery| recovery.asked.get_mut(&id))
                {
                    let epoch =
                        (answer.leader_epoch >= 0).then_some(LeaderEpoch(answer.leader_epoch));
                    query.end = Some(LogEnd {
                        epoch,
                        offset: Offset(answer.end_offset),
                        condition,
                    });
                }
            }
        }

        let mut decision = Decision::default();
        self.recover_partitions(now, &mut decision);
        decision
    }

    /// Elects the leaders for which enough replicas have answered.
    pub(super) fn recover_partitions(&mut self, now: Instant, decision: &mut Decision) {
        if self.recoveries.is_empty() {
            return;
        }

        let wait = 2 * self.session_length();
        let mut recoveries = std::mem::take(&mut self.recoveries);
        recoveries.retain(|log, recovery| {
            let is_waiting = now < *recovery.waits_until.get_or_insert(now + wait);
            let Some(topic) = self.image.topic(log.topic_id) else {
                return false;
            };
            let Some(state) = topic.partitions.get(&log.partition) else {
                return false;
            };

            let rules = self.rules(&topic.name);
            let replicas = self.replicas_in(state, recovery, is_waiting);
            let Some(Choice { isr, is_complete }) = choose(&replicas, rules.unclean) else {
                return true;
            };

            let acceptable = |id| self.image.is_active(id);
            let change =
                Change::of(state, rules, &acceptable, &self.sessions).recovered(isr, is_complete);
            if let Some(record) = change.record(log.topic_id, log.partition) {
                self.decide_election(record, !is_complete, decision);
            }
            false
        });
        self.recoveries = recoveries;
    }

    /// What is known of the replicas on registered brokers.
    fn replicas_in(
        &self,
        state: &PartitionState,
        recovery: &Recovery,
        is_waiting: bool,
    ) -> Vec<Replica> {
        let describe = |&id: &BrokerId| {
            let broker = self.image.broker(id)?;
            Some(Replica {
                id,
                is_candidate: state.elr.contains(&id) || state.last_known_elr.contains(&id),
                is_expected: is_waiting && self.sessions.contains_key(&id),
                end: recovery
                    .answer_of(id, broker.epoch)
                    .filter(|_| broker.is_active()),
            })
        };
        state.replicas.iter().filter_map(describe).collect()
    }
}
