// Rust's allocator grows a wasm memory in small steps. Beyond some 60 MB, Node 20 collects all garbage at nearly every
// step. So a broker that keeps its records in memory grows in large steps.

const STEP_BYTES = 32 << 20
/** Beyond this size a step might not fit, which would crash the broker early. */
const BYTES_MAX = 1 << 30

/**
 * Returns a function to call often.
 * @param {import('../tabmq.js').InitOutput} wasm
 */
export function headroom({ memory, __wbindgen_malloc: allocate, __wbindgen_free: free }) {
  let known = STEP_BYTES
  return () => {
    const size = memory.buffer.byteLength
    if (size <= known || size > BYTES_MAX) return
    // The allocator keeps what is freed.
    free(allocate(STEP_BYTES, 1), STEP_BYTES, 1)
    known = memory.buffer.byteLength
  }
}
