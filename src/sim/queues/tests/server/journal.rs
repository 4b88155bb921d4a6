//! Tests that confirmed messages survive, and that only one server at a time writes the journal.

use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, TopicPartition};
use tabmq_client::AdminCall;
use tabmq_protocol::batch::batches;
use tabmq_queue_server::{JOURNAL_TOPIC, State};
use tabmq_queue_sim::methods::*;
use tabmq_queue_sim::{Harness, Method};
use tabmq_queues::Table;
use tabmq_sim::Latencies;

use crate::support::*;

#[test]
fn the_journal_has_a_replica_on_up_to_three_brokers_even_if_one_is_down() {
    for (brokers, down, replicas) in [(1, None, 1), (2, None, 2), (3, Some(3), 3), (4, None, 3)] {
        let mut h = Harness::without_server(1, brokers, &[]);
        down.into_iter().for_each(|id| h.world.crash(BrokerId(id)));
        h.run_for(10 * SECOND);
        let server = h.start_server();
        assert_eq!(h.state_of(server), State::Running);
        down.into_iter().for_each(|id| h.world.start(BrokerId(id)));
        h.run_for(5 * SECOND);
        let tp = TopicPartition::new(JOURNAL_TOPIC, 0);
        let has_log = |id: &BrokerId| h.world.broker(*id).unwrap().replicas().log(&tp).is_some();
        assert_eq!(h.world.ids().into_iter().filter(has_log).count(), replicas);
    }
}

#[test]
fn a_journal_with_retention_is_refused() {
    let mut h = Harness::without_server(1, 1, &[]);
    create_topic(&mut h, JOURNAL_TOPIC, 1, &[("retention.ms", "60000")]);
    let server = h.start_server();
    assert!(
        matches!(h.state_of(server), State::Failed(reason) if reason.contains("retention.ms=60000"))
    );
}

#[test]
fn a_journal_that_takes_only_small_batches_gets_a_warning() {
    let mut h = Harness::without_server(1, 1, &[]);
    create_topic(
        &mut h,
        JOURNAL_TOPIC,
        1,
        &[
            ("cleanup.policy", "compact"),
            ("max.message.bytes", "262144"),
        ],
    );
    let server = h.start_server();
    assert_eq!(h.state_of(server), State::Running);
    let mut server = h.host.server(server).unwrap().clone();
    assert!(
        server
            .pop_warning()
            .unwrap()
            .contains("max.message.bytes=262144")
    );
}

#[test]
fn a_journal_that_is_only_compacted_works_in_its_first_partition() {
    let mut h = Harness::without_server(1, 1, &[]);
    create_topic(&mut h, JOURNAL_TOPIC, 3, &[("cleanup.policy", "compact")]);
    let server = h.start_server();
    let socket = publisher(&mut h);
    publish(&mut h, socket, 0..100, 10_000);
    assert!(h.confirmed(socket, 100));
    assert_eq!(work_off(&mut h, 100), all(0..100));
    h.run_for(3 * SECOND);
    let mut server = h.host.server(server).unwrap().clone();
    assert!(server.pop_warning().unwrap().contains("has 3 partitions"));
    assert_eq!(server.pop_warning(), None);
    h.restart_server();
    assert_eq!((drain(&mut h), journal_log(&h).0.start), (Vec::new(), 0));
}

#[test]
fn connections_outlive_a_leader_that_is_killed_or_hangs() {
    for seed in 0..6 {
        let mut h = Harness::new(seed, 3);
        let socket = publisher(&mut h);
        for round in 0..3 {
            let leader = h.leader(JOURNAL_TOPIC, 0).unwrap();
            for number in round * 40..(round + 1) * 40 {
                publish(&mut h, socket, number..number + 1, 100);
                h.run_for(Duration::from_millis(1));
                match (number % 40, seed % 2) {
                    (20, 0) => h.world.crash(leader),
                    (20, _) => h.world.pause(leader),
                    _ => {}
                }
            }
            assert!(h.confirmed(socket, (round + 1) * 40));
            if seed % 2 == 0 {
                h.world.start(leader)
            } else {
                h.world.resume(leader)
            }
            h.run_for(10 * SECOND);
        }
        assert_eq!(h.state_of(h.host.newest()), State::Running);
        h.restart_server();
        assert_eq!(drain(&mut h), all(0..120), "seed {seed}");
    }
}

