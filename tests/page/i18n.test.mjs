// The catalogues of both languages have the same keys, and the page uses exactly these.
import assert from 'node:assert/strict'
import { readFile, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import en from '../../www/js/i18n/en.js'
import { explain, setLanguage } from '../../www/js/i18n/index.js'
import ko from '../../www/js/i18n/ko.js'
import { fromRoot } from '../support/browser.mjs'

/** @param {string | { one?: string, other: string }} entry */
const texts = (entry) => (typeof entry === 'string' ? [entry] : Object.values(entry))
/** @param {string | { one?: string, other: string }} entry */
const parameters = (entry) =>
  [...new Set(texts(entry).flatMap((text) => [...text.matchAll(/\{(\w+)\}/g)].map(([, name]) => name)))].sort()

test('English and Korean have the same keys, with the same parameters', () => {
  assert.deepEqual(Object.keys(ko).sort(), Object.keys(en).sort())
  for (const key of Object.keys(en)) {
    // A singular may omit the number ("one broker"), and not every language needs a plural.
    const own = /** @type {Record<string, any>} */ (ko)[key]
    const english = parameters(/** @type {Record<string, any>} */ (en)[key])
    assert.deepEqual(parameters(own), english, key)
    for (const text of texts(own)) assert.notEqual(text.trim(), '', key)
  }
})

test('Korean is Korean: no text was left in English', () => {
  // Names, and texts that are only a parameter or an arrow.
  const same = Object.keys(en).filter(
    (key) => JSON.stringify(/** @type {any} */ (en)[key]) === JSON.stringify(/** @type {any} */ (ko)[key]),
  )
  assert.deepEqual(
    same.filter((key) =>
      texts(/** @type {any} */ (en)[key]).some((text) => /[A-Za-z]{2}/.test(text.replace(/\{\w+\}/g, ''))),
    ),
    [],
  )
})

test('each key that the page uses is there, and each one there is used', async () => {
  const root = fromRoot('www/js')
  const files = (await readdir(root, { recursive: true })).filter(
    (name) => name.endsWith('.js') && !/i18n.(en|ko)\.js$/.test(name),
  )
  /** @type {Map<string, string>} */
  const used = new Map()
  /** @type {RegExp[]} */
  const patterns = []
  for (const file of files) {
    const source = await readFile(join(root, file), 'utf8')
    for (const [, key] of source.matchAll(/\b(?:t|rich)\('([\w.]+)'/g)) used.set(key, file)
    // Keys in a conditional expression, and those of the timeline.
    for (const [, first, second] of source.matchAll(/\bt\([^'`]+\? '([\w.]+)' : '([\w.]+)'/g))
      used.set(first, file).set(second, file)
    for (const [, key] of source.matchAll(/\bwords\('([\w.]+)'/g)) used.set(`event.${key}`, file)
    for (const [, key] of source.matchAll(/\['[^']+', '(keys\.\w+)'\]/g)) used.set(key, file)
    for (const [, key] of source.matchAll(/\bkey: '([a-z]\w*\.[\w.]+)'/g)) used.set(key, file)
    for (const [, key] of source.matchAll(/\b(?:t|rich)\(`([^`]+)`/g)) {
      patterns.push(new RegExp(`^${key.replace(/\./g, '\\.').replace(/\$\{[^}]+\}/g, '\\w+')}$`))
    }
  }
  const missing = [...used].filter(([key]) => !Object.hasOwn(en, key))
  assert.deepEqual(missing, [], 'used, but in no catalogue')
  const unused = Object.keys(en).filter((key) => !used.has(key) && !patterns.some((pattern) => pattern.test(key)))
  assert.deepEqual(unused, [], 'in the catalogues, but never used')
  for (const pattern of patterns)
    assert.ok(
      Object.keys(en).some((key) => pattern.test(key)),
      `nothing matches ${pattern}`,
    )
})

/** What brokers, clients and tabs can say: their source, without comments. */
async function sourcesOf() {
  const sources = []
  for (const [folder, end] of [
    ['src', '.rs'],
    ['www/sdk', '.js'],
  ]) {
    const names = (await readdir(fromRoot(folder), { recursive: true })).filter((name) => name.endsWith(end))
    for (const name of names) sources.push(await readFile(join(fromRoot(folder), name), 'utf8'))
  }
  return sources.join('\n').replace(/^\s*\/\/.*$/gm, '')
}

test('each reason and error of the catalogue is one that brokers, clients or tabs give', async () => {
  const said = await sourcesOf()
  const reasons = Object.entries(en).filter(([key]) => /^(reason|error)\./.test(key))
  const unknown = reasons.filter(([, entry]) =>
    texts(entry).some((text) => {
      // The brokers' source has only "{} joined" for members.
      const parts = text
        .replace(/^\{count\} members? /, '{count} ')
        .split(/\{\w+\}/)
        .map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'))
      return !new RegExp(`["'\`]${parts.join('\\$?\\{[^}]*\\}')}(\\{\\})?["'\`]`).test(said)
    }),
  )
  assert.deepEqual(unknown, [])
})

test('what clients say about a failed call is Korean on the Korean page', async () => {
  await setLanguage('ko')
  const elsewhere = /copier is closed/
  const said = (await sourcesOf()).matchAll(/ClientError::new\(FailureKind::\w+, "([^"]+)"/g)
  const client = [...said].map(([, sentence]) => sentence).filter((sentence) => !elsewhere.test(sentence))
  assert.ok(client.length > 10, `${client.length}`)
  assert.deepEqual(client.filter(isNotKorean), [])
  assert.equal(
    explain({
      type: 'INVALID_CONFIG',
      message: 'Invalid value x for configuration retention.ms: Not a number of type LONG',
    }),
    'INVALID_CONFIG: retention.ms 설정에 쓸 수 없는 값(x): LONG 형식의 정수가 아님',
  )
})

const isNotKorean = (sentence) => !/[가-힣]/.test(explain({ message: sentence }))

test('why a batch or a file is refused, and why a broker can not leave, is Korean on the Korean page', async () => {
  await setLanguage('ko')
  const source = await sourcesOf()
  const found = (pattern) => [...source.matchAll(pattern)].map(([, sentence]) => sentence)
  const batches = found(/BatchError::(?:Records|Inconsistent)\("([^"]+)"/g)
  const checkpoints = found(/wrong\([^"\n]+, "([^"]+)"\)/g)
  assert.ok(batches.length > 30 && checkpoints.length > 8, `${batches.length} ${checkpoints.length}`)
  assert.deepEqual([...batches, ...checkpoints].filter(isNotKorean), [])
  const refusals = []
  for (const file of ['cluster/decommission.js', 'cluster/reassignment.js', 'cluster/voters.js']) {
    const thrown = /new KafkaJSNonRetriableError\(\s*`([^`]+)`/g
    for (const [, sentence] of (await readFile(fromRoot(`www/sdk/${file}`), 'utf8')).matchAll(thrown))
      refusals.push(sentence.replace(/\$\{[^}]+\}/g, '3'))
  }
  assert.ok(refusals.length > 5, `${refusals.length}`)
  assert.deepEqual(refusals.filter(isNotKorean), [])
})
