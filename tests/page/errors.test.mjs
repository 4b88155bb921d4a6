// Errors and reasons reach the page as codes with values, and the page says them in the reader's language.
import assert from 'node:assert/strict'
import { readFile, readdir } from 'node:fs/promises'
import { test } from 'node:test'
import ofLabQueues from '../../www/js/i18n/areas/queues-lab.en.js'
import ofPage from '../../www/js/i18n/en/errors.js'
import { explain, reasonOf, setLanguage } from '../../www/js/i18n/index.js'
import { coded } from '../../www/sdk/base/coded.js'
import { fromRoot, openChromium, startSite, until } from '../support/browser.mjs'
import { withSources } from '../support/playground/bundle.mjs'
import { gateway, open, tabmq } from '../support/node.mjs'
import { becomes, openPage, ready, says } from '../support/page.mjs'

/** @typedef {import('playwright-core').Page} Page */

const en = { ...ofPage, ...ofLabQueues }

/**
 * The files of some folders as one text, without tests and comments.
 * @param {string[]} folders
 */
async function sourceOf(...folders) {
  const texts = []
  for (const folder of folders)
    for (const name of await readdir(fromRoot(folder), { recursive: true }))
      if (/\.(rs|js)$/.test(name) && !/tests|harness/.test(name))
        texts.push((await readFile(fromRoot(`${folder}/${name}`), 'utf8')).split('#[cfg(test)]\nmod tests {')[0])
  return texts.join('\n').replace(/^\s*(\/\/|\*).*$/gm, '')
}

/**
 * Each call of `coded`, with the words among its arguments and the values in its sentence.
 * @param {string} source
 */
