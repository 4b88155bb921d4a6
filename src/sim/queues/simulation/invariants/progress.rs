//! After the last fault, one server runs, commits what it has, and lets consumers empty each queue.
//! Each function here fails with a description of what has not happened yet. `run` sets the
//! deadline, in virtual time.

use tabmq_queue_server::State;
use tabmq_queues::Queues;
use tabmq_queues::jms::SCHEDULER;

use crate::Host;
use crate::simulation::layout::{DELAYED, Kind};
use crate::simulation::ledger::{Ledger, Number, PublishStatus};

/// The queues of a server that runs and has nothing to commit, to read or to release.
pub(in crate::simulation) fn settled(host: &Host) -> Result<&Queues, String> {
    let state = host.state(host.newest());
    let queues = host.queues().filter(|_| state == Some(&State::Running));
    let queues = queues.ok_or_else(|| format!("the server is {state:?}"))?;
    if let Some(offset) = queues.wanted_offset() {
        return Err(format!("the server reads the journal at {offset}"));
    }

    let delayed: u64 = [DELAYED, SCHEDULER]
        .iter()
        .filter_map(|name| Some(queues.exchange("/", name)?.delayed))
        .sum();
    match (queues.uncommitted_bytes(), delayed) {
        (0, 0) => Ok(queues),
        (bytes, _) => Err(format!(
            "{bytes} bytes are not committed, and {delayed} messages are delayed"
        )),
    }
}

/// The server has no connections, and nobody holds a message.
pub(in crate::simulation) fn at_rest(host: &Host) -> Result<(), String> {
    let queues = settled(host)?;
    if let Some(connection) = queues
        .connections()
        .find(|connection| connection.client.protocol.is_some())
    {
        return Err(format!("{} is open", connection.client.name));
    }
    match queues.queues("/").find(|queue| queue.unacked > 0) {
        Some(queue) => Err(format!(
            "{} has {} unacknowledged messages",
            queue.name, queue.unacked
        )),
        None => Ok(()),
    }
}

/// Each queue is empty, and each confirmed record of a Kafka topic was delivered.
pub(in crate::simulation) fn drained(host: &Host, ledger: &Ledger) -> Result<(), String> {
    let queues = settled(host)?;
    let planned = &ledger.layout.queues;
    for queue in planned.iter().filter(|queue| queue.kind != Kind::Stream) {
        if let Some(view) = queues
            .queue("/", &queue.name)
            .filter(|view| view.ready + view.unacked > 0)
        {
            return Err(format!(
                "{} has {} ready and {} unacknowledged",
                queue.name, view.ready, view.unacked
            ));
        }
    }

    let confirmed = ledger
        .published
        .iter()
        .enumerate()
        .filter(|(_, published)| matches!(published.status, PublishStatus::Confirmed(_)));
    let mut expected = confirmed.flat_map(|(index, published)| {
        published
            .queues
            .iter()
            .map(move |queue| (*queue, Number(index)))
    });
    let is_topic = |index: usize| planned[index].kind == Kind::Stream || planned[index].has_source;
    match expected.find(|&(index, number)| {
        is_topic(index)
            && ledger
                .entry(index, number)
                .is_none_or(|entry| !entry.is_acked && !entry.is_rejected)
    }) {
        Some((index, number)) => Err(format!(
            "{} has not delivered {number}",
            planned[index].name
        )),
        None => Ok(()),
    }
}
