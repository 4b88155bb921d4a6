//! Tests how much work and time jobs and a test's clock take. Nothing has a latency here, so time
//! only passes while something waits for a timer.

use bytes::{Buf, BufMut};
use serde_json::{Value, json};
use tabmq_base::sorted::SEARCHES;
use tabmq_base::time::Duration;
use tabmq_queue_server::SocketId;
use tabmq_queue_sim::Harness;
use tabmq_queue_sim::methods::*;
use tabmq_queues::Table;
use tabmq_sim::Latencies;

use crate::support::*;

const HOUR: Duration = Duration::from_secs(3600);

fn start(cache_bytes: usize) -> Harness {
    let mut h = Harness::without_server(1, 1, &[]);
    h.host.cache_bytes = cache_bytes;
    h.host.latency_spread = Duration::ZERO;
    h.start_server();

    h.world.set_latencies(
        Duration::ZERO,
        Latencies {
            network_max: Duration::ZERO,
            storage_max: Duration::ZERO,
        },
    );
    h.run_for(SECOND);
    h
}

/// A client of `tabmq/jobs`.
struct Jobs {
    socket: SocketId,
    last_call: u64,
}

impl Jobs {
    fn open(h: &mut Harness, name: &str) -> Self {
        let mut jobs = Self {
            socket: h.host.connect_jobs(h.world.now()),
            last_call: 0,
        };
        jobs.call(h, json!({ "op": "open", "name": name }));
        jobs
    }

    fn send(&mut self, h: &mut Harness, mut request: Value) {
        self.last_call += 1;
        request["call"] = self.last_call.into();
        let head = request.to_string();

        let mut frame = Vec::new();
        frame.put_u32(head.len() as u32);
        frame.put_u32(0);
        frame.put_slice(head.as_bytes());
        h.host.send(h.world.now(), self.socket, frame.into());
    }

    fn call(&mut self, h: &mut Harness, request: Value) {
        self.send(h, request);
        self.wait_for_reply(h);
    }

    fn wait_for_reply(&self, h: &mut Harness) {
        self.wait_for(
            h,
            json!({ "type": "reply", "call": self.last_call, "ok": true }),
        );
    }

    /// Waits for this response, and skips all others.
    fn wait_for(&self, h: &mut Harness, wanted: Value) {
        h.run_until(&wanted.to_string(), |h| {
            let received = std::mem::take(&mut h.received.entry(self.socket).or_default().0);
            let mut rest = &received[..];
            let mut is_found = false;
            while !rest.is_empty() {
                let head_bytes = rest.get_u32() as usize;
                let body_bytes = rest.get_u32() as usize;
                is_found |= serde_json::from_slice::<Value>(&rest[..head_bytes]).unwrap() == wanted;
                rest.advance(head_bytes + body_bytes);
            }
            is_found
        });
    }

    /// Adds jobs that are due 10 ms apart, in another order than they are added.
    fn add_delayed(&mut self, h: &mut Harness, count: u64) {
        for number in 0..count {
            let delay = 600_000 + 10 * (number * 7919 % count);
            self.send(
                h,
                json!({ "op": "add", "id": number.to_string(), "delay": delay }),
            );
        }
        self.wait_for_reply(h);
    }
}

fn advance(h: &mut Harness, ahead: Duration) {
    let is_advancing = |h: &mut Harness| h.host.server(h.host.newest()).unwrap().is_advancing();
    h.host.advance_to(ahead);
    h.host.wake(&mut h.world);
    h.run_until("the clock has arrived", |h| !is_advancing(h));
}

/// The cost of `work`, as the number of searches in sorted maps by the server and the broker.
fn cost_of(work: impl FnOnce()) -> u64 {
    let before = SEARCHES.get();
    work();
    SEARCHES.get() - before
}

