//! `GET /api/definitions`: all that was declared, in a form that `import.rs` and RabbitMQ read.

use serde_json::{Value as Json, json};
use tabmq_base::sorted::SortedSet;
use tabmq_queues::{Destination, QueueView};

use crate::request::call::Call;
use crate::request::json::merged;
use crate::request::response::{Reply, bad_request};
use crate::resources::status::{cluster_name, version};
use crate::resources::{accounts, bindings, parameters, topic_permissions, topology};

/// The definitions of all virtual hosts, or of one. In the latter case the items don't name it, so
/// that they can be loaded into another.
pub(crate) fn definitions(call: &Call, vhost: Option<&str>) -> Reply<Json> {
    call.administrator()?;
    let state = &*call.queues;
    let mut exchanges = Vec::new();
    let mut queues = Vec::new();
    let mut bindings = Vec::new();
    // A shovel that reads an exchange makes its queue itself.
    let of_shovels = SortedSet::from_iter(state.shovel_queues());
    for vhost in call
        .vhosts(vhost)
        .map_err(|_| bad_request("vhost_not_found"))?
    {
        let declared = state
            .exchanges(&vhost)
            .filter(|it| !it.name.is_empty() && !it.name.starts_with("amq."));
        exchanges.extend(declared.map(|exchange| topology::exchange_definition(&vhost, &exchange)));
        let is_exported = |queue: &QueueView| {
            queue.owner.is_none() && !of_shovels.contains(&(&vhost, queue.name))
        };
        let declared = state
            .queues(&vhost)
            .filter(|queue| queue.is_declared && is_exported(queue));
        queues.extend(declared.map(|queue| topology::queue_definition(&vhost, &queue)));
        let exported = state
            .bindings(&vhost)
            .filter(|(_, binding)| match &binding.destination {
                Destination::Queue(name) => {
                    state.queue(&vhost, name).is_some_and(|it| is_exported(&it))
                }
                Destination::Exchange(_) => true,
            });
        bindings
            .extend(exported.map(|(source, it)| bindings::binding_definition(&vhost, source, it)));
    }
    let mut lists = json!({
        "exchanges": exchanges,
        "queues": queues,
        "bindings": bindings,
        "policies": accounts::policies(call, vhost)?,
        "parameters": parameters::list(call, None, vhost)?,
    });
    let rest = match vhost {
        Some(vhost) => {
            let lists = lists
                .as_object_mut()
                .into_iter()
                .flat_map(|lists| lists.values_mut());
            for item in lists
                .filter_map(Json::as_array_mut)
                .flatten()
                .filter_map(Json::as_object_mut)
            {
                item.remove("vhost");
            }
            json!({ "rabbitmq_definition_format": "single_virtual_host", "original_vhost_name": vhost })
        }
        None => json!({
            "rabbitmq_definition_format": "cluster",
            "original_cluster_name": cluster_name(state),
            "vhosts": Json::from_iter(state.vhosts().map(|(name, spec)| accounts::vhost_json(name, spec))),
            "users": accounts::users(call, false)?,
            "permissions": accounts::permissions(call, None, None)?,
            "topic_permissions": topic_permissions::list(call, None, None)?,
            "global_parameters": parameters::stored_globals(state),
        }),
    };
    Ok(merged(
        merged(lists, rest),
        json!({ "rabbit_version": version(state), "rabbitmq_version": version(state) }),
    ))
}
