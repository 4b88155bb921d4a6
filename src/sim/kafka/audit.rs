//! A consumer with `read_committed` that reads all transactions of a run after the last fault. It
//! must get the records of each committed transaction, and no others. Each of its fetches gets a
//! few batches, so a response may begin anywhere in a transaction, even with its marker.

use std::collections::BTreeSet;

use tabmq_base::time::Duration;
use tabmq_base::types::{TopicName, TopicPartition};
use tabmq_client::{
    CallId, ClientOptions, Consumer, ConsumerCall, ConsumerOptions, ConsumerReply, GroupProtocol,
};

use super::clients::{Clients, Handle};
use super::invariants::{Checked, Checker};
use super::records::RecordName;
use super::transfers::PAIRS;
use super::world::World;

const WAIT: Duration = Duration::from_millis(500);

/// The verifying consumer, with the records that it has read.
pub(super) struct Audit {
    handle: Handle<Consumer>,
    poll: CallId,
    seen: BTreeSet<(RecordName, TopicPartition)>,
}

/// The options of a consumer with `read_committed`, without a group.
pub(super) fn committed_reader(client: ClientOptions) -> ConsumerOptions {
    ConsumerOptions {
        client,
        group_id: None,
        protocol: GroupProtocol::Classic,
        assignors: Vec::new(),
        session_timeout: Duration::from_millis(1500),
        max_poll_interval: Duration::from_millis(3000),
        max_poll_records: None,
        heartbeat_interval: Duration::from_millis(200),
        auto_commit: None,
        fetch_min_bytes: 1,
        fetch_bytes: 64 * 1024,
        partition_bytes: 2 * 1024,
        fetch_wait: Duration::from_millis(300),
        read_committed: true,
        create_topics: false,
    }
}

impl Audit {
    pub(super) fn start(world: &mut World, clients: &mut Clients, client: ClientOptions) -> Self {
        let handle = clients.add(Consumer::new(ConsumerOptions {
            partition_bytes: 300,
            ..committed_reader(client)
        }));
        handle.call(
            world,
            ConsumerCall::Subscribe {
                topics: vec![TopicName::from(PAIRS)],
                from_beginning: true,
            },
        );
        handle.call(world, ConsumerCall::Start);
        let poll = handle.call(
            world,
            ConsumerCall::Poll {
                batches_max: 4,
                wait: WAIT,
            },
        );
        Self {
            handle,
            poll,
            seen: BTreeSet::new(),
        }
    }

    /// Checks the records that the consumer has received, and polls for more.
    pub(super) fn gather(&mut self, world: &mut World, checker: &Checker) -> Checked {
        for (_, call, result) in self.handle.take_replies() {
            if call != self.poll {
                continue;
            }
            if let Ok(ConsumerReply::Batches(batches)) = result {
                for batch in batches {
                    let tp = TopicPartition::new(batch.topic.as_str(), batch.partition);
                    let names = batch
                        .records
                        .iter()
                        .filter_map(|record| RecordName::read(record.value.as_deref()?));
                    for name in names {
                        checker.transactions.seen(&name, &tp)?;
                        self.seen.insert((name, tp.clone()));
                    }
                    if let Some(next) = batch.records.last().map(|record| record.offset.0 + 1) {
                        let topic = batch.topic;
                        let partition = batch.partition;
                        self.handle.call(
                            world,
                            ConsumerCall::Processed {
                                topic,
                                partition,
                                next,
                            },
                        );
                    }
                }
            }
            self.poll = self.handle.call(
                world,
                ConsumerCall::Poll {
                    batches_max: 4,
                    wait: WAIT,
                },
            );
        }
        Ok(())
    }

    /// Describes a record that the consumer has not received yet, if there is one.
    pub(super) fn waits_for(&self, checker: &Checker) -> Option<String> {
        let missing = checker
            .transactions
            .visible()
            .find(|record| !self.seen.contains(record))?;
        Some(format!(
            "a consumer with read_committed has not got {} of {}",
            missing.0, missing.1
        ))
    }
}
