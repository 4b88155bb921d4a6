//! What RabbitMQ has and tabmq lacks.
//!
//! A list of such things is empty, so that tools which list everything work. Any other request is
//! refused with the feature's name.

use serde_json::{Value as Json, json};

use crate::request::response::{Reply, Response, bad_request};

/// Says that tabmq lacks a component of parameters.
pub(crate) fn lacking_component(component: &str) -> String {
    match component {
        "federation" | "federation-upstream" | "federation-upstream-set" => {
            "tabmq has no federation".into()
        }
        "operator_policy" => "tabmq has no operator policies".into(),
        "vhost-limits" => "tabmq has no limits for virtual hosts".into(),
        _ => format!("tabmq has no parameters of the component '{component:.255}'"),
    }
}

/// The answer to a request that matches no endpoint.
pub(crate) fn answer(method: &str, path: &[&str]) -> Reply<Json> {
    let Some((sentence, is_list)) = lacking(path) else {
        let reason = "tabmq's management API has no such endpoint";
        return Err(Response::error(404, "Object Not Found", reason));
    };
    Err(match (method, path) {
        ("GET", _) if is_list => return Ok(Json::Array(Vec::new())),
        // Clients compare the reason of a missing item with RabbitMQ's.
        ("GET", ["parameters" | "operator-policies", ..]) => Response::json(
            404,
            &json!({ "error": "Object Not Found", "reason": "Not Found", "hint": sentence }),
        ),
        ("GET" | "DELETE", _) => Response::error(404, "Object Not Found", sentence),
        (_, ["parameters", ..]) => bad_request(format!("Validation failed\n\n{sentence}\n")),
        _ => bad_request(sentence),
    })
}

/// The sentence for a path, and whether the path is that of a list.
fn lacking(path: &[&str]) -> Option<(String, bool)> {
    let (feature, is_list) = match *path {
        ["parameters", component, _, _] => return Some((lacking_component(component), false)),
        ["federation-links", ref rest @ ..] => {
            ("federation", rest.len() < 2 || rest.contains(&"state"))
        }
        ["operator-policies", ref rest @ ..] => ("operator policies", rest.len() < 2),
        ["vhost-limits", ref rest @ ..] => ("limits for virtual hosts", rest.len() < 2),
        ["user-limits", ref rest @ ..] => ("limits for users", rest.len() < 2),
        ["extensions"] => ("extensions of RabbitMQ's management page", true),
        ["stream", ref rest @ ..] => ("stream protocol and no super streams", rest.len() < 3),
        ["traces" | "trace-files", ref rest @ ..] => ("tracing plugin", rest.len() < 2),
        ["vhosts", _, "deletion", "protection"] => {
            ("protection of virtual hosts from deletion", false)
        }
        ["queues", _, _, "actions"] => ("mirrored queues to synchronise", false),
        ["queues", "quorum", _, _, _, ..] | ["rebalance", "queues"] | ["vhosts", _, "start", _] => {
            (
                "cluster of queue servers: one server runs all queues, and the journal replicates them",
                false,
            )
        }
        ["nodes", _, "memory", ..] | ["top" | "process", ..] => {
            ("Erlang runtime to report on", false)
        }
        ["reset", ..] => ("reset of its statistics", false),
        ["auth", "attempts", ..] => ("statistics of logins", false),
        ["auth", ..] | ["login"] => (
            "OAuth 2 and no login sessions. Use basic authentication",
            false,
        ),
        ["config", "effective"] => ("rabbitmq.conf", false),
        _ => return None,
    };
    Some((format!("tabmq has no {feature}"), is_list))
}
