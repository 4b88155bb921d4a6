//! What the tests share.

use std::ops::Range;

use bytes::Bytes;
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, TopicPartition};
use tabmq_client::{AdminCall, NewTopic};
use tabmq_queue_server::{JOURNAL_TOPIC, SocketId, State};
use tabmq_queue_sim::methods::*;
use tabmq_queue_sim::{Harness, Method, ServerId};
use tabmq_queues::Table;

pub const SECOND: Duration = Duration::from_secs(1);

/// The number, filled up to `size` bytes.
pub fn body(number: u64, size: usize) -> Bytes {
    let mut bytes = number.to_string().into_bytes();
    bytes.resize(size.max(bytes.len()), b' ');
    bytes.into()
}

pub fn number_of(body: &[u8]) -> u64 {
    str::from_utf8(body).unwrap().trim_end().parse().unwrap()
}

pub fn all(numbers: Range<u64>) -> Vec<u64> {
    numbers.collect()
}

/// A connection with confirms, and the durable queue `q`.
pub fn publisher(h: &mut Harness) -> SocketId {
    let socket = h.connect();
    assert!(matches!(
        h.call(socket, declare_queue("q", Table::default())),
        Method::QueueDeclareOk { .. }
    ));
    h.call(socket, confirm_select());
    socket
}

/// Publishes these numbers to `q`, and does not wait.
pub fn publish(h: &mut Harness, socket: SocketId, numbers: Range<u64>, size: usize) {
    numbers.for_each(|number| h.publish(socket, &message("", "q", body(number, size))));
}

/// Consumes and acknowledges this many messages of `q` on a new connection, which it leaves open.
pub fn work_off(h: &mut Harness, count: u64) -> Vec<u64> {
    let socket = h.connect();
    h.call(socket, qos(100));
    h.call(socket, consume("q", false, Table::default()));
    let mut next = |_| {
        let delivered = h.next_delivery(socket);
        h.send(socket, ack(delivered.tag));
        number_of(&delivered.message.body)
    };
    (0..count).map(&mut next).collect()
}

/// Takes all messages of `q`.
pub fn drain(h: &mut Harness) -> Vec<u64> {
    let socket = h.connect();
    h.drain(socket, "q")
        .iter()
        .map(|body| number_of(body))
        .collect()
}

pub fn wait_for_state(h: &mut Harness, server: ServerId, state: State) {
    h.run_until(&format!("{state:?}"), |h| h.state_of(server) == state);
}

pub fn create_topic(h: &mut Harness, topic: &str, partitions: i32, configs: &[(&str, &str)]) {
    let configs = configs
        .iter()
        .map(|(name, value)| (name.to_string(), value.to_string()))
        .collect();
    let topic = topic.to_owned();
    let partitions = Some(partitions);
    let topic = NewTopic {
        topic,
        partitions,
        replication_factor: None,
        replicas: Vec::new(),
        configs,
    };
    h.admin(AdminCall::CreateTopics {
        topics: vec![topic],
        validate_only: false,
    })
    .unwrap();
}

pub fn delete_topic(h: &mut Harness, topic: &str) {
    h.admin(AdminCall::DeleteTopics(vec![topic.to_owned()]))
        .unwrap();
}

pub fn configure_journal(h: &mut Harness, configs: &[(&str, &str)]) {
    let changes = configs
        .iter()
        .map(|(name, value)| (name.to_string(), Some(value.to_string())))
        .collect();
    let resources = vec![(2, JOURNAL_TOPIC.to_owned(), changes)];
    h.admin(AdminCall::AlterConfigs {
        resources,
        validate_only: false,
    })
    .unwrap();
}

/// The offsets of the journal at its leader, and its size in bytes.
pub fn journal_log(h: &Harness) -> (Range<i64>, u64) {
    let broker = h.world.broker(h.leader(JOURNAL_TOPIC, 0).unwrap()).unwrap();
    let log = broker
        .replicas()
        .log(&TopicPartition::new(JOURNAL_TOPIC, 0))
        .unwrap();
    (
        log.log_start_offset().0..log.log_end_offset().0,
        log.size_bytes(),
    )
}

/// The number of a queue's ready messages.
pub fn count(h: &Harness, queue: &str) -> u64 {
    h.host.queues().unwrap().queue("/", queue).unwrap().ready
}

/// Limits the disks of these brokers. The reserve is that of a data folder.
pub fn set_quotas(h: &mut Harness, brokers: &[BrokerId], bytes: usize) {
    brokers
        .iter()
        .for_each(|id| h.world.storage_mut(*id).unwrap().set_quota(bytes, 2 << 20));
}

/// The status of the health check, `mem_alarm`, `disk_free_alarm`, and the states of the
/// connections.
pub fn health(h: &mut Harness) -> String {
    let status = h.api("GET", "/api/health/checks/alarms", "").0;
    let node = &h.api("GET", "/api/nodes", "").1[0];
    let connections = h.api("GET", "/api/connections", "").1;
    let states = Vec::from_iter(
        connections
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["state"].as_str().unwrap()),
    );
    format!(
        "{status} {} {} {}",
        node["mem_alarm"],
        node["disk_free_alarm"],
        states.join(" ")
    )
}
