//! The admin client that carries out the commands about topics, configs and voters.

use std::collections::BTreeMap;

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::types::BrokerId;
use tabmq_client::{Admin, AdminCall, AdminReply, CallId, NewTopic};
use tabmq_sim::ClientNotification;

use crate::actors::{KafkaClient, client_options};
use crate::command::{Configs, Name, TopicSpec};
use crate::fact::{FactId, FactKind, Node, duration, instant};
use crate::hosts::{CommandResult, Hosts};
use crate::observed::ObservedWorld;

pub(crate) const OPERATOR: &str = "admin";
const TIMEOUT_MS: i32 = 5000;
pub(crate) const TOPICS_MAX: usize = 8;
/// Kafka's numbers of the resources that have configs.
pub(crate) const TOPIC: i8 = 2;
pub(crate) const GROUP: i8 = 32;

/// The run's Kafka admin client, with its open calls.
#[derive(Clone)]
pub(crate) struct Operator {
    pub kafka_client: KafkaClient<Admin>,
    /// The command of each call that has no result yet. For a seek also the consumer that waits for
    /// the offsets.
    calls: BTreeMap<CallId, (FactId, Option<Name>)>,
    /// The topics that commands have asked for, unless the cluster has refused.
    pub topics: BTreeMap<FactId, Name>,
}

/// A consumer's seek in one partition, after its offset has been looked up.
pub(crate) struct ResolvedSeek {
    pub consumer: Name,
    pub partition: i32,
    pub offset: i64,
}

impl Operator {
    pub(crate) fn new(brokers: Vec<BrokerId>) -> Self {
        let name = Name::of(OPERATOR);
        let admin = Admin::new(client_options(&name, brokers), duration(TIMEOUT_MS));
        Self {
            kafka_client: KafkaClient::new(name, admin),
            calls: BTreeMap::new(),
            topics: BTreeMap::new(),
        }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.calls.is_empty()
    }

    pub(crate) fn call(&mut self, lab: &mut ObservedWorld, command: FactId, call: AdminCall) {
        self.calls
            .insert(self.kafka_client.call(lab, call), (command, None));
    }

    /// Partition 0 begins on the first broker, partition 1 on the second: a lesson can say who
    /// leads.
    pub(crate) fn creation(
        &mut self,
        command: FactId,
        hosts: &Hosts,
        spec: &TopicSpec,
    ) -> CommandResult<AdminCall> {
        let brokers = spec
            .on
            .as_ref()
            .map_or_else(|| Ok(hosts.ids().collect()), |on| hosts.all_known(on))?;
        let count = spec
            .replicas
            .map_or(brokers.len().clamp(1, 3), |replicas| replicas.0 as usize);
        if count > brokers.len() {
            return Err(coded!(
                "tooFewBrokers",
                "{count} replicas need as many brokers, and there are {brokers}",
                count,
                brokers = brokers.len()
            ));
        }
        if self.topics.len() >= TOPICS_MAX {
            return Err(coded!(
                "topicsMax",
                "a run has at most {max} topics",
                max = TOPICS_MAX
            ));
        }
        self.topics.insert(command, spec.topic.clone());
        let from = |first: i32| {
            brokers
                .iter()
                .cycle()
                .skip(first as usize)
                .take(count)
                .map(|id| id.0)
                .collect()
        };
        let topic = NewTopic {
            topic: spec.topic.to_string(),
            replicas: (0..spec.partitions.0)
                .map(|index| (index, from(index)))
                .collect(),
            configs: spec.config.pairs().collect(),
            ..NewTopic::default()
        };
        Ok(AdminCall::CreateTopics {
            topics: vec![topic],
            validate_only: false,
        })
    }

    /// Asks for the offsets at a time of the run. `act` returns them.
    pub(crate) fn look_up(
        &mut self,
        lab: &mut ObservedWorld,
        command: FactId,
        consumer: &Name,
        topic: &Name,
        time: i32,
    ) {
        let call = AdminCall::ListOffsets {
            topic: topic.to_string(),
            timestamp: instant(time).as_timestamp(),
            partitions: None,
            read_committed: false,
        };
        self.calls.insert(
            self.kafka_client.call(lab, call),
            (command, Some(consumer.clone())),
        );
    }

    /// Handles the results of admin calls. Returns the seeks whose offsets are now known.
    pub(crate) fn act(&mut self, lab: &mut ObservedWorld) -> Vec<ResolvedSeek> {
        let mut seeks = Vec::new();
        while let Some(notification) = self.kafka_client.next(lab) {
            let ClientNotification::Reply(call, result) = notification else {
                continue;
            };
            let Some((command, consumer)) = self.calls.remove(&call) else {
                continue;
            };
            let reason = match (result, consumer) {
                (Ok(AdminReply::Offsets(offsets)), Some(consumer)) => {
                    seeks.extend(offsets.iter().filter_map(|at| {
                        Some(ResolvedSeek {
                            consumer: consumer.clone(),
                            partition: at.partition,
                            offset: at.offset.parse().ok()?,
                        })
                    }));
                    continue;
                }
                (Ok(AdminReply::Done(false)), _) => {
                    coded!("TOPIC_ALREADY_EXISTS", "the topic exists already")
                }
                (Ok(_), _) => continue,
                (Err(error), _) => error.coded(),
            };
            self.topics.remove(&command);
            refuse(lab, command, reason);
        }
        seeks
    }
}

pub(crate) fn configuration(resource: i8, name: &Name, config: &Configs) -> AdminCall {
    let changes = config
        .pairs()
        .map(|(name, value)| (name, Some(value)))
        .collect();
    AdminCall::AlterConfigs {
        resources: vec![(resource, name.to_string(), changes)],
        validate_only: false,
    }
}

pub(crate) fn refuse(lab: &mut ObservedWorld, command: FactId, coded: Coded) {
    lab.ledger.count("refusals", "");
    lab.recorder.add(
        Node::Client(Name::of(OPERATOR)),
        Some(command),
        Vec::new(),
        FactKind::Refused {
            reason: coded.to_string(),
            coded,
        },
    );
}
