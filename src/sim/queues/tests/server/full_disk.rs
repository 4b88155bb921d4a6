//! A full disk blocks publishers, and consumers free it. One that fails is not called full.

use tabmq_log::io::IoError;
use tabmq_queue_server::{JOURNAL_TOPIC, SocketId, State};
use tabmq_queue_sim::methods::*;
use tabmq_queue_sim::{Harness, Method};
use tabmq_queues::{Table, Value};

use crate::support::*;

const BACKLOG: u64 = 1000;

fn with_backlog(seed: u64, brokers: i32) -> (Harness, SocketId) {
    let mut h = Harness::new(seed, brokers);
    let socket = publisher(&mut h);
    // After a failed write a broker writes its last batch again. The simulator's reserve holds only
    // a small one.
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
    let blocked = h
        .next(socket, "connection.blocked", |one| one.channel == 0)
        .method;
    assert_eq!(
        blocked,
        Method::ConnectionBlocked {
            reason: "low on disk".into()
        }
    );
    assert_eq!(work_off(&mut h, BACKLOG + 2), all(0..BACKLOG + 2));
    assert_eq!(
        h.next(socket, "connection.unblocked", |one| one.channel == 0)
            .method,
        Method::ConnectionUnblocked
    );
    assert!(h.confirmed(socket, BACKLOG + 2));
    assert_eq!(h.state_of(server), State::Running);
    h.run_for(SECOND);
    h.restart_server();
    assert_eq!(drain(&mut h), all(0..0));
}

#[test]
fn a_failing_disk_is_not_called_full() {
    let mut h = Harness::new(1, 1);
    let socket = publisher(&mut h);
    let server = h.host.newest();
    let fail = |h: &mut Harness, error| {
        let id = h.world.ids()[0];
        h.world.storage_mut(id).unwrap().fail_writes(error);
    };
    fail(&mut h, Some(IoError::Other("EIO".into())));
    publish(&mut h, socket, 0..1, 10);
    wait_for_state(&mut h, server, State::Blocked("storageFailed"));
    publish(&mut h, socket, 1..2, 10);
    let blocked = h.next(socket, "connection.blocked", |one| one.channel == 0);
    let reason = "storage failure".into();
    assert_eq!(blocked.method, Method::ConnectionBlocked { reason });
    assert_eq!(health(&mut h), "503 false false blocked");

    fail(&mut h, None);
    assert!(h.confirmed(socket, 2));
    wait_for_state(&mut h, server, State::Running);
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
    let server = h.host.newest();
    let leader = h.leader(JOURNAL_TOPIC, 0);
    for id in h.world.ids().into_iter().filter(|id| Some(*id) != leader) {
        h.world.storage_mut(id).unwrap().fill_after(Some(1));
    }
    // This message is larger than the followers' reserves.
    publish(&mut h, socket, BACKLOG..BACKLOG + 1, 100_000);
    h.run_until("publishers are blocked", |h| {
        matches!(h.state_of(server), State::Blocked(_))
    });
    assert_eq!(work_off(&mut h, BACKLOG), all(0..BACKLOG));
    h.run_until("the leader's log shrinks", |h| journal_log(h).1 < 5_000_000);
    h.set_disks_full(false);
    assert!(h.confirmed(socket, BACKLOG + 1));
}

