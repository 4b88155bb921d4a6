use tabmq_queues::Table;

use super::rig::*;
use crate::limits::{PENDING_REPLIES_MAX, UNREAD_BYTES_MAX, UNSENT_REPLY_BYTES_MAX};
use crate::method::Method;

#[test]
fn a_blocked_connection_stops_at_its_next_publish_and_is_not_timed_out() {
    let mut rig = Rig::with_queue();
    let client = rig.open(8192, 1);
    rig.talk(client, &publish("q", "a"));
    assert_eq!(rig.block(client, Some("low on disk"), true), NOTHING);
    assert_eq!(rig.call(client, get("q")), ["1 basic.get_ok 1 a"]);
    let rest = [on(1, ack(1, false)), publish("q", "b"), on(1, get("q"))].concat();
    assert_eq!(
        rig.talk(client, &rest),
        ["0 connection.blocked low on disk"]
    );
    rig.pass(60_000);
    assert_eq!(
        (rig.read(client), rig.counts()),
        (vec!["heartbeat".into()], (0, 0))
    );
    assert_eq!(
        rig.block(client, None, false),
        ["0 connection.unblocked", "1 basic.get_ok 2 b"]
    );
    rig.pass(3000);
    assert!(rig.connections[client].is_closed());
}

#[test]
fn a_short_wait_is_announced_only_when_it_becomes_an_alarm() {
    let mut rig = Rig::with_queue();
    rig.talk(0, &[on(1, Method::TxSelect), publish("q", "a")].concat());
    rig.block(0, Some("low on memory"), false);
    assert_eq!(rig.call(0, Method::TxCommit), NOTHING);
    assert_eq!(
        rig.block(0, Some("low on disk"), true),
        ["0 connection.blocked low on disk"]
    );
    assert_eq!(
        rig.block(0, Some("low on memory"), false),
        ["0 connection.unblocked"]
    );
    assert_eq!(rig.block(0, None, false), ["1 tx.commit_ok"]);
}

#[test]
fn a_client_that_does_not_read_is_not_read_and_loses_no_reply() {
    let mut rig = Rig::with_queue();
    rig.connections[0].take_read();
    let returned = publish("nowhere", &"a".repeat(100_000)).repeat(100);
    rig.send(0, &returned);
    assert!(rig.connections[0].unsent_bytes() < UNSENT_REPLY_BYTES_MAX + 101_000);
    assert!(rig.connections[0].take_read() < returned.len() / 2);
    let rounds = (0..4).map(|_| (rig.read(0).len(), rig.pass(0)).0);
    assert_eq!(rounds.sum::<usize>(), 100);
}

#[test]
fn unread_deliveries_do_not_stop_a_publisher() {
    let mut rig = Rig::with_queue();
    rig.call(0, consume("q", "c", true));
    let message = publish("q", &"a".repeat(100_000));
    (0..50).for_each(|_| rig.send(0, &message));
    assert_eq!(rig.read(0).len(), 50);
}

#[test]
fn replies_that_wait_for_the_journal_are_bounded() {
    let mut rig = Rig::with_queue();
    rig.is_committing = false;
    rig.connections[0].take_read();
    let request = on(1, declare("r", Table::default()));
    rig.send(0, &request.repeat(3 * PENDING_REPLIES_MAX));
    assert_eq!(
        rig.connections[0].take_read(),
        (PENDING_REPLIES_MAX + 1) * request.len()
    );
    rig.commit();
    assert_eq!(rig.read(0).len(), 3 * PENDING_REPLIES_MAX);
}

#[test]
fn a_blocked_sender_that_ignores_the_window_is_closed() {
    let mut rig = Rig::with_queue();
    rig.block(0, Some("low on memory"), false);
    let message = bytes::Bytes::from(publish("q", &"a".repeat(1 << 20)));
    for _ in 0..=UNREAD_BYTES_MAX >> 20 {
        rig.connections[0].receive(rig.now, message.clone(), &mut rig.queues);
    }
    rig.run();
    assert!(rig.read(0)[0].starts_with("0 connection.close 506"));
    assert_eq!(rig.counts(), (0, 0));
}
