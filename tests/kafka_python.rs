//! Tests the brokers with the unmodified kafka-python over TCP.

mod support;
#[path = "support/tcp.rs"]
mod tcp;

use std::io::Write;
use std::process::Command;

use tcp::TcpCluster;

/// The output of a script in `tests/clients/kafka/python`. `None` if kafka-python can't be installed.
fn run(script: &str, bootstrap: &str) -> Option<String> {
    let root = env!("CARGO_MANIFEST_DIR");
    let output = Command::new(format!("{root}/scripts/kafka-python.sh"))
        .args([&format!("{root}/tests/clients/kafka/python/{script}"), bootstrap])
        .output()
        .expect("the script runs");
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{printed}\n{}", String::from_utf8_lossy(&output.stderr));
    if printed == "SKIPPED\n" {
        // Not `eprintln!`, whose text `cargo test` does not show for a test that passes.
        let _ = write!(std::io::stderr(), "SKIPPED: {}", String::from_utf8_lossy(&output.stderr));
        return None;
    }
    Some(printed)
}

#[test]
fn kafka_pythons_producer_consumer_group_and_admin_work() {
    let cluster = TcpCluster::start(support::configs(3), 0);
    let Some(printed) = run("clients.py", &cluster.bootstrap) else { return };
    let expected = "topics ['orders']\n\
                    produced 2000\n\
                    consumed 2000 the same\n\
                    committed 2000 of 2000\n\
                    min.insync.replicas 2\n";
    assert_eq!(printed, expected);
}
