//! A sorted map for ids that mostly come in rising order.

use std::borrow::Cow;
use std::collections::VecDeque;

use crate::packed::{self, Words};

/// The most values in a chunk.
const CHUNK: usize = 64;
/// Chunks are packed again once this many are unpacked, plus one in `UNPACKED_ONE_IN` of all.
const UNPACKED_FEW: usize = 16;
const UNPACKED_ONE_IN: usize = 32;

/// A value that holds its own key.
pub(crate) trait Keyed: Clone {
    fn key(&self) -> u64;

    /// The whole value as numbers, which pack well if they are close to its neighbours'. `None` if
    /// the value can't be packed at present.
    fn to_words(&self) -> Option<Words> {
        None
    }

    /// The reverse of `to_words`.
    fn from_words(_: Words) -> Option<Self> {
        None
    }
}

/// Values in the order of their keys, in chunks. A backlog changes only at its ends, so the chunks
/// between them are packed, to a few bytes for each value. A change unpacks its chunk for a while.
#[derive(Debug, Clone)]
pub(crate) struct IdMap<V> {
    /// Only a sole chunk is ever empty. It stays, so that a queue of one message allocates nothing.
    /// The first is never packed.
    chunks: VecDeque<Chunk<V>>,
    len: usize,
    /// The chunks that were begun or unpacked since the last `pack_all`.
    unpacked: usize,
}

/// A run of values with neighbouring keys. Either `values` or `packed` is empty.
#[derive(Debug, Clone)]
struct Chunk<V> {
    /// At most its first key, and above all keys of the chunks before.
    from: u64,
    values: VecDeque<V>,
    packed: Box<[u8]>,
}

impl<V> Default for IdMap<V> {
    fn default() -> Self {
        Self {
            chunks: VecDeque::new(),
            len: 0,
            unpacked: 0,
        }
    }
}

impl<V: Keyed> IdMap<V> {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn heap_bytes(&self) -> usize {
        let bytes =
            |chunk: &Chunk<V>| chunk.values.capacity() * size_of::<V>() + chunk.packed.len();
        self.chunks.capacity() * size_of::<Chunk<V>>()
            + self.chunks.iter().map(bytes).sum::<usize>()
    }

    pub(crate) fn first(&self) -> Option<&V> {
        debug_assert!(
            self.chunks
                .front()
                .is_none_or(|chunk| chunk.packed.is_empty()),
            "the first chunk is never packed"
        );
        self.chunks.front()?.values.front()
    }

    pub(crate) fn get(&self, key: u64) -> Option<V> {
        self.iter_from(key)
            .next()
            .filter(|value| value.key() == key)
    }

    /// Faster than `get`, but misses a value whose chunk is packed.
    pub(crate) fn get_unpacked(&self, key: u64) -> Option<&V> {
        let values = &self.chunks.get(self.chunk_of(key))?.values;
        values.get(position(values, key).ok()?)
    }

    pub(crate) fn get_mut(&mut self, key: u64) -> Option<&mut V> {
        let values = self.open(self.chunk_of(key))?;
        values.get_mut(position(values, key).ok()?)
    }

    /// Adds a value, or replaces the one with its key.
    pub(crate) fn insert(&mut self, value: V) {
        let key = value.key();
        let index = self.chunk_of(key);
        let is_last = index + 1 >= self.chunks.len();
        let Some(values) = self.open(index) else {
            self.len = 1;
            return self
                .chunks
                .push_back(Chunk::new(0, VecDeque::from([value])));
        };

        let at = match position(values, key) {
            Ok(at) => return values[at] = value,
            Err(at) => at,
        };
        if values.len() < CHUNK {
            values.insert(at, value);
        } else {
            // Split the full chunk. An appended key starts a new one, so rising keys fill their
            // chunks.
            let is_appended = is_last && at == CHUNK;
            let cut = if is_appended { CHUNK } else { CHUNK / 2 };
            let mut upper = VecDeque::with_capacity(CHUNK);
            upper.extend(values.drain(cut..));
            if at < cut {
                values.insert(at, value)
            } else {
                upper.insert(at - cut, value)
            }
            self.chunks
                .insert(index + 1, Chunk::new(upper[0].key(), upper));
            self.unpacked += 1;
            if is_appended && index > 0 {
                self.chunks[index].pack();
            }
        }
        self.len += 1;
    }

