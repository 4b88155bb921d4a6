// The code in the documentation runs as it is written.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { pathToFileURL } from 'node:url'
import { build, transform } from 'esbuild'
import { startStompSite } from '../package/stomp/tools.mjs'
import { fromRoot, openChromium, until } from '../support/browser.mjs'
import { test, testMore } from '../support/tiers.mjs'
import { samplesOf } from './pages.mjs'

/**
 * Runs code as a module of a page at the root of the site. Returns what it prints.
 * @param {import('node:test').TestContext} t @param {string} code
 * @param {(browser: Awaited<ReturnType<typeof openChromium>>) => Promise<void>} [prepare]
 */
async function run(t, code, prepare) {
  const site = await startStompSite(t)
  const browser = await openChromium(t)
  const names = { tabmq: '/sdk/index.js', 'tabmq/': '/sdk/', 'tabmq/amqp': '/sdk/amqp.js' }
  const stomp = { 'tabmq/stomp': '/sdk/amqp.js', '@stomp/stompjs': '/stompjs/index.js' }
  const imports = JSON.stringify({ imports: { ...names, ...stomp, 'tabmq/inline': '/sdk/inline.js' } })
  const body = `<!doctype html><script type="importmap">${imports}</script><script type="module">${code}\ndocument.title = 'done'</script>`
  const page = await browser.context.newPage()
  // A route for the whole context would keep the next test from reusing the browser.
  await page.route('**/sample.html', (route) => route.fulfill({ contentType: 'text/html', body }))
  /** @type {string[]} */
  const printed = []
  browser.context.on('console', (message) => printed.push(message.text()))
  await prepare?.(browser)
  await page.goto(`${site.url}/sample.html`)
  const end = () => `the code ends; it printed ${JSON.stringify(printed)}, and failed with ${browser.errors}`
  await until(end, async () => (await page.title()) === 'done' || browser.errors.length > 0)
  return { page, printed }
}

test("the README's code sends and reads, and the guides go on from there", { timeout: 120_000 }, async (t) => {
  // The sample with `listen` is for Node: package.test.mjs runs it.
  const readme = samplesOf('README.md').filter((one) => !one.includes('cluster.listen'))
  assert.equal(readme.length, 2)
  const table = `{${samplesOf('docs/FRAMEWORKS.md').at(-1)}}`
  const code = [...readme, ...samplesOf('docs/API.md'), ...samplesOf('docs/EXPORT.md').slice(0, 1), table].join('')
  const { page, printed } = await run(t, `${code}\nglobalThis.result = { records, offsetsKept }`)
  await until('the record is printed', () => printed.includes('two apples'))
  await until("the queue's message is printed", () => printed.includes('Welcome, Ann'))
  await until("the table's row is printed", () => printed.includes('12'))
  await until('the codes are printed', () => printed.includes('invalidConfig retention.ms notWhole'))
  await until('the event is printed', () => printed.includes('copy has 1 partitions'))
  assert.deepEqual(await page.evaluate(() => /** @type {any} */ (globalThis).result), { records: 1, offsetsKept: true })
})

testMore("the code for RabbitMQ's clients sends and reads", { timeout: 120_000 }, async (t) => {
  const { amqplibForEsbuild } = await import(pathToFileURL(fromRoot('dist/sdk/amqp-plugin.js')).href)
  const { outputFiles } = await build({
    stdin: { contents: samplesOf('docs/RABBITMQ.md').join(''), resolveDir: fromRoot('.') },
    alias: { 'tabmq/amqp/shims': './dist/sdk/amqp-shims.js' },
    absWorkingDir: fromRoot('.'),
    external: ['tabmq'],
    plugins: [amqplibForEsbuild()],
    bundle: true,
    format: 'esm',
    write: false,
  })
  const { printed } = await run(t, outputFiles[0].text)
  await until('both messages are printed', () => printed.includes('two apples') && printed.includes('three pears'))
})

testMore("the code for ActiveMQ's clients sends and reads", { timeout: 120_000 }, async (t) => {
  const { printed } = await run(t, samplesOf('docs/ACTIVEMQ.md').join(''))
  await until('the message is printed', () => printed.includes('a lamp'))
})

