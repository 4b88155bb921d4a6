//! The overview, the node and the health checks. The queue server counts as a cluster of one node.

use serde_json::{Value as Json, json};
use tabmq_queues::{Counters, Name, Queues};

use crate::request::call::Call;
use crate::request::json::merged;
use crate::request::login::allowed;
use crate::request::response::{Reply, Response, not_found};

/// The version of RabbitMQ whose API this is. Tools choose their requests by it.
pub const VERSION: &str = "4.2.5";
/// The name of the node, and of the cluster.
pub const NODE: &str = "rabbit@tabmq";

/// The flags that clients look for before they use a feature that tabmq has.
const FEATURE_FLAGS: [&str; 6] = [
    "classic_queue_type_delivery_support",
    "direct_exchange_routing_v2",
    "implicit_default_bindings",
    "quorum_queue",
    "stream_queue",
    "virtual_host_metadata",
];

pub fn overview(call: &Call) -> Reply<Json> {
    let (queues, vhosts) = (&*call.queues, call.visible_vhosts());
    let is_visible = |user: &str| call.caller.is_monitor() || call.caller.is(user);
    let connections =
        queues.connections().filter(|it| it.client.protocol.is_some() && is_visible(&it.client.user));
    let (connections, channels) =
        connections.fold((0, 0), |(n, channels), it| (n + 1, channels + it.sessions));
    let sum = |count: &dyn Fn(&str) -> usize| vhosts.iter().map(|vhost| count(vhost)).sum::<usize>();
    let exchange_type = |name: &str| json!({ "name": name, "description": "", "enabled": true });
    Ok(json!({
        "management_version": VERSION,
        "rabbitmq_version": VERSION,
        "product_name": "tabmq",
        "product_version": env!("CARGO_PKG_VERSION"),
        "erlang_version": "",
        "erlang_full_version": "",
        "cluster_name": NODE,
        "node": NODE,
        "rates_mode": "none",
        "default_queue_type": "classic",
        "disable_stats": false,
        "enable_queue_totals": false,
        "statistics_db_event_queue": 0,
        "exchange_types": (["direct", "fanout", "headers", "topic", "x-delayed-message"].map(exchange_type)),
        "message_stats": message_stats(queues.counters()),
        "queue_totals": totals(queues, &vhosts),
        "object_totals": json!({
            "connections": connections,
            "channels": channels,
            "consumers": sum(&|vhost| queues.consumers(vhost).count()),
            "exchanges": sum(&|vhost| queues.exchanges(vhost).count()),
            "queues": sum(&|vhost| queues.queues(vhost).count()),
        }),
        "listeners": Vec::<Json>::new(),
        "contexts": Vec::<Json>::new(),
    }))
}

/// The numbers of messages in all queues of these virtual hosts.
pub fn totals(queues: &Queues, vhosts: &[Name]) -> Json {
    let all = vhosts.iter().flat_map(|vhost| queues.queues(vhost));
    let (ready, unacked) = all.fold((0, 0), |(ready, unacked), it| (ready + it.ready, unacked + it.unacked));
    message_counts(ready, unacked)
}

pub fn message_counts(ready: u64, unacked: u64) -> Json {
    json!({ "messages": ready + unacked, "messages_ready": ready, "messages_unacknowledged": unacked })
}

/// Counts without rates, as RabbitMQ has them with `rates_mode` none.
pub fn message_stats(counters: Counters) -> Json {
    json!({
        "publish": counters.published,
        "deliver_get": counters.delivered,
        "ack": counters.acked,
        "redeliver": counters.redelivered,
    })
}

pub fn node(call: &Call, name: &str) -> Reply<Json> {
    call.monitor()?;
    if name != NODE {
        return Err(not_found());
    }
    Ok(json!({
        "name": NODE,
        "type": "disc",
        "running": true,
        "being_drained": false,
        "mem_alarm": call.blocked.map(resource) == Some("memory"),
        "disk_free_alarm": call.blocked.map(resource) == Some("disk"),
        "partitions": Vec::<Json>::new(),
        "enabled_plugins": ["rabbitmq_delayed_message_exchange", "rabbitmq_management"],
    }))
}

/// RabbitMQ's alarm for a reason to block publishers. A journal that is unavailable counts as its disk.
fn resource(reason: &str) -> &'static str {
    if reason == "lowMemory" { "memory" } else { "disk" }
}

pub fn whoami(call: &Call) -> Json {
    let name = call.caller.user.as_deref().unwrap_or("");
    json!({ "name": name, "tags": call.caller.tags.clone(), "is_internal_user": true })
}

pub fn feature_flags() -> Json {
    let flag = |name: &str| {
        json!({
            "name": name,
            "desc": "",
            "doc_url": "",
            "state": "enabled",
            "stability": "required",
            "provided_by": "rabbit",
        })
    };
    FEATURE_FLAGS.map(flag).into()
}

pub fn aliveness(call: &Call, vhost: &str) -> Reply<Json> {
    call.see(vhost)?;
    allowed(call.caller.has_access(vhost, call.queues), "Access refused.")?;
    Ok(json!({ "status": "ok" }))
}

/// A check of `/api/health/checks/`. A server that answers has loaded its journal, so only an alarm can fail one.
pub fn health(call: &Call, check: &[&str]) -> Reply<Json> {
    let ok = json!({ "status": "ok" });
    let failed = |facts| Err(Response::json(503, &merged(json!({ "status": "failed" }), facts)));
    match *check {
        ["alarms" | "local-alarms"] => call.blocked.map_or(Ok(ok), |why| {
            failed(json!({
                "reason": format!("There are alarms in effect: publishers are blocked ({why})"),
                "alarms": [json!({ "node": NODE, "resource": resource(why) })],
            }))
        }),
        ["protocol-listener", protocols] => {
            let is_served = |name: &&str| matches!(&*name.to_ascii_lowercase(), "amqp" | "amqp091" | "http");
            let missing: Vec<&str> = protocols.split(',').filter(|name| !is_served(name)).collect();
            if missing.is_empty() {
                return Ok(merged(ok, json!({ "protocols": ["amqp", "http"] })));
            }
            failed(
                json!({ "reason": "No active listener", "missing": missing, "protocols": ["amqp", "http"] }),
            )
        }
        ["virtual-hosts" | "is-in-service" | "ready-to-serve-clients" | "node-is-quorum-critical"]
        | ["below-node-connection-limit" | "reached-target-cluster-size"]
        | ["metadata-store", "initialized", ..]
        | ["certificate-expiration", _, _]
        | ["quorum-queues-without-elected-leaders", ..] => Ok(ok),
        _ => Err(not_found()),
    }
}
