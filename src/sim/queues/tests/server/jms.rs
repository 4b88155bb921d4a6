//! What JMS needs of the journal and the clock. tests/clients/activemq compares its behaviour with
//! ActiveMQ's.

use tabmq_base::time::Duration;
use tabmq_queue_sim::{Harness, methods};
use tabmq_queues::{Table, Value};

use crate::stomp_peer::{Stomp, ready};
use crate::support::set_quotas;

#[test]
fn a_selector_reads_through_a_backlog_that_has_left_memory_while_others_are_served() {
    let h = &mut Harness::without_server(1, 1, &[]);
    h.host.cache_bytes = 1 << 20;
    h.start_server();
    let mut producer = Stomp::connect(h);
    let filling = "x".repeat(200);
    for _ in 0..100_000 {
        producer.send(h, "q", &[("kind", "usual")], &filling);
    }
    producer.send(h, "q", &[("kind", "rare")], "found");
    producer.disconnect(h);

    let mut rare = Stomp::reading(h, "q", &[("selector", "kind = 'rare'")]);
    let mut usual = Stomp::reading(
        h,
        "q",
        &[
            ("selector", "kind = 'usual'"),
            ("activemq.prefetchSize", "1"),
        ],
    );

    let mut served = 0;
    let found = loop {
        served += usize::from(usual.take(h) == filling);
        assert!(h.host.queues().unwrap().cached_bytes() <= 1 << 20);
        if let Some(found) = rare.poll(h) {
            break found;
        }
    };
    assert_eq!(found.body, "found");

    // The other consumer was served while the selector searched the backlog.
    assert!(
        (1000..10_000).contains(&served),
        "{served} were served meanwhile"
    );
    // For the next message, the selector does not start again at the head of the queue.
    let mut producer = Stomp::connect(h);
    let sent_at = h.world.now();
    producer.send(h, "q", &[("kind", "rare")], "next");
    assert_eq!(rare.take(h), "next");
    assert!(h.world.now().since(sent_at) < Duration::from_millis(50));
}

#[test]
fn a_message_expires_behind_one_that_does_not_also_after_a_restart() {
    let h = &mut Harness::new(2, 1);
    let mut producer = Stomp::connect(h);
    let expires = (h.world.now().0 + 20_000).to_string();
    producer.send(h, "q", &[], "stays");
    producer.send(h, "q", &[("expires", &expires)], "expires");
    producer.disconnect(h);
    h.restart_server();
    h.run_until("it is a dead letter", |h| ready(h, "ActiveMQ.DLQ") == 1);
    assert!((0..1000).contains(&(h.world.now().0 as i64 - expires.parse::<i64>().unwrap())));
    assert_eq!(Stomp::reading(h, "ActiveMQ.DLQ", &[]).take(h), "expires");
    assert_eq!(Stomp::reading(h, "q", &[]).take(h), "stays");
}

#[test]
fn a_cron_entry_fires_each_time_with_its_repetitions_also_after_a_restart() {
    let h = &mut Harness::new(3, 1);
    h.patience = Duration::from_secs(200);
    let mut producer = Stomp::connect(h);
    let repeats = [
        ("AMQ_SCHEDULED_DELAY", "1000"),
        ("AMQ_SCHEDULED_PERIOD", "2000"),
        ("AMQ_SCHEDULED_REPEAT", "1"),
    ];
    producer.send(
        h,
        "q",
        &[&repeats[..], &[("AMQ_SCHEDULED_CRON", "* * * * *")]].concat(),
        "tick",
    );
    producer.disconnect(h);
    let mut seconds = Vec::new();
    for _ in 0..2 {
        h.restart_server();
        let mut consumer = Stomp::reading(h, "q", &[]);
        seconds.extend([(); 2].map(|()| (consumer.take(h), h.world.now().0 / 1000 % 600).1));
        consumer.disconnect(h);
    }
    assert_eq!(seconds, [61, 63, 121, 123]);
}

