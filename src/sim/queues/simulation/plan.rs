//! The plan of a run, which its seed determines.

use tabmq_base::rng::Rng;
use tabmq_sim::ComputerFault;

use super::fault::{self, QueueFault};
use super::layout::{Layout, one_in, pick};

/// The cluster, the queues and the faults of one run. The faults are numbered: first those of the
/// cluster, then those of the queue server, then those of the computer.
#[derive(Debug, Clone)]
pub struct Plan {
    /// The brokers and their faults, as in Kafka's run with this seed.
    pub(super) cluster: tabmq_sim::Plan,
    pub(super) faults: Vec<QueueFault>,
    pub(super) computer: Vec<ComputerFault>,
    pub(super) layout: Layout,
    pub(super) cache_bytes: usize,
    /// How many messages are larger than a record of the journal.
    pub(super) large_bodies: u64,
    /// The size of the largest ordinary bodies. If they have kilobytes, the server rewrites old
    /// records of the journal.
    pub(super) body_bytes: u64,
    /// True if the journal has tiny segments, so that it is compacted.
    pub(super) compacts: bool,
    /// True if the server is replaced after all traffic has ended, to compare the state that the
    /// journal gives with the state in memory.
    pub(super) reloads: bool,
    /// True if a Kafka producer writes into the journal while the faults happen.
    pub(super) has_intruder: bool,
}

impl Plan {
    /// Draws everything from the seed.
    pub fn draw(seed: u64) -> Self {
        let mut cluster = tabmq_sim::Plan::draw(seed);
        let rng = &mut Rng::new(seed ^ 0x0a3c_9091);
        let mut plan = Self {
            faults: fault::draw(rng, cluster.span.as_millis() as u64),
            computer: std::mem::take(&mut cluster.computer),
            cluster,
            layout: Layout::draw(rng),
            cache_bytes: pick(rng, &[0, 2000, 20_000, 64 << 20]),
            large_bodies: if one_in(rng, 16) { 1 + rng.below(2) } else { 0 },
            body_bytes: pick(rng, &[400, 400, 400, 8000]),
            compacts: one_in(rng, 4),
            reloads: !one_in(rng, 3),
            has_intruder: one_in(rng, 4),
        };
        if plan.has_amqp1() {
            plan.layout.add_receivers(rng);
        }
        plan
    }

    /// The seed.
    pub fn seed(&self) -> u64 {
        self.cluster.seed
    }

    /// Each fault in words, by number.
    pub fn faults(&self) -> Vec<String> {
        let of_cluster = self.cluster.faults.iter().map(ToString::to_string);
        let of_queue_server = self.faults.iter().map(ToString::to_string);
        of_cluster
            .chain(of_queue_server)
            .chain(self.computer.iter().map(ToString::to_string))
            .collect()
    }

    /// The same plan with only these of its faults, by number.
    pub fn with_faults(&self, kept: &[usize]) -> Self {
        let kept_faults = (self.cluster.faults.len()..)
            .zip(&self.faults)
            .filter(|(number, _)| kept.contains(number));
        let faults = kept_faults.map(|(_, fault)| fault.clone()).collect();
        let computer = (self.cluster.faults.len() + self.faults.len()..).zip(&self.computer);
        let computer = computer
            .filter(|(number, _)| kept.contains(number))
            .map(|(_, fault)| *fault)
            .collect();
        Self {
            cluster: self.cluster.with_faults(kept),
            faults,
            computer,
            ..self.clone()
        }
    }

    /// Half of the seeds have AMQP 1.0 clients. The seeds that tests name for a rare situation are
    /// in the other half.
    pub(super) fn has_amqp1(&self) -> bool {
        self.seed() % 4 < 2
    }

    /// The time that is added to some delays, in ms. It is so long that it only passes when the
    /// date jumps.
    pub(super) fn long_delay_ms(&self) -> u64 {
        if self.computer.iter().any(ComputerFault::moves_date) {
            3_600_000
        } else {
            0
        }
    }
}
