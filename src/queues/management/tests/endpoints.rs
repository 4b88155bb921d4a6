//! Statuses, fields and errors. The expected ones are RabbitMQ's.

use serde_json::json;
use tabmq_queues::{ConnectionId, Output};

use super::Server;

#[test]
fn queues_and_exchanges_are_declared_listed_and_deleted() {
    Server::new().check(
        r#"
        PUT vhosts/v => 201
        PUT queues/v/q {} => 201
        PUT queues/v/q => 204
        PUT queues/v/q {"durable":true} => 400 inequivalent arg 'durable' for queue 'q' in vhost 'v': received 'true' but current is 'false'
        GET queues/v/q?columns=durable,arguments,type,exclusive,messages => 200 {"arguments":{"x-queue-type":"classic"},"durable":false,"exclusive":false,"type":"classic","messages":0}
        PUT queues/v/a%2Fb%20%ED%81%90 {"durable":"true","arguments":{"x-queue-type":"quorum"}} => 201
        GET queues/v?columns=name,delivery_limit => 200 [{"name":"a/b 큐","delivery_limit":20},{"name":"q"}]
        PUT queues/no/q => 404 {"error":"not_found","reason":"vhost_not_found"}
        GET queues/no => 404 {"error":"Object Not Found","reason":"Not Found"}
        GET queues/v/no => 404
        DELETE queues/v/no => 404
        DELETE queues/v/no/contents => 404
        PUT queues/v/amq.x => 401 {"error":"not_authorised","reason":"Access refused."}
        PUT queues/v/b {"durable":1} => 400 'durable' must be true or false, not 1
        PUT queues/v/b {"arguments":{"x-message-ttl":"x"}} => 400 invalid arg 'x-message-ttl' for queue 'b' in vhost 'v'
        PUT queues/v/b {"arguments":{"a":null}} => 400 null_not_allowed
        PUT queues/v/b { => 400 not_json
        PUT queues/%2F/refused {"durable":true,"arguments":{"x-queue-type":"stream"}} => 400 too few brokers
        DELETE queues/v/q => 204
        PUT exchanges/v/x {"type":"topic","arguments":[]} => 201
        GET exchanges/v/x => 200 {"arguments":{},"auto_delete":false,"durable":false,"internal":false,"name":"x","type":"topic","vhost":"v"}
        PUT exchanges/v/y {"type":"no"} => 400 exchange type 'no'
        GET exchanges/v/amq.default?columns=name,type => 200 {"name":"","type":"direct"}
        DELETE exchanges/v/amq.topic => 401 Access refused.
        DELETE exchanges/v/x => 204
        DELETE exchanges/v/x => 404
        DELETE vhosts/v => 204
        DELETE vhosts/v => 404
        GET queues => 200 []
        "#,
    );
}

#[test]
fn a_binding_is_found_at_the_location_of_its_creation() {
    Server::new().check(
        r#"
        PUT queues/%2F/q => 201
        PUT exchanges/%2F/x => 201
        POST bindings/%2F/e/x/q/q {"routing_key":"a b.#/~"} => 201 {"location":"q/a%2Bb.%2523%252F%257E"}
        POST bindings/%2F/e/x/q/q => 201 {"location":"q/~"}
        POST bindings/%2F/e/x/q/no => 404 no queue 'no' in vhost '/'
        POST bindings/%2F/e/x/e/amq.topic {"routing_key":"k.*"} => 201
        GET bindings/%2F/e/x/q/q/~ => 200 {"arguments":{},"destination":"q","destination_type":"queue","properties_key":"~","routing_key":"","source":"x","vhost":"/"}
        GET queues/%2F/q/bindings?columns=properties_key => 200 [{"properties_key":"q"},{"properties_key":"~"},{"properties_key":"a+b.%23%2F%7E"}]
        GET exchanges/%2F/amq.topic/bindings/destination?columns=source => 200 [{"source":"x"}]
        GET exchanges/%2F/amq.default/bindings/source?columns=destination => 200 [{"destination":"q"}]
        DELETE exchanges/%2F/x?if-unused=true => 400 exchange 'x' in vhost '/' in use
        DELETE bindings/%2F/e/x/q/q/no => 404
        DELETE bindings/%2F/e/x/q/q/~ => 204
        DELETE bindings/%2F/e/x/q/q/a%2Bb.%2523%252F%257E => 204
        DELETE bindings/%2F/e/x/e/amq.topic/k.* => 204
        GET bindings?columns=source => 200 [{"source":""}]
        "#,
    );
    let mut server = Server::new();
    server.check("PUT queues/%2F/q => 201");
    let [one, _] = [1, 2].map(|n| {
        server
            .request(&format!(
                r#"POST bindings/%2F/e/amq.match/q/q {{"arguments":{{"z":true,"n":{n}}}}}"#
            ))
            .1
    });
    server.check(&format!(
        "DELETE bindings/%2F/e/amq.match/q/{} => 204",
        one["location"].as_str().unwrap()
    ));
    server.check(
        r#"GET bindings/%2F/e/amq.match/q/q?columns=arguments.n => 200 [{"arguments":{"n":2}}]"#,
    );
}

#[test]
fn a_policy_applies_to_existing_queues() {
    Server::new().check(
        r#"
        PUT queues/%2F/q => 201
        PUT policies/%2F/p {"pattern":"q","definition":{"max-length":1}} => 201
        GET policies => 200 [{"apply-to":"all","definition":{"max-length":1},"name":"p","pattern":"q","priority":0,"vhost":"/"}]
        GET queues/%2F/q?columns=policy,effective_policy_definition => 200 {"policy":"p","effective_policy_definition":{"max-length":1}}
        PUT policies/%2F/p {"pattern":"q","definition":{"a":1}} => 400 Validation failed
        PUT policies/%2F/p {} => 400 key_missing,pattern},{key_missing,definition
        PUT policies/no/p {} => 404 vhost_not_found
        DELETE policies/%2F/p => 204
        GET policies/%2F/p => 404
        "#,
    );
}

#[test]
fn lists_are_sorted_filtered_and_paged() {
    let mut server = Server::new();
    server.check("PUT queues/%2F/a => 201\n PUT queues/%2F/b.1 => 201\n PUT queues/%2F/b21 => 201");
    server.publish("b.1", "x");
    server.check(
        r#"
        GET queues?columns=name&sort=messages&sort_reverse=true&page=1&page_size=1 => 200 {"filtered_count":3,"item_count":1,"items":[{"name":"b.1"}],"page":1,"page_count":3,"page_size":1,"total_count":3}
        GET queues?columns=name&page=1&name=B.1 => 200 {"filtered_count":1,"item_count":1,"items":[{"name":"b.1"}],"page":1,"page_count":1,"page_size":100,"total_count":3}
        GET queues?columns=name&page=2&page_size=1&name=%5Eb.1&use_regex=true => 200 {"filtered_count":2,"item_count":1,"items":[{"name":"b21"}],"page":2,"page_count":2,"page_size":1,"total_count":3}
        GET queues?page=9 => 400 Page out of range, page: 9 page size: 100, len: 3
        GET queues?page=0 => 400 Invalid pagination parameters
        GET queues?page=1&page_size=501 => 400 Invalid pagination parameters
        "#,
    );
}

#[test]
fn counts_of_messages_consumers_and_connections_are_exact() {
    let mut server = Server::new();
    server.check("PUT queues/%2F/q => 201");
    (0..5).for_each(|_| server.publish("q", "abc"));
    let session = server.connect(7, "guest");
    server.consume(session, "q", 2);
    let name = "127.0.0.1:7%20-%3E%20127.0.0.1:5672";
    server.check(&format!(
        r#"
        GET queues/%2F/q?columns=messages,messages_ready,messages_unacknowledged,consumers,message_bytes => 200 {{"messages":5,"messages_ready":3,"messages_unacknowledged":2,"consumers":1,"message_bytes":15}}
        GET overview?columns=queue_totals.messages,object_totals.connections,object_totals.channels,rabbitmq_version => 200 {{"queue_totals":{{"messages":5}},"object_totals":{{"connections":1,"channels":1}},"rabbitmq_version":"4.2.5"}}
        GET consumers?columns=consumer_tag,prefetch_count,queue,channel_details.peer_port => 200 [{{"consumer_tag":"tag","prefetch_count":2,"queue":{{"name":"q","vhost":"/"}},"channel_details":{{"peer_port":7}}}}]
        GET connections?columns=client_properties,port,user_provided_name => 200 [{{"client_properties":{{"connection_name":"worker"}},"port":5672,"user_provided_name":"worker"}}]
        GET channels/{name}%20(1)?columns=messages_unacknowledged,consumer_details.consumer_tag => 200 {{"messages_unacknowledged":2,"consumer_details":[{{"consumer_tag":"tag"}}]}}
        DELETE queues/%2F/q?if-empty=true => 400 not empty
        DELETE queues/%2F/q?if-unused=true => 400 in use
        DELETE queues/%2F/q/contents => 204
        GET vhosts/%2F?columns=messages_ready,messages => 200 {{"messages_ready":0,"messages":2}}
        DELETE connections/no => 404
        DELETE connections/{name}?reason=enough => 204
        "#
    ));
    assert!(
        matches!(server.outputs.last(), Some(Output::Evicted { connection: ConnectionId(7), reason }) if reason == "enough")
    );
}

#[test]
fn the_scene_has_the_first_messages_of_queues_and_consumers() {
    let mut server = Server::new();
    server.check(
        r#"
        PUT queues/%2F/q {"arguments":{"x-dead-letter-exchange":"dead"}} => 201
        PUT exchanges/%2F/x {"arguments":{"alternate-exchange":"amq.fanout"}} => 201
        POST bindings/%2F/e/x/q/q {"routing_key":"k"} => 201
        "#,
    );
    ["one", &"큐".repeat(50), "three"]
        .into_iter()
        .for_each(|text| server.publish("q", text));
    let session = server.connect(7, "guest");
    server.consume(session, "q", 1);
    let scene = server.get("tabmq/scene/%2F?messages=1");
    let queue = &scene["queues"][0];
    let consumer = &scene["consumers"][0];
    assert_eq!(
        [
            &queue["ready"],
            &queue["unacked"],
            &queue["dead_letter_exchange"]
        ],
        [&json!(2), &json!(1), &json!("dead")]
    );
    assert_eq!(queue["messages"].as_array().unwrap().len(), 1);
    assert_eq!(queue["messages"][0]["text"], "큐".repeat(33));
    assert_eq!(
        [&consumer["messages"][0]["text"], &consumer["connection"]],
        [&json!("one"), &json!(7)]
    );
    assert_eq!(scene["connections"][0]["label"], "worker");
    assert_eq!(scene["bindings"].as_array().unwrap().len(), 1);
    assert_eq!(
        scene["exchanges"].as_array().unwrap().last().unwrap()["alternate_exchange"],
        "amq.fanout"
    );
}

#[test]
fn health_checks_report_a_blocked_journal() {
    let mut server = Server::new();
    server.check(
        r#"
        GET aliveness-test/%2F => 200 {"status":"ok"}
        GET aliveness-test/no => 404
        GET health/checks/alarms => 200 {"status":"ok"}
        GET health/checks/protocol-listener/mqtt => 503 No active listener
        GET health/checks/nothing => 404
        "#,
    );
    assert!(
        server
            .get("feature-flags")
            .as_array()
            .unwrap()
            .iter()
            .any(|flag| flag["name"] == "stream_queue")
    );
    server.management.set_blocked(Some("diskFull"));
    server.check("GET health/checks/local-alarms => 503 diskFull");
    assert_eq!(server.get("nodes")[0]["disk_free_alarm"], true);
}

#[test]
fn the_ports_of_the_host_are_listed_and_checked() {
    let listeners = json!([
        { "protocol": "amqp/ssl", "host": "127.0.0.1", "port": 5672, "expires": 10 * 24 * 3_600_000 },
        { "protocol": "http/web-stomp", "host": "::", "port": 15674 },
    ]);
    let host = format!(
        "tabmq_host={}",
        json!({ "listeners": listeners, "node": { "processors": 2 } })
    );
    let mut server = Server::new();
    server.connect(7, "guest");
    server.check(&format!(
        r#"
        GET overview?{host}&columns=listeners.port => 200 {{"listeners":[{{"port":5672}},{{"port":15674}}]}}
        GET nodes?{host}&columns=processors => 200 [{{"processors":2}}]
        GET connections?{host}&columns=ssl => 200 [{{"ssl":true}}]
        GET health/checks/port-listener/5672?{host} => 200 {{"status":"ok","port":5672}}
        GET health/checks/port-listener/1?{host} => 503 {{"status":"failed","reason":"No active listener","missing":1,"ports":[5672,15674]}}
        GET health/checks/port-listener/x?{host} => 400 Invalid port
        GET health/checks/protocol-listener/AMQPS,web-stomp?{host} => 200
        GET health/checks/protocol-listener/amqp?{host} => 503 No active listener
        GET health/checks/protocol-listener/amqp0-9-1 => 200
        GET health/checks/protocol-listener/amqp1.0 => 200
        GET health/checks/certificate-expiration/1/weeks?{host} => 200
        GET health/checks/certificate-expiration/11/days?{host} => 503 Certificates expiring
        GET health/checks/certificate-expiration/1/hours?{host} => 400 Unit must be
        "#
    ));
}

#[test]
fn a_change_is_answered_after_its_commit() {
    let mut server = Server::new();
    for line in [
        r#"PUT users/ann {"tags":""}"#,
        r#"PUT queues/%2F/q {"durable":true}"#,
        r#"POST exchanges/%2F//publish {"routing_key":"q","payload":"","payload_encoding":"string","properties":{"delivery_mode":2}}"#,
        r#"POST queues/%2F/q/get {"count":1,"ackmode":"ack_requeue_false","encoding":"auto"}"#,
        r#"POST definitions {"queues":[{"name":"r"}]}"#,
        "DELETE vhosts/%2F",
    ] {
        server.is_stalled = true;
        server.begin(line);
        assert_eq!(server.management.pop_response(), None, "{line}");
        server.is_stalled = false;
        server.run();
        assert!(
            server.management.pop_response().unwrap().1.status < 300,
            "{line}"
        );
    }
}

#[test]
fn any_request_gets_one_response() {
    let mut server = Server::new();
    server.login = None;
    let long = "n".repeat(256);
    server.check(&format!(
        "GET nope => 404\n POST overview => 405\n PATCH queues/%2F/q => 405\n GET queues/%2F/q/get => 405
         GET queues/%2 => 400 escapes\n GET queues/%FF => 400 UTF-8\n PUT queues/%2F/{long} => 400 255 bytes"
    ));
    let deep = |n| {
        format!(
            r#"{{"arguments":{}1{}}}"#,
            r#"{"a":"#.repeat(n),
            "}".repeat(n)
        )
    };
    server.check(&format!(
        "PUT queues/%2F/q {} => 400 levels\n PUT queues/%2F/q {} => 400 not_json",
        deep(100),
        deep(9999)
    ));

    let first = [
        "queues",
        "exchanges",
        "bindings",
        "vhosts",
        "users",
        "permissions",
        "policies",
        "definitions",
        "tabmq/queues",
        "parameters/shovel",
        "global-parameters",
    ];
    let rest = [
        "",
        "/%2F",
        "/%2F/q",
        "/%2F//",
        "/%2F/q/get",
        "/%2F//publish",
        "/%2F/q/retry",
        "/%2F/e/amq.topic/q/q",
    ];
    let fields = [
        "count",
        "arguments",
        "tags",
        "payload",
        "properties",
        "routing_key",
        "definition",
        "pattern",
        "queues",
        "metadata",
        "value",
    ];
    for value in [
        "null",
        "-1",
        "1e400",
        "18446744073709551615",
        r#""""#,
        "[[]]",
        r#"{"":{}}"#,
    ] {
        let body = fields
            .map(|field| format!(r#""{field}":{value}"#))
            .join(",");
        for method in ["PUT", "POST", "GET", "DELETE"] {
            for path in first
                .iter()
                .flat_map(|first| rest.map(|rest| format!("{first}{rest}")))
            {
                server.begin("PUT vhosts/%2F");
                server.begin("PUT queues/%2F/q");
                while server.management.pop_response().is_some() {}
                assert!(server.request(&format!("{method} {path} {{{body}}}")).0 < 500);
            }
        }
    }
}
