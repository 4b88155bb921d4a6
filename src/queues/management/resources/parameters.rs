//! Global parameters, and the parameters of virtual hosts, of which tabmq has only shovels.

use serde_json::{Value as Json, json};
use tabmq_queues::{Author, Error, Queues, ShovelView, Value};

use crate::request::call::Call;
use crate::request::json::{Fields, short, value_json, wrong};
use crate::request::response::{Reply, Response, missing, not_found};
use crate::resources::status::{NODE, global_parameter};

pub(crate) const SHOVEL: &str = "shovel";

/// Those that were set.
pub(crate) fn stored_globals(queues: &Queues) -> Vec<Json> {
    let names = queues.parameters("").map(|(_, name, _)| name);
    names
        .map(|name| json!({ "name": &**name, "value": global_parameter(queues, name) }))
        .collect()
}

pub(crate) fn globals(call: &Call) -> Reply<Json> {
    call.global_policymaker()?;
    let mut list = stored_globals(call.queues);
    // RabbitMQ always lists it.
    if global_parameter(call.queues, "cluster_tags").is_none() {
        list.push(json!({ "name": "cluster_tags", "value": json!({}) }));
    }
    Ok(list.into())
}

pub(crate) fn global(call: &Call, name: &str) -> Reply<Json> {
    let Json::Array(list) = globals(call)? else {
        return Err(not_found());
    };
    list.into_iter()
        .find(|it| it["name"] == name)
        .ok_or_else(not_found)
}

pub(crate) fn put_global(call: &mut Call, name: &str) -> Reply {
    call.global_policymaker()?;
    let body = call.json()?;
    Ok(Response::put(store_global(
        call.queues,
        short("name", name)?,
        Fields(&body),
    )?))
}

pub(crate) fn store_global(queues: &mut Queues, name: &str, fields: Fields) -> Result<bool, Error> {
    fields.require(&["value"])?;
    let value = &fields.0["value"];
    if name == "cluster_name" && !value.is_string() {
        return Err(wrong(name, "a string", value));
    }
    queues.put_parameter(
        "",
        "",
        name,
        Value::text(value.to_string()),
        Author::default(),
    )
}

pub(crate) fn delete_global(call: &mut Call, name: &str) -> Reply {
    call.global_policymaker()?;
    call.queues
        .delete_parameter("", "", name)
        .map(|()| Response::empty(204))
        .map_err(|_| not_found())
}

pub(crate) fn put_cluster_name(call: &mut Call) -> Reply {
    call.administrator()?;
    let value = json!({ "value": Fields(&call.json()?).name("name")? });
    store_global(call.queues, "cluster_name", Fields(&value))?;
    Ok(Response::empty(204))
}

/// Only for policymakers, since a shovel's URIs can have passwords.
pub(crate) fn list(call: &Call, component: Option<&str>, vhost: Option<&str>) -> Reply<Json> {
    call.global_policymaker()?;
    let mut list = Vec::new();
    for vhost in call.vhosts(vhost)? {
        let all = call
            .queues
            .parameters(&vhost)
            .filter(|(own, ..)| component.is_none_or(|it| it == &***own));
        list.extend(
            all.map(|(component, name, value)| parameter_json(&vhost, component, name, value)),
        );
    }
    Ok(list.into())
}

pub(crate) fn shovel(call: &Call, vhost: &str, name: &str) -> Reply<Json> {
    call.policymaker(vhost)?;
    Ok(parameter_json(
        vhost,
        SHOVEL,
        name,
        call.queues
            .parameter(vhost, SHOVEL, name)
            .ok_or_else(not_found)?,
    ))
}

pub(crate) fn parameter_json(vhost: &str, component: &str, name: &str, value: &Value) -> Json {
    json!({ "vhost": vhost, "component": component, "name": name, "value": value_json(value) })
}

