//! No request stops a broker. Each limit is tried just below and just above, on brokers in virtual
//! time.

mod batches;
mod metadata;
mod requests;
use crate::support::{self, Bench};
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId;
use tabmq_protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use tabmq_protocol::messages::{CreateTopicsRequest, TopicName};
use tabmq_protocol::{ErrorCode, Response, StrBytes};
use tabmq_sim::{Latencies, World};

const ONE: BrokerId = BrokerId(1);

/// An error and its message.
type Outcome = Result<(), (ErrorCode, String)>;

fn text(text: impl Into<String>) -> StrBytes {
    StrBytes::from_string(text.into())
}

fn name(topic: impl Into<String>) -> TopicName {
    TopicName(text(topic))
}

fn outcome(code: i16, message: &Option<StrBytes>) -> Outcome {
    let message = message.as_deref().unwrap_or_default().to_owned();
    ErrorCode::try_from_code(code).map_or(Ok(()), |error| Err((error, message)))
}

fn refused(error: ErrorCode, message: &str) -> Outcome {
    Err((error, message.to_owned()))
}

/// Messages and storage take no time, so that time passes only while brokers pause between steps of
/// heavy work.
fn cluster(brokers: i32) -> Bench {
    let mut configs = support::configs(brokers);
    for config in &mut configs {
        config
            .set("transaction.state.log.replication.factor", "1")
            .unwrap();
        config.set("transaction.state.log.min.isr", "1").unwrap();
    }
    let latencies = Latencies {
        network_max: Duration::ZERO,
        storage_max: Duration::ZERO,
    };
    let mut bench = Bench {
        world: World::new(1, support::START, configs, latencies.clone()),
    };
    bench.world.set_latencies(Duration::ZERO, latencies);
    bench.ready();
    bench
}

fn topic(topic: impl Into<String>, partitions: i32, configs: &[(&str, &str)]) -> CreatableTopic {
    let config = |(name, value): &(&str, &str)| {
        CreatableTopicConfig::default()
            .with_name(text(*name))
            .with_value(Some(text(*value)))
    };
    CreatableTopic::default()
        .with_name(name(topic))
        .with_num_partitions(partitions)
        .with_replication_factor(-1)
        .with_configs(configs.iter().map(config).collect())
}

/// The outcome that all topics of the request have.
fn create(bench: &mut Bench, topics: Vec<CreatableTopic>) -> Outcome {
    let request = CreateTopicsRequest::default()
        .with_topics(topics)
        .with_timeout_ms(5000);
    let Response::CreateTopics(response) = bench.ask(ONE, 7, request.into()) else {
        panic!()
    };
    let mut all: Vec<_> = response
        .topics
        .iter()
        .map(|one| outcome(one.error_code, &one.error_message))
        .collect();
    all.dedup();
    assert_eq!(all.len(), 1, "{:?}", &all[..2]);
    all.remove(0)
}
