//! The producer's partitioner, which chooses the partition of a record that names none.
//!
//! A record with a key goes to the partition that the key's hash selects. The hash is that of
//! Kafka's Java client, so both put a key into the same partition. Records without a key are spread
//! over the partitions by `KeylessPartitioner`.

use tabmq_base::rng::Rng;

/// The sticky partitioner moves on after this many bytes: the default `batch.size` of Java's
/// client. A burst comes back to each partition many times, so its batches still fill up.
const STICKY_BYTES_MAX: usize = 16 * 1024;
/// It also moves on after this many records, because a small record can be as much work for a
/// consumer as a large one.
const STICKY_RECORDS_MAX: usize = 50;

/// How a producer spreads records without a key. With either choice, a record with a key is
/// partitioned by the murmur2 hash of its key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Partitioner {
    /// Stays with one partition until its batch is sent (KIP-480), or until it has received 50
    /// records or 16 KiB (KIP-794).
    #[default]
    Sticky,
    /// Sends each record to the next partition.
    RoundRobin,
}

/// Kafka's murmur2 (`org.apache.kafka.common.utils.Utils.murmur2`).
pub fn murmur2(data: &[u8]) -> i32 {
    const M: u32 = 0x5bd1_e995;
    let mut hash = 0x9747_b28c ^ data.len() as u32;

    let (words, rest) = data.as_chunks::<4>();
    for word in words {
        let mut mixed = u32::from_le_bytes(*word).wrapping_mul(M);
        mixed ^= mixed >> 24;
        hash = hash.wrapping_mul(M) ^ mixed.wrapping_mul(M);
    }

    for (index, byte) in rest.iter().enumerate() {
        hash ^= u32::from(*byte) << (8 * index);
    }
    if !rest.is_empty() {
        hash = hash.wrapping_mul(M);
    }

    hash ^= hash >> 13;
    hash = hash.wrapping_mul(M);
    (hash ^ (hash >> 15)) as i32
}

/// The partition of a key in a topic with that many `partitions` (at least 1).
pub fn partition_of_key(key: &[u8], partitions: i32) -> i32 {
    (murmur2(key) & i32::MAX) % partitions.max(1)
}

/// Chooses the partitions for one topic's records without a key.
#[derive(Debug, Clone, Default)]
pub(crate) struct KeylessPartitioner {
    /// The partitions to choose from, in ascending order.
    partitions: Vec<i32>,
    /// The partition of the last record. If it is `None`, the next one is chosen at random.
    current: Option<i32>,
    /// The number of records that `current` has received since it was chosen.
    records: usize,
    /// Their size in bytes.
    bytes: usize,
    /// True if the next record goes to the partition after `current`.
    should_advance: bool,
}

impl KeylessPartitioner {
    pub(crate) fn partitions(&self) -> &[i32] {
        &self.partitions
    }

    /// Sets the partitions to choose from: at least one, in ascending order.
    pub(crate) fn choose_among(&mut self, partitions: Vec<i32>) {
        self.should_advance |= self
            .current
            .is_some_and(|current| partitions.binary_search(&current).is_err());
        self.partitions = partitions;
    }

    /// The partition of the next record without a key.
    pub(crate) fn next(&mut self, strategy: Partitioner, rng: &mut Rng) -> i32 {
        let index = match self.current {
            Some(current) if strategy == Partitioner::Sticky && !self.should_advance => {
                return current;
            }
            Some(current) => self
                .partitions
                .partition_point(|partition| *partition <= current),
            None => rng.below(self.partitions.len() as u64) as usize,
        };

        let next = self.partitions[index % self.partitions.len()];
        self.current = Some(next);
        self.records = 0;
        self.bytes = 0;
        self.should_advance = false;
        next
    }

    /// Counts a record of `size` bytes for the current partition. `batch_bytes` is the size of a
    /// full batch.
    pub(crate) fn count_record(&mut self, size: usize, batch_bytes: usize) {
        self.records += 1;
        self.bytes += size;
        self.should_advance =
            self.records >= STICKY_RECORDS_MAX || self.bytes >= STICKY_BYTES_MAX.min(batch_bytes);
    }

    /// Reports that a partition's batch was sent. If the sticky partitioner was filling that batch,
    /// it chooses a new partition at random. Round robin keeps its order.
    pub(crate) fn on_batch_sent(&mut self, strategy: Partitioner, partition: i32) {
        if strategy == Partitioner::Sticky && self.current == Some(partition) {
            self.current = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn murmur2_gives_what_javas_client_gives() {
        for (key, hash) in [
            ("21", -973_932_308),
            ("foobar", -790_332_482),
            ("a-little-bit-long-string", -985_981_536),
            ("a-little-bit-longer-string", -1_486_304_829),
            (
                "lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8",
                -58_897_971,
            ),
            ("abc", 479_470_107),
        ] {
            assert_eq!(murmur2(key.as_bytes()), hash, "{key}");
        }
    }

    #[test]
    fn records_without_a_key_stick_until_the_batch_is_done_or_take_turns() {
        let mut rng = Rng::new(1);
        let mut keyless = KeylessPartitioner::default();
        keyless.choose_among((0..6).collect());
        let first = keyless.next(Partitioner::Sticky, &mut rng);
        assert!((0..20).all(|_| keyless.next(Partitioner::Sticky, &mut rng) == first));
        let turns = (0..30).map(|_| {
            let next = keyless.next(Partitioner::RoundRobin, &mut rng);
            // As when each record is sent by itself.
            keyless.on_batch_sent(Partitioner::RoundRobin, next);
            next
        });
        let turns: Vec<i32> = turns.collect();
        assert!(
            turns.windows(2).all(|pair| pair[1] == (pair[0] + 1) % 6),
            "{turns:?}"
        );
    }
}