pub(crate) fn put_shovel(call: &mut Call, vhost: &str, name: &str) -> Reply {
    call.policymaker(vhost)?;
    call.queues
        .vhost(vhost)
        .ok_or_else(|| missing("vhost_not_found"))?;
    let value = shovel_of(Fields(&call.json()?))?;
    let amqp_ports = call.host().amqp_ports();
    let author = Author {
        user: call.caller.user.as_deref(),
        amqp_ports: &amqp_ports,
    };
    Ok(Response::put(call.queues.put_parameter(
        vhost,
        SHOVEL,
        short("name", name)?,
        value,
        author,
    )?))
}

/// Some clients write `null` for the settings that they leave out.
pub(crate) fn shovel_of(fields: Fields) -> Result<Value, Error> {
    fields.require(&["value"])?;
    let mut settings = fields
        .object("value")?
        .0
        .as_object()
        .cloned()
        .unwrap_or_default();
    settings.retain(|_, value| !value.is_null());
    Fields(&json!({ "value": Json::Object(settings) }))
        .table("value")
        .map(Value::Table)
}

pub(crate) fn delete_shovel(call: &mut Call, vhost: &str, name: &str) -> Reply {
    call.policymaker(vhost)?;
    call.queues
        .delete_parameter(vhost, SHOVEL, name)
        .map(|()| Response::empty(204))
        .map_err(|_| not_found())
}

pub(crate) fn restart_shovel(call: &mut Call, vhost: &str, name: &str) -> Reply {
    call.policymaker(vhost)?;
    call.queues
        .restart_shovel(vhost, name)
        .map(|()| Response::empty(204))
        .map_err(|_| not_found())
}

pub(crate) fn statuses(call: &Call, vhost: Option<&str>) -> Reply<Json> {
    call.monitor()?;
    let mut list = Vec::new();
    for vhost in call.vhosts(vhost)? {
        list.extend(
            call.queues
                .shovels(&vhost)
                .map(|shovel| status_json(&vhost, &shovel)),
        );
    }
    Ok(list.into())
}

pub(crate) fn status(call: &Call, vhost: &str, name: &str) -> Reply<Json> {
    call.monitor()?;
    call.see(vhost)?;
    let shovel = call.queues.shovels(vhost).find(|it| **it.name == *name);
    Ok(status_json(vhost, &shovel.ok_or_else(not_found)?))
}

fn status_json(vhost: &str, shovel: &ShovelView) -> Json {
    let left = |count: Option<u64>| count.map_or("unlimited".into(), Json::from);
    let mut json = json!({
        "node": NODE,
        "vhost": vhost,
        "name": &**shovel.name,
        "type": "dynamic",
        "state": shovel.state,
        "timestamp": utc(shovel.since.0),
        "blocked_status": if shovel.is_blocked { "blocked" } else { "running" },
        "forwarded": shovel.forwarded,
        "pending": shovel.pending,
        "remaining": left(shovel.remaining),
        "remaining_unacked": left(shovel.remaining_unacked),
    });
    if let Some(reason) = shovel.reason {
        json["reason"] = reason.into();
    }
    for (name, value) in shovel.endpoints.iter().copied() {
        json[name] = value.into();
    }
    json
}

/// `2026-03-09 7:05:00`, as RabbitMQ's shovels write a time.
fn utc(ms: u64) -> String {
    let mut days = ms / 86_400_000;
    let seconds = ms / 1000 % 86_400;
    let mut year = 1970_u64;
    let mut month = 1;
    loop {
        let is_leap =
            year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400));
        let length = match month {
            2 => 28 + u64::from(is_leap),
            4 | 6 | 9 | 11 => 30,
            _ => 31,
        };
        if days < length {
            let hour = seconds / 3600;
            let minute = seconds / 60 % 60;
            let second = seconds % 60;
            return format!(
                "{year}-{month:02}-{:02} {hour}:{minute:02}:{second:02}",
                days + 1
            );
        }
        days -= length;
        year += month / 12;
        month = month % 12 + 1;
    }
}
