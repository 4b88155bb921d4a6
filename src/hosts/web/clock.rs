//! The clocks and the random source of a window or worker.

use std::cell::{Cell, RefCell};

use js_sys::Function;
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::time::{Instant, Skew};

// Each call finds the global `performance` anew, so it also follows a test runner's fake clock.
#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_name = performance)]
    type Clock;
    #[wasm_bindgen(static_method_of = Clock, js_class = "performance", getter, js_name = timeOrigin)]
    fn origin() -> f64;
    #[wasm_bindgen(static_method_of = Clock, js_class = "performance", js_name = now)]
    fn since_origin() -> f64;
}

thread_local! {
    static SKEW: Cell<Skew> = Cell::default();
    static WALL_CLOCK: RefCell<Option<Function>> = const { RefCell::new(None) };
}

/// The monotonic clock: `performance.timeOrigin + performance.now()`.
pub(crate) fn now() -> Instant {
    Instant(now_ms() as u64)
}

/// The monotonic clock in ms, with fractions as precise as the browser allows.
pub(crate) fn now_ms() -> f64 {
    Clock::origin() + Clock::since_origin()
}

/// Reads the wall clock, and returns how far it is ahead of `now`.
pub(crate) fn skew() -> Skew {
    let before = now();
    if let Some(date) = read_wall_clock() {
        SKEW.set(SKEW.get().after_reading(before, date, now()));
    }
    SKEW.get()
}

/// The date at a time of the monotonic clock, by the last reading of `skew`.
pub(crate) fn date(at: Instant) -> Instant {
    SKEW.get().date(at)
}

/// Replaces `Date.now` by a function that a test's fake clock doesn't deceive (`www/sdk/clocks/`).
/// It returns no number while the real date is unknown. A broker's own thread gets no such
/// function, because a test that fakes `Date` there wants the whole cluster to follow.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = useWallClock, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = useWallClock))]
pub fn use_wall_clock(read: Function) {
    WALL_CLOCK.set(Some(read));
}

fn read_wall_clock() -> Option<Instant> {
    let date = WALL_CLOCK.with_borrow(|read| match read {
        Some(read) => read.call0(&JsValue::NULL).ok()?.as_f64(),
        None => Some(js_sys::Date::now()),
    });
    date.map(|date| Instant(date as u64))
}

/// A seed for the core's generator.
pub(crate) fn seed() -> u64 {
    (js_sys::Math::random() * 9_007_199_254_740_992.0) as u64
}
