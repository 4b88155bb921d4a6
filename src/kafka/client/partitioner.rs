//! Chooses the partition of a record.

use tabmq_base::rng::Rng;

/// The sticky partitioner moves on after this many bytes: the default `batch.size` of Java's
/// client. A burst comes back to each partition many times, so its batches still fill up.
const STICKY_BYTES_MAX: usize = 16 * 1024;
/// It also moves on after this many records, because a small record can be as much work for a
/// consumer as a large one.
const STICKY_RECORDS_MAX: usize = 50;

/// The partitioner for records that name no partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Partitioner {
    /// With a key: murmur2 of the key, as in Java's client. Without: the same partition until its
    /// batch is sent (KIP-480), or it has got 50 records or 16 KiB (KIP-794).
    #[default]
    Sticky,
    /// With a key: murmur2 of the key. Without: the partitions in turn.
    RoundRobin,
}

/// Kafka's murmur2 (`org.apache.kafka.common.utils.Utils.murmur2`).
pub fn murmur2(data: &[u8]) -> i32 {
    const M: u32 = 0x5bd1_e995;
    let mut h = 0x9747_b28c ^ data.len() as u32;
    let (words, rest) = data.as_chunks::<4>();
    for word in words {
        let mut k = u32::from_le_bytes(*word).wrapping_mul(M);
        k ^= k >> 24;
        h = h.wrapping_mul(M) ^ k.wrapping_mul(M);
    }
    for (index, byte) in rest.iter().enumerate() {
        h ^= u32::from(*byte) << (8 * index);
    }
    if !rest.is_empty() {
        h = h.wrapping_mul(M);
    }
    h ^= h >> 13;
    h = h.wrapping_mul(M);
    (h ^ (h >> 15)) as i32
}

/// The partition of a key among `partitions` (at least 1).
pub fn partition_of_key(key: &[u8], partitions: i32) -> i32 {
    (murmur2(key) & i32::MAX) % partitions.max(1)
}

/// Chooses the partitions of a topic's records without a key.
#[derive(Debug, Clone, Default)]
pub struct Spread {
    /// The partitions to choose from, in ascending order.
    partitions: Vec<i32>,
    current: Option<i32>,
    /// The number of records that `current` has got since it was chosen.
    records: usize,
    /// Their size in bytes.
    bytes: usize,
    /// True if the next record goes to the partition after `current`.
    moves_on: bool,
}

impl Spread {
    pub fn partitions(&self) -> &[i32] {
        &self.partitions
    }

    /// Sets the partitions to choose from: at least one, in ascending order.
    pub fn choose_among(&mut self, partitions: Vec<i32>) {
        self.moves_on |= self
            .current
            .is_some_and(|current| partitions.binary_search(&current).is_err());
        self.partitions = partitions;
    }

    /// The partition of the next record without a key.
    pub fn next(&mut self, how: Partitioner, rng: &mut Rng) -> i32 {
        let at = match self.current {
            Some(current) if how == Partitioner::Sticky && !self.moves_on => return current,
            Some(current) => self
                .partitions
                .partition_point(|partition| *partition <= current),
            None => rng.below(self.partitions.len() as u64) as usize,
        };

        let next = self.partitions[at % self.partitions.len()];
        self.current = Some(next);
        self.records = 0;
        self.bytes = 0;
        self.moves_on = false;
        next
    }

    /// Notes that the current partition has got a record of `size` bytes.
    pub fn count(&mut self, size: usize, batch_bytes: usize) {
        self.records += 1;
        self.bytes += size;
        self.moves_on =
            self.records >= STICKY_RECORDS_MAX || self.bytes >= STICKY_BYTES_MAX.min(batch_bytes);
    }

    /// Chooses another partition, after the batch of the current one is sent. Turns go on where
    /// they are.
    pub fn batch_done(&mut self, how: Partitioner, partition: i32) {
        if how == Partitioner::Sticky && self.current == Some(partition) {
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
        let mut spread = Spread::default();
        spread.choose_among((0..6).collect());
        let first = spread.next(Partitioner::Sticky, &mut rng);
        assert!((0..20).all(|_| spread.next(Partitioner::Sticky, &mut rng) == first));
        let turns = (0..30).map(|_| {
            let next = spread.next(Partitioner::RoundRobin, &mut rng);
            // As when each record is sent by itself.
            spread.batch_done(Partitioner::RoundRobin, next);
            next
        });
        let turns: Vec<i32> = turns.collect();
        assert!(
            turns.windows(2).all(|pair| pair[1] == (pair[0] + 1) % 6),
            "{turns:?}"
        );
    }
}
