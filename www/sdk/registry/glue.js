// wasm-bindgen's glue serves only one instance. A build (scripts/bundle-sdk.mjs) makes it the body of this function.

/** @returns {typeof import('../schemas.js')} */
export function newGlue() {
  throw new Error("Only the built package has the registry's wasm")
}
