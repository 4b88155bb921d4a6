/**
 * Makes V8 optimize only the hottest wasm functions. In a short process, optimizing the others costs more than it
 * saves.
 */
export const LATE_TIER_UP = '--wasm-tiering-budget=200000000'
