//! A queue of events, ordered by time. Events for the same time keep the order in which they were
//! added.
//!
//! The heap has small keys, and the events themselves are in slots: most of a run's work passes
//! through here, and events are large to move.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use tabmq_base::time::Instant;

/// An event's entry in the heap. The order of the fields is the order of the events.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    at: Instant,
    /// The event's number in the order of addition.
    number: u64,
    /// The index of the event's slot. The slot is empty if `take_all` has taken the event.
    slot: usize,
}

/// A priority queue of events, from which the earliest is taken first.
#[derive(Debug, Clone)]
pub(super) struct Queue<T> {
    heap: BinaryHeap<Reverse<Key>>,
    slots: Vec<Option<T>>,
    free: Vec<usize>,
    next_number: u64,
    last_popped: u64,
}

impl<T> Default for Queue<T> {
    fn default() -> Self {
        Self {
            heap: BinaryHeap::new(),
            slots: Vec::new(),
            free: Vec::new(),
            next_number: 0,
            last_popped: 0,
        }
    }
}

impl<T> Queue<T> {
    pub(super) fn push(&mut self, at: Instant, event: T) {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            self.slots.len() - 1
        });
        if let Some(entry) = self.slots.get_mut(slot) {
            *entry = Some(event);
        }
        self.heap.push(Reverse(Key {
            at,
            number: self.next_number,
            slot,
        }));
        self.next_number += 1;
    }

    /// The number that the next added event gets.
    pub(super) fn next_number(&self) -> u64 {
        self.next_number
    }

    /// The number of the event that `pop` returned last.
    pub(super) fn last_popped(&self) -> u64 {
        self.last_popped
    }

    /// Takes the first event if it is due at `until` or before.
    pub(super) fn pop(&mut self, until: Instant) -> Option<(Instant, T)> {
        loop {
            let Reverse(Key { at, number, slot }) = *self.heap.peek()?;
            let taken_before = self.slots.get(slot).is_none_or(Option::is_none);
            if at > until && !taken_before {
                return None;
            }
            self.heap.pop();
            self.free.push(slot);
            if let Some(event) = self.slots.get_mut(slot).and_then(Option::take) {
                self.last_popped = number;
                return Some((at, event));
            }
        }
    }

    /// Like `pop`, if `chosen` accepts the first event.
    pub(super) fn pop_if(
        &mut self,
        until: Instant,
        chosen: impl Fn(&T) -> bool,
    ) -> Option<(Instant, T)> {
        let Reverse(Key { slot, .. }) = *self.heap.peek()?;
        self.slots
            .get(slot)?
            .as_ref()
            .filter(|first| chosen(first))?;
        self.pop(until)
    }

    /// Takes all events that `chosen` accepts, in order, whether they are due or not.
    pub(super) fn take_all(&mut self, chosen: impl Fn(&T) -> bool) -> Vec<T> {
        let is_chosen = |slot: usize| {
            self.slots
                .get(slot)
                .and_then(Option::as_ref)
                .is_some_and(&chosen)
        };
        let mut keys: Vec<Key> = self
            .heap
            .iter()
            .map(|Reverse(key)| *key)
            .filter(|key| is_chosen(key.slot))
            .collect();
        keys.sort_unstable();
        // `pop` frees the slots when it reaches their keys.
        keys.into_iter()
            .filter_map(|key| self.slots.get_mut(key.slot)?.take())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn things_come_by_time_and_then_in_the_order_they_were_put_in() {
        let mut queue = Queue::default();
        for (at, event) in [(7, "c"), (5, "a"), (5, "b"), (9, "d")] {
            queue.push(Instant(at), event);
        }
        assert_eq!(queue.pop(Instant(4)), None);
        assert_eq!(queue.pop(Instant(5)), Some((Instant(5), "a")));
        queue.push(Instant(5), "later");
        assert_eq!(queue.pop(Instant(8)), Some((Instant(5), "b")));
        assert_eq!(queue.pop(Instant(8)), Some((Instant(5), "later")));
        assert_eq!(queue.pop(Instant(8)), Some((Instant(7), "c")));
        assert_eq!(queue.pop(Instant(8)), None);
        assert_eq!(queue.pop(Instant(9)), Some((Instant(9), "d")));
    }

    #[test]
    fn what_was_taken_out_of_turn_does_not_come_again_nor_stand_in_the_way() {
        let mut queue = Queue::default();
        for (at, event) in [(7, 3), (5, 1), (6, 2), (5, 4)] {
            queue.push(Instant(at), event);
        }
        assert_eq!(queue.take_all(|event| event % 2 == 1), [1, 3]);
        queue.push(Instant(5), 5);
        assert_eq!(queue.pop(Instant(5)), Some((Instant(5), 4)));
        assert_eq!(queue.pop(Instant(5)), Some((Instant(5), 5)));
        assert_eq!(queue.pop(Instant(5)), None);
        assert_eq!(queue.pop(Instant(9)), Some((Instant(6), 2)));
        assert_eq!(queue.pop(Instant(9)), None);
    }
}
