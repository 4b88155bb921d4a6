//! Making a queue or a topic before its first use, and taking a topic from the list.

use tabmq_queues::jms::{Address, AddressKind};

use super::allow;
use crate::request::call::Call;
use crate::request::response::{Reply, Response, bad_request, not_found};

pub(crate) fn put(call: &mut Call, kind: AddressKind, name: &str) -> Reply {
    allow(call)?;
    let address = Address {
        kind,
        name: name.into(),
    };
    // A client could not name it: it would mean several destinations, or one of the server's.
    let is_plain = !name.contains(',') && name == name.trim_ascii() && !address.is_pattern();
    if !is_plain || address.is_advisory() || kind.is_queue() && name.starts_with("amq.") {
        return Err(bad_request(format!("Invalid destination name: '{name}'")));
    }
    let is_new = match kind {
        AddressKind::Queue => !call
            .queues
            .queue(call.queues.jms_vhost(), name)
            .is_some_and(|queue| queue.is_declared),
        _ => !is_listed(call, name),
    };
    call.queues.open_destination(&address)?;
    Ok(Response::put(is_new))
}

pub(crate) fn delete_topic(call: &mut Call, name: &str) -> Reply {
    allow(call)?;
    if !is_listed(call, name) {
        return Err(not_found());
    }
    call.queues.forget_topic(name);
    Ok(Response::empty(204))
}

fn is_listed(call: &Call, topic: &str) -> bool {
    call.queues.topics().any(|(name, _)| **name == *topic)
}
