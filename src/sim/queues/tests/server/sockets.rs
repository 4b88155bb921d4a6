//! Windows, limits and timers of clients' sockets.

use tabmq_base::types::BrokerId;
use tabmq_queue_server::{CONNECTIONS_MAX, State, WINDOW_BYTES};
use tabmq_queue_sim::methods::*;
use tabmq_queue_sim::{Harness, Login, Method};
use tabmq_queues::Table;

use crate::support::*;

#[test]
fn clients_that_come_early_wait_until_the_server_runs() {
    let mut h = Harness::without_server(1, 3, &[]);
    h.host.start(&mut h.world);
    let gone = h.dial(Login::default());
    h.hang_up(gone);
    let socket = h.dial(Login::default());
    assert_eq!(h.api("GET", "/api/vhosts", "").0, 200);
    assert_eq!(h.reply(socket, 0).method, Method::ConnectionOpenOk);
}

#[test]
fn a_client_that_does_not_read_gets_one_window() {
    let mut h = Harness::new(2, 1);
    let socket = publisher(&mut h);
    let stalled = h.connect();
    publish(&mut h, socket, 0..500, 10_000);
    assert!(h.confirmed(socket, 500));

    h.host.set_reading(stalled, false);
    h.send(stalled, consume("q", true, Table::default()));
    h.run_for(SECOND);
    let ready = h.api("GET", "/api/queues/%2F/q", "").1["messages_ready"]
        .as_u64()
        .unwrap();
    assert!(
        500 - ready < 2 * WINDOW_BYTES as u64 / 10_000 + 100,
        "{ready} are left"
    );

    h.host.set_reading(stalled, true);
    let received: Vec<u64> = (0..500)
        .map(|_| number_of(&h.next_delivery(stalled).message.body))
        .collect();
    assert_eq!(received, all(0..500));
}

#[test]
fn publishers_wait_while_the_journal_is_behind() {
    let mut h = Harness::new(3, 1);
    let socket = publisher(&mut h);
    let other = h.connect();
    h.world.pause(BrokerId(1));
    publish(&mut h, socket, 0..150, 100_000);
    h.run_for(2 * SECOND);
    assert!(h.host.queues().unwrap().uncommitted_bytes() < 10 << 20);
    assert!(h.host.unread_bytes(socket) > 4 << 20);
    assert!(
        h.peer(socket).received.is_empty(),
        "a short wait is not announced"
    );
    assert!(matches!(
        h.call(other, declare_transient_queue("t", Table::default())),
        Method::QueueDeclareOk { .. }
    ));
    h.world.resume(BrokerId(1));
    assert!(h.confirmed(socket, 150));
}

#[test]
fn publishers_wait_while_messages_for_a_stream_fill_the_memory() {
    let mut h = Harness::new(4, 3);
    let not_leader = h
        .world
        .ids()
        .into_iter()
        .find(|id| Some(*id) != h.leader("__queues", 0))
        .unwrap();
    create_topic(&mut h, "q", 1, &[("min.insync.replicas", "3")]);
    let server = h.host.newest();
    let socket = h.connect();
    let _idle = h.connect();
    h.call(
        socket,
        declare_queue(
            "q",
            [("x-queue-type", tabmq_queues::Value::text("stream"))]
                .into_iter()
                .collect(),
        ),
    );

    h.world.crash(not_leader);
    h.run_for(10 * SECOND);
    publish(&mut h, socket, 0..300, 900_000);
    let blocked = h
        .next(socket, "connection.blocked", |one| one.channel == 0)
        .method;
    assert_eq!(
        blocked,
        Method::ConnectionBlocked {
            reason: "low on memory".into()
        }
    );
    assert_eq!(h.state_of(server), State::Blocked("lowMemory"));
    assert_eq!(health(&mut h), "503 true false blocked blocking");

    h.patience *= 2;
    wait_for_state(&mut h, server, State::Running);
    assert_eq!(health(&mut h), "200 false false running running");
}

#[test]
fn a_socket_beyond_the_limit_is_closed() {
    let mut h = Harness::new(5, 1);
    let sockets: Vec<_> = (0..CONNECTIONS_MAX)
        .map(|_| h.dial(Login::default()))
        .collect();
    h.run_for(SECOND);
    let late = h.dial(Login::default());
    h.run_until("the socket closes", |h| h.peer(late).is_closed);
    assert!(
        sockets
            .iter()
            .all(|socket| h.reply(*socket, 0).method == Method::ConnectionOpenOk)
    );
    h.hang_up(sockets[0]);
    h.run_for(SECOND / 10);
    publisher(&mut h);
}

#[test]
fn a_pause_ends_no_connection_but_silence_does() {
    let mut h = Harness::new(6, 1);
    let server = h.host.newest();
    let [alive, silent] = [(); 2].map(|()| {
        h.dial(Login {
            heartbeat: 2,
            ..Login::default()
        })
    });
    h.run_for(5 * SECOND);
    h.host.set_paused(server, true);
    h.run_for(60 * SECOND);
    h.host.set_paused(server, false);
    h.run_for(3 * SECOND);
    let count = |h: &mut Harness| {
        h.api("GET", "/api/connections", "")
            .1
            .as_array()
            .unwrap()
            .len()
    };
    assert_eq!(count(&mut h), 2);

    h.host.set_reading(silent, false);
    h.run_for(10 * SECOND);
    assert_eq!(count(&mut h), 1);
    assert!(!h.peer(alive).is_closed);
    assert_eq!(h.state_of(server), State::Running);
}
