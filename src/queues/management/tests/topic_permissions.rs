//! Topic permissions in the definitions and on tabmq's own routes. `tests/clients/rabbitmq`
//! compares RabbitMQ's routes with the real ones.

use super::*;

/// The administrator ann may use only the keys `ann.…` of `amq.topic`.
fn server() -> Server {
    let mut server = Server::new();
    let definitions = serde_json::json!({
        "users": [{ "name": "ann", "password": "p", "tags": "administrator" }],
        "permissions": [{ "user": "ann", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*" }],
        "topic_permissions": [{ "user": "ann", "vhost": "/", "exchange": "amq.topic", "write": "^{username}", "read": "^ann" }],
        "queues": [{ "name": "q" }, { "name": "dead" }],
    });
    server.check(&format!("POST definitions {definitions} => 204"));
    server
}

#[test]
fn an_export_restricts_the_user_where_it_is_imported() {
    let export = server().get("definitions");
    let mut server = Server::new();
    server.check(&format!("POST definitions {export} => 204"));
    assert_eq!(server.queues.warnings(), [""; 0]);
    server.log_in("ann", "p");
    server.check(
        r#"GET topic-permissions => 200 [{"user":"ann","vhost":"/","exchange":"amq.topic","write":"^{username}","read":"^ann"}]
        POST bindings/%2F/e/amq.topic/q/q {"routing_key":"ann.a"} => 201
        POST bindings/%2F/e/amq.topic/q/q {"routing_key":"bob.a"} => 401"#,
    );
}

#[test]
fn one_that_can_not_be_loaded_fails_the_whole_import() {
    let mut server = server();
    let before = server.get("definitions");
    let long = "x".repeat(256);
    for (fields, reason) in [
        (
            r#""exchange":"x","write":"a(?R)?b","read":"""#,
            "invalid regular expression",
        ),
        (r#""exchange":"x","write":"""#, "'read' is missing"),
        (
            r#""exchange":"x","write":"","read":"","vhost":"v""#,
            "no virtual host 'v'",
        ),
        (
            &format!(r#""exchange":"{long}","write":"","read":"""#),
            "longer than 255 bytes",
        ),
    ] {
        server.check(&format!(
            r#"POST definitions {{"users":[{{"name":"bob","tags":""}}],"topic_permissions":[{{"user":"bob",{fields}}}]}} => 400 {reason}"#
        ));
    }
    server.check(
        r#"POST definitions {"users":[{"name":"bob","tags":""}],"topic_permissions":[["bob"]]} => 400 it is not an object"#,
    );
    assert_eq!(server.get("definitions"), before);
}

#[test]
fn a_retry_does_not_give_a_message_a_key_that_its_user_may_not_publish() {
    let mut server = server();
    server.log_in("ann", "p");
    for key in ["bob.a", "ann.a"] {
        server.check(&format!(
            r#"POST exchanges/%2F/amq.default/publish {{"routing_key":"dead","payload":"","payload_encoding":"string","properties":{{"headers":{{"x-death":[{{"queue":"q","exchange":"amq.topic","routing-keys":["{key}"]}}]}}}}}} => 200"#
        ));
    }
    server.check(r#"POST tabmq/queues/%2F/dead/retry {} => 200 {"retried":1,"left":1}"#);
    assert_eq!(
        server.get("tabmq/queues/%2F/q/messages")[0]["routing_key"],
        "ann.a"
    );
}
