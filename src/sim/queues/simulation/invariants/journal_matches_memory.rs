//! Loading the journal restores the durable state. A server that replaces an idle one has the same
//! exchanges, bindings and queues, and the same messages in the same order.

use std::collections::BTreeSet;

use tabmq_queues::settings::QueueType;
use tabmq_queues::{Destination, Queues};
use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::layout::{Kind, Layout, Queue};

/// Describes the durable state of a server without clients, with one line for each exchange,
/// binding, queue and list of messages.
pub(in crate::simulation) fn durable_part(layout: &Layout, queues: &Queues) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    lines.extend(
        queues
            .exchanges("/")
            .map(|exchange| format!("exchange {}: {:?}", exchange.name, exchange.spec)),
    );
    for (source, binding) in queues.bindings("/") {
        let (Destination::Queue(to) | Destination::Exchange(to)) = &binding.destination;
        lines.insert(format!("binding of {to} to {source}: {:?}", binding.key));
    }

    for queue in queues
        .queues("/")
        .filter(|queue| queue.is_declared && queue.spec.durable)
    {
        lines.insert(format!("queue {}: {:?}", queue.name, queue.spec));

        let planned = layout
            .queues
            .iter()
            .find(|planned| planned.name == **queue.name);
        if planned.is_some_and(|planned| changes_at_rest(layout, planned)) {
            continue;
        }

        let is_quorum = queue.settings.kind == QueueType::Quorum;
        let mut ids: Vec<u64> = queues
            .ready_messages("/", queue.name)
            .filter(|view| view.is_stored)
            .map(|view| view.id.0)
            .collect();
        // A quorum queue alternates between its two priorities, and does not store whose turn it
        // is. So its order may differ.
        if is_quorum {
            ids.sort_unstable();
        }
        lines.insert(format!("messages of {}: {ids:?}", queue.name));
    }
    lines
}

/// True if the queue's messages can change without any client.
fn changes_at_rest(layout: &Layout, queue: &Queue) -> bool {
    let origin = queue.origin.map_or(queue, |origin| &layout.queues[origin]);
    origin.ttl_ms.is_some() || queue.has_source || queue.kind == Kind::Stream
}

pub(in crate::simulation) fn compare(
    before: &BTreeSet<String>,
    after: &BTreeSet<String>,
) -> Checked {
    if before == after {
        return Ok(());
    }
    let (lost, new): (Vec<_>, Vec<_>) = (
        before.difference(after).collect(),
        after.difference(before).collect(),
    );
    Err(Violation {
        invariant: "journal_matches_memory",
        what: format!("memory had {lost:?}; the journal gives {new:?}"),
    })
}
