// What the page reads as a file, a link or a typed text: each limit just below and just above, and inputs that invite
// slow code.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { capped } from '../../support/system/capped.mjs'

const FILES = { files: './tests/page/formats/files.mjs' }
const LINKS = { packed: './www/js/formats/packed-text.js', zlib: 'node:zlib', i18n: './www/js/i18n/index.js' }

test('a CSV file may have 100,000 columns, also of one name', () =>
  capped(FILES, async ({ files: { read, refusal } }) => {
    const file = (count) => `${Array(count).fill('a')}\n${Array(count).fill('1')}\n`
    const { rows, renamed } = await read('a.csv', file(100_000))
    assert.deepEqual([new Set(rows[0].columns).size, renamed.at(-1)], [100_000, 'a_99999'])
    assert.deepEqual(await refusal('a.csv', file(100_001)), ['columns', 1])
    assert.deepEqual(await refusal('a.csv', `a,b\n"1"${','.repeat(16e6)}\n`), ['columns', 2])
  }))

test('a row may have 16 Mi characters, in each format', () =>
  capped(FILES, async ({ files: { read, refusal } }) => {
    const object = (chars) => `{"a":"${'x'.repeat(chars - 8)}"}`
    for (const [name, file] of Object.entries({
      'a.csv': (chars) => `a,b\r\n1,${'x'.repeat(chars - 2)}\r\n`,
      'a.jsonl': (chars) => `{}\n${object(chars)}\n`,
      'a.json': (chars) => `[{},\n${object(chars)}]`,
    })) {
      assert.ok((await read(name, file(16 << 20))).values.at(-1).length >= 16 << 20, name)
      assert.deepEqual(await refusal(name, file((16 << 20) + 1)), ['tooLong', 2], name)
    }
    assert.deepEqual(await refusal('a.json', ' '.repeat(40e6)), ['noRow', 0])
  }))

test('a row of stray quotes is refused at its beginning', () =>
  capped(
    FILES,
    async ({ files: { refusal } }) => {
      assert.deepEqual(await refusal('a.csv', `a,b\n1,2\n${'"x'.repeat(8e6)}\n`), ['strayQuote', 3])
      assert.deepEqual(await refusal('a.csv', `a,b\n${'"x'.repeat(60_000)}${' '.repeat(130_000)}\n`), ['strayQuote', 2])
    },
    { memoryMb: 400, seconds: 10 },
  ))

test('JSON may be nested 10,000 deep, and have numbers of any size', () =>
  capped(FILES, async ({ files: { read, refusal } }) => {
    const nested = (depth) => `{"a":${'['.repeat(depth - 1)}${']'.repeat(depth - 1)}}`
    for (const wrap of [(row) => row, (row) => `[${row}]`]) {
      assert.equal((await read('a.json', wrap(nested(10_000)))).rows[0].textOf('a').length, 19_998)
      for (const depth of [10_001, 8e6]) assert.deepEqual(await refusal('a.json', wrap(nested(depth))), ['tooDeep', 1])
    }
    const number = `${'9'.repeat(1e6)}e${'9'.repeat(1e6)}`
    assert.equal((await read('a.json', `{"a":${number},"b":"${'['.repeat(20_000)}"}`)).rows[0].textOf('a'), number)
  }))

test('a filter may have 65,536 characters and paths of 50 steps, and no record makes it slow', () =>
  capped(
    { filter: './www/js/views/messages/filter.js' },
    ({ filter: { compile } }) => {
      const passes = (source, value) => compile(source)({ key: null, value: Buffer.from(value), headers: {} })
      const longest = `${'key||'.repeat(13_000)}value='x'`.padEnd(65_536)
      assert.equal(passes(longest, 'x'), true)
      assert.equal(passes(`${'value&&'.repeat(9000)}value`, 'x'.repeat(4e6)), true)
      assert.throws(() => compile(`${longest} `), { code: 'tooLong' })
      const deep = `${'['.repeat(20_000)}${']'.repeat(20_000)}`
      assert.equal(passes(`value${'[0]'.repeat(50)} startsWith '[['`, deep), true)
      assert.throws(() => compile(`value${'[0]'.repeat(51)}`), { code: 'tooDeep' })
      assert.equal(passes('value > 1', `${'1'.repeat(1e6)}x`), false)
      assert.equal(passes('value > 1', `1${'0'.repeat(1e6)}1`), true)
      assert.equal(passes('value.a > 1e400', `{"a":1e${'9'.repeat(1e6)}}`), true)
    },
    { memoryMb: 300, seconds: 10 },
  ))

