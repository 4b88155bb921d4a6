//! Kafka's own Java client does the same with these brokers as with Apache Kafka 4.4.0.
//!
//! `tests/clients/kafka/java/*.java` are the programs, and the `*.txt` beside them is what each
//! prints with Kafka's brokers. `make compare` runs them with real Kafka brokers and writes the
//! files anew.

use std::process::Command;

use tabmq::TcpCluster;

/// Short waits, so that a run takes seconds. Apart from these, the brokers have Kafka's defaults.
const CONFIGS: &[(&str, &str)] = &[
    ("offsets.topic.num.partitions", "4"),
    ("transaction.state.log.num.partitions", "4"),
    ("group.initial.rebalance.delay.ms", "0"),
    ("group.consumer.min.heartbeat.interval.ms", "100"),
    ("group.consumer.heartbeat.interval.ms", "200"),
    ("share.coordinator.state.topic.num.partitions", "4"),
    ("group.share.min.heartbeat.interval.ms", "100"),
    ("group.share.heartbeat.interval.ms", "200"),
    ("group.share.min.record.lock.duration.ms", "1000"),
];

/// What a program prints.
fn run(program: &str, arguments: &[&str]) -> String {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/unix/kafka-tools.sh");
    let output = Command::new(script)
        .arg(program)
        .args(arguments)
        .output()
        .expect("the script runs");
    let printed = String::from_utf8(output.stdout).expect("it prints text");
    assert!(
        output.status.success() && printed.trim() != "SKIPPED",
        "{printed}\n{}",
        String::from_utf8_lossy(&output.stderr)
    );
    printed
}

fn same_as_with_kafka(program: &str, arguments: &[&str], expected: &str) {
    let builder = TcpCluster::builder().brokers(3);
    let cluster = CONFIGS
        .iter()
        .fold(builder, |builder, (name, value)| {
            builder.config(*name, value)
        })
        .start()
        .unwrap();
    let printed = run(
        program,
        &[&[cluster.bootstrap_servers().as_str()], arguments].concat(),
    );
    let mut differences = String::new();
    let mut found = printed.lines();
    let mut wanted = expected.lines();
    loop {
        match (found.next(), wanted.next()) {
            (None, None) => break,
            (found, wanted) if found == wanted => {}
            (found, wanted) => {
                differences.push_str(&format!(
                    "{}\n--- not\n{}\n",
                    found.unwrap_or(""),
                    wanted.unwrap_or("")
                ));
            }
        }
    }
    assert!(differences.is_empty(), "{differences}");
}

#[test]
#[ignore = "needs Java: make test-more"]
fn groups_of_the_new_protocol_are_the_same() {
    same_as_with_kafka(
        "Groups.java",
        &[],
        include_str!("../../clients/kafka/java/Groups.txt"),
    );
}

#[test]
#[ignore = "needs Java: make test-more"]
fn transactions_are_the_same() {
    same_as_with_kafka(
        "Transactions.java",
        &["2", "0"],
        include_str!("../../clients/kafka/java/Transactions.txt"),
    );
}

#[test]
#[ignore = "needs Java: make test-more"]
fn share_groups_are_the_same() {
    same_as_with_kafka(
        "Shares.java",
        &[],
        include_str!("../../clients/kafka/java/Shares.txt"),
    );
}

#[test]
#[ignore = "needs brokers of Kafka's: KAFKA=host:port"]
fn kafkas_own_brokers_write_the_files() {
    let bootstrap = std::env::var("KAFKA").expect("KAFKA=host:port");
    for (program, arguments) in [
        ("Groups", &[][..]),
        ("Shares", &[][..]),
        ("Transactions", &["2", "0"]),
    ] {
        let printed = run(
            &format!("{program}.java"),
            &[&[bootstrap.as_str()], arguments].concat(),
        );
        let path = format!(
            "{}/tests/clients/kafka/java/{program}.txt",
            env!("CARGO_MANIFEST_DIR")
        );
        std::fs::write(path, printed).expect("the file is written");
    }
}
