//! The clocks and the random source of a window or worker.

use std::cell::Cell;

use js_sys::Reflect;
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
    static TRUSTS_DATE: Cell<bool> = Cell::default();
}

/// The monotonic clock: `performance.timeOrigin + performance.now()`.
pub fn now() -> Instant {
    Instant(now_ms() as u64)
}

/// The same with fractions, as precise as the browser allows.
pub fn now_ms() -> f64 {
    Clock::origin() + Clock::since_origin()
}

/// Reads the wall clock, and returns how far it is ahead of `now`.
pub fn skew() -> Skew {
    let skew = SKEW.get().after_reading(now(), Instant(js_sys::Date::now() as u64), now());
    if skew != SKEW.get() && (TRUSTS_DATE.get() || !is_date_faked()) {
        SKEW.set(skew);
    }
    SKEW.get()
}

/// The date at a time of the monotonic clock, by the last reading of `skew`.
pub fn date(at: Instant) -> Instant {
    SKEW.get().date(at)
}

/// For a broker's own thread. Whoever replaces `Date` there means the whole cluster, and the queue server follows its `Date`, too.
pub(crate) fn trust_date() {
    TRUSTS_DATE.set(true);
}

/// A test that replaces `Date` or `Date.now` does so only in its own thread, and the brokers would refuse or expire records with its dates.
fn is_date_faked() -> bool {
    let get = |owner: &JsValue, name: &str| Reflect::get(owner, &name.into()).unwrap_or_default();
    let date = get(&js_sys::global(), "Date");
    let is_marked = |it: &JsValue| {
        ["isFake", "isMock", "mock", "isSinonProxy"].iter().any(|mark| get(it, mark).is_truthy())
    };
    // Vitest's `setSystemTime` sets no mark, but its class extends the real one.
    let is_subclass = Reflect::get_prototype_of(&date).is_ok_and(|parent| get(&parent, "UTC").is_function());
    is_subclass || is_marked(&date) || is_marked(&get(&date, "now"))
}

/// A seed for the core's generator.
pub fn seed() -> u64 {
    (js_sys::Math::random() * 9_007_199_254_740_992.0) as u64
}
