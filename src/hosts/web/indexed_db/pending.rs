//! The calls of the browser's storage that this worker waits for. Their age is counted in the
//! host's ticks, so that the time in which a tab is frozen or a computer sleeps does not count.

use std::cell::RefCell;

thread_local! {
    /// The oldest first.
    static CALLS: RefCell<Vec<Call>> = const { RefCell::new(Vec::new()) };
}

/// A call that waits for the browser, and its age.
struct Call {
    number: u64,
    name: &'static str,
    ticks: u32,
}

/// A call is pending until this is dropped.
pub(crate) struct Pending(u64);

impl Pending {
    /// Registers a call. `name` is shown to users if the call stalls.
    pub(crate) fn begin(name: &'static str) -> Pending {
        CALLS.with_borrow_mut(|calls| {
            let number = calls.last().map_or(0, |last| last.number + 1);
            calls.push(Call {
                number,
                name,
                ticks: 0,
            });
            Pending(number)
        })
    }

    /// Counts a tick. Returns the name and the age of the oldest call.
    pub(crate) fn tick() -> Option<(&'static str, u32)> {
        CALLS.with_borrow_mut(|calls| {
            calls.iter_mut().for_each(|call| call.ticks += 1);
            calls.first().map(|call| (call.name, call.ticks))
        })
    }
}

impl Drop for Pending {
    fn drop(&mut self) {
        CALLS.with_borrow_mut(|calls| calls.retain(|call| call.number != self.0));
    }
}
