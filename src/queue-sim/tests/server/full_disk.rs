//! A full disk blocks publishers, and consumers free it.

use tabmq_queue_server::{JOURNAL_TOPIC, SocketId, State};
use tabmq_queue_sim::{Harness, Method};

use crate::support::*;

const BACKLOG: u64 = 1000;

fn with_backlog(seed: u64, brokers: i32) -> (Harness, SocketId) {
    let mut h = Harness::new(seed, brokers);
    let socket = publisher(&mut h);
    // After a failed write a broker writes its last batch again. The simulator's reserve holds only a small one.
    for numbers in [0..BACKLOG - 1, BACKLOG - 1..BACKLOG] {
        publish(&mut h, socket, numbers.clone(), 10_000);
        assert!(h.confirmed(socket, numbers.end));
        h.run_for(SECOND / 10);
    }
    (h, socket)
}

#[test]
fn consumers_empty_the_queues_and_publishers_go_on() {
    let (mut h, socket) = with_backlog(1, 3);
    let server = h.host.newest();
    h.set_disks_full(true);
    publish(&mut h, socket, BACKLOG..BACKLOG + 1, 10_000);
    wait_for_state(&mut h, server, State::Blocked("diskFull"));
    publish(&mut h, socket, BACKLOG + 1..BACKLOG + 2, 10_000);
    let blocked = h.next(socket, "connection.blocked", |one| one.channel == 0).method;
    assert_eq!(blocked, Method::ConnectionBlocked { reason: "low on disk".into() });
    assert_eq!(work_off(&mut h, BACKLOG + 2), all(0..BACKLOG + 2));
    assert_eq!(
        h.next(socket, "connection.unblocked", |one| one.channel == 0).method,
        Method::ConnectionUnblocked
    );
    assert!(h.confirmed(socket, BACKLOG + 2));
    assert_eq!(h.state_of(server), State::Running);
    h.run_for(SECOND);
    h.restart_server();
    assert_eq!(drain(&mut h), all(0..0));
}

#[test]
fn a_server_starts_on_a_full_disk() {
    let (mut h, _) = with_backlog(2, 1);
    h.set_disks_full(true);
    let server = h.restart_server();
    assert_eq!(h.state_of(server), State::Blocked("diskFull"));
    assert_eq!(work_off(&mut h, BACKLOG), all(0..BACKLOG));
    wait_for_state(&mut h, server, State::Running);
    let socket = publisher(&mut h);
    publish(&mut h, socket, 0..1, 1);
    assert!(h.confirmed(socket, 1));
    h.restart_server();
    assert_eq!(drain(&mut h), [0]);
}

#[test]
fn consumers_also_free_a_disk_that_only_the_followers_have_found_full() {
    let (mut h, socket) = with_backlog(3, 3);
    let (server, leader) = (h.host.newest(), h.leader(JOURNAL_TOPIC, 0));
    for id in h.world.ids().into_iter().filter(|id| Some(*id) != leader) {
        h.world.storage_mut(id).unwrap().fill_after(Some(1));
    }
    publish(&mut h, socket, BACKLOG..BACKLOG + 1, 10_000);
    wait_for_state(&mut h, server, State::Blocked("unavailable"));
    assert_eq!(work_off(&mut h, BACKLOG), all(0..BACKLOG));
    h.run_until("the leader's log shrinks", |h| journal_log(h).1 < 5_000_000);
    h.set_disks_full(false);
    assert!(h.confirmed(socket, BACKLOG + 1));
}

#[test]
fn a_server_that_could_not_fence_ends_and_changes_nothing_if_its_predecessor_writes() {
    let mut h = Harness::new(4, 1);
    let (first, socket) = (h.host.newest(), publisher(&mut h));
    h.set_disks_full(true);
    let second = h.start_server();
    assert_eq!(h.state_of(second), State::Blocked("diskFull"));
    // To the second server the queue is empty.
    let cleaner = h.connect();
    h.send(
        cleaner,
        Method::QueueDelete { queue: "q".into(), if_unused: false, if_empty: true, nowait: false },
    );
    h.run_for(SECOND);
    h.host.set_paused(second, true);
    h.run_for(SECOND);
    h.set_disks_full(false);
    publish(&mut h, socket, 0..1, 1);
    assert!(h.confirmed(socket, 1), "{:?}", h.state_of(first));
    h.host.set_paused(second, false);
    wait_for_state(&mut h, second, State::Fenced);
    h.start_server();
    assert_eq!(drain(&mut h), [0]);
}
