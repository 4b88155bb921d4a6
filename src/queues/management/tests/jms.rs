//! The endpoints below `tabmq/jms`.

use std::sync::Arc;

use serde_json::{Value as Json, json};
use tabmq_jms::{BodyKind, JmsMessage};
use tabmq_queues::jms::{self, Address, AddressKind, SubscriberSpec};
use tabmq_queues::{DeathReason, Output, SessionId, Table, Value};

use super::Server;

impl Server {
    fn send(
        &mut self,
        session: SessionId,
        to: &str,
        text: &str,
        properties: &[(&'static str, &str)],
    ) {
        let message = JmsMessage {
            id: format!("ID:{text}").into(),
            is_persistent: true,
            priority: 4,
            properties: Table::from_iter(
                properties
                    .iter()
                    .map(|(name, it)| (*name, Value::text(*it))),
            ),
            body_kind: BodyKind::Text,
            body: text.to_owned().into(),
            ..JmsMessage::default()
        };
        let to = Address::parse(to, AddressKind::Queue);
        let message = message.into_message().unwrap();
        self.queues.check_send(&to, &message).unwrap();
        self.queues.send(session, &to, message, None);
        self.run();
    }

    fn subscribe(&mut self, session: SessionId, queue: &str, selector: &str) {
        let selector = jms::parse_selector(selector).unwrap().map(Arc::new);
        self.queues
            .subscribe(
                session,
                queue,
                &SubscriberSpec {
                    selector,
                    ..SubscriberSpec::default()
                },
            )
            .unwrap();
        self.queues.add_credit(session, 100);
        self.run();
    }

    /// The durable subscription `all` of a client, as a STOMP client's is stored.
    fn add_subscription(&mut self, client: &str, topic: &str, key: &str) {
        let queue = format!("subscription%3A%2F%2F{client}%2Fall");
        let exchange = Address::parse(topic, AddressKind::Topic).exchange();
        let arguments = json!({
            "x-jms-topics": format!("topic://{topic}"),
            "x-jms-selector": "convert_string_expressions:n > 1",
            "x-jms-client-id": client,
            "x-jms-subscription": "all",
        });
        self.check(&format!(
            r#"PUT queues/%2F/{queue} {{"durable":true,"arguments":{arguments}}} => 201
               POST bindings/%2F/e/{exchange}/q/{queue} {{"routing_key":"{key}"}} => 201"#
        ));
    }

    fn reject_all(&mut self) {
        for output in std::mem::take(&mut self.outputs) {
            if let Output::Delivery(session, delivery) = output {
                self.queues.reject(
                    session,
                    delivery.id.unwrap(),
                    DeathReason::Rejected,
                    Some(b"no"),
                );
            }
        }
        self.run();
    }

    /// One field of each item of a list.
    fn column(&mut self, path: &str, field: &str) -> Json {
        column(&self.get(path), field)
    }
}

fn column(list: &Json, field: &str) -> Json {
    list.as_array()
        .unwrap()
        .iter()
        .map(|item| item[field].clone())
        .collect()
}

#[test]
fn the_scene_has_topics_subscriptions_selectors_and_groups_but_no_advisories() {
    let mut server = Server::new();
    let session = server.connect(1, "guest");
    server.add_subscription("a", "news.>", "news.#");
    server.add_subscription("b", "other.*", "other.*");
    server.check(r#"PUT exchanges/%2F/ActiveMQ.Advisory {"type":"topic"} => 201"#);
    server.add_subscription("c", "ActiveMQ.Advisory.Queue", "ActiveMQ.Advisory.Queue");
    server.send(session, "topic://news.today", "one", &[("n", "1")]);
    server.send(session, "topic://news.today", "two", &[("n", "2")]);
    server.send(
        session,
        "orders",
        "tea",
        &[("kind", "drink"), ("JMSXGroupID", "table")],
    );
    server.send(session, "orders", "cake", &[("kind", "food")]);
    server.send(
        session,
        "orders",
        "later",
        &[("AMQ_SCHEDULED_DELAY", "1000")],
    );
    server.subscribe(
        session,
        "orders",
        "convert_string_expressions:kind = 'drink'",
    );

    let scene = server.get("tabmq/jms/scene");
    assert_eq!(
        column(&scene["exchanges"], "name"),
        json!(["news.today", "other.*"])
    );
    assert_eq!(column(&scene["exchanges"], "enqueued"), json!([2, 0]));
    assert_eq!(
        column(&scene["bindings"], "routing_key"),
        json!(["n > 1", "n > 1"])
    );
    let names = json!(["orders", "subscription://a/all", "subscription://b/all"]);
    assert_eq!(column(&scene["queues"], "name"), names);
    assert_eq!(column(&scene["queues"], "ready"), json!([1, 1, 0]));
    let subscription =
        json!({ "client_id": "a", "name": "all", "topics": ["news.>"], "selector": "n > 1" });
    assert_eq!(scene["queues"][1]["subscription"], subscription);
    let consumer = &scene["consumers"][0];
    assert_eq!(
        (&consumer["selector"], &consumer["groups"]),
        (&json!("kind = 'drink'"), &json!(1))
    );
    let held = &consumer["messages"][0];
    assert_eq!(
        (&held["group"], &held["properties"]),
        (&json!("table"), &json!(["kind=drink"]))
    );
    assert_eq!(scene["scheduled"], 1);
    assert!(
        !server
            .get("tabmq/scene/%2F")
            .to_string()
            .contains("ActiveMQ.")
    );
}

#[test]
fn a_message_that_needs_no_ack_counts_as_dequeued() {
    let mut server = Server::new();
    let session = server.connect(1, "guest");
    server.send(session, "orders", "tea", &[]);
    server
        .queues
        .subscribe(
            session,
            "orders",
            &SubscriberSpec {
                no_ack: true,
                ..SubscriberSpec::default()
            },
        )
        .unwrap();
    server.queues.add_credit(session, 1);
    server.run();
    assert_eq!(
        column(&server.get("tabmq/jms/scene")["queues"], "dequeued"),
        json!([1])
    );
}

#[test]
fn destinations_are_made_by_names_that_a_client_can_use() {
    let mut server = Server::new();
    server.check(
        r#"PUT tabmq/jms/queues/orders => 201
           PUT tabmq/jms/queues/orders => 204
           PUT tabmq/jms/topics/news => 201
           PUT tabmq/jms/topics/news => 204
           PUT tabmq/jms/queues/a,b => 400 Invalid destination name
           PUT tabmq/jms/queues/amq.x => 400 Invalid destination name
           PUT tabmq/jms/topics/a.* => 400 Invalid destination name
           PUT tabmq/jms/topics/ActiveMQ.Advisory.Queue => 400 Invalid destination name
           PUT tabmq/jms/queues/topic%3A%2F%2Fx => 400 Invalid destination name
           DELETE tabmq/jms/topics/news => 204
           DELETE tabmq/jms/topics/news => 404
           GET tabmq/jms/queues/missing/messages => 404
           GET tabmq/jms/queues/orders/retry => 405
           GET tabmq/jms/schedules?count=x => 400 'count' must be"#,
    );
}

#[test]
fn only_an_administrator_may_ask() {
    let mut server = Server::new();
    server.check(
        r#"PUT tabmq/jms/queues/q => 201
           PUT users/ann {"password":"p","tags":"management"} => 201
           PUT permissions/%2F/ann {"configure":".*","write":".*","read":".*"} => 201"#,
    );
    server.log_in("ann", "p");
    server.check(
        "GET tabmq/jms/scene => 401
         GET tabmq/jms/queues/q/messages => 401
         POST tabmq/jms/queues/q/retry => 401
         PUT tabmq/jms/topics/t => 401
         DELETE tabmq/jms/topics/t => 401
         GET tabmq/jms/schedules => 401
         DELETE tabmq/jms/schedules/x => 401",
    );
}

#[test]
fn a_retry_sends_each_dead_letter_back_and_leaves_what_has_no_place() {
    let mut server = Server::new();
    let session = server.connect(1, "guest");
    server.add_subscription("a", "news", "news");
    server.check(
        r#"PUT queues/%2F/full {"durable":true,"arguments":{"x-max-length":1,"x-overflow":"reject-publish"}} => 201"#,
    );
    for (to, queue) in [
        ("orders", "orders"),
        ("topic://news", "subscription://a/all"),
        ("full", "full"),
    ] {
        server.send(session, to, to, &[("n", "2")]);
        server.subscribe(session, queue, "");
    }
    server.reject_all();
    server.queues.close_session(session);
    server.publish("full", "filler");
    server.publish("ActiveMQ.DLQ", "stranger");

    let dead = "tabmq/jms/queues/ActiveMQ.DLQ/messages";
    assert_eq!(
        server.column(dead, "died_in"),
        json!(["queue://orders", "topic://news", "queue://full", null])
    );
    server.check(r#"POST tabmq/jms/queues/ActiveMQ.DLQ/retry => 200 {"retried":2,"left":2}"#);

    let mut server = Server::loading(server.journal, 0);
    assert_eq!(server.column(dead, "payload"), json!(["full", "stranger"]));
    for queue in ["orders", "subscription%3A%2F%2Fa%2Fall"] {
        let message = &server.get(&format!("tabmq/jms/queues/{queue}/messages"))[0];
        assert_eq!(
            (&message["properties"], &message["died_in"]),
            (&json!({ "n": "2" }), &Json::Null)
        );
        assert_eq!(
            (&message["class"], &message["persistent"]),
            (&json!("TextMessage"), &json!(true))
        );
    }
}

#[test]
fn schedules_are_listed_from_the_journal_and_deleted_by_their_job() {
    let mut server = Server::new();
    let session = server.connect(1, "guest");
    server.check("GET tabmq/jms/schedules => 200 []");
    for (text, delay) in [("a", "3000"), ("b", "1000"), ("c", "2000")] {
        server.send(
            session,
            "topic://news",
            text,
            &[("AMQ_SCHEDULED_DELAY", delay)],
        );
    }

    let mut server = Server::loading(server.journal, 0);
    assert_eq!(
        server.column("tabmq/jms/schedules", "due"),
        json!([3000, 1000, 2000])
    );
    assert_eq!(
        server.column("tabmq/jms/schedules?count=2", "payload"),
        json!(["a", "b"])
    );
    let second = server.get("tabmq/jms/schedules")[1].clone();
    assert_eq!(second["destination"], "topic://news");
    let job = second["properties"]["scheduledJobId"].as_str().unwrap();
    server.check(&format!(
        "DELETE tabmq/jms/schedules/{job} => 204\nDELETE tabmq/jms/schedules/{job} => 404"
    ));

    let mut server = Server::loading(server.journal, 0);
    assert_eq!(
        server.column("tabmq/jms/schedules", "payload"),
        json!(["a", "c"])
    );
}
