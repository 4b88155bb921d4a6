//! Converts between bytes and the values of rows, which are `Uint8Array`s.

use std::cell::RefCell;

use bytes::Bytes;
use js_sys::Uint8Array;
use wasm_bindgen::{JsCast, JsValue};

use super::garbage;

/// Values of these sizes are views of reused buffers, because new memory costs more than the copy into it.
const REUSED_BYTES: std::ops::RangeInclusive<usize> = 4 * 1024..=2 * 1024 * 1024;
/// The most bytes of all reused buffers.
const SPARE_BYTES_MAX: usize = 4 * 1024 * 1024;

thread_local! {
    /// Each with its size.
    static SPARE: RefCell<Vec<(usize, Uint8Array)>> = const { RefCell::new(Vec::new()) };
}

/// A value with these bytes. It lasts only until the next call: put it at once, which clones it.
pub fn value_of(bytes: &[u8]) -> JsValue {
    let length = bytes.len();
    // For the frame in which they came.
    garbage::count(length);
    if !REUSED_BYTES.contains(&length) {
        // Copies the bytes: the clone of a view has its whole buffer, here the wasm memory.
        return Uint8Array::from(bytes).into();
    }
    // So the rest of the buffer is stored too: at most 1/64, and nothing of an earlier value.
    let size = length.next_multiple_of(length.next_power_of_two() / 128);
    let value = buffer_of(size).fill(0, length as u32, size as u32).subarray(0, length as u32);
    value.copy_from(bytes);
    value.into()
}

fn buffer_of(size: usize) -> Uint8Array {
    SPARE.with_borrow_mut(|spare| {
        let mut total = size;
        for (its_size, buffer) in spare.iter() {
            if *its_size == size {
                return buffer.clone();
            }
            total += its_size;
        }
        if total > SPARE_BYTES_MAX {
            garbage::count(total - size);
            spare.clear();
        }
        let buffer = Uint8Array::new_with_length(size as u32);
        spare.push((size, buffer.clone()));
        buffer
    })
}

/// The bytes of a value.
pub fn bytes_of(value: &JsValue) -> Bytes {
    let bytes = value.dyn_ref::<Uint8Array>().map(Uint8Array::to_vec).unwrap_or_default();
    garbage::count(bytes.len());
    bytes.into()
}
