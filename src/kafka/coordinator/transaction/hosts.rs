//! The hosts of producers. If a producer is known to have ended with its host, its open transaction
//! is aborted at once. Kafka has no such knowledge, and waits for the transaction's timeout.

use tabmq_base::sorted::SortedSet;
use tabmq_effects::{Call, Turn};
use tabmq_protocol::messages::InitProducerIdRequest;

use super::TransactionCoordinator;
use crate::runtime::partition_for;

/// The calls that tie producers to their hosts. They are in a trait so that the released
/// `TransactionCoordinator` gets no new method.
pub trait ProducerHosts {
    /// Serves InitProducerId for a producer that can't outlive `host`.
    fn init_producer(
        &mut self,
        request: InitProducerIdRequest,
        call: Call<'_>,
        host: Option<String>,
    );

    /// The host of the producer that has this transactional id.
    fn host_of(&self, id: &str) -> Option<&str>;

    /// Replaces the hosts that have ended for good. Their transactions are aborted, also those that
    /// are loaded later.
    fn set_ended_hosts(&mut self, turn: &mut Turn<'_>, hosts: SortedSet<String>);
}

impl ProducerHosts for TransactionCoordinator {
    fn init_producer(
        &mut self,
        request: InitProducerIdRequest,
        call: Call<'_>,
        host: Option<String>,
    ) {
        self.init(request, call, host);
    }

    fn host_of(&self, id: &str) -> Option<&str> {
        let partition = partition_for(id, self.shared.partitions);
        self.shard(partition)?.hosts.get(id).map(String::as_str)
    }

    fn set_ended_hosts(&mut self, turn: &mut Turn<'_>, hosts: SortedSet<String>) {
        self.shared.ended_hosts = hosts;
        for partition in self.led() {
            self.on_shard(turn, partition, |shard, turn| {
                shard.time_out_abandoned(turn)
            });
        }
    }
}
