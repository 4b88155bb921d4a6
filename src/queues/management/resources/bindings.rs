//! Bindings. Lists include the implicit one that each queue has with the default exchange.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use bytes::Bytes;
use serde_json::{Value as Json, json};
use tabmq_queues::{Binding, Destination, Error, Name, Table};

use crate::request::call::Call;
use crate::request::json::{Fields, short, table_json, text_json};
use crate::request::response::{Reply, Response, not_found};
use crate::request::url::{escaped, unescaped};

/// The source and the destination that a path names.
pub(crate) struct Ends<'a> {
    pub vhost: &'a str,
    pub source: &'a str,
    pub destination: Destination,
}

pub(crate) fn all(call: &Call, vhost: Option<&str>) -> Reply<Json> {
    let mut list = Vec::new();
    for vhost in call.vhosts(vhost)? {
        list.extend(
            call.queues
                .queues(&vhost)
                .map(|queue| binding_json(&vhost, "", &implicit(queue.name))),
        );
        list.extend(
            call.queues
                .bindings(&vhost)
                .map(|(source, it)| binding_json(&vhost, source, it)),
        );
    }
    Ok(list.into())
}

pub(crate) fn from(call: &Call, vhost: &str, source: &str) -> Reply<Json> {
    call.see(vhost)?;
    Ok(match source {
        "" => call
            .queues
            .queues(vhost)
            .map(|queue| binding_json(vhost, "", &implicit(queue.name)))
            .collect(),
        _ => call
            .queues
            .bindings_from(vhost, source)
            .map(|it| binding_json(vhost, source, it))
            .collect(),
    })
}

/// The bindings to a destination, from any source.
pub(crate) fn to(call: &Call, ends: &Ends) -> Reply<Json> {
    Ok(found(call, ends)?
        .iter()
        .map(|(source, it)| binding_json(ends.vhost, source, it))
        .collect())
}

pub(crate) fn between(call: &Call, ends: &Ends) -> Reply<Json> {
    let found = found(call, ends)?
        .into_iter()
        .filter(|(source, _)| **source == *ends.source);
    Ok(found
        .map(|(source, binding)| binding_json(ends.vhost, &source, &binding))
        .collect())
}

pub(crate) fn one(call: &Call, ends: &Ends, key: &str) -> Reply<Json> {
    Ok(binding_json(
        ends.vhost,
        ends.source,
        &find(call, ends, key)?,
    ))
}

pub(crate) fn post(call: &mut Call, ends: &Ends) -> Reply {
    call.open(ends.vhost)?;
    let binding = binding_of(Fields(&call.json()?), ends.destination.clone())?;
    // Relative to the request's path, which ends with the destination.
    let key = escaped(properties_key(&binding)).replace("%7E", "~");
    let location = format!("{}/{key}", escaped(parts(&ends.destination).1));
    call.queues.bind(call.session, ends.source, binding)?;
    Ok(Response::json(201, &json!({ "location": location })))
}

pub(crate) fn binding_of(fields: Fields, destination: Destination) -> Result<Binding, Error> {
    let key = short("routing_key", fields.text("routing_key")?.unwrap_or(""))?;
    Ok(Binding {
        destination,
        key: Bytes::copy_from_slice(key.as_bytes()),
        arguments: fields.table("arguments")?,
    })
}

pub(crate) fn delete(call: &mut Call, ends: &Ends, key: &str) -> Reply {
    let binding = find(call, ends, key)?;
    call.open(ends.vhost)?;
    call.queues.unbind(call.session, ends.source, binding)?;
    Ok(Response::empty(204))
}

/// The bindings to the destination, with their sources.
fn found(call: &Call, ends: &Ends) -> Reply<Vec<(Name, Binding)>> {
    call.see(ends.vhost)?;
    let mut found = Vec::new();
    if let Destination::Queue(name) = &ends.destination {
        found.extend(
            call.queues
                .queue(ends.vhost, name)
                .map(|_| (Name::default(), implicit(name))),
        );
    }
    let explicit = call.queues.bindings_to(ends.vhost, &ends.destination);
    found.extend(explicit.map(|(source, binding)| (source.clone(), binding.clone())));
    Ok(found)
}

/// The binding with this `properties_key`. Clients escape the routing key in it once or twice.
fn find(call: &Call, ends: &Ends, key: &str) -> Reply<Binding> {
    let mut found = found(call, ends)?;
    found.retain(|(source, _)| **source == *ends.source);
    let plain = unescaped(&key.replace('+', " ")).unwrap_or_else(|| key.into());
    let exact = found.iter().find(|(_, it)| properties_key(it) == key);
    let found = exact.or_else(|| {
        found
            .iter()
            .find(|(_, it)| it.arguments.0.is_empty() && it.key == plain)
    });
    found
        .map(|(_, binding)| binding.clone())
        .ok_or_else(not_found)
}

fn implicit(queue: &Name) -> Binding {
    let key = Bytes::copy_from_slice(queue.as_bytes());
    Binding {
        destination: Destination::Queue(queue.clone()),
        key,
        arguments: Table::default(),
    }
}

fn binding_json(vhost: &str, source: &str, binding: &Binding) -> Json {
    let mut json = binding_definition(vhost, source, binding);
    json["properties_key"] = properties_key(binding).into();
    json
}

/// What was declared.
pub(crate) fn binding_definition(vhost: &str, source: &str, binding: &Binding) -> Json {
    let (kind, destination) = parts(&binding.destination);
    json!({
        "source": source,
        "vhost": vhost,
        "destination": destination,
        "destination_type": kind,
        "routing_key": text_json(&binding.key),
        "arguments": table_json(&binding.arguments),
    })
}

/// The type and the name.
pub(crate) fn parts(destination: &Destination) -> (&'static str, &str) {
    match destination {
        Destination::Queue(name) => ("queue", name),
        Destination::Exchange(name) => ("exchange", name),
    }
}

/// Tells the bindings between two ends apart: the routing key, then `~` and a hash of the arguments
/// if there are any.
fn properties_key(binding: &Binding) -> String {
    let key = escaped(&binding.key).replace("%20", "+");
    if binding.arguments.0.is_empty() {
        return if key.is_empty() { "~".into() } else { key };
    }
    let mut bytes = Vec::new();
    tabmq_queues::codec::write_table(&mut bytes, &binding.arguments);
    // FNV-1a.
    let hash = bytes.iter().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    });
    format!(
        "{key}~{}",
        BASE64_URL_SAFE_NO_PAD.encode(hash.to_be_bytes())
    )
}
