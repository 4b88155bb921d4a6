//! Tests that a backlog of messages that are not durable is paged out of memory.

use tabmq_queue_server::State;
use tabmq_queue_sim::Harness;
use tabmq_queue_sim::methods::*;
use tabmq_queues::Table;

use crate::stomp_peer::Stomp;
use crate::support::*;

const CACHE_BYTES: usize = 100_000;

/// A server with one persistent message in the queue `old`.
fn start() -> Harness {
    let mut h = Harness::without_server(1, 1, &[]);
    h.host.cache_bytes = CACHE_BYTES;
    h.start_server();
    let socket = h.connect();
    h.call(socket, declare_queue("old", Table::default()));
    h.publish(socket, &message("", "old", "0"));
    h
}

/// Sends 100 messages, of about 8 MB, to `q`.
fn send_backlog(h: &mut Harness, how: &str) {
    let socket = h.connect();
    let mut stomp = Stomp::connect(h);
    let declare = if how == "transient queue" {
        declare_transient_queue
    } else {
        declare_queue
    };
    h.call(socket, declare("q", Table::default()));
    for number in 0..100 {
        let mut message = message(
            "",
            "q",
            body(number, if number == 7 { 2_000_000 } else { 60_000 }),
        );
        message
            .properties
            .delivery_mode
            .take_if(|_| how == "not persistent");
        match how {
            "STOMP" => stomp.write(
                h,
                "SEND",
                &[("destination", "/queue/q")],
                str::from_utf8(&message.body).unwrap(),
            ),
            _ => h.publish(socket, &message),
        }
    }
    h.run_until("all have arrived", |h| count(h, "q") == 100);
}

#[test]
fn it_is_delivered_in_order_does_not_survive_a_restart_and_leaves_no_space_used() {
    for how in ["not persistent", "transient queue", "STOMP"] {
        let mut h = start();
        send_backlog(&mut h, how);
        h.run_for(SECOND);
        let queues = h.host.queues().unwrap();
        assert!(
            queues.transient_bytes() + queues.cached_bytes() + queues.uncommitted_bytes()
                <= 9 * CACHE_BYTES
        );
        for restarts in [false, true] {
            let mut h = h.clone();
            if restarts {
                h.restart_server();
                assert!(
                    h.host
                        .queues()
                        .unwrap()
                        .queue("/", "q")
                        .is_none_or(|queue| queue.ready == 0),
                    "{how}"
                );
            } else {
                assert_eq!(work_off(&mut h, 100), all(0..100), "{how}");
            }
            h.run_until("the log shrinks", |h| journal_log(h).1 < 1_500_000);
            assert_eq!(count(&h, "old"), 1);
        }
    }
}

#[test]
fn consumers_or_a_restart_free_a_disk_that_it_has_filled() {
    for restarts in [false, true] {
        let mut h = start();
        let mut server = h.host.newest();
        let ids = h.world.ids();
        set_quotas(&mut h, &ids, 5_000_000);
        send_backlog(&mut h, "not persistent");
        wait_for_state(&mut h, server, State::Blocked("diskFull"));
        if restarts {
            set_quotas(&mut h, &ids, 4_600_000);
            server = h.restart_server();
        } else {
            assert_eq!(work_off(&mut h, 100), all(0..100));
        }
        wait_for_state(&mut h, server, State::Running);
        h.run_until("the log shrinks", |h| journal_log(h).1 < 1_500_000);
    }
}
