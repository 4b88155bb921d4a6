//! Import and export.

use serde_json::{Value as Json, json};

use super::Server;

fn sample() -> Json {
    json!({
        "rabbit_version": "4.2.5",
        // The password is test12.
        "users": [{ "name": "ann", "password_hash": "kI3GCqW5JLMJa4iX1lo7X4D6XbYqlLgxIs30+P6tENUV2POR", "tags": "administrator" }],
        "vhosts": [{ "name": "shop", "metadata": { "description": "orders", "default_queue_type": "quorum" } }],
        "permissions": [{ "user": "ann", "vhost": "shop", "configure": ".*", "write": ".*", "read": ".*" }],
        "global_parameters": [{ "name": "internal_cluster_id", "value": "id" }, { "name": "cluster_name", "value": "shop" }],
        "parameters": [{ "component": "shovel", "vhost": "shop", "name": "s", "value": { "src-uri": "amqp:///shop", "src-queue": "orders", "dest-uri": "amqp:///shop", "dest-exchange": "amq.fanout" } }],
        "policies": [{ "vhost": "shop", "name": "short", "pattern": ".*", "apply-to": "queues", "definition": { "max-length": 9 } }],
        "queues": [{ "name": "orders", "vhost": "shop", "arguments": { "x-message-ttl": 1000 } }],
        "exchanges": [{ "name": "events", "vhost": "shop", "type": "topic" }],
        "bindings": [{ "source": "events", "vhost": "shop", "destination": "orders", "destination_type": "queue", "routing_key": "order.#" }],
    })
}

