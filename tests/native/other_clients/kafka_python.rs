//! Tests the brokers with the unmodified kafka-python over TCP.

use std::process::Command;

use tabmq::{Profile, TcpCluster};

/// The output of a script in `tests/clients/kafka/python`.
fn run(script: &str, bootstrap: &str) -> String {
    let root = env!("CARGO_MANIFEST_DIR");
    let output = Command::new(format!("{root}/scripts/unix/kafka-python.sh"))
        .args([
            &format!("{root}/tests/clients/kafka/python/{script}"),
            bootstrap,
        ])
        .output()
        .expect("the script runs");
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(
        output.status.success() && printed != "SKIPPED\n",
        "{printed}\n{}",
        String::from_utf8_lossy(&output.stderr)
    );
    printed
}

#[test]
#[ignore = "needs Python: make test-more"]
fn kafka_pythons_producer_consumer_group_and_admin_work() {
    let builder = TcpCluster::builder().brokers(3).profile(Profile::Lab);
    let cluster = builder
        .config("min.insync.replicas", 2)
        .config("default.replication.factor", 3)
        .start()
        .unwrap();
    let printed = run("clients.py", &cluster.bootstrap_servers());
    let expected = "topics ['orders']\n\
                    produced 2000\n\
                    consumed 2000 the same\n\
                    committed 2000 of 2000\n\
                    min.insync.replicas 2\n";
    assert_eq!(printed, expected);
}
