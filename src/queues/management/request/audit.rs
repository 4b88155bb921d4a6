//! Warns of the fields that nothing reads, in an item of the definitions or in a request that makes
//! such an item.

use std::fmt::Display;

use serde_json::Value as Json;
use tabmq_queues::Queues;
use tabmq_queues::audit::Place;

/// The fields of each list besides `name` and `vhost`. Some only repeat the request's path, or name
/// the only node.
const FIELDS: [(&str, &[&str]); 10] = [
    (
        "users",
        &[
            "password",
            "password_hash",
            "hashing_algorithm",
            "tags",
            "username",
        ],
    ),
    (
        "vhosts",
        &["description", "tags", "default_queue_type", "metadata"],
    ),
    (
        "permissions",
        &["user", "username", "configure", "write", "read"],
    ),
    (
        "topic_permissions",
        &["user", "username", "exchange", "write", "read"],
    ),
    (
        "policies",
        &["pattern", "definition", "priority", "apply-to"],
    ),
    ("parameters", &["component", "value"]),
    ("global_parameters", &["value"]),
    (
        "exchanges",
        &["type", "durable", "auto_delete", "internal", "arguments"],
    ),
    ("queues", &["durable", "auto_delete", "arguments", "node"]),
    (
        "bindings",
        &[
            "source",
            "destination",
            "destination_type",
            "routing_key",
            "arguments",
            "properties_key",
        ],
    ),
];

/// `handled`: further fields that the caller reads or reports.
pub(crate) fn fields(
    queues: &mut Queues,
    list: &str,
    item: &Json,
    handled: &[&str],
    owner: &dyn Display,
) {
    // A path has a hyphen where the definitions have an underscore.
    let list = list.replace('-', "_");
    let Some((_, known)) = FIELDS.iter().find(|(name, _)| *name == list) else {
        return;
    };
    for (name, value) in item.as_object().into_iter().flatten() {
        let is_read = known
            .iter()
            .chain(handled)
            .chain(&["name", "vhost"])
            .any(|field| field == name);
        let repeats_argument = name == "type" && *value == item["arguments"]["x-queue-type"];
        if !is_read && !repeats_argument && is_set(value) {
            queues.ignore_setting(Place::Definitions, name, owner);
        }
    }
}

/// False for the empty values that tools write for what was not asked for.
pub(crate) fn is_set(value: &Json) -> bool {
    match value {
        Json::Null | Json::Bool(false) => false,
        Json::String(text) => !text.is_empty(),
        Json::Array(items) => !items.is_empty(),
        Json::Object(fields) => !fields.is_empty(),
        Json::Bool(true) | Json::Number(_) => true,
    }
}
