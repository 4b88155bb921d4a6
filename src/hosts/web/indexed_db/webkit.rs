//! Detects WebKit, which does not clean up the transactions of a worker that is terminated.
//!
//! If `commit` was called before the storage has begun the transaction, it never ends, and every
//! later transaction on its stores waits for it until the browser is closed. (This happened in 21
//! of 300 terminations of a worker that writes all the time, with WebKitGTK 2.50; bug 324094 is
//! similar.) Without that call the transaction is aborted. If a worker ends while a transaction
//! commits, its connection may stay open: the database can be used then, but not deleted.
//!
//! So in WebKit no transaction calls `commit` before it has begun, and a worker closes its database
//! before it is terminated, if it can.

use js_sys::{JsString, Reflect};
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsCast, JsValue};

/// True in browsers where a terminated worker leaves transactions and connections behind.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = keepsWhatWorkersLeave, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = keepsWhatWorkersLeave))]
pub fn keeps_what_workers_leave() -> bool {
    // Checks the name of the browser, because the fault can't be tested for.
    let navigator = Reflect::get(&js_sys::global(), &JsValue::from_str("navigator"));
    let agent =
        navigator.and_then(|navigator| Reflect::get(&navigator, &JsValue::from_str("userAgent")));
    let Ok(agent) = agent.and_then(JsCast::dyn_into::<JsString>) else {
        return false;
    };
    // Chromium's user agent has both names.
    agent.includes("AppleWebKit", 0) && !agent.includes("Chrome", 0)
}
