//! The health checks. A server that answers has loaded its journal, so only an alarm, a port or a
//! certificate can fail one.

use serde_json::{Value as Json, json};

use crate::request::call::Call;
use crate::request::json::merged;
use crate::request::login::allowed;
use crate::request::response::{Reply, Response, bad_request};
use crate::resources::status::{NODE, alarm, listener_json};

const DAY_MS: u64 = 24 * 3600 * 1000;

pub(crate) fn aliveness(call: &Call, vhost: &str) -> Reply<Json> {
    call.see(vhost)?;
    allowed(
        call.caller.has_access(vhost, call.queues),
        "Access refused.",
    )?;
    Ok(json!({ "status": "ok" }))
}

/// `check`: the path after `/api/health/checks/`.
pub(crate) fn check(call: &Call, check: &[&str]) -> Option<Reply<Json>> {
    Some(match *check {
        ["alarms" | "local-alarms"] => call.blocked.map_or(passed(json!({})), |why| {
            let alarms = json!({ "alarms": [json!({ "node": NODE, "resource": alarm(why) })] });
            failed(
                &format!("There are alarms in effect: publishers are blocked ({why})"),
                alarms,
            )
        }),
        ["port-listener", port] => port_listener(call, port),
        ["protocol-listener", protocols] => protocol_listener(call, protocols),
        ["certificate-expiration", within, unit] => certificates(call, within, unit),
        [
            "virtual-hosts"
            | "is-in-service"
            | "ready-to-serve-clients"
            | "node-is-quorum-critical",
        ]
        | ["below-node-connection-limit" | "reached-target-cluster-size"]
        | ["metadata-store", "initialized", ..]
        | ["quorum-queues-without-elected-leaders", ..] => passed(json!({})),
        _ => return None,
    })
}

fn passed(facts: Json) -> Reply<Json> {
    Ok(merged(json!({ "status": "ok" }), facts))
}

fn failed(reason: &str, facts: Json) -> Reply<Json> {
    Err(Response::json(
        503,
        &merged(json!({ "status": "failed", "reason": reason }), facts),
    ))
}

fn port_listener(call: &Call, port: &str) -> Reply<Json> {
    let port: u16 = port.parse().map_err(|_| bad_request("Invalid port"))?;
    let ports = Vec::from_iter(call.host().listeners().map(|it| it.port));
    if ports.contains(&port) {
        return passed(json!({ "port": port }));
    }
    failed(
        "No active listener",
        json!({ "missing": port, "ports": ports }),
    )
}

fn protocol_listener(call: &Call, wanted: &str) -> Reply<Json> {
    let host = call.host();
    // Without ports, a program reaches AMQP and this API directly.
    let mut protocols = if host.is_known() {
        Vec::new()
    } else {
        vec!["amqp", "http"]
    };
    for listener in host.listeners() {
        protocols.extend((!protocols.contains(&listener.protocol)).then_some(listener.protocol));
    }
    let missing = Vec::from_iter(
        wanted
            .split(',')
            .map(listener_name)
            .filter(|it| !protocols.contains(&&**it)),
    );
    if missing.is_empty() {
        return passed(json!({ "protocols": protocols }));
    }
    failed(
        "No active listener",
        json!({ "missing": missing, "protocols": protocols }),
    )
}

/// The protocol of a listener, for any of the names that RabbitMQ takes.
fn listener_name(name: &str) -> String {
    let name = name.to_ascii_lowercase();
    let letters = name.replace(|it: char| !it.is_ascii_alphabetic(), "");
    match &*letters {
        "amqp" | "stomp" | "http" => &letters,
        "amqps" => "amqp/ssl",
        "stomps" | "stomptls" | "stompssl" => "stomp/ssl",
        "webstomp" => "http/web-stomp",
        "webstomptls" | "webstompssl" => "https/web-stomp",
        "httpapi" | "management" | "managementui" | "ui" => "http",
        _ => &name,
    }
    .into()
}

fn certificates(call: &Call, within: &str, unit: &str) -> Reply<Json> {
    let count: u32 = within
        .parse()
        .map_err(|_| bad_request("Invalid expiration period"))?;
    let days = match unit {
        "days" => 1,
        "weeks" => 7,
        "months" => 30,
        "years" => 365,
        _ => return Err(bad_request("Unit must be days, weeks, months or years")),
    };
    let end = call
        .queues
        .date()
        .0
        .saturating_add((u64::from(count) * days).saturating_mul(DAY_MS));
    let host = call.host();
    let expiring = host
        .listeners()
        .filter(|it| it.expires.is_some_and(|at| at < end));
    match Vec::from_iter(expiring.map(|it| listener_json(&it))) {
        none if none.is_empty() => passed(json!({})),
        expired => failed("Certificates expiring", json!({ "expired": expired })),
    }
}
