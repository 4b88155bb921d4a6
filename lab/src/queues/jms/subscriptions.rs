//! The server keeps a subscription to a topic as a queue. Unless it is durable, that queue gets a
//! new name for each connection. The Lab always calls it `subscription://CLIENT`, so that it keeps
//! its figures and its position in the picture.

use std::collections::BTreeMap;

use serde_json::Value;
use tabmq_queues::jms::{Address, CLIENT_ID, VHOST};
use tabmq_queues::{self as queues, Event, Queues};

use crate::command::Name;

/// The Lab's name of a receiver's subscription.
pub(crate) fn of_client(client: &str) -> Name {
    Name::of(&[Address::SUBSCRIPTION, client].concat())
}

/// What a figure calls a queue. A subscription goes by the name of its receiver.
pub(crate) fn subject_of(queue: &str) -> &str {
    queue.strip_prefix(Address::SUBSCRIPTION).unwrap_or(queue)
}

/// The Lab's names of the running server's subscriptions, also of those that have ended.
#[derive(Clone, Default)]
pub(crate) struct Subscriptions(BTreeMap<queues::Name, Name>);

impl Subscriptions {
    /// Gives an event's queues the Lab's names.
    pub(crate) fn rename_in_event(&mut self, server: Option<&Queues>, event: &mut Event) {
        use Event::*;
        let names = match event {
            Routed { queues, .. } => queues.as_mut_slice(),
            Delivered { queue, .. }
            | Acked { queue, .. }
            | Requeued { queue, .. }
            | DeadLettered { queue, .. }
            | Dropped { queue, .. } => std::slice::from_mut(queue),
        };
        for name in names {
            self.0.extend(
                server
                    .and_then(|server| lab_name_of(server, name))
                    .map(|lab_name| (name.clone(), lab_name)),
            );
            if let Some(lab_name) = self.0.get(name) {
                *name = (&**lab_name).into();
            }
        }
    }
}

/// Gives the queues in the server's scene the Lab's names, wherever they are named.
pub(crate) fn rename_in_scene(server: &Queues, part: &mut Value) {
    match part {
        Value::String(name) => {
            if let Some(lab_name) = lab_name_of(server, name) {
                *name = lab_name.to_string();
            }
        }
        Value::Array(items) => items
            .iter_mut()
            .for_each(|item| rename_in_scene(server, item)),
        Value::Object(fields) => fields
            .values_mut()
            .for_each(|field| rename_in_scene(server, field)),
        _ => {}
    }
}

fn lab_name_of(server: &Queues, name: &str) -> Option<Name> {
    name.strip_prefix(Address::SUBSCRIPTION)?;
    server
        .queue(VHOST, name)?
        .spec
        .arguments
        .get(CLIENT_ID)?
        .as_str()
        .map(of_client)
}
