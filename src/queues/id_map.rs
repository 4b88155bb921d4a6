//! A sorted map for ids that mostly come in rising order.

use std::collections::VecDeque;

/// The most values in a chunk.
const CHUNK: usize = 128;

/// A value that holds its own key.
pub(crate) trait Keyed {
    fn key(&self) -> u64;
}

/// Values in the order of their keys, in chunks. Rising keys fill each chunk, where they leave a B-tree's nodes half empty. That
/// halves the memory of a backlog's index.
#[derive(Debug, Clone)]
pub(crate) struct IdMap<V> {
    /// Only a sole chunk is ever empty. It stays, so that a queue of one message allocates nothing.
    chunks: VecDeque<VecDeque<V>>,
    len: usize,
}

impl<V> Default for IdMap<V> {
    fn default() -> Self {
        Self { chunks: VecDeque::new(), len: 0 }
    }
}

impl<V: Keyed> IdMap<V> {
    pub fn len(&self) -> usize {
        self.len
    }

    pub fn first(&self) -> Option<&V> {
        self.chunks.front()?.front()
    }

    pub fn get(&self, key: u64) -> Option<&V> {
        let (chunk, at) = self.find(key);
        self.chunks.get(chunk)?.get(at).filter(|value| value.key() == key)
    }

    pub fn get_mut(&mut self, key: u64) -> Option<&mut V> {
        let (chunk, at) = self.find(key);
        self.chunks.get_mut(chunk)?.get_mut(at).filter(|value| value.key() == key)
    }

    /// Adds a value, or replaces the one with its key.
    pub fn insert(&mut self, value: V) {
        if self.chunks.back().and_then(VecDeque::back).is_none_or(|last| last.key() < value.key()) {
            match self.chunks.back_mut().filter(|last| last.len() < CHUNK) {
                Some(last) => last.push_back(value),
                None => self.chunks.push_back(VecDeque::from([value])),
            }
        } else {
            let (mut chunk, mut at) = self.find(value.key());
            if let Some(old) = self.chunks[chunk].get_mut(at).filter(|old| old.key() == value.key()) {
                *old = value;
                return;
            }
            if self.chunks[chunk].len() == CHUNK {
                let upper = self.chunks[chunk].split_off(CHUNK / 2);
                self.chunks.insert(chunk + 1, upper);
                if at > CHUNK / 2 {
                    (chunk, at) = (chunk + 1, at - CHUNK / 2);
                }
            }
            self.chunks[chunk].insert(at, value);
        }
        self.len += 1;
    }

    pub fn remove(&mut self, key: u64) -> Option<V> {
        let (index, at) = self.find(key);
        let is_last = index + 1 == self.chunks.len();
        let chunk = self.chunks.get_mut(index)?;
        chunk.get(at).filter(|value| value.key() == key)?;
        let value = chunk.remove(at);
        self.len -= 1;
        if chunk.is_empty() && self.len > 0 {
            self.chunks.remove(index);
        } else if !is_last && chunk.len() * 8 <= chunk.capacity() {
            chunk.shrink_to_fit();
        }
        value
    }

    pub fn iter(&self) -> impl Iterator<Item = &V> {
        self.chunks.iter().flatten()
    }

    pub fn iter_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.chunks.iter_mut().flatten()
    }

    /// The values from this key on.
    pub fn iter_from(&self, key: u64) -> impl Iterator<Item = &V> {
        let (chunk, at) = self.find(key);
        self.chunks.range(chunk..).flatten().skip(at)
    }

    /// Empties the map. Each chunk is freed when it was passed.
    pub fn drain(&mut self) -> impl Iterator<Item = V> + use<V> {
        std::mem::take(self).chunks.into_iter().flatten()
    }

    /// The chunk, and the index in it, at which this key is or belongs.
    fn find(&self, key: u64) -> (usize, usize) {
        if self.first().is_none_or(|first| key <= first.key()) {
            return (0, 0);
        }
        let chunk = self.chunks.partition_point(|chunk| chunk[0].key() <= key) - 1;
        (chunk, self.chunks[chunk].partition_point(|value| value.key() < key))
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
    }

    #[test]
    fn it_behaves_as_a_b_tree() {
        for seed in 0..12 {
            let mut rng = Rng::new(seed);
            let (mut map, mut model) = (IdMap::default(), BTreeMap::new());
            for step in 0..6000 {
                let key = if seed % 2 == 0 { rng.below(700) } else { step / 4 + rng.below(200) };
                // Phases of growth and of decline, so that chunks are split and emptied.
                if rng.below(10) < [9, 0][(step / 1500 % 2) as usize] {
                    map.insert((key, step));
                    model.insert(key, (key, step));
                } else {
                    let key = model.range(key..).next().map_or(key, |(key, _)| *key);
                    assert_eq!(map.remove(key), model.remove(&key));
                }
                assert_eq!((map.len(), map.get(key + 1)), (model.len(), model.get(&(key + 1))));
                assert!(map.iter_from(key).take(3).eq(model.range(key..).take(3).map(|(_, value)| value)));
            }
            assert!(map.drain().eq(model.into_values()));
        }
    }
}
