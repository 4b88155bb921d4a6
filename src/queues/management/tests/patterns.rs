//! Regular expressions in lists and policies, and their step limits.

use serde_json::json;

use super::Server;

#[test]
fn a_list_is_filtered_with_the_expressions_of_policies() {
    Server::new().check(&format!(
        r#"PUT queues/%2F/Orders => 201
        PUT queues/%2F/orders.dlq => 201
        GET queues?page=1&use_regex=true&name=^(?!amq)&columns=name => 200 {}
        GET queues?page=1&use_regex=true&name=^x|^o.*(?<!DLQ)$&columns=name => 200 {}
        GET queues?page=1&name=S.&columns=name => 200 {}
        GET queues?page=1&use_regex=true&name=(&columns=name => 200 {}
        PUT queues/%2F/{} => 201
        GET queues?page=1&use_regex=true&name=(a|a)*\1b => 400 too many steps"#,
        page(&["Orders", "orders.dlq"]),
        page(&["Orders"]),
        page(&["orders.dlq"]),
        page(&[]),
        "a".repeat(40),
    ));
}

fn page(names: &[&str]) -> serde_json::Value {
    let items = Vec::from_iter(names.iter().map(|name| json!({ "name": name })));
    let count = names.len();
    json!({
        "total_count": 2, "filtered_count": count, "item_count": count, "items": items,
        "page": 1, "page_size": 100, "page_count": count.min(1),
    })
}

#[test]
fn a_policy_that_is_too_slow_for_all_names_is_refused_or_skipped() {
    let mut server = Server::new();
    let policy =
        |pattern| json!({ "name": "p", "pattern": pattern, "definition": { "max-length": 5 } });
    let slow = policy(r"^(\w+\.?)+\1$");
    let queues = Vec::from_iter((0..25).map(|n| json!({ "name": format!("{n:q>250}!") })));
    // With the names in the same file, and with those that exist.
    for file in [
        json!({ "policies": [slow], "queues": queues }),
        json!({ "policies": [slow] }),
    ] {
        let (status, body) = server.request(&format!("POST definitions {file}"));
        assert!(
            status == 200
                && body["ignored"][0]
                    .as_str()
                    .unwrap()
                    .contains("too many steps"),
            "{body}"
        );
    }
    server.check(&format!(
        "PUT policies/%2F/p {slow} => 400 too many steps
        GET policies => 200 []
        PUT policies/%2F/p {} => 201",
        policy(r".*(?<!\.dlq)$")
    ));
    assert_eq!(
        server
            .queues
            .queues("/")
            .filter(|queue| queue.policy.is_some())
            .count(),
        25
    );
}