#[test]
fn on_a_full_disk_receipts_wait_and_consumers_go_on() {
    let h = &mut Harness::new(4, 3);
    let mut producer = Stomp::connect(h);
    assert_eq!(
        producer.call(
            h,
            "SEND",
            &[("destination", "q"), ("persistent", "true")],
            "old"
        ),
        None
    );
    h.set_disks_full(true);
    for body in ["fills", "waits"] {
        producer.send(h, "q", &[("receipt", body)], body);
        h.run_for(Duration::from_secs(5));
    }
    let mut consumer = Stomp::reading(h, "q", &[]);
    assert_eq!(consumer.take(h), "old");
    assert!(
        std::iter::from_fn(|| producer.poll(h))
            .all(|frame| frame.text("receipt-id").unwrap() == "fills")
    );
    h.set_disks_full(false);
    assert_eq!([consumer.take(h), consumer.take(h)], ["fills", "waits"]);
    while producer.next(h).text("receipt-id").unwrap() != "waits" {}
}

#[test]
fn a_client_that_sends_and_closes_without_a_receipt_loses_nothing_to_a_block() {
    let h = &mut Harness::new(5, 3);
    let mut producer = Stomp::connect(h);
    h.set_disks_full(true);
    for _ in 0..3 {
        producer.send(h, "q", &[], "m");
        h.run_for(Duration::from_secs(5));
    }
    assert!(ready(h, "q") < 3);
    h.host.close(h.world.now(), producer.socket);
    h.run_until("all are in the queue", |h| ready(h, "q") == 3);
}