testMore("the code for RabbitMQ's dialect of STOMP sends and reads", { timeout: 120_000 }, async (t) => {
  const { printed } = await run(t, samplesOf('docs/STOMP.md').at(-1))
  await until('the message is printed', () => printed.includes('hello'))
})

test('the code of the snapshot restores a cluster', { timeout: 120_000 }, async (t) => {
  const before = `
    import { createCluster } from 'tabmq'
    const cluster = await createCluster({ name: 'shop' })
    await cluster.kafka().producer().send({ topic: 'orders', messages: [{ value: 'two apples' }] })\n`
  const code = samplesOf('docs/EXPORT.md').find((sample) => sample.includes('cluster.snapshot'))
  const { printed } = await run(t, `${before}${code}console.log('restored', topics, groups)`)
  await until('the result is printed', () => printed.includes('restored 1 0'))
})

test("the code of the package's README sends and reads", { timeout: 120_000 }, async (t) => {
  const [first, work] = samplesOf('www/sdk/README.md')
  // The worker takes records for ever.
  const code = `${first}\n;(async () => {${work}})()\nObject.assign(globalThis, { cluster })`
  const { page, printed } = await run(t, code)
  await until('the record is printed', () => printed.includes('two apples'))
  await until('the worker accepts what is sent after it has joined', () =>
    page.evaluate(async () => {
      const kafka = /** @type {any} */ (globalThis).cluster.kafka()
      await kafka.producer().send({ topic: 'orders', messages: [{ value: 'a pear' }] })
      const [orders] = await kafka.admin().fetchShareOffsets({ groupId: 'packing' })
      return orders?.partitions.some(({ offset }) => Number(offset) > 1)
    }),
  )
})

test('the code of the outbox sends an order, and a refused one again', { timeout: 120_000 }, async (t) => {
  const code = samplesOf('docs/OUTBOX.md')
  const refused = 'await new Promise((done) => outbox.subscribe(() => outbox.getSnapshot().deadLetters && done()))\n'
  /** @type {string[]} */
  const posted = []
  const { page } = await run(t, code.join(refused), async ({ context }) => {
    await context.route('**/ingest', (route) => {
      const [{ value }] = route.request().postDataJSON()
      posted.push(value)
      return route.fulfill({ status: posted.length === 1 ? 400 : 200 })
    })
  })
  await until('the order was sent again', () => posted.length === 2)
  assert.deepEqual(posted, ['two apples', 'two apples'])
  assert.equal(await page.title(), 'done')
})

test(
  "the consumer of KAFKAJS.md bills each order, and keeps one that it can't read",
  { timeout: 120_000 },
  async (t) => {
    const code = samplesOf('docs/KAFKAJS.md').find((sample) => sample.includes('bill('))
    const before = `
    import { createCluster } from 'tabmq'
    const cluster = await createCluster({ name: 'shop' })
    const messages = ['two apples', '{"apples":3}'].map((value) => ({ value }))
    await cluster.kafka().producer().send({ topic: 'orders', messages })
    const bill = (apples) => console.log(apples, 'apples')\n`
    const after = `
    for await (const { message } of cluster.kafka().consumer({ topic: 'dlq.orders', from: 'earliest' })) {
      console.log('dead:', message.value.text())
      break
    }`
    const { printed } = await run(t, before + code + after)
    await until('the order is billed', () => printed.includes('3 apples'))
    assert.ok(printed.includes('dead: two apples'), printed.join('\n'))
  },
)

test('the app in TypeScript does what its types say', { timeout: 120_000 }, async (t) => {
  const source = await readFile(fromRoot('tests/package/types/app.ts'), 'utf8')
  const code = source
    .replace(/^ *\/\/ @ts-expect-error.*\n.*\n/gm, '')
    // These two run in workers only.
    .replace(/^import 'tabmq\/(worker|hub)\.js'\n/gm, '')
  const { printed } = await run(t, (await transform(code, { loader: 'ts', target: 'esnext' })).code)
  assert.ok(printed.includes('{"apples":2}'), printed.join('\n'))
  // At its end the app closes the cluster while a consumer runs.
  assert.deepEqual(
    printed.filter((line) => line.includes('ERROR')),
    [],
  )
})
