//! The JSON of a journal that is exported to RabbitMQ.
//! `www/sdk/node/migrate/rabbitmq/definitions.js` reads it.

use serde_json::{Value as Json, json};
use tabmq_base::sorted::SortedSet;
use tabmq_base::time::Instant;
use tabmq_queues::access::Access;
use tabmq_queues::{Export, MessageId, Name, Value, amqp1};

use crate::messages::exact;
use crate::request::json::{Fields, merged};
use crate::resources::topic_permissions::topic_permission_json;
use crate::resources::{accounts, bindings, parameters, topology};

/// The definitions as the API exports them, with ids and positions. The arguments keep their types,
/// as in `messages/exact.rs`.
pub fn exported_definitions(export: &Export) -> String {
    let queues = export.queues();
    json!({
        "vhosts": Json::from_iter(queues.vhosts().map(|(name, spec)| merged(accounts::vhost_json(name, spec), contents(export, name)))),
        "users": Json::from_iter(queues.users().map(|(name, user)| accounts::user_json(name, user))),
        "global_parameters": parameters::stored_globals(queues),
    })
    .to_string()
}

/// Adds the messages of a response of `POST /api/tabmq/queues/VHOST/NAME/read` to a queue.
pub fn add_messages(export: &mut Export, queue: u64, response: &str) -> Result<(), String> {
    let response: Json = serde_json::from_str(response).map_err(|error| error.to_string())?;
    for entry in response["messages"]
        .as_array()
        .ok_or("the response has no messages")?
    {
        let mut message = exact::message_of(Fields(entry)).map_err(|error| error.to_string())?;
        if entry["has_sections"] == true {
            // The export only counts the messages with this header, so its value doesn't matter.
            message
                .properties
                .headers
                .get_or_insert_default()
                .set(amqp1::SECTIONS, Value::Void);
        }
        let id = entry["id"].as_u64().ok_or("a message has no id")?;
        export.add(
            queue,
            MessageId(id),
            entry["expires_at"].as_u64().map(Instant),
            &message,
        );
    }
    Ok(())
}

fn contents(export: &Export, vhost: &Name) -> Json {
    let all = export.queues();
    let of_shovels = SortedSet::from_iter(all.shovel_queues());

    let exchanges = all.exchanges(vhost).map(|exchange| {
        let more = json!({
            "arguments": exact::table_json(&exchange.spec.arguments),
            "id": export.delay_queue_id(vhost, exchange.name),
        });
        merged(topology::exchange_definition(vhost, &exchange), more)
    });

    let queues = all.queues(vhost).map(|queue| {
        let id = export.queue_id(vhost, queue.name);
        let (topic_id, positions) = id.and_then(|id| export.positions(id)).unwrap_or_default();
        let more = json!({
            "arguments": exact::table_json(&queue.spec.arguments),
            "id": id,
            "type": queue.settings.kind.as_str(),
            "policy": queue.policy.map(|(name, _)| &**name),
            "topic": queue.topic.or(queue.settings.source_topic.as_ref()).map(|topic| &**topic),
            "topic_id": (topic_id != 0).then(|| format!("{topic_id:032x}")),
            "positions": Json::from_iter(positions.into_iter().map(|(index, offset)| json!([index, offset]))),
            "is_of_shovel": of_shovels.contains(&(vhost, queue.name)),
        });
        merged(topology::queue_definition(vhost, &queue), more)
    });

    let bindings = all.bindings(vhost).map(|(source, binding)| {
        let more = json!({
            "arguments": exact::table_json(&binding.arguments),
            "routing_key": exact::text_json(&binding.key),
            "rank": export.rank(vhost, source, binding),
        });
        merged(bindings::binding_definition(vhost, source, binding), more)
    });

    let permissions = all.permissions(vhost).map(|(user, permission)| {
        let [configure, write, read] = [Access::Configure, Access::Write, Access::Read]
            .map(|access| permission.pattern(access));
        json!({ "user": &**user, "configure": configure, "write": write, "read": read })
    });
    let policies = all
        .policies(vhost)
        .map(|(name, policy)| accounts::policy_json(vhost, name, policy));
    let parameters = all.parameters(vhost);

    json!({
        "exchanges": Json::from_iter(exchanges),
        "queues": Json::from_iter(queues),
        "bindings": Json::from_iter(bindings),
        "permissions": Json::from_iter(permissions),
        "topic_permissions": Json::from_iter(all.topic_permissions(vhost).map(topic_permission_json)),
        "policies": Json::from_iter(policies),
        "parameters": Json::from_iter(
            parameters.map(|(component, name, value)| parameters::parameter_json(vhost, component, name, value))
        ),
    })
}
