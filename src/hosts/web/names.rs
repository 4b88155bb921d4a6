//! JavaScript's strings for constant texts. Passing a `&str` decodes it anew for each call.

use std::cell::RefCell;

use wasm_bindgen::JsValue;

thread_local! {
    static KNOWN: RefCell<Vec<(&'static str, JsValue)>> = const { RefCell::new(Vec::new()) };
}

/// The string of a text that is often needed.
pub(crate) fn name(text: &'static str) -> JsValue {
    KNOWN.with_borrow_mut(|known| {
        let at = known
            .iter()
            .position(|(other, _)| *other == text)
            .unwrap_or_else(|| {
                known.push((text, JsValue::from_str(text)));
                known.len() - 1
            });
        known[at].1.clone()
    })
}
