//! The overview, the node and the feature flags. The queue server counts as a cluster of one node.

use serde_json::{Value as Json, json};
use tabmq_queues::{ConnectionView, EXCHANGE_TYPES, Queues, RabbitMqVersion, Value};

use crate::request::call::Call;
use crate::request::host::Listener;
use crate::request::json::merged;
use crate::request::rates;
use crate::request::response::{Reply, Response, bad_request, not_found};

/// The name of the node, and of the cluster until it gets another.
pub(crate) const NODE: &str = "rabbit@tabmq";

/// The flags that clients look for before they use a feature that tabmq has.
const FEATURE_FLAGS: [&str; 8] = [
    "classic_queue_type_delivery_support",
    "detailed_queues_endpoint",
    "direct_exchange_routing_v2",
    "implicit_default_bindings",
    "quorum_queue",
    "stream_filtering",
    "stream_queue",
    "virtual_host_metadata",
];

/// The plugins of RabbitMQ whose work tabmq does.
const PLUGINS: [&str; 10] = [
    "rabbitmq_consistent_hash_exchange",
    "rabbitmq_delayed_message_exchange",
    "rabbitmq_jms_topic_exchange",
    "rabbitmq_management",
    "rabbitmq_random_exchange",
    "rabbitmq_recent_history_exchange",
    "rabbitmq_shovel",
    "rabbitmq_shovel_management",
    "rabbitmq_stomp",
    "rabbitmq_web_stomp",
];

/// The version of RabbitMQ whose API this is. Tools choose their requests by it.
pub(crate) fn version(queues: &Queues) -> &'static str {
    RabbitMqVersion::of(queues).release()
}

pub(crate) fn overview(call: &Call) -> Reply<Json> {
    let queues = &*call.queues;
    let vhosts = call.visible_vhosts();
    let host = call.host();
    let is_visible = |user: &str| call.caller.is_monitor() || call.caller.is(user);
    let connections = queues
        .connections()
        .filter(|it| it.client.protocol.is_some() && is_visible(&it.client.user));
    let (connections, channels) = connections.fold((0, 0), |(n, channels), it| {
        (n + 1, channels + channel_count(&it))
    });
    let sum =
        |count: &dyn Fn(&str) -> usize| vhosts.iter().map(|vhost| count(vhost)).sum::<usize>();
    let exchange_type = |(name, description): (&str, &str)| json!({ "name": name, "description": description, "enabled": true });
    let all = queues.vhost_stats();
    let stats = Vec::from_iter(vhosts.iter().filter_map(|vhost| all.get(vhost).copied()));
    let listeners = || host.listeners().filter(|_| call.caller.is_monitor());
    let contexts = listeners().filter(|it| matches!(it.protocol, "http" | "https")).map(
        |it| json!({ "node": NODE, "description": "tabmq management", "path": "/", "port": it.port.to_string() }),
    );
    let cluster_tags = global_parameter(queues, "cluster_tags").filter(Json::is_object);
    Ok(json!({
        "management_version": version(queues),
        "rabbitmq_version": version(queues),
        "product_name": "tabmq",
        "product_version": env!("CARGO_PKG_VERSION"),
        "erlang_version": "",
        "erlang_full_version": "",
        "cluster_name": cluster_name(queues),
        "cluster_tags": cluster_tags.unwrap_or(json!({})),
        "node": NODE,
        "node_tags": json!({}),
        "rates_mode": "basic",
        "default_queue_type": "classic",
        "disable_stats": false,
        "enable_queue_totals": false,
        "is_op_policy_updating_enabled": false,
        "statistics_db_event_queue": 0,
        "exchange_types": EXCHANGE_TYPES.map(exchange_type),
        "message_stats": call.rates.json(&rates::OF_CLIENTS, &stats),
        "churn_rates": call.rates.json(&rates::CHURN, &[queues.churn_stats()]),
        "queue_totals": call.rates.json(&rates::LENGTHS, &stats),
        "object_totals": json!({
            "connections": connections,
            "channels": channels,
            "consumers": sum(&|vhost| queues.consumers(vhost).count()),
            "exchanges": sum(&|vhost| queues.exchanges(vhost).count()),
            "queues": sum(&|vhost| queues.queues(vhost).count()),
        }),
        "listeners": Json::from_iter(listeners().map(|it| listener_json(&it))),
        "contexts": Json::from_iter(contexts),
    }))
}

