//! Kafka's command line tools print the same for these brokers as for Apache Kafka 4.4.0.
//!
//! `tests/clients/kafka/java/session.txt` has the commands and their output with Kafka's brokers.
//! `make compare` runs the commands with real Kafka brokers, and prints a new session if it
//! differs.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};

use tabmq::TcpCluster;

const SESSION: &str = include_str!("../../clients/kafka/java/session.txt");

/// Kafka's scripts and the classes that they run.
const TOOLS: &[(&str, &str)] = &[
    ("kafka-configs", "ConfigCommand"),
    (
        "kafka-consumer-groups",
        "consumer.group.ConsumerGroupCommand",
    ),
    ("kafka-features", "FeatureCommand"),
    ("kafka-get-offsets", "GetOffsetShell"),
    ("kafka-leader-election", "LeaderElectionCommand"),
    ("kafka-log-dirs", "LogDirsCommand"),
    ("kafka-metadata-quorum", "MetadataQuorumCommand"),
    (
        "kafka-reassign-partitions",
        "reassign.ReassignPartitionsCommand",
    ),
    ("kafka-topics", "TopicCommand"),
];

struct Tools {
    java: Child,
    output: BufReader<std::process::ChildStdout>,
    bootstrap: String,
}

impl Tools {
    fn start(bootstrap: &str) -> Tools {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/unix/kafka-tools.sh");
        let mut java = Command::new(script)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the script runs");
        let output = BufReader::new(java.stdout.take().expect("it is piped"));
        let mut tools = Tools {
            java,
            output,
            bootstrap: bootstrap.to_owned(),
        };
        tools
            .run_once("kafka-topics --list")
            .expect("Kafka's tools need a JDK and Maven");
        tools
    }

    /// The output of a command. Repeats commands that check the progress of an operation until it
    /// is complete.
    fn run(&mut self, command: &str) -> String {
        loop {
            let printed = self.run_once(command).expect("the tools are there");
            if !printed.contains("is still in progress") {
                return printed;
            }
        }
    }

    /// The output of a command. `None` if there are no tools.
    fn run_once(&mut self, command: &str) -> Option<String> {
        let (tool, arguments) = command.split_once(' ').expect("a tool and its arguments");
        let (_, class) = TOOLS
            .iter()
            .find(|(name, _)| *name == tool)
            .unwrap_or_else(|| panic!("{tool}?"));
        let dir = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/clients/kafka/java/");
        let words = ["--bootstrap-server", &self.bootstrap]
            .into_iter()
            .chain(arguments.split(' '));
        let words: Vec<String> = words
            .map(|word| {
                if word.ends_with(".json") {
                    format!("{dir}{word}")
                } else {
                    word.to_owned()
                }
            })
            .collect();
        let stdin = self.java.stdin.as_mut().expect("it is piped");
        // Fails if the process has ended, which the read below reports.
        let _ = writeln!(
            stdin,
            "org.apache.kafka.tools.{class}\t{}",
            words.join("\t")
        );
        let mut printed = String::new();
        loop {
            let mut line = String::new();
            self.output
                .read_line(&mut line)
                .expect("what it prints is text");
            if let Some(code) = line.strip_prefix("EXIT ") {
                if code.trim() != "0" {
                    printed.push_str(&format!("(exit code {})\n", code.trim()));
                }
                return Some(same_everywhere(&printed, &self.bootstrap));
            }
            if line == "SKIPPED\n" {
                return None;
            }
            assert!(
                !line.is_empty(),
                "{command}: the tools have ended after\n{printed}"
            );
            printed.push_str(&line);
        }
    }
}

impl Drop for Tools {
    fn drop(&mut self) {
        let _ = self.java.kill();
        let _ = self.java.wait();
    }
}

/// Replaces what differs between clusters and runs: ids, folders, addresses, and the lines of stack
/// traces.
fn same_everywhere(printed: &str, bootstrap: &str) -> String {
    let mut text = printed.replace(bootstrap, "BOOTSTRAP");
    for (before, after, name) in [
        ("TopicId: ", "\t", "ID"),
        ("Epoch: ", "\n", "N"),
        ("\"/", "\"", "DIR"),
    ] {
        let mut done = String::new();
        while let Some(at) = text.find(before) {
            let rest = text.split_off(at + before.len());
            done.push_str(&text);
            done.push_str(name);
            text = rest[rest.find(after).expect("it ends")..].to_owned();
        }
        text = done + &text;
    }
    let lines = text.lines().filter(|line| !line.starts_with("\tat "));
    // Removes trailing blanks, which editors would remove from the session file.
    lines
        .map(|line| line.trim_end().to_owned() + "\n")
        .collect()
}

/// The commands and their expected output.
fn session() -> impl Iterator<Item = (&'static str, &'static str)> {
    SESSION
        .split("\n$ ")
        .skip(1)
        .map(|part| part.split_once('\n').expect("a command and what it prints"))
}

#[test]
#[ignore = "needs Java: make test-more"]
fn kafkas_tools_print_the_same_as_for_kafka() {
    let cluster = TcpCluster::builder()
        .brokers(3)
        .config("offsets.topic.num.partitions", 4)
        .start()
        .unwrap();
    let mut tools = Tools::start(&cluster.bootstrap_servers());
    let mut differences = String::new();
    for (command, expected) in session() {
        let printed = tools.run(command);
        if printed.trim_end() != expected.trim_end() {
            differences.push_str(&format!("$ {command}\n{printed}--- not\n{expected}\n"));
        }
    }
    assert!(differences.is_empty(), "{differences}");
}

#[test]
#[ignore = "needs brokers of Kafka's: KAFKA=host:port"]
fn kafkas_own_brokers_lead_to_the_session() {
    let mut tools = Tools::start(&std::env::var("KAFKA").expect("KAFKA=host:port"));
    let mut changed = false;
    for (command, expected) in session() {
        // Kafka's brokers learn of a change only after its response, and the order of an ISR
        // varies.
        std::thread::sleep(std::time::Duration::from_secs(2));
        let printed = tools.run(command).replace("Isr: 1,3", "Isr: 3,1");
        println!("$ {command}\n{printed}");
        changed |= printed.trim_end() != expected.trim_end();
    }
    assert!(!changed, "Kafka prints the above");
}
