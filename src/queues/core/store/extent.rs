//! Which part of the journal is still needed, and how large that part is.

use std::collections::{BTreeMap, VecDeque};

/// The least bytes of journal between two samples.
const SAMPLE_BYTES: u64 = 16 << 10;

/// Tracks the offsets that the journal's start must not pass, called pins. A definition pins its
/// record, and a message the first record of its content. Entries pin nothing, because they come
/// after their content.
#[derive(Debug, Clone, Default)]
pub(super) struct Extent {
    /// A bit for each offset, by `offset / 64`. No word is 0.
    pins: BTreeMap<i64, u64>,
    /// The offset after the last committed record.
    end: i64,
    /// The bytes of all records that were loaded or committed.
    bytes: u64,
    /// Sampled offsets, each with the value of `bytes` at that offset.
    samples: VecDeque<(i64, u64)>,
}

impl Extent {
    pub(crate) fn pin(&mut self, offset: i64) {
        *self.pins.entry(offset >> 6).or_default() |= 1 << (offset & 63);
    }

    pub(crate) fn unpin(&mut self, offset: i64) {
        if let Some(word) = self.pins.get_mut(&(offset >> 6)) {
            *word &= !(1 << (offset & 63));
            if *word == 0 {
                self.pins.remove(&(offset >> 6));
            }
        }
    }

    /// The lowest pin, or the end.
    pub(crate) fn start(&self) -> i64 {
        self.pins.first_key_value().map_or(self.end, |(at, word)| {
            at << 6 | i64::from(word.trailing_zeros())
        })
    }

    pub(crate) fn end(&self) -> i64 {
        self.end
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Adds records at the end.
    pub(crate) fn grow(&mut self, offset: i64, count: u32, bytes: usize) {
        if self
            .samples
            .back()
            .is_none_or(|(_, before)| self.bytes - before >= SAMPLE_BYTES)
        {
            self.samples.push_back((offset, self.bytes));
        }
        self.end = offset.saturating_add(count.into());
        self.bytes += bytes as u64;
    }

    /// The bytes from the start to the end if nothing was compacted, and an offset about halfway.
    pub(crate) fn measure(&mut self) -> (u64, i64) {
        let start = self.start();
        while self
            .samples
            .get(1)
            .is_some_and(|(offset, _)| *offset <= start)
        {
            self.samples.pop_front();
        }
        let length = self
            .samples
            .front()
            .map_or(0, |(_, before)| self.bytes - before);
        let middle = self
            .samples
            .partition_point(|(_, before)| *before < self.bytes - length / 2);
        (
            length,
            self.samples
                .get(middle)
                .map_or(self.end, |(offset, _)| *offset),
        )
    }
}
