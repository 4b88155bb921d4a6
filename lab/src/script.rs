//! A script: a seed, a cluster, and commands with their times.

use std::rc::Rc;

use serde::Deserialize;
use serde_json::{Value, json};
use tabmq_base::config::{BrokerConfig, Profile};
use tabmq_base::types::BrokerId;

use crate::command::{Broker, Configs, Feature, PARTITIONS_MAX, Time, Timed};
use crate::input::{InputError, InputResult, read, read_versioned, require, whole};

/// The newest version of scripts: see `Feature`.
const VERSION: u64 = 5;
pub(crate) const COMMANDS_MAX: usize = 5000;

/// Configs on top of the profile `lab`. They make whatever a lesson waits for happen within
/// seconds, and keep the cluster from acting on its own.
const CONFIGS: [(&str, &str); 17] = [
    ("auto.leader.rebalance.enable", "false"),
    ("errors.deadletterqueue.auto.create.topics.enable", "true"),
    ("group.consumer.heartbeat.interval.ms", "300"),
    ("group.consumer.session.timeout.ms", "2000"),
    ("group.share.heartbeat.interval.ms", "300"),
    ("group.share.min.heartbeat.interval.ms", "100"),
    ("group.share.min.record.lock.duration.ms", "1000"),
    ("group.share.record.lock.duration.ms", "2000"),
    ("log.cleaner.backoff.ms", "1000"),
    ("log.retention.check.interval.ms", "1000"),
    ("offsets.topic.num.partitions", "1"),
    ("replica.fetch.wait.max.ms", "500"),
    ("request.timeout.ms", "2000"),
    ("share.coordinator.state.topic.min.isr", "1"),
    ("share.coordinator.state.topic.num.partitions", "1"),
    ("transaction.state.log.min.isr", "1"),
    ("transaction.state.log.num.partitions", "1"),
];
const REPLICATION_FACTORS: [&str; 4] = [
    "default.replication.factor",
    "offsets.topic.replication.factor",
    "share.coordinator.state.topic.replication.factor",
    "transaction.state.log.replication.factor",
];

/// A validated script.
#[derive(Debug, Clone)]
pub(crate) struct Script {
    pub seed: u32,
    pub cluster: Rc<Cluster>,
    /// Ascending by time.
    pub commands: Vec<Rc<Timed>>,
    /// The time at which the script was saved, in ms.
    pub until: i32,
}

/// A script as its JSON file has it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    seed: u32,
    cluster: Option<Value>,
    commands: Vec<Value>,
    #[serde(default)]
    until: Time,
    /// The digest of the saved run, which a replay can be compared with.
    #[serde(rename = "digest")]
    _digest: Option<String>,
}

impl Script {
    pub(crate) fn read(json: &Value) -> InputResult<Self> {
        let file: File = read_versioned(json, VERSION)?;
        let commands = file.commands.iter().enumerate().map(|(index, json)| {
            Timed::read(json, 0)
                .map(Rc::new)
                .map_err(|error| error.within(&format!("commands[{index}]")))
        });
        let script = Self::new(
            file.seed,
            file.cluster,
            commands.collect::<InputResult<_>>()?,
            file.until.0,
        )?;

        let version = script.feature().script_version();
        let name = script.feature().name();
        let is_allowed = json["version"].as_u64() >= Some(version);
        require(
            is_allowed,
            "version",
            format!("must be {version} in a script with commands about {name}"),
        )?;
        Ok(script)
    }

    pub(crate) fn new(
        seed: u32,
        cluster: Option<Value>,
        mut commands: Vec<Rc<Timed>>,
        until: i32,
    ) -> InputResult<Self> {
        require(
            commands.len() <= COMMANDS_MAX,
            "commands",
            format!("must be at most {COMMANDS_MAX}"),
        )?;
        let cluster =
            Cluster::read(cluster.unwrap_or(json!({}))).map_err(|error| error.within("cluster"))?;
        commands.sort_by_key(|timed| timed.at);
        Ok(Self {
            seed,
            cluster: Rc::new(cluster),
            commands,
            until,
        })
    }

    pub(crate) fn json(&self) -> Value {
        let commands: Vec<&Value> = self.commands.iter().map(|timed| &timed.json).collect();
        json!({ "version": VERSION, "seed": self.seed, "cluster": self.cluster.json, "commands": commands })
    }

    fn feature(&self) -> Feature {
        self.commands
            .iter()
            .map(|timed| timed.command.feature())
            .max()
            .unwrap_or(Feature::Kafka)
    }
}

/// The cluster at the start of a run.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cluster {
    #[serde(default = "whole::<3, _, _>")]
    pub brokers: Broker,
    voters: Option<Vec<Broker>>,
    #[serde(default)]
    config: Configs,
    #[serde(skip)]
    json: Value,
}

impl Cluster {
    fn read(json: Value) -> InputResult<Self> {
        let cluster = Self {
            json: json.clone(),
            ..read(&json)?
        };
        let voters = cluster.voters();
        let all_exist = voters
            .last()
            .is_some_and(|last| last.0 <= cluster.brokers.0);
        require(
            all_exist && voters.is_sorted_by(|a, b| a < b),
            "voters",
            "must be brokers of the cluster, ascending",
        )?;
        cluster.config_of(BrokerId(1))?;
        Ok(cluster)
    }

    /// The quorum's voters. By default they are the last three brokers, because topics are placed
    /// on the first ones, which lessons often crash.
    pub(crate) fn voters(&self) -> Vec<BrokerId> {
        let last = self.brokers.0;
        match &self.voters {
            Some(voters) => voters.iter().map(|id| BrokerId(id.0)).collect(),
            None if last < 3 => vec![BrokerId(last)],
            None => (last - 2..=last).map(BrokerId).collect(),
        }
    }

    pub(crate) fn config_of(&self, id: BrokerId) -> InputResult<BrokerConfig> {
        let mut config = BrokerConfig::new(Profile::Lab, id, self.voters());
        config.cluster_id = "lab".to_owned();

        let replicas = self.brokers.0.min(3).to_string();
        let defaults = CONFIGS
            .into_iter()
            .chain(REPLICATION_FACTORS.map(|name| (name, replicas.as_str())));
        let defaults = defaults.map(|(name, value)| (name.to_owned(), value.to_owned()));

        for (name, value) in defaults.chain(self.config.pairs()) {
            let has_too_many_partitions = name.ends_with("num.partitions")
                && value
                    .trim()
                    .parse()
                    .is_ok_and(|count: i32| count > PARTITIONS_MAX);
            require(
                !has_too_many_partitions,
                "config",
                format!("{name} must be at most {PARTITIONS_MAX}"),
            )?;
            config
                .set(&name, &value)
                .map_err(|error| InputError::new("config", error))?;
        }
        Ok(config)
    }
}
