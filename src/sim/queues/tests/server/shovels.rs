//! Shovels in a server whose journal and streams are on simulated brokers.

use std::collections::BTreeSet;

use serde_json::json;
use tabmq_queue_server::State;
use tabmq_queue_sim::Harness;
use tabmq_queue_sim::methods::*;

use crate::support::*;

fn shovel(h: &mut Harness, from: &str, to: &str, to_type: &str) {
    let value = json!({
        "src-uri": "amqp://", "src-queue": from, "src-prefetch-count": 20,
        "dest-uri": "amqp://", "dest-queue": to, "dest-queue-args": { "x-queue-type": to_type },
    });
    let path = format!("/api/parameters/shovel/%2F/{from}");
    assert_eq!(
        h.api("PUT", &path, &json!({ "value": value }).to_string())
            .0,
        201
    );
}

#[test]
fn confirmed_messages_reach_a_stream_through_crashes_and_a_full_disk() {
    let mut h = Harness::new(1, 3);
    let socket = publisher(&mut h);
    publish(&mut h, socket, 0..300, 100);
    assert!(h.confirmed(socket, 300));
    shovel(&mut h, "middle", "end", "stream");
    shovel(&mut h, "q", "middle", "classic");
    for left in [250, 150] {
        h.run_until("a part is moved", |h| count(h, "q") < left);
        assert!(count(&h, "q") > 0);
        let server = h.restart_server();
        wait_for_state(&mut h, server, State::Running);
    }
    h.set_disks_full(true);
    h.run_for(SECOND * 5);
    h.set_disks_full(false);
    h.run_until("all is moved", |h| {
        h.host
            .queues()
            .unwrap()
            .queues("/")
            .all(|it| it.topic.is_some() || it.ready + it.unacked == 0)
    });
    let records = h.records("end", 0);
    let numbers = BTreeSet::from_iter(
        records
            .iter()
            .map(|record| number_of(record.value.as_ref().unwrap())),
    );
    assert_eq!(Vec::from_iter(numbers), all(0..300));
}

#[test]
fn a_shovel_into_a_topic_does_not_hide_it_after_a_restart() {
    let mut h = Harness::new(2, 1);
    create_topic(&mut h, "orders", 1, &[]);
    h.run_until("the topic is listed", |h| {
        h.host
            .queues()
            .is_some_and(|it| it.queue("/", "orders").is_some())
    });
    shovel(&mut h, "q", "orders", "classic");
    h.restart_server();
    let socket = publisher(&mut h);
    publish(&mut h, socket, 0..3, 1);
    h.run_until("the topic has the messages", |h| {
        h.records("orders", 0).len() == 3
    });
}

#[test]
fn clients_are_served_and_the_server_stops_while_a_message_circles() {
    let mut h = Harness::new(3, 1);
    shovel(&mut h, "a", "b", "classic");
    shovel(&mut h, "b", "a", "classic");
    let socket = publisher(&mut h);
    h.publish(socket, &message("", "a", body(0, 1)));
    publish(&mut h, socket, 0..3, 1);
    assert!(h.confirmed(socket, 4));
    assert_eq!(drain(&mut h), all(0..3));
    assert!(
        h.host
            .queues()
            .unwrap()
            .shovels("/")
            .all(|shovel| shovel.forwarded > 0)
    );
    let server = h.host.newest();
    let now = h.world.now();
    h.host.shut_down(server);
    wait_for_state(&mut h, server, State::Stopped);
    assert!(h.world.now().since(now) < SECOND);
}