test('a link is inflated up to its limit and no further, and is called too large', () =>
  capped(
    { ...LINKS, scenario: './www/js/setups/scenario.js', lab: './www/js/lab/address.js' },
    async ({ packed: { pack }, scenario: { decode }, lab: { unpacked }, zlib, i18n }) => {
      await i18n.setLanguage('en')
      const Z_FULL_FLUSH = 3
      const megabyte = zlib.deflateRawSync(Buffer.alloc(1e6), { finishFlush: Z_FULL_FLUSH })
      const bomb = Buffer.concat(Array(1500).fill(megabyte)).toString('base64url')
      const sized = (bytes) => pack('{"brokers":3}'.padEnd(bytes))
      assert.equal(decode(`1.${sized(1 << 18)}`).scenario.brokers, 3)
      for (const link of [sized((1 << 18) + 1), bomb]) assert.throws(() => decode(`1.${link}`), { why: 'large' })
      assert.equal(unpacked(sized(4e6)).length, 4e6)
      for (const link of [sized(4e6 + 1), bomb]) assert.throws(() => unpacked(link), /too large: .* more than 4 MB/)
    },
    { memoryMb: 400, seconds: 10 },
  ))

test('a scenario has the limits of the forms, and no link is made that would be refused', async () => {
  const { pack } = await import('../../../www/js/formats/packed-text.js')
  const { decode, encode } = await import('../../../www/js/setups/scenario.js')
  await (await import('../../../www/js/i18n/index.js')).setLanguage('en')
  const open = (lists) => decode(`1.${pack(JSON.stringify({ brokers: 3, ...lists }))}`).scenario
  const limits = { rate: 1e6, count: 1e9, keys: 1e6, size: 900_000, producers: 16, linger: 60_000, batchSize: 16 << 20 }
  assert.deepEqual(open({ generators: [limits] }).services[0].keys, 1e6)
  for (const [field, max] of Object.entries(limits))
    for (const value of [max + 1, -1, 1.5, 1e300])
      assert.throws(
        () => open({ generators: [{ [field]: value }] }),
        new RegExp(`generators\\[0\\](\\.options)?\\.${field}\\. .* to ${max.toLocaleString('en')}\\.`),
      )
  for (const [name, one, max] of /** @type {[string, object, number][]} */ ([
    ['topics', { topic: 't' }, 1000],
    ['generators', {}, 100],
    ['members', { topics: ['t'] }, 100],
  ])) {
    const full = open({ [name]: Array(max).fill(one) })
    assert.deepEqual(decode(encode(full)).scenario, full)
    assert.throws(() => open({ [name]: Array(max + 1).fill(one) }), /many topics 1000|at most 100 /)
    const list = name === 'topics' ? name : 'services'
    assert.throws(() => encode({ ...full, [list]: Array(1001).fill(full[list][0]) }), /many topics 1000|at most 400 /)
  }
})

test('a script or a lesson that is too large to be drawn is refused with its place, from a file and from a link', () =>
  capped(
    { ...LINKS, lab: './www/js/lab/address.js' },
    async ({ packed: { pack }, lab: { textOf, unpacked }, i18n }) => {
      await i18n.setLanguage('en')
      const list = (count) => Array(count).fill('a')
      for (const [make, max, message] of /** @type {[(size: number) => object, number, RegExp][]} */ ([
        [(count) => ({ steps: list(count) }), 100, /^steps: must have at most 100 entries/],
        [(count) => ({ title: { ...list(count) } }), 100, /^title: must have at most 100 entries/],
        [(count) => ({ steps: [{ commands: list(1) }, { commands: list(count - 1) }] }), 5000, /^steps\[1\].* 5,000/],
        [(count) => ({ keys: { byRun: [list(count - 1)] } }), 100_000, /^keys\.byRun\[0\]: .* 100,000 entries/],
        [(chars) => ({ title: { en: 'x'.repeat(chars) } }), 20_000, /^title\.en: must have at most 20,000 characters/],
        [(depth) => JSON.parse('['.repeat(depth) + ']'.repeat(depth)), 16, /nested more than 16 deep/],
      ]))
        for (const read of [(text) => textOf(new File([text], 'a.json')), async (text) => unpacked(pack(text))]) {
          assert.equal(await read(JSON.stringify(make(max))), JSON.stringify(make(max)))
          await assert.rejects(read(JSON.stringify(make(max + 1))), { message })
        }
      assert.equal((await textOf(new File(['{}'.padEnd(4e6)], 'a.json'))).length, 4e6)
      await assert.rejects(textOf(new File(['{}'.padEnd(4e6 + 1)], 'a.json')), /larger than 4 MB/)
    },
  ))
