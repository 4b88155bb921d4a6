//! The clock and the random source of a window or worker.

use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::time::Instant;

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

/// Milliseconds since the Unix epoch that never go back: `performance.timeOrigin + performance.now()`.
pub fn now() -> Instant {
    Instant(now_ms() as u64)
}

/// The same with fractions, as precise as the browser allows.
pub fn now_ms() -> f64 {
    Clock::origin() + Clock::since_origin()
}

/// A seed for the core's generator.
pub fn seed() -> u64 {
    (js_sys::Math::random() * 9_007_199_254_740_992.0) as u64
}
