// Runs a part of a test in a process that has little memory and little processor time.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

/**
 * The time is the processor's, so a busy machine does not use it up.
 * @param {Record<string, string>} modules paths from the repository's root, or names of packages
 * @param {(modules: Record<string, Record<string, Function>>) => unknown} work sees only globals, `assert` and its
 *   modules
 * @param {{ memoryMb?: number, seconds?: number }} [caps]
 */
export async function capped(modules, work, { memoryMb = 600, seconds = 30 } = {}) {
  const imports = Object.entries(modules).map(([name, path]) => `${name}: await import(${JSON.stringify(path)})`)
  const script = `import assert from 'node:assert/strict'
    await (${work})({ ${imports} })
    console.log(process.resourceUsage().maxRSS >> 10)
    process.exit()`
  const node = [process.execPath, `--max-old-space-size=${memoryMb}`, '--input-type=module', '-e', script]
  const { stdout } = await promisify(execFile)('bash', ['-c', `ulimit -t ${seconds} -c 0; exec "$@"`, '-', ...node], {
    cwd: new URL('../../../', import.meta.url),
  }).catch((error) => assert.fail(`ended with ${error.signal ?? error.code}: ${error.stderr.slice(0, 3000)}`))
  assert.ok(Number(stdout) <= memoryMb, `it took ${stdout.trim()} MB`)
}
