//! The queue server with its clients, as the page draws them. `www/js/lab/queues/types.d.ts` has
//! the shapes.

use serde_json::{Value, json};

use super::client::{Client, Spec};
use super::jms::spec::Destination;
use super::ledger::{Counter, Ledger};
use super::spec::WorkerSpec;

/// How many messages are drawn of each queue, each worker, and each list of those that are gone.
pub(crate) const MESSAGES_MAX: u16 = 12;

/// Adds the Lab's clients to the server's own scene. A client's id is its index, so that it stays
/// the same when the client reconnects.
pub(crate) fn scene(server_scene: Value, clients: &[Client], ledger: &Ledger) -> Value {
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
            Spec::Worker(spec) => consumer(id, client, spec, &server_scene, ledger),
        };
        add_jms(&mut json, client, &server_scene, ledger);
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

    let last_numbers = |what| {
        let mut numbers = ledger.counted(what, |_| true);
        numbers.dedup();
        numbers.split_off(numbers.len().saturating_sub(MESSAGES_MAX.into()))
    };
    let list = |name: &str| Value::from_iter(each(&server_scene[name]).cloned());
    json!({
        "exchanges": list("exchanges"), "bindings": list("bindings"), "connections": [],
        "queues": Value::from_iter(each(&server_scene["queues"]).map(|server_queue| queue(server_queue, ledger))),
        "underWay": Value::from_iter(ledger.under_way.iter().copied().take(MESSAGES_MAX.into())),
        "producers": producers, "consumers": consumers,
        "gone": { "vanished": last_numbers(Counter::Vanished), "unrouted": last_numbers(Counter::Unrouted), "discarded": last_numbers(Counter::Discarded) },
    })
}

/// What a sender or a receiver has asked for, and the groups that the server has given to a
/// receiver.
fn add_jms(json: &mut Value, client: &Client, server_scene: &Value, ledger: &Ledger) {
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
            // A subscription shows the selector itself, and message groups have no effect with its
            // single consumer.
            if *is_topic {
                json["topic"] = json!(topic);
                return;
            }
            json["selector"] = json!(receiver.selector.as_deref());
            let server_consumer =
                each(&server_scene["consumers"]).find(|consumer| consumer["tag"] == **name);
            json["groups"] = server_consumer
                .and_then(|consumer| consumer["groups"].as_u64())
                .unwrap_or(0)
                .into();
            json["groupNames"] = json!(ledger.keys_last_delivered_to(name));
        }
    }
}

/// The items of a list; none if it is absent.
pub(crate) fn each(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// The server's queue for the page. A message counts as `redelivered` only if a worker has really
/// received it before.
fn queue(server_queue: &Value, ledger: &Ledger) -> Value {
    let name = server_queue["name"].as_str().unwrap_or("");
    let mut json = server_queue.clone();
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
fn is_active(name: &str, server_scene: &Value) -> bool {
    let connection = each(&server_scene["connections"]).find(|item| item["label"] == name);
    let consumer = connection.and_then(|connection| {
        each(&server_scene["consumers"]).find(|item| item["connection"] == connection["id"])
    });
    consumer
        .and_then(|consumer| consumer["active"].as_bool())
        .unwrap_or(true)
}

/// A worker for the page. Its messages come from the worker itself, because with automatic acks the
/// server does not track them.
fn consumer(
    id: usize,
    client: &Client,
    spec: &WorkerSpec,
    server_scene: &Value,
    ledger: &Ledger,
) -> Value {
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
        "active": is_active(&spec.client, server_scene), "outputs": spec.service.outputs,
        "unacked": client.tasks().count(), "messages": Value::from_iter(held), "finished": Value::from_iter(done),
    })
}
