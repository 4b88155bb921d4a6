//! Shovels, global parameters, and what tabmq lacks.

use serde_json::json;
use tabmq_base::time::Instant;

use super::Server;

const SHOVEL: &str =
    r#"{"src-uri":"amqp://","src-queue":"a","dest-uri":"amqp://","dest-queue":"b"}"#;

#[test]
fn a_shovel_is_declared_reported_and_deleted() {
    let mut server = Server::new();
    server.check("PUT queues/%2F/a => 201");
    server.publish("a", "x");
    server.queues.tick(Instant(1_709_190_245_000));
    server.check(&format!(
        r#"PUT parameters/shovel/%2F/s {{"value":{SHOVEL}}} => 201
        GET parameters => 200 [{{"vhost":"/","component":"shovel","name":"s","value":{SHOVEL}}}]
        GET parameters/federation-upstream => 200 []
        GET queues/%2F/b?columns=messages => 200 {{"messages":1}}
        GET shovels?columns=state,forwarded,src_queue,timestamp => 200 [{{"state":"running","forwarded":1,"src_queue":"a","timestamp":"2024-02-29 7:04:05"}}]
        DELETE shovels/vhost/%2F/s/restart => 204
        GET shovels/vhost/%2F/s?columns=name => 200 {{"name":"s"}}
        PUT parameters/shovel/%2F/s {{"value":{SHOVEL}}} => 204
        PUT parameters/shovel/%2F/t {{"value":{{}}}} => 400 Validation failed
        PUT parameters/shovel/no/t {{"value":{SHOVEL}}} => 404 vhost_not_found
        PUT users/ann {{"password":"p","tags":"monitoring"}} => 201
        PUT permissions/%2F/ann {{"configure":".*","write":".*","read":".*"}} => 201"#
    ));
    // A shovel's URIs can have passwords.
    server.log_in("ann", "p");
    server.check(&format!(
        r#"GET shovels => 200
        GET parameters => 401
        GET parameters/shovel/%2F/s => 401
        DELETE shovels/vhost/%2F/s => 401
        PUT parameters/shovel/%2F/t {{"value":{SHOVEL}}} => 401
        PUT global-parameters/g {{"value":1}} => 401"#
    ));
    server.login = None;
    server.check(
        "DELETE parameters/shovel/%2F/s => 204\n DELETE shovels/vhost/%2F/s => 404\n GET shovels => 200 []",
    );
}

#[test]
fn a_policymaker_can_not_shovel_from_or_to_a_virtual_host_without_access() {
    let mut server = Server::new();
    server.check(
        r#"PUT vhosts/other => 201
        PUT users/ann {"password":"p","tags":"policymaker"} => 201
        PUT permissions/%2F/ann {"configure":".*","write":".*","read":".*"} => 201"#,
    );
    server.log_in("ann", "p");
    let put = |end: &str, uri| {
        let mut value: serde_json::Value = serde_json::from_str(SHOVEL).unwrap();
        value[end] = uri;
        format!("PUT parameters/shovel/%2F/s {}", json!({ "value": value }))
    };
    for end in ["src-uri", "dest-uri"] {
        for uri in [
            json!("amqp:///other"),
            json!("amqp:///%6fther?heartbeat=5"),
            json!("amqp://guest@/other"),
            json!("amqp://localhost/other"),
            json!("amqp://guest:guest@localhost/other"),
            json!(["amqp://", "amqp:///other"]),
        ] {
            server.check(&format!(
                r#"{} => 400 may not connect to vhost "other""#,
                put(end, uri)
            ));
        }
        // A login is checked when the shovel starts.
        for uri in [
            "amqp://ann:p@localhost/other",
            "amqp://guest:@/other",
            "amqp://:@/other",
        ] {
            server.check(&format!("{} => 201", put(end, json!(uri))));
            assert!(
                server
                    .queues
                    .shovels("/")
                    .all(|it| it.reason.unwrap().contains("refused")),
                "{uri}"
            );
            server.check("DELETE parameters/shovel/%2F/s => 204");
        }
    }
    server.check(&format!(
        r#"PUT parameters/shovel/other/s {{"value":{SHOVEL}}} => 401
        POST definitions/%2F {{"parameters":[]}} => 401"#
    ));
    assert_eq!(server.queues.queues("other").count(), 0);
}