#[test]
fn a_killed_server_loses_no_confirmed_message_and_no_stored_ack() {
    let mut h = Harness::new(2, 3);
    let socket = publisher(&mut h);
    publish(&mut h, socket, 0..300, 100);
    assert!(h.confirmed(socket, 300));
    for _ in 0..100 {
        let tag = h.get(socket, "q", false).unwrap().tag;
        h.send(socket, ack(tag));
    }
    h.run_for(SECOND / 10);
    h.restart_server();
    assert_eq!(drain(&mut h), all(100..300));
}

#[test]
fn the_journal_is_unavailable_without_a_majority_and_then_goes_on() {
    let mut h = Harness::new(3, 3);
    let server = h.host.newest();
    let socket = publisher(&mut h);
    [1, 2]
        .into_iter()
        .for_each(|id| h.world.crash(BrokerId(id)));
    publish(&mut h, socket, 0..10, 100);
    wait_for_state(&mut h, server, State::Blocked("unavailable"));
    assert_eq!(
        h.api("PUT", "/api/queues/%2F/late", r#"{"durable":true}"#)
            .0,
        503
    );
    assert!(h.peer(socket).received.is_empty(), "nothing is confirmed");
    [1, 2]
        .into_iter()
        .for_each(|id| h.world.start(BrokerId(id)));
    assert!(h.confirmed(socket, 10));
    wait_for_state(&mut h, server, State::Running);
    assert_eq!(drain(&mut h), all(0..10));
}

#[test]
fn a_fenced_server_confirms_nothing() {
    // Brokers that forget producers after a second no longer refuse the first server.
    let forgetful = [
        ("producer.id.expiration.ms", "1000"),
        ("log.retention.check.interval.ms", "100"),
    ];
    for (configs, pause) in [(&[][..], 0), (&forgetful[..], 3), (&forgetful[..], 40)] {
        let mut h = Harness::without_server(4, 3, configs);
        let first = h.start_server();
        let socket = publisher(&mut h);
        publish(&mut h, socket, 0..1, 1);
        assert!(h.confirmed(socket, 1));
        h.host.set_paused(first, true);
        let second = h.start_server();
        publish(&mut h, socket, 1..2, 1);
        h.run_for(pause * SECOND);
        h.host.set_paused(first, false);
        wait_for_state(&mut h, first, State::Fenced);
        h.run_until("the socket closes", |h| h.peer(socket).is_closed);
        assert!(
            !h.peer(socket)
                .received
                .iter()
                .any(|one| matches!(one.method, Method::BasicAck { .. }))
        );
        assert_eq!(drain(&mut h), [0]);
        assert_eq!(h.state_of(second), State::Running);
    }
}

#[test]
fn an_idle_server_notices_its_successor() {
    let mut h = Harness::new(5, 3);
    let first = h.host.newest();
    h.start_server();
    h.run_for(6 * SECOND);
    assert_eq!(h.state_of(first), State::Fenced);
}

#[test]
fn a_server_goes_on_when_the_brokers_have_forgotten_it() {
    let configs = [
        ("producer.id.expiration.ms", "1000"),
        ("log.retention.check.interval.ms", "100"),
    ];
    let mut h = Harness::without_server(6, 3, &configs);
    h.start_server();
    let socket = publisher(&mut h);
    for round in 0..3 {
        h.run_for(5 * SECOND);
        publish(&mut h, socket, round * 10..round * 10 + 10, 1);
        assert!(h.confirmed(socket, round * 10 + 10));
    }
    h.restart_server();
    assert_eq!(drain(&mut h), all(0..30));
}

#[test]
fn a_server_ends_when_its_journal_is_deleted_or_replaced() {
    for is_replaced in [false, true] {
        let mut h = Harness::new(7, 3);
        let server = h.host.newest();
        let socket = publisher(&mut h);
        h.host.set_paused(server, true);
        delete_topic(&mut h, JOURNAL_TOPIC);
        if is_replaced {
            create_topic(&mut h, JOURNAL_TOPIC, 1, &[("retention.ms", "-1")]);
        }
        publish(&mut h, socket, 0..1, 1);
        h.host.set_paused(server, false);
        wait_for_state(&mut h, server, State::Fenced);
        assert!(
            !is_replaced || h.records(JOURNAL_TOPIC, 0).is_empty(),
            "the new topic is not written to"
        );
        h.start_server();
        assert_eq!(h.api("GET", "/api/queues/%2F/q", "").0, 404);
    }
}

#[test]
fn the_journal_is_trimmed_behind_the_consumers() {
    let mut h = Harness::new(8, 1);
    let socket = publisher(&mut h);
    publish(&mut h, socket, 0..1500, 10_000);
    assert!(h.confirmed(socket, 1500));
    assert!(journal_log(&h).1 > 15_000_000);
    assert_eq!(work_off(&mut h, 1450), all(0..1450));
    h.run_until("the log shrinks", |h| journal_log(h).1 < 6_000_000);
    h.restart_server();
    assert_eq!(drain(&mut h), all(1450..1500));
}

#[test]
fn bodies_are_read_again_with_a_tiny_cache() {
    let mut h = Harness::without_server(9, 3, &[]);
    h.host.cache_bytes = 20_000;
    h.start_server();
    let socket = publisher(&mut h);
    publish(&mut h, socket, 0..500, 5_000);
    publish(&mut h, socket, 500..501, 3_000_000);
    publish(&mut h, socket, 501..600, 10);
    assert!(h.confirmed(socket, 600));
    h.world.crash(h.leader(JOURNAL_TOPIC, 0).unwrap());
    let taken: Vec<u64> = (0..50)
        .map(|_| number_of(&h.get(socket, "q", true).unwrap().message.body))
        .collect();
    assert_eq!(taken, all(0..50));
    h.run_for(SECOND);
    h.restart_server();
    assert_eq!(work_off(&mut h, 550), all(50..600));
}

#[test]
fn no_ack_is_lost_when_compaction_overtakes_a_load() {
    let mut h = Harness::without_server(10, 1, &[("log.cleaner.backoff.ms", "100")]);
    h.start_server();
    configure_journal(
        &mut h,
        &[("cleanup.policy", "delete"), ("segment.bytes", "1048576")],
    );
    let socket = publisher(&mut h);
    // The first message stays, so that nothing is trimmed. The acks are beyond the first Fetch of a
    // load.
    publish(&mut h, socket, 0..600, 10_000);
    assert!(h.confirmed(socket, 600));
    h.get(socket, "q", false).unwrap();
    (1..100).for_each(|_| drop(h.get(socket, "q", true)));
    publish(&mut h, socket, 600..800, 10_000);
    assert!(h.confirmed(socket, 800));
    h.kill_server();
    configure_journal(
        &mut h,
        &[
            ("delete.retention.ms", "1000"),
            ("min.compaction.lag.ms", "0"),
        ],
    );
    h.world.set_latencies(SECOND / 50, Latencies::default());

    // Each pause of the server comes at another point of its load.
    for steps in 10..26 {
        let mut h = h.clone();
        let server = h.host.start(&mut h.world);
        h.run_for(SECOND / 25 * steps);
        h.host.set_paused(server, true);
        let eager = [
            ("cleanup.policy", "compact"),
            ("min.cleanable.dirty.ratio", "0"),
            ("segment.ms", "500"),
        ];
        configure_journal(&mut h, &eager);
        h.run_for(5 * SECOND);
        h.host.set_paused(server, false);
        wait_for_state(&mut h, server, State::Running);
        assert_eq!(
            h.api("GET", "/api/queues/%2F/q", "").1["messages"],
            701,
            "after {steps} steps"
        );
    }
}

#[test]
fn a_server_whose_journal_was_trimmed_by_another_hand_still_starts() {
    let mut h = Harness::new(11, 1);
    publisher(&mut h);
    h.kill_server();
    h.admin(AdminCall::DeleteRecords {
        topic: JOURNAL_TOPIC.to_owned(),
        topic_id: None,
        partitions: vec![(0, -1)],
    })
    .unwrap();
    let server = h.start_server();
    assert_eq!(h.state_of(server), State::Running);
}

#[test]
fn a_confirm_costs_one_write_and_acks_share_it() {
    let mut h = Harness::new(12, 1);
    h.host.latency_spread = Duration::ZERO;
    let socket = publisher(&mut h);
    h.call(socket, consume("q", false, Table::default()));
    let writes = |h: &Harness| {
        let log = h
            .world
            .broker(BrokerId(1))
            .unwrap()
            .replicas()
            .log(&TopicPartition::new(JOURNAL_TOPIC, 0))
            .unwrap();
        let storage = h.world.storage(BrokerId(1)).unwrap();
        batches(&tabmq_sim::invariants::read(
            log,
            storage,
            log.log_start_offset(),
            log.log_end_offset(),
        ))
        .count()
    };
    h.world
        .set_latencies(Duration::from_millis(5), Latencies::default());
    let writes_before = writes(&h);
    for number in 0..20 {
        publish(&mut h, socket, number..number + 1, 10);
        let sent_at = h.world.now();
        assert!(h.confirmed(socket, number + 1));
        assert_eq!(
            h.records(JOURNAL_TOPIC, 0).last().unwrap().timestamp,
            sent_at.as_timestamp()
        );
        let tag = h.next_delivery(socket).tag;
        h.send(socket, ack(tag));
        h.run_for(Duration::from_millis(1));
    }
    assert!(
        writes(&h) <= writes_before + 21,
        "{} writes",
        writes(&h) - writes_before
    );
}

#[test]
fn a_shutdown_commits_what_was_received() {
    let mut h = Harness::new(13, 3);
    h.host.latency_spread = Duration::ZERO;
    let server = h.host.newest();
    let socket = publisher(&mut h);
    publish(&mut h, socket, 0..50, 10);
    h.run_until("the server has the messages", |h| {
        h.host.queues().unwrap().uncommitted_bytes() > 0
    });
    h.host.shut_down(server);
    let close = h
        .next(socket, "connection.close", |one| one.channel == 0)
        .method;
    assert!(
        matches!(
            close,
            Method::ConnectionClose {
                reply_code: 320,
                ..
            }
        ),
        "{close:?}"
    );
    wait_for_state(&mut h, server, State::Stopped);
    h.start_server();
    assert_eq!(drain(&mut h), all(0..50));
}

#[test]
fn a_server_says_why_it_gets_no_transactional_id() {
    let mut h =
        Harness::without_server(20, 1, &[("transaction.state.log.replication.factor", "3")]);
    let id = h.host.start(&mut h.world);
    let obstacle = h.wait_for("a reason", |h| h.host.server(id)?.obstacle());
    assert!(
        obstacle.contains("COORDINATOR_NOT_AVAILABLE") && obstacle.contains("replication.factor"),
        "{obstacle}"
    );
}

#[test]
fn a_server_loads_a_new_journal_and_an_existing_one_without_waiting_for_a_timer() {
    for brokers in [1, 3] {
        let mut h = Harness::without_server(1, brokers, &[]);
        // Without latencies, only a timer can make virtual time pass.
        let none = Latencies {
            network_max: Duration::ZERO,
            storage_max: Duration::ZERO,
        };
        h.world.set_latencies(Duration::ZERO, none);
        h.run_for(SECOND);

        let before = h.world.now();

        let first = h.start_server();
        assert_eq!(
            (h.state_of(first), h.world.now()),
            (State::Running, before),
            "{brokers} brokers"
        );

        let second = h.restart_server();
        assert_eq!(
            (h.state_of(second), h.world.now()),
            (State::Running, before),
            "{brokers} brokers"
        );
    }
}
