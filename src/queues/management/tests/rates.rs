//! Counts, rates and samples.

use serde_json::json;
use tabmq_base::time::Instant;
use tabmq_queues::{Outcome, Output};

use super::Server;

/// Publishes two messages in each of these seconds.
fn publish_during(server: &mut Server, seconds: std::ops::Range<u64>) {
    for second in seconds {
        server.queues.tick(Instant(second * 1000));
        (0..2).for_each(|_| server.publish("q", "x"));
    }
}

#[test]
fn a_rate_follows_the_traffic_and_needs_no_timer() {
    let mut server = Server::new();
    server.check("PUT queues/%2F/q => 201");
    publish_during(&mut server, 0..23);
    server.queues.tick(Instant(23_000));
    let rates = "columns=messages_details,message_stats.publish_details,message_stats.publish";
    let expected = r#"{"messages_details":{"rate":2.0},"message_stats":{"publish":46,"publish_details":{"rate":2.0}}}"#;
    server.check(&format!(
        r#"GET queues/%2F/q?{rates} => 200 {expected}
        GET vhosts/%2F?{rates} => 200 {expected}
        GET overview?columns=message_stats.publish_details => 200 {{"message_stats":{{"publish_details":{{"rate":2.0}}}}}}
        GET exchanges/%2F/amq.default?columns=message_stats.publish_out => 200 {{"message_stats":{{"publish_out":46}}}}"#
    ));
    assert_eq!(server.queues.deadline(), None);
    // The first tick after a silence samples the end of the interval in which the traffic has
    // stopped.
    server.queues.tick(Instant(100_000));
    assert_eq!(
        server.get("queues/%2F/q")["message_stats"]["publish_details"],
        json!({ "rate": 0.0 })
    );
    server.check(
        r#"DELETE queues/%2F/q/contents => 204
        GET queues/%2F/q?columns=messages_ready_details => 200 {"messages_ready_details":{"rate":-9.2}}
        GET queues?columns=message_stats&disable_stats=true => 200 [{}]"#,
    );
}

#[test]
fn samples_go_back_as_far_as_they_are_remembered() {
    let mut server = Server::new();
    server.check("PUT queues/%2F/q => 201");
    publish_during(&mut server, 0..12);
    server.queues.tick(Instant(31_000));
    let samples = [(30_000, 24), (20_000, 24), (10_000, 20), (0, 0)];
    let samples =
        samples.map(|(timestamp, sample)| json!({ "timestamp": timestamp, "sample": sample }));
    assert_eq!(
        server.get("queues/%2F/q?lengths_age=60&lengths_incr=10")["messages_details"],
        json!({ "rate": 0.0, "avg": 17.0, "avg_rate": 0.8, "samples": samples })
    );
    publish_during(&mut server, 35..501);
    let queue = server.get("queues/%2F/q?msg_rates_age=500&msg_rates_incr=5");
    let details = &queue["message_stats"]["publish_details"];
    assert_eq!(
        (
            details["samples"].as_array().unwrap().len(),
            &details["avg_rate"]
        ),
        (65, &json!(2.0))
    );

    let queues = Vec::from_iter((0..70).map(|n| json!({ "name": format!("q{n}") })));
    server.check(&format!(
        "GET queues?lengths_age=501&lengths_incr=1 => 400 500 samples
        GET queues?lengths_age=x&lengths_incr=1 => 400 'lengths_age' must be
        POST definitions {} => 204
        GET queues?lengths_age=500&lengths_incr=1 => 400 100000 samples",
        json!({ "queues": queues })
    ));
}

#[test]
fn each_kind_of_delivery_is_counted_and_outlasts_its_channel() {
    let mut server = Server::new();
    server.check("PUT queues/%2F/q => 201");
    (0..3).for_each(|_| server.publish("q", "x"));
    let session = server.connect(7, "guest");
    server.queues.get(session, "q", true).unwrap();
    server.queues.get(session, "q", false).unwrap();
    server.consume(session, "q", 0);
    server.queues.get(session, "q", false).unwrap();
    let ids = server.outputs.iter().filter_map(|it| {
        if let Output::Delivery(_, it) = it {
            it.id
        } else {
            None
        }
    });
    let ids = Vec::from_iter(ids);
    server.queues.settle(session, &ids[..1], Outcome::Ack);
    server.queues.settle(session, &ids[1..], Outcome::Requeue);
    server.run();
    let counts = |server: &mut Server, path| {
        let found = server.get(path);
        let stats = &found.get(0).unwrap_or(&found)["message_stats"];
        [
            "get_no_ack",
            "get",
            "get_empty",
            "deliver",
            "redeliver",
            "deliver_get",
            "ack",
        ]
        .map(|it| stats[it].clone())
    };
    let expected = [1, 1, 1, 2, 1, 4, 1];
    for path in ["queues/%2F/q", "channels", "vhosts", "overview"] {
        assert_eq!(counts(&mut server, path), expected, "{path}");
    }
    server.queues.disconnect(session.connection);
    assert_eq!(counts(&mut server, "overview"), expected);
    server.check("DELETE queues/%2F/q => 204");
    let churn = &server.get("overview")["churn_rates"];
    for name in
        "connection_created connection_closed channel_created channel_closed queue_created queue_deleted"
            .split(' ')
    {
        assert_eq!(churn[name], 1, "{name}");
    }
}

#[test]
fn memory_grows_with_the_backlog() {
    let mut server = Server::new();
    server.check("PUT queues/%2F/q => 201");
    let empty = server.get("queues/%2F/q")["memory"].as_u64().unwrap();
    publish_during(&mut server, 0..10);
    assert!(empty > 0 && server.get("queues/%2F/q")["memory"].as_u64().unwrap() > empty);
}