#[test]
fn an_export_loads_into_an_equal_server() {
    let mut server = Server::new();
    server.check(&format!(
        "POST definitions \u{feff}{0} => 204\n POST definitions {0} => 204",
        sample()
    ));
    server.log_in("ann", "test12");
    server.check(r#"GET queues/shop/orders?columns=type,policy,durable => 200 {"type":"quorum","policy":"short","durable":true}"#);
    let exported = server.get("definitions");
    assert_eq!(
        [&exported["parameters"], &exported["global_parameters"][0]],
        [&sample()["parameters"], &sample()["global_parameters"][1]]
    );
    let mut other = Server::new();
    other.check(&format!("POST definitions {exported} => 204"));
    assert_eq!(
        Server::loading(other.journal, 0).get("definitions"),
        exported
    );
}

#[test]
fn the_export_of_one_virtual_host_loads_into_another() {
    let mut server = Server::new();
    server.check(&format!(
        "POST definitions {} => 204\n PUT vhosts/copy => 201",
        sample()
    ));
    let mut exported = server.get("definitions/shop");
    server.check(&format!(
        "POST definitions/copy {exported} => 204\n POST definitions {exported} => 204"
    ));
    for (vhost, name) in [("copy", "copy"), ("%2F", "/")] {
        exported["original_vhost_name"] = name.into();
        assert_eq!(server.get(&format!("definitions/{vhost}")), exported);
    }
    server.check(
        "GET definitions/no => 400 vhost_not_found\n POST definitions/no {} => 400 vhost_not_found",
    );
}

#[test]
fn a_wrong_item_is_named_and_nothing_changes() {
    let mut server = Server::new();
    let before = server.get("definitions");
    let records = server.journal.len();
    for (pointer, value, reason) in [
        (
            "/users/0/password_hash",
            json!("x"),
            "users[0] 'ann': 'password_hash' must be base64",
        ),
        (
            "/users/0/tags",
            json!(null),
            "users[0] 'ann': 'tags' is missing",
        ),
        (
            "/vhosts/0/name",
            json!(5),
            "vhosts[0]: 'name' must be a string, not 5",
        ),
        (
            "/permissions/0/user",
            json!("bob"),
            "permissions[0] 'bob': there is no user 'bob'",
        ),
        (
            "/policies/0/definition",
            json!({ "max-length": -1 }),
            "policies[0] 'short': Validation failed: ",
        ),
        (
            "/policies/0/definition",
            json!({ "dead-letter-exchange": "events", "max-lenght": 5 }),
            "max-lenght is not a recognised policy setting",
        ),
        ("/exchanges/0/type", json!("topik"), "exchange type 'topik'"),
        (
            "/exchanges/0/type",
            json!(null),
            "exchanges[0] 'events': 'type' is missing",
        ),
        ("/queues", json!({}), "'queues' must be a list"),
        (
            "/queues/0/vhost",
            json!("shp"),
            "queues[0] 'orders': there is no virtual host 'shp'",
        ),
        (
            "/queues/0/arguments/x-message-ttl",
            json!("1"),
            "queues[0] 'orders': invalid arg 'x-message-ttl'",
        ),
        (
            "/bindings/0/destination",
            json!("ordres"),
            "bindings[0] 'events' -> 'ordres': no queue 'ordres'",
        ),
        (
            "/bindings/0/destination_type",
            json!("q"),
            "'destination_type' must be queue or exchange",
        ),
        ("/parameters", json!(1), "'parameters' must be a list"),
        ("", json!([]), "not definitions"),
        ("", json!({ "name": "a package" }), "not definitions"),
    ] {
        let mut wrong = sample();
        *wrong.pointer_mut(pointer).unwrap() = value;
        server.check(&format!("POST definitions {wrong} => 400 {reason}"));
        assert_eq!(
            (server.get("definitions"), server.journal.len()),
            (before.clone(), records),
            "{pointer}"
        );
    }
    server.check(
        "POST definitions {\"queues\":[],} => 400 not JSON: trailing comma at line 1 column 14",
    );
}

#[test]
fn items_may_name_what_exists_and_what_is_ignored_is_reported() {
    let mut server = Server::new();
    server.check("PUT queues/%2F/old => 201\n PUT exchanges/%2F/x => 201");
    let definitions = json!({
        "permissions": [{ "user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*" }],
        "queues": [{ "name": "old" }, { "name": "amq.gen-1" }],
        "bindings": [
            { "source": "x", "destination": "old", "destination_type": "queue" },
            { "source": "x", "destination": "amq.gen-1", "destination_type": "queue" },
        ],
        "parameters": [{ "name": "copy", "component": "federation-upstream" }],
        "queus": [{}],
    });
    let ignored = json!({ "ignored": [
        "queues[0] 'old': it exists, and stays as it is: inequivalent arg 'durable' for queue 'old' in vhost '/': received 'true' but current is 'false'",
        "queues[1] 'amq.gen-1': names that begin with 'amq.' are reserved",
        "bindings[1] 'x' -> 'amq.gen-1': names that begin with 'amq.' are reserved",
        "parameters[0] 'copy': tabmq has no federation",
        "queus: tabmq knows no such list",
    ]});
    server.check(&format!("POST definitions {definitions} => 200 {ignored}"));
    server.check(
        r#"GET exchanges/%2F/x/bindings/source?columns=destination => 200 [{"destination":"old"}]"#,
    );
}

#[test]
fn what_only_rabbitmq_can_load_is_skipped_with_all_that_needs_it() {
    let binding = |source, key| json!({ "source": source, "destination": "q", "destination_type": "queue", "routing_key": key });
    let remote = json!({ "src-uri": "amqp://u:secret@far.invalid", "src-queue": "q", "dest-uri": "amqp://", "dest-queue": "r" });
    let definitions = json!({
        "users": [
            // The password is guest.
            { "name": "old", "password_hash": "c2FsdF+QGvKX6cwMP3DZldzzhp4=", "hashing_algorithm": "rabbit_password_hashing_md5", "tags": "management" },
            { "name": "cut", "password_hash": "c2FsdA==", "hashing_algorithm": "rabbit_password_hashing_sha256", "tags": "" },
        ],
        "policies": [
            { "name": "shards", "pattern": ".*", "definition": { "shards-per-node": 2 } },
            { "name": "nested", "pattern": "(a(?1)?b)", "definition": { "max-length": 2 } },
        ],
        "exchanges": [{ "name": "once", "type": "x-message-deduplication" }, { "name": "hash", "type": "x-consistent-hash" }],
        "queues": [{ "name": "q", "type": "rabbit_quorum_queue" }, { "name": "m", "arguments": { "x-queue-type": "rabbit_mqtt_qos0_queue" } }, { "name": "t", "type": "quorum", "durable": false }, "text"],
        "bindings": [binding("once", ""), binding("hash", "1"), binding("", "q"), binding("", "other")],
        "parameters": [{ "component": "shovel", "name": "far", "value": remote }, { "component": "operator_policy", "name": "p" }],
    });
    let mut server = Server::new();
    let (status, body) = server.request(&format!("POST definitions?tabmq_host={{}} {definitions}"));
    let sentences = body["ignored"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| it.as_str().unwrap());
    let labels = Vec::from_iter(sentences.map(|it| it.split([' ', ':']).next().unwrap())).join(" ");
    let expected = "users[1] policies[0] policies[1] exchanges[0] queues[1] queues[2] queues[3] bindings[0] parameters[0] parameters[1]";
    assert_eq!((status, &*labels), (200, expected), "{body}");
    assert_eq!(
        server.queues.warnings().len(),
        11,
        "over HTTP the console has them too"
    );
    assert!(!body.to_string().contains("secret"));
    server.check(
        r#"GET queues/%2F/q/bindings?columns=source => 200 [{"source":""},{"source":"hash"}]
        GET queues?columns=type => 200 [{"type":"quorum"}]
        GET users/old?columns=hashing_algorithm => 200 {"hashing_algorithm":"rabbit_password_hashing_md5"}"#,
    );
    server.log_in("old", "guest");
    server.check("GET whoami => 200");
}

#[test]
fn policies_are_applied_once_and_have_a_limit() {
    let mut server = Server::new();
    let queues = Vec::from_iter((0..300).map(|n| json!({ "name": format!("q{n}") })));
    server.check(&format!(
        "POST definitions {} => 204",
        json!({ "queues": queues })
    ));
    let policy = |n: i32| json!({ "name": format!("p{n}"), "pattern": ".*", "priority": -n, "definition": { "max-length": n } });
    // With a choice after each policy, this would match 300 million times.
    let policies = Vec::from_iter((0..1000).map(policy));
    server.check(&format!(
        "POST definitions {} => 204",
        json!({ "policies": policies })
    ));
    server.check(r#"GET queues/%2F/q7?columns=policy => 200 {"policy":"p0"}"#);
    let more = json!({ "vhosts": [{ "name": "new" }], "policies": [policy(0), policy(1000)] });
    server.check(&format!(
        "POST definitions {more} => 400 has 1000 policies\n GET vhosts/new => 404"
    ));
    Server::loading(server.journal, 0)
        .check(r#"GET exchanges/%2F/amq.topic?columns=policy => 200 {"policy":"p0"}"#);
}

#[test]
fn a_field_that_nothing_reads_warns_and_an_export_has_none() {
    let mut server = Server::new();
    server.check(&format!("POST definitions {} => 204", sample()));
    let export = server.get("definitions");
    let mut server = Server::new();
    server.check(&format!("POST definitions {export} => 204"));
    assert_eq!(server.queues.warnings(), [""; 0]);
    server.check(
        r#"POST definitions {"queues":[{"name":"q","autoDelete":true,"exclusive":false}]} => 204
        PUT vhosts/v {"tracing":true} => 201
        PUT queues/v/q {"type":"quorum","durable":true} => 201
        POST definitions {"vhosts":[{"name":"v","limits":[{"max-queues":1}]}]} => 200
        POST definitions/v {"queues":[],"limits":{"max-queues":1}} => 200
        POST definitions {"global_parameters":[{"name":"g"}]} => 200"#,
    );
    let names = Vec::from_iter(
        server
            .queues
            .warnings()
            .iter()
            .filter_map(|it| it.split('\'').nth(1)),
    );
    assert_eq!(names, ["autoDelete", "tracing", "type"]);
}

#[test]
fn a_queue_that_rabbitmq_4_3_refuses_warns_unless_it_is_imported() {
    let mut server = Server::new();
    server.check(
        r#"POST definitions {"queues":[{"name":"imported","durable":false}]} => 204
        PUT queues/%2F/q {} => 201"#,
    );
    assert!(
        matches!(server.queues.warnings(), [one] if one.starts_with("queue 'q' in vhost '/' is neither"))
    );
}