#[test]
fn the_queue_of_a_shovel_that_reads_an_exchange_is_not_exported() {
    Server::new().check(
        r#"PUT parameters/shovel/%2F/s {"value":{"src-uri":"amqp://","src-exchange":"amq.fanout","dest-uri":"amqp://","dest-exchange":"amq.topic"}} => 201
        GET exchanges/%2F/amq.fanout/bindings/source?columns=destination_type => 200 [{"destination_type":"queue"}]
        GET definitions?columns=queues,bindings,parameters.name => 200 {"queues":[],"bindings":[],"parameters":[{"name":"s"}]}"#,
    );
}

#[test]
fn global_parameters_and_the_cluster_name_are_kept() {
    let mut server = Server::new();
    server.check(
        r#"GET cluster-name => 200 {"name":"rabbit@tabmq"}
        PUT cluster-name {"name":"shop"} => 204
        PUT cluster-name {} => 400 key_missing,name
        PUT global-parameters/cluster_name {"value":1} => 400 must be a string
        PUT global-parameters/g {"value":{"a":[null,1.5]}} => 201
        PUT global-parameters/cluster_tags {"value":{"region":"eu"}} => 201"#,
    );
    Server::loading(server.journal, 0).check(
        r#"GET overview?columns=cluster_name,cluster_tags => 200 {"cluster_name":"shop","cluster_tags":{"region":"eu"}}
        GET global-parameters/g => 200 {"name":"g","value":{"a":[null,1.5]}}
        GET parameters => 200 []
        DELETE global-parameters/g => 204
        DELETE global-parameters/g => 404
        GET global-parameters?columns=name => 200 [{"name":"cluster_name"},{"name":"cluster_tags"}]"#,
    );
}

#[test]
fn what_tabmq_lacks_is_named() {
    let mut server = Server::new();
    for (list, item, feature) in [
        (
            "parameters/federation-upstream",
            "parameters/federation-upstream/%2F/u",
            "federation",
        ),
        (
            "parameters/other",
            "parameters/other/%2F/u",
            "parameters of the component 'other'",
        ),
        (
            "federation-links",
            "federation-links/vhost/%2F/id/node/restart",
            "federation",
        ),
        (
            "operator-policies",
            "operator-policies/%2F/p",
            "operator policies",
        ),
        (
            "vhost-limits/%2F",
            "vhost-limits/%2F/max-queues",
            "limits for virtual hosts",
        ),
        (
            "user-limits",
            "user-limits/guest/max-channels",
            "limits for users",
        ),
        (
            "stream/connections",
            "stream/super-streams/%2F/s",
            "stream protocol",
        ),
        ("traces", "traces/%2F/t", "tracing"),
        (
            "extensions",
            "queues/quorum/%2F/q/replicas/add",
            "cluster of queue servers",
        ),
    ] {
        assert_eq!(server.get(list), json!([]));
        for (method, expected) in [("PUT", 400), ("GET", 404), ("DELETE", 404)] {
            let (status, body) = server.request(&format!("{method} {item}"));
            let is_named = body
                .to_string()
                .contains(&format!("tabmq has no {feature}"));
            assert!(
                status == expected && is_named,
                "{method} {item}: {status} {body}"
            );
        }
    }
    server.check(
        "GET nothing => 404 no such endpoint
        PUT feature-flags/quorum_queue/enable => 204
        PUT feature-flags/khepri_db/enable => 400 no feature flag 'khepri_db'
        GET deprecated-features/used => 200 []
        PUT queues/%2F/q => 201
        GET deprecated-features/used?columns=name => 200 [{\"name\":\"transient_nonexcl_queues\"}]",
    );
}
