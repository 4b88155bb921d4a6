//! Users, permissions and tags.

use super::Server;

#[test]
fn users_and_permissions_are_kept() {
    let mut server = Server::new();
    server.check(
        r#"
        PUT users/ann {"password":"p"} => 400 tags_not_present
        PUT users/ann {"password":"p","password_hash":"","tags":""} => 400 both_password_and_password_hash_are_provided
        PUT users/ann {"password_hash":"secret","tags":""} => 400 'password_hash' must be base64
        PUT users/ann {"password":"p","tags":"management, other"} => 201
        GET users/without-permissions?columns=name,tags => 200 [{"name":"ann","tags":["management","other"]}]
        PUT permissions/%2F/no {} => 400 vhost_or_user_not_found
        PUT permissions/%2F/ann {"read":""} => 400 key_missing,configure},{key_missing,write
        PUT permissions/%2F/ann {"configure":"(","write":"","read":""} => 400 invalid regular expression
        PUT permissions/%2F/ann {"configure":"^a","write":"","read":".*"} => 201
        GET users/ann/permissions => 200 [{"user":"ann","vhost":"/","configure":"^a","write":"","read":".*"}]
        PUT vhosts/v {"description":"mine","tags":"a,b"} => 201
        GET vhosts/v/permissions?columns=user => 200 [{"user":"guest"}]
        "#,
    );
    let mut server = Server::loading(server.journal, 0);
    server.log_in("ann", "p");
    server.check(
        r#"GET whoami => 200 {"is_internal_user":true,"name":"ann","tags":["management","other"]}"#,
    );
    server.log_in("ann", "wrong");
    server.check(r#"GET whoami => 401 {"error":"not_authorized","reason":"Not_Authorized"}"#);
    server.login = None;
    server.check(
        r#"
        DELETE permissions/%2F/ann => 204
        DELETE permissions/%2F/ann => 404
        POST users/bulk-delete {"users":["ann","nobody"]} => 204
        DELETE users/guest => 204
        GET users => 200 []
        PUT queues/v/q => 201
        "#,
    );
}

#[test]
fn tags_and_permissions_limit_each_endpoint() {
    const PUBLISH: &str =
        r#"{"routing_key":"q","payload":"","payload_encoding":"string","properties":{}}"#;
    const GET: &str = r#"{"count":1,"ackmode":"ack_requeue_true","encoding":"auto"}"#;
    // Each user has permissions in `/` for names that begin with `own`, and none in `v`.
    let tags = [
        "",
        "management",
        "policymaker",
        "monitoring",
        "administrator",
    ];
    for (line, statuses) in [
        ("GET overview", [401, 200, 200, 200, 200]),
        ("GET queues/%2F/q", [401, 200, 200, 200, 200]),
        ("GET queues/v", [401, 401, 401, 401, 200]),
        ("GET nodes", [401, 401, 401, 200, 200]),
        ("GET users", [401, 401, 401, 401, 200]),
        ("GET permissions", [401, 401, 401, 401, 200]),
        ("GET definitions", [401, 401, 401, 401, 200]),
        ("GET tabmq/scene/%2F", [401, 401, 401, 401, 200]),
        ("POST definitions {}", [401, 401, 401, 401, 204]),
        ("PUT vhosts/new", [401, 401, 401, 401, 201]),
        ("DELETE users/guest", [401, 401, 401, 401, 204]),
        (
            r#"PUT policies/%2F/p {"pattern":"","definition":{"expires":9}}"#,
            [401, 401, 201, 401, 201],
        ),
        (
            r#"PUT policies/v/p {"pattern":"","definition":{"expires":9}}"#,
            [401, 401, 401, 401, 201],
        ),
        (
            "GET connections/127.0.0.1:7%20-%3E%20127.0.0.1:5672",
            [401, 401, 401, 200, 200],
        ),
        (
            "DELETE connections/127.0.0.1:7%20-%3E%20127.0.0.1:5672",
            [401, 401, 401, 401, 204],
        ),
        (
            "DELETE connections/username/guest",
            [401, 401, 401, 401, 204],
        ),
        ("PUT queues/%2F/own", [401, 201, 201, 201, 201]),
        ("PUT queues/%2F/other", [401; 5]),
        ("PUT queues/v/own", [401; 5]),
        ("DELETE queues/%2F/q/contents", [401; 5]),
        (&format!("POST queues/%2F/q/get {GET}"), [401; 5]),
        (
            &format!("POST exchanges/%2F//publish {PUBLISH}"),
            [401, 400, 400, 400, 400],
        ),
        ("GET tabmq/queues/%2F/q/messages", [401; 5]),
        ("POST tabmq/queues/%2F/q/retry", [401; 5]),
    ] {
        let got = tags.map(|tag| {
            let mut server = Server::new();
            server.check(&format!(
                r#"
                PUT vhosts/v => 201
                PUT queues/%2F/q => 201
                PUT users/ann {{"password":"p","tags":"{tag}"}} => 201
                PUT permissions/%2F/ann {{"configure":"^own","write":"^own","read":"^own"}} => 201
                "#
            ));
            server.connect(7, "guest");
            server.log_in("ann", "p");
            server.request(line).0
        });
        assert_eq!(got, statuses, "{line}");
    }
}

#[test]
fn lists_leave_out_what_is_not_the_users() {
    let mut server = Server::new();
    server
        .check("PUT queues/%2F/q => 201\n PUT users/ann {\"password\":\"p\",\"tags\":\"management\"} => 201");
    let session = server.connect(7, "guest");
    server.consume(session, "q", 0);
    server.log_in("ann", "p");
    for list in [
        "vhosts",
        "queues",
        "exchanges",
        "bindings",
        "connections",
        "channels",
        "consumers",
        "policies",
    ] {
        server.check(&format!("GET {list} => 200 []"));
    }
}
