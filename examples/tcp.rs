//! A cluster that any Kafka client on this machine can connect to, for manual tests. The brokers are those of the tab,
//! with storage in memory. `cargo run --example tcp -- [BROKERS [PORT [NAME=VALUE...]]]` prints the bootstrap address
//! and runs until you stop it. By default there are 3 brokers, on ports from 19092 on.

#[path = "../tests/native/other_clients/tcp.rs"]
mod tcp;

use tabmq::config::{BrokerConfig, Profile};
use tabmq::types::BrokerId;

fn main() {
    let mut arguments = std::env::args().skip(1);
    let brokers: i32 = arguments.next().map_or(3, |count| count.parse().expect("the number of brokers"));
    let port: u16 = arguments.next().map_or(19092, |port| port.parse().expect("a port"));
    let configs: Vec<String> = arguments.collect();
    let voters: Vec<BrokerId> = (1..=brokers.min(3)).map(BrokerId).collect();
    let brokers = (1..=brokers).map(|id| {
        let mut config = BrokerConfig::new(Profile::Kafka, BrokerId(id), voters.clone());
        config.cluster_id = "tcp".to_owned();
        // Kafka's defaults are for three brokers: with fewer, internal topics could not be created.
        let few = [
            ("offsets.topic.replication.factor", voters.len().to_string()),
            ("transaction.state.log.replication.factor", voters.len().to_string()),
            ("transaction.state.log.min.isr", voters.len().min(2).to_string()),
        ];
        let given = configs.iter().map(|config| config.split_once('=').expect("NAME=VALUE"));
        for (name, value) in few.iter().map(|(name, value)| (*name, value.as_str())).chain(given) {
            config.set(name, value).unwrap_or_else(|error| panic!("{error}"));
        }
        config
    });
    let cluster = tcp::TcpCluster::start(brokers.collect(), port);
    println!("{}", cluster.bootstrap);
    loop {
        std::thread::park();
    }
}
