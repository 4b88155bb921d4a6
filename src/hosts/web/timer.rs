//! The timer that gives a broker or a client its next `Tick`.

use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};

use gloo_timers::callback::Timeout;

use tabmq_base::time::Instant;

use super::clock;

/// The longest timeout. Browsers fire one of more than 2^31 ms at once.
const WAIT_MS_MAX: u128 = 60_000;

/// Calls `action` after a delay. `Timeout::forget` would do so too, but never frees the closure.
pub(crate) fn after(delay_ms: u32, action: impl FnOnce() + 'static) {
    let slot = Rc::new(Cell::new(None));
    let keep_alive = Rc::clone(&slot);
    slot.set(Some(Timeout::new(delay_ms, move || {
        keep_alive.take();
        action();
    })));
}

/// Calls `tick` at a deadline, or earlier. Dropping the timer cancels it.
pub(crate) struct Timer {
    /// The running timeout, and the deadline that it was set for.
    pending: RefCell<Option<(Instant, Timeout)>>,
    tick: Box<dyn Fn()>,
}

impl Timer {
    pub(crate) fn new<T: 'static>(owner: &Weak<T>, tick: impl Fn(&T) + 'static) -> Rc<Timer> {
        let owner = owner.clone();
        let tick = move || {
            if let Some(owner) = owner.upgrade() {
                tick(&owner);
            }
        };
        Rc::new(Timer {
            pending: RefCell::default(),
            tick: Box::new(tick),
        })
    }

    /// Sets the deadline. If it is later than the running timeout's, that timeout stays, and its
    /// early tick schedules the next one. That is cheaper than a new timeout in each turn.
    pub(crate) fn schedule(self: &Rc<Self>, deadline: Option<Instant>) {
        let mut pending = self.pending.borrow_mut();
        let fires_in_time =
            |(at, _): &(Instant, Timeout)| deadline.is_none_or(|deadline| *at <= deadline);
        if pending.as_ref().is_some_and(fires_in_time) {
            return;
        }
        *pending = deadline.map(|at| {
            let wait = at.since(clock::now()).as_millis().min(WAIT_MS_MAX) as u32;
            let this = Rc::downgrade(self);
            let timeout = Timeout::new(wait, move || {
                if let Some(timer) = this.upgrade() {
                    timer.cancel();
                    (timer.tick)();
                }
            });
            (at, timeout)
        });
    }

    pub(crate) fn cancel(&self) {
        self.pending.take();
    }
}
