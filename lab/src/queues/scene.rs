//! The queue server with its clients, as the page draws them. `www/js/lab/queues/types.d.ts` has
//! the shapes.

use serde_json::{Value, json};

use super::client::{Client, Spec};
use super::jms::spec::Destination;
use super::ledger::{Counter, Ledger};
use super::spec::WorkerSpec;

/// How many messages of a queue, of a worker, or of those that are gone are drawn.
pub const MESSAGES_MAX: u16 = 12;

/// Adds the Lab's clients to the server's own scene. A client's id is its position, whichever
/// connection it has.
pub fn scene(seen: Value, clients: &[Client], ledger: &Ledger) -> Value {
    let mut producers = Vec::new();
    let mut consumers = Vec::new();
    for (id, client) in clients.iter().enumerate() {
        let status = &client.status;
        let mut json = match &client.spec {
            Spec::Publisher(spec) => {
                let count = |what| ledger.counted(what, |name| *name == *spec.client).len();
                json!({
                    "exchange": spec.exchange.as_deref().unwrap_or(""), "published": status.done, "count": status.count,
                    "confirmed": spec.confirms.then(|| count(Counter::Confirmed)), "unconfirmed": count(Counter::Unconfirmed),
                })
            }
            Spec::Worker(spec) => consumer(id, client, spec, &seen, ledger),
        };
        add_jms(&mut json, client, &seen, ledger);
        json["connection"] = id.into();
        json["label"] = json!(status.name);
        json["state"] = json!(status.state);
        json["paceMs"] = status.pace_ms.into();
        if let Spec::Publisher(_) = client.spec {
            &mut producers
        } else {
            &mut consumers
        }
        .push(json);
    }
    let last = |what| {
        let mut numbers = ledger.counted(what, |_| true);
        numbers.dedup();
        numbers.split_off(numbers.len().saturating_sub(MESSAGES_MAX.into()))
    };
    let list = |name: &str| Value::from_iter(each(&seen[name]).cloned());
    json!({
        "exchanges": list("exchanges"), "bindings": list("bindings"), "connections": [],
        "queues": Value::from_iter(each(&seen["queues"]).map(|known| queue(known, ledger))),
        "underWay": Value::from_iter(ledger.under_way.iter().copied().take(MESSAGES_MAX.into())),
        "producers": producers, "consumers": consumers,
        "gone": { "vanished": last(Counter::Vanished), "unrouted": last(Counter::Unrouted), "discarded": last(Counter::Discarded) },
    })
}

/// What a sender or a receiver has asked for, and the groups that the server has given to a
/// receiver.
fn add_jms(json: &mut Value, client: &Client, seen: &Value, ledger: &Ledger) {
    let name = &client.status.name;
    match &client.spec {
        Spec::Publisher(spec) => {
            let Some(sender) = &spec.jms else { return };
            json["destination"] = sender.destination.to_string().into();
        }
        Spec::Worker(spec) => {
            let Some(receiver) = &spec.jms else { return };
            let Destination {
                is_topic,
                name: topic,
            } = &receiver.destination;
            json["destination"] = receiver.destination.to_string().into();
            // A subscription has its selector itself, and with its one consumer, groups mean
            // nothing.
            if *is_topic {
                json["topic"] = json!(topic);
                return;
            }
            json["selector"] = json!(receiver.selector.as_deref());
            let known = each(&seen["consumers"]).find(|consumer| consumer["tag"] == **name);
            json["groups"] = known
                .and_then(|consumer| consumer["groups"].as_u64())
                .unwrap_or(0)
                .into();
            json["groupNames"] = json!(ledger.keys_last_delivered_to(name));
        }
    }
}

/// The items of a list; none if it is absent.
pub fn each(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// The server's queue, in which only messages that a worker has had are `redelivered`.
fn queue(known: &Value, ledger: &Ledger) -> Value {
    let name = known["name"].as_str().unwrap_or("");
    let mut json = known.clone();
    for message in json["messages"].as_array_mut().into_iter().flatten() {
        let number = message["id"]
            .as_u64()
            .and_then(|id| ledger.number_of(name, id));
        if number.is_some_and(|number| ledger.deliveries_of(number, name) == 0) {
            message["redelivered"] = false.into();
        }
        message["number"] = json!(number);
    }
    json
}

/// False while the server delivers only to another worker of the queue.
fn is_active(name: &str, seen: &Value) -> bool {
    let connection = each(&seen["connections"]).find(|known| known["label"] == name);
    let consumer = connection.and_then(|connection| {
        each(&seen["consumers"]).find(|known| known["connection"] == connection["id"])
    });
    consumer
        .and_then(|consumer| consumer["active"].as_bool())
        .unwrap_or(true)
}

/// A worker's messages are those that it really has: with automatic acks the server knows nothing
/// of them.
fn consumer(id: usize, client: &Client, spec: &WorkerSpec, seen: &Value, ledger: &Ledger) -> Value {
    let message = |number, redelivered: bool| json!({ "id": ledger.id_of(number, &spec.queue), "number": number, "text": ledger.body_of(number), "routing_key": ledger.key_of(number).filter(|_| spec.jms.is_none()), "redelivered": redelivered });
    let held = client.tasks().take(MESSAGES_MAX.into()).map(|task| {
        message(
            task.number,
            task.redelivered && ledger.deliveries_of(task.number, &spec.queue) > 1,
        )
    });
    let done = client
        .status
        .finished
        .iter()
        .map(|(number, is_again)| message(*number, *is_again));
    json!({
        "id": id, "tag": spec.client, "queue": spec.queue, "prefetch": spec.prefetch.0, "no_ack": spec.auto_ack,
        "active": is_active(&spec.client, seen), "outputs": spec.service.outputs,
        "unacked": client.tasks().count(), "messages": Value::from_iter(held), "finished": Value::from_iter(done),
    })
}