pub(crate) fn listener_json(listener: &Listener) -> Json {
    json!({
        "node": NODE,
        "protocol": listener.protocol,
        "ip_address": listener.address,
        "port": listener.port,
        "tls": listener.expires.is_some(),
    })
}

/// The queues keep its value as the text of its JSON.
pub(crate) fn global_parameter(queues: &Queues, name: &str) -> Option<Json> {
    serde_json::from_str(queues.parameter("", "", name).and_then(Value::as_str)?).ok()
}

pub(crate) fn cluster_name(queues: &Queues) -> Json {
    global_parameter(queues, "cluster_name")
        .filter(Json::is_string)
        .unwrap_or(NODE.into())
}

pub(crate) fn node(call: &Call, name: &str) -> Reply<Json> {
    call.monitor()?;
    if name != NODE {
        return Err(not_found());
    }
    let node = json!({
        "name": NODE,
        "type": "disc",
        "running": true,
        "being_drained": false,
        "mem_alarm": call.blocked.map(alarm) == Some("memory"),
        "disk_free_alarm": call.blocked == Some("diskFull"),
        "partitions": Vec::<Json>::new(),
        "cluster_links": Vec::<Json>::new(),
        "enabled_plugins": PLUGINS,
        "rates_mode": "basic",
        "rabbitmq_version": version(call.queues),
        // These mean nothing here, but rabbitmqadmin refuses a node without them.
        "run_queue": 0,
        "proc_total": 0,
        "fd_total": 0,
        "disk_free_limit": 0,
    });
    let churn = call.rates.json(&rates::CHURN, &[call.queues.churn_stats()]);
    Ok(merged(merged(churn, call.host().node()), node))
}

/// RabbitMQ's alarm for a reason to block publishers. A journal that is unavailable counts as its
/// disk.
pub(crate) fn alarm(reason: &str) -> &'static str {
    if reason == "lowMemory" {
        "memory"
    } else {
        "disk"
    }
}

pub(crate) fn whoami(call: &Call) -> Json {
    let name = call.caller.user.as_deref().unwrap_or("");
    json!({ "name": name, "tags": call.caller.tags.clone(), "is_internal_user": true })
}

pub(crate) fn feature_flags() -> Json {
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

/// They are all enabled already.
pub(crate) fn enable_feature_flag(call: &Call, name: &str) -> Reply {
    call.administrator()?;
    let unknown = || bad_request(format!("tabmq has no feature flag '{name:.255}'"));
    FEATURE_FLAGS
        .contains(&name)
        .then(|| Response::empty(204))
        .ok_or_else(unknown)
}

/// AMQP 1.0 has no channels: its sessions of the queues stand for links.
pub(crate) fn channel_count(connection: &ConnectionView) -> u32 {
    if connection.client.protocol == Some("AMQP 1-0") {
        0
    } else {
        connection.sessions
    }
}

/// What RabbitMQ 4.2 has deprecated and tabmq does, so that a team can find it before it upgrades.
pub(crate) fn deprecated_features(call: &Call, only_used: bool) -> Reply<Json> {
    call.administrator()?;
    let state = &*call.queues;
    let mut queues = state.vhosts().flat_map(|(vhost, _)| state.queues(vhost));
    let mut sessions = state
        .connections()
        .flat_map(|connection| state.sessions(connection.id));
    let features = [
        (
            "global_qos",
            "A prefetch that a channel's consumers share",
            sessions.any(|it| it.prefetch > 0),
        ),
        (
            "transient_nonexcl_queues",
            "Queues that are neither durable nor exclusive",
            queues.any(|it| !it.spec.durable && it.owner.is_none()),
        ),
    ];
    let listed = features
        .into_iter()
        .filter(|(.., is_used)| *is_used || !only_used);
    Ok(Json::from_iter(listed.map(|(name, description, _)| {
        json!({
            "name": name,
            "desc": description,
            "deprecation_phase": "permitted_by_default",
            "state": "permitted",
            "doc_url": "",
            "provided_by": "rabbit",
        })
    })))
}
