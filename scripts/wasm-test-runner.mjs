// Cargo's runner for wasm32 (.cargo/config.toml): runs a test binary in headless Chromium, Chrome or Edge, or with
// TABMQ_BROWSER=firefox in Firefox. It installs wasm-bindgen's test runner and the browser's driver if they are
// missing.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { chromium, firefox } from './lib/browsers.mjs'
import { Failure, ROOT } from './lib/env.mjs'
import { exitCodeOf, main } from './lib/processes.mjs'
import { testRunner } from './lib/tools.mjs'

/** wasm-bindgen's runner uses the first driver that is set. */
const NO_DRIVER = { GECKODRIVER: undefined, SAFARIDRIVER: undefined, CHROMEDRIVER: undefined }

/** @param {string[]} args the test binary, and Cargo's arguments for it */
async function runTests([binary, ...args]) {
  const name = process.env.TABMQ_BROWSER || 'chromium'
  if (name !== 'chromium' && name !== 'firefox')
    throw new Failure(`TABMQ_BROWSER must be chromium or firefox, not ${name}`)
  const { browser, driver, variable, capability } = await { chromium, firefox }[name]()

  // The browser's path differs between systems, so it is added to a copy of webdriver.json.
  const shared = JSON.parse(await readFile(join(ROOT, 'webdriver.json'), 'utf8'))
  const options = { ...(shared[capability] ?? shared['goog:chromeOptions']), binary: browser }
  const copy = `${binary}.webdriver.json`
  await writeFile(copy, JSON.stringify({ [capability]: options }))

  // `cargo test --quiet` passes its flag on, and wasm-bindgen's runner would refuse it.
  const command = [await testRunner(), binary, ...args.filter((arg) => arg !== '--quiet')]
  const env = { ...NO_DRIVER, [variable]: driver, WASM_BINDGEN_TEST_WEBDRIVER_JSON: copy }
  process.exitCode = (await exitCodeOf(command, { cwd: process.cwd(), env })) ?? 1
}

// With `node -e`, the arguments have no script before them.
await main(() => runTests(process.argv.slice(1)), process.ppid)