    pub(crate) fn remove(&mut self, key: u64) -> Option<V> {
        let index = self.chunk_of(key);
        let is_last = index + 1 == self.chunks.len();
        let is_sole = self.chunks.len() == 1;
        let values = self.open(index)?;
        let value = values.remove(position(values, key).ok()?);
        if values.is_empty() && !is_sole {
            self.chunks.remove(index);
            self.chunks[0].from = 0;
            self.open(0);
        } else if !is_last && values.len() * 8 <= values.capacity() {
            values.shrink_to_fit();
        }
        self.len -= 1;
        value
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = V> {
        self.iter_from(0)
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.chunks.iter_mut().flat_map(Chunk::unpack)
    }

    /// The values from this key on.
    pub(crate) fn iter_from(&self, key: u64) -> impl Iterator<Item = V> {
        let mut chunks = self.chunks.range(self.chunk_of(key)..);
        let mut values = Cow::<VecDeque<V>>::default();
        let mut at = 0;
        std::iter::from_fn(move || {
            while at == values.len() {
                values = chunks.next()?.read();
                at = position(&values, key).unwrap_or_else(|at| at);
            }
            at += 1;
            values.get(at - 1).cloned()
        })
    }

    /// Empties the map. Each chunk is freed when it was passed.
    pub(crate) fn drain(&mut self) -> impl Iterator<Item = V> + use<V> {
        let mut all = std::mem::take(self);
        std::iter::from_fn(move || all.remove(all.first()?.key()))
    }

    /// The chunk in which this key is or belongs.
    fn chunk_of(&self, key: u64) -> usize {
        // Most keys are at one of the ends.
        if self.chunks.get(1).is_none_or(|second| key < second.from) {
            0
        } else if self.chunks.back().is_some_and(|last| last.from <= key) {
            self.chunks.len() - 1
        } else {
            self.chunks
                .partition_point(|chunk| chunk.from <= key)
                .saturating_sub(1)
        }
    }

    /// The values of a chunk, unpacked.
    fn open(&mut self, index: usize) -> Option<&mut VecDeque<V>> {
        if self.unpacked > UNPACKED_FEW + self.chunks.len() / UNPACKED_ONE_IN {
            self.pack_all();
        }
        let chunk = self.chunks.get_mut(index)?;
        self.unpacked += usize::from(!chunk.packed.is_empty());
        Some(chunk.unpack())
    }

    fn pack_all(&mut self) {
        self.unpacked = 0;
        for index in 1..self.chunks.len().saturating_sub(1) {
            self.chunks[index].pack();
        }
    }
}

impl<V: Keyed> Chunk<V> {
    fn new(from: u64, values: VecDeque<V>) -> Self {
        Self {
            from,
            values,
            packed: Box::default(),
        }
    }

    fn read(&self) -> Cow<'_, VecDeque<V>> {
        if self.packed.is_empty() {
            return Cow::Borrowed(&self.values);
        }
        let mut values = VecDeque::with_capacity(CHUNK);
        packed::unpack(&self.packed, &mut |words| {
            values.extend(V::from_words(words))
        });
        Cow::Owned(values)
    }

    fn unpack(&mut self) -> &mut VecDeque<V> {
        if let Cow::Owned(values) = self.read() {
            *self = Self::new(self.from, values);
        }
        &mut self.values
    }

    /// Does nothing if a value has no words.
    fn pack(&mut self) {
        if !self.values.is_empty() && self.values.iter().all(|value| value.to_words().is_some()) {
            self.packed = packed::pack(&mut self.values.iter().filter_map(V::to_words));
            self.values = VecDeque::new();
        }
    }
}

/// The index of this key, or the one at which it belongs.
fn position<V: Keyed>(values: &VecDeque<V>, key: u64) -> Result<usize, usize> {
    match (values.front(), values.back()) {
        (Some(first), _) if first.key() == key => Ok(0),
        (_, Some(last)) if last.key() < key => Err(values.len()),
        _ => values.binary_search_by_key(&key, V::key),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use tabmq_base::rng::Rng;

    use super::*;

    impl Keyed for (u64, u64) {
        fn key(&self) -> u64 {
            self.0
        }

        fn to_words(&self) -> Option<Words> {
            (!self.1.is_multiple_of(300)).then_some([self.0, self.1, 0, 0, 0, 0])
        }

        fn from_words([key, value, ..]: Words) -> Option<Self> {
            Some((key, value))
        }
    }

    #[test]
    fn it_behaves_as_a_b_tree() {
        for seed in 0..4 {
            let mut rng = Rng::new(seed);
            let mut map = IdMap::default();
            let mut model = BTreeMap::new();
            for step in 0..18_000 {
                let key = if seed % 2 == 0 {
                    rng.below(5000)
                } else {
                    step / 2 + rng.below([200, 1][seed as usize / 2 % 2])
                };
                // Phases of growth and of decline, so that chunks are split and emptied.
                if rng.below(10) < [9, 0][(step / 6000 % 2) as usize] {
                    map.insert((key, step));
                    model.insert(key, (key, step));
                } else {
                    let key = model.range(key..).next().map_or(key, |(key, _)| *key);
                    assert_eq!(map.remove(key), model.remove(&key));
                }
                assert_eq!(
                    (map.len(), map.get(key + 1)),
                    (model.len(), model.get(&(key + 1)).copied())
                );
                assert_eq!(map.first(), model.values().next());
                let other = rng.below(key + 1);
                assert_eq!(map.get_mut(other), model.get_mut(&other));
                assert!(
                    map.iter_from(key)
                        .take(3)
                        .eq(model.range(key..).take(3).map(|(_, value)| *value))
                );
            }
            assert!(map.chunks.iter().any(|chunk| !chunk.packed.is_empty()));
            assert!(map.drain().eq(model.into_values()));
        }
    }
}