#[test]
fn the_clock_advances_without_a_timer() {
    let mut h = start(64 << 20);
    Jobs::open(&mut h, "mail").add_delayed(&mut h, 500);

    // The second `advance` reaches only this message's expiry, which writes nothing but tombstones.
    let socket = publisher(&mut h);
    let mut expiring = message("", "q", "late");
    expiring.properties.expiration = Some("3000000".into());
    h.publish(socket, &expiring);
    assert!(h.confirmed(socket, 1));

    let began = h.world.now();
    advance(&mut h, HOUR / 2);
    advance(&mut h, HOUR);

    assert_eq!(h.world.now(), began);
    assert_eq!(count(&h, "jobs.mail"), 500);
    assert_eq!(count(&h, "q"), 0);
}

#[test]
fn removals_that_a_program_awaits_need_no_timer() {
    let mut h = start(64 << 20);
    let mut jobs = Jobs::open(&mut h, "mail");
    let socket = h.connect();
    h.call(socket, declare_queue("q", Table::default()));
    jobs.add_delayed(&mut h, 3);
    h.publish(socket, &message("", "q", "hello"));
    let tag = h.get(socket, "q", false).unwrap().tag;
    let uncommitted = |h: &Harness| h.host.queues().unwrap().uncommitted_bytes();
    let began = h.world.now();

    // `drained` asks for the progress.
    h.send(socket, ack(tag));
    h.run_until("the ack has arrived", |h| uncommitted(h) > 0);
    h.api("GET", "progress", "{}");
    h.run_until("the ack is stored", |h| uncommitted(h) == 0);

    jobs.call(&mut h, json!({ "op": "remove", "id": "0" }));
    assert_eq!(h.api("POST", "empty", "[]").0, 204);
    assert_eq!(h.world.now(), began);
}

#[test]
fn ten_times_the_delayed_jobs_cost_about_ten_times_as_much_although_they_leave_the_cache() {
    let [few, many] = [200, 2000].map(|jobs| {
        let mut h = start(200_000);
        Jobs::open(&mut h, "mail").add_delayed(&mut h, jobs);

        let cost = cost_of(|| advance(&mut h, HOUR));
        assert_eq!(count(&h, "jobs.mail"), jobs);
        cost
    });
    assert!(many <= 12 * few, "{few} and {many}");
}

#[test]
fn an_add_costs_nothing_for_the_idle_workers_of_other_names() {
    let [few, many] = [20, 200].map(|names| {
        let mut h = start(64 << 20);
        for name in 0..names {
            let mut idle = Jobs::open(&mut h, &name.to_string());
            idle.send(&mut h, json!({ "op": "limit", "count": 1 }));
            idle.call(&mut h, json!({ "op": "counts" }));
        }
        let mut jobs = Jobs::open(&mut h, "mail");
        h.run_for(SECOND);

        cost_of(|| {
            (0..50).for_each(|id| jobs.call(&mut h, json!({ "op": "add", "id": id.to_string() })))
        })
    });
    assert!(many <= few + few / 10, "{few} and {many}");
}

#[test]
fn an_idle_client_hears_of_what_other_protocols_do_to_its_jobs() {
    let mut h = start(64 << 20);
    let mut jobs = Jobs::open(&mut h, "mail");
    jobs.call(&mut h, json!({ "op": "counts" }));
    let socket = h.connect();

    let expect = |h: &mut Harness, counts: [u64; 4]| {
        jobs.wait_for(h, json!({ "type": "counts", "counts": counts }));
        h.run_for(SECOND);
    };
    h.run_for(SECOND);
    h.publish(socket, &message("", "jobs.mail", "hello"));
    expect(&mut h, [1, 0, 0, 0]);
    let tag = h.get(socket, "jobs.mail", false).unwrap().tag;
    expect(&mut h, [0, 0, 1, 0]);
    h.send(socket, nack(tag, false));
    expect(&mut h, [0, 0, 0, 1]);
    let tag = h.get(socket, "failed-jobs.mail", false).unwrap().tag;
    h.run_for(SECOND);
    h.send(socket, ack(tag));
    expect(&mut h, [0, 0, 0, 0]);

    h.call(socket, delete_queue("failed-jobs.mail"));
    h.run_until("it is closed", |h| h.received[&jobs.socket].1);
}
