// Reads and extends api.rs. It has a block for each module, type and trait, with one check in each line.
import { appendFileSync, readFileSync } from 'node:fs'

/** @typedef {Map<string, Set<string>>} Checks by the path of their block */

const FILE = new URL('api.rs', import.meta.url)
const NATIVE = '#[cfg(not(target_arch = "wasm32"))] '
const WASM = '#[cfg(target_arch = "wasm32")] '

/** @returns {Checks} */
export function readChecks() {
  const checks = new Map()
  for (const [, path, body] of readFileSync(FILE, 'utf8').matchAll(/item! \{ (\S+);\n([^]*?)\n\}/g)) {
    checks.set(path, new Set([...(checks.get(path) ?? []), ...body.replace(/^ +(\/\/ broken: )?/gm, '').split('\n')]))
  }
  return checks
}

/**
 * Returns the checks that were new.
 * @param {string} commit
 * @param {Checks} native
 * @param {Checks} wasm
 */
export function appendChecks(commit, native, wasm) {
  const known = readChecks()
  const added = []
  let text = `\n// Release ${commit}\n`
  for (const path of [...new Set([...native.keys(), ...wasm.keys()])].sort()) {
    const [inNative, inWasm, old] = [native, wasm, known].map((checks) => checks.get(path) ?? new Set())
    const fresh = [...new Set([...inNative, ...inWasm])].filter((line) => !old.has(line)).sort()
    for (const cfg of ['', NATIVE, WASM]) {
      const lines = fresh.filter((line) => cfg === (inNative.has(line) ? '' : WASM) + (inWasm.has(line) ? '' : NATIVE))
      if (lines.length) text += `${cfg}item! { ${path};\n  ${lines.join('\n  ')}\n}\n`
    }
    added.push(...fresh.map((line) => `${path}: ${line}`))
  }
  if (added.length) appendFileSync(FILE, text)
  return added
}