function callsIn(source) {
  return [...source.matchAll(/\bcoded!?\(\s*["'](\w+)["']/g)].map(({ 1: code, index }) => {
    let depth = 0
    let end = source.indexOf('(', index)
    do depth += Number(source[end] === '(') - Number(source[end++] === ')')
    while (depth > 0)
    const call = source.slice(index, end)
    const hasCause = source.slice(end).trimStart().startsWith('.because(')
    return { code, words: [...(call.match(/\w+/g) ?? []), ...(hasCause ? ['cause'] : [])], values: valuesIn(call) }
  })
}

/** @param {string} text */
const valuesIn = (text) => [...text.matchAll(/(?<!\$)\{(\w+)\}/g)].map(([, name]) => name)
/** @param {string} code */
const textOf = (code) => JSON.stringify(Object(en)[`error.${code}`])

/** Values that a text leaves out: the reader knows them from what they did, or `detail` has them. */
const LEFT_OUT = `unknownConfig.scope notReplicas.name unanswered.id unanswered.ms brokerState.state clientState.state
  labServerState.state  notReady.cause scriptNotLoaded.cause siteUpdated.name`.split(/\s+/)

// i18n.test.mjs checks that Korean has the same keys and values.
test('each code of the brokers, the clients and the Lab has a text with its values, and each text has a code', async () => {
  const calls = callsIn(await sourceOf('src', 'lab/src', 'www/sdk'))
  assert.ok(calls.length > 150, `${calls.length}`)
  const faults = calls.flatMap(({ code, words, values }) => {
    if (!textOf(code)) return [`${code} has no text`]
    const shown = valuesIn(textOf(code))
    return [
      ...shown.filter((name) => name !== 'detail' && !words.includes(name)).map((name) => `${code} gives no ${name}`),
      ...values
        .filter((name) => !shown.includes(name) && !LEFT_OUT.includes(`${code}.${name}`))
        .map((name) => `the text of ${code} lacks ${name}`),
    ]
  })
  assert.deepEqual(faults, [])
  const known = ['original', 'unexpected', 'refused', ...calls.map(({ code }) => code)]
  const codes = Object.keys(en).flatMap((key) => /^error\.([a-z]\w*)$/.exec(key)?.[1] ?? [])
  assert.deepEqual(
    codes.filter((code) => !known.includes(code)),
    [],
  )
})

/**
 * Kafka's errors that no action of the page ends with: they are for brokers or other programs, or a client deals with
 * them.
 */
const INTERNAL = `DUPLICATE_BROKER_REGISTRATION DUPLICATE_SEQUENCE_NUMBER FENCED_MEMBER_EPOCH FENCED_STATE_EPOCH
  FETCH_SESSION_ID_NOT_FOUND FETCH_SESSION_TOPIC_ID_ERROR INCONSISTENT_CLUSTER_ID INELIGIBLE_REPLICA
  INVALID_COMMIT_OFFSET_SIZE INVALID_FETCH_SESSION_EPOCH INVALID_FETCH_SIZE INVALID_REGISTRATION
  INVALID_REQUIRED_ACKS INVALID_SHARE_SESSION_EPOCH INVALID_UPDATE_VERSION LOG_DIR_NOT_FOUND
  MEMBER_ID_REQUIRED MISMATCHED_ENDPOINT_TYPE NEW_LEADER_ELECTED OFFSET_METADATA_TOO_LARGE
  OPERATION_NOT_ATTEMPTED REBOOTSTRAP_REQUIRED RESOURCE_NOT_FOUND SHARE_SESSION_NOT_FOUND
  SECURITY_DISABLED STALE_BROKER_EPOCH TRANSACTION_COORDINATOR_FENCED UNSUPPORTED_ENDPOINT_TYPE
  DUPLICATE_RESOURCE ILLEGAL_SASL_STATE UNACCEPTABLE_CREDENTIAL UNSUPPORTED_SASL_MECHANISM`.split(/\s+/)

test("each of Kafka's errors that an action can meet has a text", async () => {
  const wireName = (/** @type {string} */ name) => name.replace(/\B[A-Z]/g, '_$&').toUpperCase()
  const table = await readFile(fromRoot('src/kafka/protocol/error.rs'), 'utf8')
  const all = [...table.matchAll(/^ {4}-?\d+ (\w+)/gm)].map(([, name]) => wireName(name))
  const source = await sourceOf(
    ...'broker controller coordinator replica share client'.split(' ').map((n) => `src/kafka/${n}`),
  )
  const given = new Set([...source.matchAll(/ErrorCode::(\w+)/g)].map(([, name]) => wireName(name)))
  assert.deepEqual(all.filter((name) => given.has(name) && !textOf(name)).sort(), INTERNAL.toSorted())
  assert.deepEqual(
    Object.keys(en).filter((key) => /^error\.[A-Z]/.test(key) && !all.includes(key.slice(6))),
    [],
  )
})

test('what the page has no text for is shown as the original, and marked so', async () => {
  await setLanguage('ko')
  const kafka = (/** @type {string} */ type, text = type) => ({ type, coded: { code: type, values: {}, text } })
  assert.equal(explain(kafka('NEW_ERROR', 'Why.')), '브로커가 요청을 거부했습니다. (원문: Why.) (NEW_ERROR)')
  assert.equal(explain(kafka('NEW_ERROR')), '브로커가 요청을 거부했습니다. (NEW_ERROR)')
  assert.equal(explain(new TypeError('x is null')), '문제가 생겼습니다. 원문: x is null')
  assert.equal(explain({ name: 'KafkaJSError', message: 'no 주문' }), '문제가 생겼습니다. 원문: no 주문')
  assert.equal(explain(new Error('이름을 입력하세요.')), '이름을 입력하세요.')
  assert.equal(explain(undefined), '문제가 생겼습니다. 원문: undefined')
  assert.equal(reasonOf({ coded: coded('ofANewerRelease', 'it is so') }), '원문: it is so')
  const id = 'billing-0b7e5c1a-9d3f-4e2a-8c6b-1f2e3d4c5b6a'
  assert.equal(reasonOf({ coded: coded('left', '', { id, cause: 'tired' }) }), 'billing 나감 (원문: tired)')
})

test('the page tells errors apart by their codes, never by their sentences', async () => {
  const matching = /\.test\([\w.]*\b(message|reason)\)|\b(message|reason)\??\.(includes|startsWith|endsWith|match)\(/g
  assert.deepEqual((await sourceOf('www/js')).match(matching), null)
})

/** What the page says to each of the likeliest mistakes. */
const MISTAKES = {
  name: '“주문”은 토픽 이름으로 쓸 수 없습니다. 영문자, 숫자, 마침표(.), 밑줄(_), 하이픈(-)만 쓰세요. (INVALID_TOPIC_EXCEPTION)',
  replicas: `many: 레플리카마다 브로커가 하나씩 필요합니다. 레플리카 수를 1부터 브로커 수 사이에서 고르거나 브로커를 추가하세요. (INVALID_REPLICATION_FACTOR)`,
  value: 'small: retention.ms 설정에 “일주일”을 쓸 수 없습니다. LONG 범위의 정수를 입력하세요. (INVALID_CONFIG)',
  low: 'low: min.insync.replicas 설정에 “0”을 쓸 수 없습니다. 1 이상을 입력하세요. (INVALID_CONFIG)',
  config: 'small: retention 설정은 없습니다. 철자를 확인하세요. (INVALID_CONFIG)',
  large: 'small-0: 메시지가 너무 큽니다. 크기를 줄이거나 토픽의 max.message.bytes 설정을 늘리세요. (MESSAGE_TOO_LARGE)',
}

/** @param {Page} page */
const mistakes = (page) =>
  page.evaluate(async () => {
    const { explain } = await import(`${location.origin}/js/i18n/index.js`)
    const { admin, kafka } = Object(globalThis).tabmq
    const create = (/** @type {string} */ topic, more = {}) => admin.createTopics({ topics: [{ topic, ...more }] })
    const config = (name = '', value = '') => ({ configEntries: [{ name, value }] })
    const alter = (name = '', value = '') =>
      admin.alterConfigs({ resources: [{ type: 2, name: 'small', ...config(name, value) }] }).catch(explain)
    await create('small', { numPartitions: 1, replicationFactor: 1, ...config('max.message.bytes', '100') })
    const messages = [{ value: 'x'.repeat(1000) }]
    return {
      name: await create('주문').catch(explain),
      replicas: await create('many', { replicationFactor: 9 }).catch(explain),
      value: await alter('retention.ms', '일주일'),
      low: await create('low', config('min.insync.replicas', '0')).catch(explain),
      config: await alter('retention', '1'),
      large: await kafka.producer().send({ topic: 'small', messages }).catch(explain),
    }
  })

/**
 * The reasons that the page has for the brokers' states.
 * @param {Page} page
 */
const brokerReasons = (page) =>
  page.evaluate(async () => {
    const { reasonOf } = await import(`${location.origin}/js/i18n/index.js`)
    return Object(globalThis).tabmq.cluster.brokers().map(reasonOf)
  })

test('the Korean page says mistakes and reasons in Korean, also in a second tab', { tags: ['more'] }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const options = { view: 'topics', query: 'demo=off&lang=ko' }
  const page = await openPage(browser, site, options)
  const loaded = await page.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => name))
  assert.deepEqual(
    withSources(loaded).filter((name) => /i18n\/.*\ben\b/.test(name)),
    [],
  )
  assert.deepEqual(await mistakes(page), MISTAKES)
  for (const [topic, words] of Object.entries({
    주문: /토픽 이름.*영문자, 숫자/,
    small: /같은 이름의 토픽이 이미 있습니다/,
  })) {
    await page.fill('[name=topic]', topic)
    await page.press('[name=topic]', 'Enter')
    await says(page, '[data-field=topic] .error', words)
  }

  const second = await openPage(browser, site, options)
  assert.deepEqual(await mistakes(second), MISTAKES)
  const said = await second.evaluate(async () => {
    const { explain, reasonOf } = await import(`${location.origin}/js/i18n/index.js`)
    const { admin, kafka, cluster } = Object(globalThis).tabmq
    const replicaAssignment = [{ partition: 0, replicas: [3] }]
    await admin.createTopics({
      topics: [
        { topic: 'alone', replicaAssignment },
        { topic: 'wide', replicationFactor: 3 },
      ],
    })
    const joined = new Promise((resolve) =>
      cluster.on(
        'event',
        (/** @type {any} */ event) => event.state === 'PreparingRebalance' && resolve(reasonOf(event)),
      ),
    )
    const consumer = cluster.kafka({ clientId: 'till' }).consumer({ groupId: 'billing' })
    await consumer.subscribe({ topic: 'wide' })
    await consumer.run({ eachMessage() {} })
    await consumer.disconnect()
    const refused = await cluster.decommission(2).catch(explain)
    await cluster.kill(3, { silent: true })
    const late = await kafka
      .producer()
      .send({ topic: 'alone', timeout: 1500, messages: [{ value: 'x' }] })
      .catch(explain)
    return { joined: await joined, refused, late }
  })
  assert.equal(said.joined, 'till 참여')
  assert.match(said.refused, /토픽의 레플리카는 3개인데, 브로커 2를 빼면/)
  assert.match(said.late, /^alone-0: [^a-z]+$/)
  await becomes(() => brokerReasons(second), ['', '', '응답 멈춤'])
})

