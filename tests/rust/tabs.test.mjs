// A Rust app with a `main` (app.rs) in several tabs. examples.test.mjs does the same with Trunk and wasm-pack.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import { serve } from '../../scripts/serve.mjs'
import { defer, fromRoot, openChromium, until } from '../support/browser.mjs'
import { testMore } from '../support/tiers.mjs'

const APP = fromRoot('dist-test/rust-app')
const BUILD = `. scripts/env.sh; profile=\${TABMQ_TEST_PROFILE:-quick}
  cargo build --quiet --profile $profile --target $WASM --example app &&
  $(find_bindgen) --target=web --out-dir="$0" "\${CARGO_TARGET_DIR:-target}/$WASM/$profile/examples/app.wasm"`
const GIVE = "globalThis.givenCluster = await (await import('/sdk/index.js')).createCluster({ name: 'shop' })"

async function buildApp() {
  await promisify(execFile)('bash', ['-c', BUILD, APP], { cwd: fromRoot('') })
  await build({ entryPoints: [`${APP}/app.js`], outfile: `${APP}/bundle.js`, bundle: true, format: 'esm' })
  const pages = {
    plain: "import init from './app.js'; await init()",
    bundled: "import init from './bundle.js'; await init()",
    given: `import init from './bundle.js'; ${GIVE}; await init()`,
  }
  for (const [name, code] of Object.entries(pages)) {
    await writeFile(`${APP}/${name}.js`, code)
    await writeFile(`${APP}/${name}.html`, `<!doctype html><script type="module" src="${name}.js"></script>`)
  }
}
let built

async function start(t, headers = {}) {
  await (built ??= buildApp())
  const site = await serve({ mounts: { '/': APP, '/sdk/': fromRoot('dist/sdk') }, headers: () => headers })
  defer(t, () => site.close())
  const browser = await openChromium(t, { errorsAllowed: /Content Security Policy/ })
  return (page, tab) => browser.open(`${site.url}/${page}.html#${tab}`)
}

async function shows(page, expected) {
  const isThere = (title) => title === expected || title.includes(':')
  await until(`the title is "${expected}"`, async () => isThere(await page.title()))
  assert.equal(await page.title(), expected)
}

const POLICIES = {
  'without a CSP': {},
  'under a CSP that refuses blobs': {
    'content-security-policy': "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'",
  },
}
for (const [name, headers] of Object.entries(POLICIES))
  testMore(
    `tabs with Rust and with the npm package share a cluster and take turns as its owner, ${name}`,
    async (t) => {
      const open = await start(t, headers)
      const first = await open('plain', 'a')
      await shows(first, 'a')
      const second = await open('plain', 'b')
      await shows(first, 'a b')
      await first.close()

      const npm = await open('given', 'c')
      await shows(second, 'a b c')
      await second.close()
      await until('the last tab is the owner', () => npm.evaluate("givenCluster.role === 'owner'"))
      await shows(await open('plain', 'd'), 'a b c d')
      await shows(npm, 'a b c d')
    },
  )

testMore('an app that a bundler has joined with its glue is told to use the npm package', async (t) => {
  const page = await (await start(t))('bundled', 'a')
  assert.match(await until('the app has failed', () => page.title()), /^Start: .*Cluster::from_js/)
})