#[test]
fn a_queue_of_amqp_keeps_its_dead_letter_exchange_and_its_length_limit() {
    let h = &mut Harness::new(6, 1);
    let arguments = r#"{"x-dead-letter-exchange":"","x-dead-letter-routing-key":"dead","x-max-length":1,"x-overflow":"reject-publish"}"#;
    assert_eq!(
        h.api(
            "PUT",
            "/api/queues/%2F/q",
            &format!(r#"{{"durable":true,"arguments":{arguments}}}"#)
        )
        .0,
        201
    );
    assert_eq!(
        h.api("PUT", "/api/queues/%2F/dead", r#"{"durable":true}"#)
            .0,
        201
    );
    let mut producer = Stomp::connect(h);
    let errors = ["a", "b"].map(|body| producer.call(h, "SEND", &[("destination", "q")], body));
    assert!(
        errors[0].is_none() && errors[1].as_ref().unwrap().contains("length limit"),
        "{errors:?}"
    );
    let mut consumer = Stomp::reading(h, "q", &[]);
    let ack = consumer.next(h).text("ack").unwrap();
    assert_eq!(consumer.call(h, "NACK", &[("id", &ack)], ""), None);
    let amqp = h.connect();
    assert_eq!(h.drain(amqp, "dead"), ["a"]);
    // A queue that has a consumer is created again after its deletion.
    assert_eq!(h.api("DELETE", "/api/queues/%2F/q", "").0, 204);
    h.run_until("the queue is there", |h| {
        h.host.queues().unwrap().queue("/", "q").is_some()
    });
    h.publish(amqp, &methods::message("", "q", "again"));
    assert_eq!(consumer.take(h), "again");
}

/// A server with the queue `short`, which refuses a third message.
fn with_a_short_queue(seed: u64) -> Harness {
    let mut h = Harness::new(seed, 1);
    let queue = r#"{"durable":true,"arguments":{"x-max-length":2,"x-overflow":"reject-publish"}}"#;
    assert_eq!(h.api("PUT", "/api/queues/%2F/short", queue).0, 201);
    h
}

#[test]
fn a_commit_or_a_composite_that_a_length_limit_refuses_changes_nothing() {
    let h = &mut with_a_short_queue(7);
    let mut producer = Stomp::connect(h);
    let mut worker = Stomp::reading(h, "in", &[]);
    producer.send(h, "in", &[], "order");
    let ack = worker.next(h).text("ack").unwrap();
    for (results, fits) in [(3, false), (2, true)] {
        worker.write(h, "BEGIN", &[("transaction", "t")], "");
        (0..results).for_each(|_| worker.send(h, "short", &[("transaction", "t")], "result"));
        worker.write(h, "ACK", &[("id", &ack), ("transaction", "t")], "");
        let error = worker.call(h, "COMMIT", &[("transaction", "t")], "");
        assert_eq!(error.is_none(), fits, "{error:?}");
        let unacked = h.host.queues().unwrap().queue("/", "in").unwrap().unacked;
        assert_eq!(
            (unacked, ready(h, "short")),
            if fits { (0, 2) } else { (1, 0) }
        );
    }
    assert!(
        producer
            .call(h, "SEND", &[("destination", "other,short")], "m")
            .unwrap()
            .contains("length limit")
    );
    assert_eq!(ready(h, "other"), 0);
}

#[test]
fn a_scheduled_message_waits_for_room_in_its_queue() {
    let h = &mut with_a_short_queue(8);
    let mut producer = Stomp::connect(h);
    for body in ["a", "b", "c", "d"] {
        producer.send(h, "short", &[("AMQ_SCHEDULED_DELAY", "50")], body);
    }
    h.run_for(Duration::from_secs(5));
    assert_eq!(
        (
            ready(h, "short"),
            h.host.queues().unwrap().scheduled().count()
        ),
        (2, 2)
    );
    let mut consumer = Stomp::reading(h, "short", &[]);
    assert_eq!([(); 4].map(|()| consumer.take(h)), ["a", "b", "c", "d"]);
}

#[test]
fn a_schedule_that_repeats_for_ever_stops_when_memory_and_disk_are_full_and_goes_on_after_a_purge()
{
    let h = &mut Harness::without_server(9, 1, &[]);
    h.host.cache_bytes = 1 << 20;
    h.start_server();
    let ids = h.world.ids();
    set_quotas(h, &ids, 10 << 20);
    let endless = [
        ("destination", "q"),
        ("AMQ_SCHEDULED_PERIOD", "100"),
        ("AMQ_SCHEDULED_REPEAT", "-1"),
    ];
    assert_eq!(
        Stomp::connect(h).call(h, "SEND", &endless, &"x".repeat(1 << 19)),
        None
    );
    h.run_for(Duration::from_secs(20));
    let stopped_at = ready(h, "q");
    h.run_for(Duration::from_secs(20));
    assert!(
        stopped_at > 16 && ready(h, "q") == stopped_at,
        "{stopped_at}, and then {}",
        ready(h, "q")
    );
    assert_eq!(h.api("DELETE", "/api/queues/%2F/q/contents", "").0, 204);
    h.run_until("it goes on", |h| ready(h, "q") > 0);
}

#[test]
fn a_message_that_comes_back_reaches_a_selector_that_has_looked_beyond_it() {
    let h = &mut Harness::new(10, 1);
    let mut producer = Stomp::connect(h);
    let mut first = Stomp::reading(h, "q", &[("selector", "n = 1")]);
    producer.send(h, "q", &[("n", "1")], "held");
    first.next(h);
    let mut second = Stomp::reading(h, "q", &[("selector", "n <> 2")]);
    producer.send(h, "q", &[("n", "2")], "refused");
    producer.send(h, "q", &[("n", "3")], "later");
    assert_eq!(second.take(h), "later");
    first.disconnect(h);
    assert_eq!(second.take(h), "held");
}

#[test]
fn a_sender_whose_messages_keep_a_topics_selector_busy_gives_way_to_others() {
    const SENT: usize = 50;
    let selector = format!("p LIKE '%{}b'", "a".repeat(400));
    let text = "a".repeat(2000);
    for is_amqp in [false, true] {
        let h = &mut Harness::new(11, 1);
        let mut costly = Stomp::reading(h, "/topic/t", &[("selector", &selector)]);
        let mut other = Stomp::reading(h, "/topic/u", &[]);
        let mut stomp = Stomp::connect(h);
        let amqp = h.connect();
        for text in std::iter::repeat_n(text.clone(), SENT).chain([format!("{text}b")]) {
            if is_amqp {
                let mut message = methods::message("amq.topic", "t", "last");
                message.properties.headers = Some(Table::from_iter([("p", Value::text(text))]));
                h.publish(amqp, &message);
            } else {
                stomp.send(h, "/topic/t", &[("p", &text)], "last");
            }
        }
        other.send(h, "/topic/u", &[], "served");
        assert_eq!(other.take(h), "served");
        let steps_meanwhile = h.host.queues().unwrap().filter_steps();
        assert_eq!(costly.take(h), "last");
        assert!(
            steps_meanwhile < h.host.queues().unwrap().filter_steps() / 4,
            "AMQP: {is_amqp}"
        );
    }
}