test('codes cross the WebSocket of a cluster in Node, and that of a pipe to Kafka', { tags: ['more'] }, async (t) => {
  const browser = await openChromium(t)
  const pageOf = async (/** @type {{ out: string }} */ printed) => {
    const [, url] = await until('the page is served', () => /^the page is at (.*)$/m.exec(printed.out))
    const page = await browser.open(`${url}&lang=ko#/topics`)
    await ready(page)
    // The package's page exposes no modules, so the texts come from their sources.
    await page.route('**/js/{i18n/**,notifier.js}', (route) =>
      route.fulfill({ path: fromRoot(`www${new URL(route.request().url()).pathname}`) }),
    )
    await page.evaluate(async () => (await import(`${location.origin}/js/i18n/index.js`)).setLanguage('ko'))
    assert.deepEqual(await mistakes(page), MISTAKES)
    return page
  }
  const joined = await pageOf(tabmq(t, '--port', '0', '--brokers', '3', '--ui').printed)
  await joined.evaluate(() => Object(globalThis).tabmq.cluster.kill(3))
  await becomes(() => brokerReasons(joined), ['', '', '강제 종료됨'])
  const [address] = await (await open(t)).listen()
  await pageOf((await gateway(t, 'pipe', '--to', address, '--ui')).printed)
})

test(
  'a language that can not be loaded leaves the page as it is, and the page says so',
  { tags: ['more'] },
  async (t) => {
    const browser = await openChromium(t, { errorsAllowed: /^$|Failed to fetch/ })
    const page = await openPage(browser, await startSite(t), { query: 'demo=off&lang=en&storage=memory' })
    await page.route('**/js/ko-*.js', (route) => route.abort())
    await page.selectOption('select[name=lang]', 'ko')
    await says(page, 'tabmq-toasts', /The texts in 한국어 could not be loaded/)
    assert.equal(await page.getAttribute('html', 'lang'), 'en')
    await page.goto(page.url().replace('lang=en', 'lang=ko'))
    await says(page, 'body', /페이지를 불러오지 못했습니다/)
  },
)
