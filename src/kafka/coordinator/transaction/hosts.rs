//! The hosts of producers. If a producer is known to have ended with its host, its open transaction
//! is aborted at once. Kafka has no such knowledge, and waits for the transaction's timeout.

use tabmq_base::sorted::SortedSet;
use tabmq_effects::Turn;

use super::TransactionCoordinator;
use crate::runtime::partition_for;

impl TransactionCoordinator {
    /// The host of the producer that has this transactional id.
    pub fn host_of(&self, id: &str) -> Option<&str> {
        let partition = partition_for(id, self.shared.partitions);
        self.shard(partition)?.hosts.get(id).map(String::as_str)
    }

    /// Replaces the hosts that have ended for good. Their transactions are aborted, also those that
    /// are loaded later.
    pub fn set_ended_hosts(&mut self, turn: &mut Turn<'_>, hosts: SortedSet<String>) {
        self.shared.ended_hosts = hosts;
        for partition in self.led() {
            self.on_shard(turn, partition, |shard, turn| {
                shard.time_out_abandoned(turn)
            });
        }
    }
}
