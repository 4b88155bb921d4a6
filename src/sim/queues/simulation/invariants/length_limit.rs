//! A queue has no more ready messages than its limit. As in RabbitMQ, requeued ones may come on
//! top. Clients can't tell those apart in a count, so this looks into the server.

use tabmq_queues::Queues;
use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::layout::Layout;

pub(in crate::simulation) fn check(layout: &Layout, queues: &Queues) -> Checked {
    for queue in &layout.queues {
        let Some((limit, _)) = queue.max_length else {
            continue;
        };
        let new = queues
            .ready_messages("/", &queue.name)
            .filter(|message| !message.redelivered)
            .count();
        if new as u64 > limit {
            let what = format!(
                "{} has {new} messages that were never delivered; its limit is {limit}",
                queue.name
            );
            return Err(Violation {
                invariant: "length_limit",
                what,
            });
        }
    }
    Ok(())
}