#[test]
fn a_server_that_could_not_fence_ends_and_changes_nothing_if_its_predecessor_writes() {
    let mut h = Harness::new(4, 1);
    let first = h.host.newest();
    let socket = publisher(&mut h);
    h.set_disks_full(true);
    let second = h.start_server();
    assert_eq!(h.state_of(second), State::Blocked("diskFull"));
    // To the second server the queue is empty.
    let cleaner = h.connect();
    h.send(
        cleaner,
        Method::QueueDelete {
            queue: "q".into(),
            if_unused: false,
            if_empty: true,
            nowait: false,
        },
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

#[test]
fn a_successor_applies_the_acks_that_its_predecessor_stores_on_a_full_disk() {
    let mut h = with_quota(5, 1);
    fill(&mut h, 10_000, |number| number == 0);
    let early = h.connect();
    h.call(early, qos(2));
    h.call(early, consume("q", false, Table::default()));
    let tags = [h.next_delivery(early).tag, h.next_delivery(early).tag];
    h.start_server();
    // In the successor, one of the two messages is delivered and the other is ready.
    let late = h.connect();
    h.call(late, qos(1));
    h.call(late, consume("q", false, Table::default()));
    let held = h.next_delivery(late);
    assert_eq!(number_of(&held.message.body), 1);
    let ready = count(&h, "q");
    tags.into_iter().for_each(|tag| h.send(early, ack(tag)));
    h.run_until("the ready message is removed", |h| {
        count(h, "q") == ready - 1
    });
    h.send(
        late,
        Method::BasicReject {
            delivery_tag: held.tag,
            requeue: true,
        },
    );
    assert_eq!(number_of(&h.next_delivery(late).message.body), 3);
}

#[test]
fn an_ack_that_the_predecessor_stores_leaves_no_dead_letter() {
    let ttl = ("x-message-ttl", Value::I64(5000));
    let at_least_once = vec![
        ttl.clone(),
        ("x-queue-type", Value::text("quorum")),
        ("x-overflow", Value::text("reject-publish")),
        ("x-dead-letter-strategy", Value::text("at-least-once")),
    ];
    for (settings, dead) in [
        (vec![ttl], all(1..3)),
        (at_least_once, all(1..3)),
        (vec![("x-max-length", Value::I64(1))], all(1..2)),
    ] {
        println!("{settings:?}");
        let mut h = with_quota(8, 1);
        let mut arguments = Table::default();
        arguments.set("x-dead-letter-exchange", Value::text(""));
        arguments.set("x-dead-letter-routing-key", Value::text("dead"));
        for (name, value) in settings {
            arguments.set(name, value);
        }
        let early = h.connect();
        h.call(early, declare_queue("dead", Table::default()));
        h.call(early, declare_queue("short", arguments));
        let tags = [0, 1, 2].map(|number| {
            h.publish(early, &message("", "short", body(number, 1)));
            h.get(early, "short", false).unwrap().tag
        });
        h.call(early, Method::TxSelect);
        fill(&mut h, 10_000, |number| number == 0);
        h.run_for(5 * SECOND);

        // In the successor the held messages are ready, so they expire or overflow.
        let server = h.start_server();
        h.run_for(SECOND);
        h.send(early, ack(tags[0]));
        assert_eq!(h.call(early, Method::TxCommit), Method::TxCommitOk);
        assert_eq!(h.state_of(server), State::Blocked("diskFull"));

        let ids = h.world.ids();
        set_quotas(&mut h, &ids, 10 * QUOTA);
        wait_for_state(&mut h, server, State::Running);
        h.run_for(SECOND);
        let late = h.connect();
        let letters = h.drain(late, "dead");
        assert_eq!(
            Vec::from_iter(letters.iter().map(|body| number_of(body))),
            dead
        );
    }
}

const QUOTA: usize = 6_000_000;

/// Publishes until the disks are full. The numbers for which `is_old` holds go to the queue `old`,
/// and the others to `q`. Returns the publisher's socket and the number of publishes.
fn fill(h: &mut Harness, size: usize, is_old: fn(u64) -> bool) -> (SocketId, u64) {
    let server = h.host.newest();
    let socket = publisher(h);
    h.call(socket, declare_queue("old", Table::default()));
    let total = (QUOTA / 4 * 5 / (size + 70)) as u64;
    for number in 0..total {
        h.publish(
            socket,
            &message(
                "",
                if is_old(number) { "old" } else { "q" },
                body(number, size),
            ),
        );
    }
    wait_for_state(h, server, State::Blocked("diskFull"));
    h.peer(socket).received.clear();
    (socket, total)
}

fn with_quota(seed: u64, brokers: i32) -> Harness {
    let mut h = Harness::new(seed, brokers);
    let ids = h.world.ids();
    set_quotas(&mut h, &ids, QUOTA);
    h
}

#[test]
fn acks_or_a_purge_free_the_disk_whatever_old_messages_remain() {
    let layouts: [fn(u64) -> bool; 4] = [|n| n == 0, |n| n % 20 == 0, |n| n % 2 == 0, |n| n < 350];
    for seed in 0..24 {
        let is_old = layouts[seed as usize % 4];
        let purges = seed / 4 % 2 == 1;
        let cluster = seed / 8;
        println!("seed {seed}");
        let mut h = Harness::new(seed, if cluster == 0 { 1 } else { 3 });
        let mut limited_brokers = h.world.ids();
        limited_brokers.retain(|id| cluster < 2 || Some(*id) != h.leader(JOURNAL_TOPIC, 0));
        set_quotas(&mut h, &limited_brokers, QUOTA);
        let (socket, total) = fill(&mut h, 10_000, is_old);
        let (old, jobs): (Vec<u64>, Vec<u64>) = (0..total).partition(|number| is_old(*number));
        if purges {
            assert_eq!(h.api("DELETE", "/api/queues/%2F/q/contents", "").0, 204);
        } else {
            assert_eq!(work_off(&mut h, jobs.len() as u64), jobs);
        }
        assert!(h.confirmed(socket, total));
        h.run_for(SECOND);
        h.restart_server();
        let socket = h.connect();
        assert_eq!(
            Vec::from_iter(h.drain(socket, "old").iter().map(|body| number_of(body))),
            old
        );
        assert_eq!(count(&h, "q"), 0);
    }
}

#[test]
fn a_purge_frees_the_disk_also_of_tiny_and_of_large_messages() {
    // The tombstones of the tiny ones are larger than the reserve.
    for size in [8, 1_400_000] {
        let mut h = with_quota(5, 1);
        let (socket, total) = fill(&mut h, size, |number| number % 1000 == 0);
        let cleaner = h.connect();
        assert!(matches!(
            h.call(cleaner, purge("q")),
            Method::QueuePurgeOk { .. }
        ));
        publish(&mut h, socket, 0..1, size);
        h.run_until("all is stored", |h| {
            count(h, "q") == 1 && h.host.queues().unwrap().uncommitted_bytes() == 0
        });
        h.restart_server();
        assert_eq!(
            (count(&h, "old"), count(&h, "q")),
            (total.div_ceil(1000), 1)
        );
    }
}

#[test]
fn acks_are_stored_while_the_disk_stays_full() {
    let mut h = with_quota(6, 3);
    let (socket, _) = fill(&mut h, 1000, |number| number == 0);
    publish(&mut h, socket, 0..1, 1);
    h.connect();
    assert_eq!(health(&mut h), "503 false true blocked blocking");
    for number in 1..=4 {
        let server = h.host.newest();
        let worker = h.connect();
        assert_eq!(h.state_of(server), State::Blocked("diskFull"));
        h.call(worker, Method::TxSelect);
        let delivered = h.get(worker, "q", false).unwrap();
        assert_eq!(number_of(&delivered.message.body), number);
        h.send(worker, ack(delivered.tag));
        assert_eq!(h.call(worker, Method::TxCommit), Method::TxCommitOk);
        // Lower the quota below what is used, so that no cleaning frees enough.
        let ids = h.world.ids();
        set_quotas(&mut h, &ids, QUOTA - 400_000);
        h.restart_server();
    }
    let server = h.host.newest();
    let left = count(&h, "q");
    work_off(&mut h, left);
    wait_for_state(&mut h, server, State::Running);
    assert_eq!(health(&mut h), "200 false false running");
}

#[test]
fn a_dead_letter_that_a_full_disk_refuses_keeps_its_message() {
    let mut h = with_quota(7, 1);
    let policy = r#"{"pattern":"^q$","definition":{"dead-letter-exchange":"","dead-letter-routing-key":"old"}}"#;
    assert_eq!(h.api("PUT", "/api/policies/%2F/dead", policy).0, 201);
    fill(&mut h, 1000, |number| number == 0);
    let worker = h.connect();
    let [rejected, acked] = [(); 2].map(|()| h.get(worker, "q", false).unwrap().tag);
    h.send(worker, nack(rejected, false));
    h.send(worker, ack(acked));
    h.run_for(10 * SECOND);
    h.restart_server();
    assert_eq!(work_off(&mut h, 2), [1, 3]);
}
