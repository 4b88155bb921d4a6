//! Reports the JavaScript buffers that reading and writing leave behind: see
//! `www/sdk/base/garbage.js`.

use std::cell::OnceCell;

use js_sys::Function;
use wasm_bindgen::prelude::*;

thread_local! {
    static LISTENER: OnceCell<Function> = const { OnceCell::new() };
}

/// Sets the function that gets the size of each such buffer. Only the first call has an effect.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = onGarbage, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = onGarbage))]
pub fn on_garbage(listener: Function) {
    LISTENER.with(|cell| drop(cell.set(listener)));
}

pub(crate) fn count(bytes: usize) {
    LISTENER.with(|cell| {
        drop(
            cell.get()
                .map(|listener| listener.call1(&JsValue::NULL, &(bytes as f64).into())),
        )
    });
}
