// Files are decoded with the right encoding or refused, so that no U+FFFD gets into a topic.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { read, refusal } from './files.mjs'

const CSV = 'id,name\r\n1,Zoë\r\n2,Łukasz\r\n'
const VALUES = ['{"id":"1","name":"Zoë"}', '{"id":"2","name":"Łukasz"}']

/**
 * @param {string} text
 * @param {boolean} bigEnd
 * @param {boolean} mark
 */
function utf16(text, bigEnd, mark) {
  const bytes = Buffer.from((mark ? '\ufeff' : '') + text, 'utf16le')
  return new Uint8Array(bigEnd ? bytes.swap16() : bytes)
}

test('UTF-8 is read with and without a byte order mark, and UTF-16 with one', async () => {
  for (const content of [CSV, `\ufeff${CSV}`, utf16(CSV, false, true), utf16(CSV, true, true)])
    assert.deepEqual((await read('a.csv', content)).values, VALUES)
})

test('UTF-16 without a byte order mark is refused, and read once it is chosen', async () => {
  for (const encoding of ['utf-16le', 'utf-16be']) {
    const bytes = utf16(CSV, encoding === 'utf-16be', false)
    const error = await read('a.csv', bytes).catch((failure) => failure)

    assert.deepEqual([error.code, error.line], ['encoding', 1])
    assert.equal(error.choices.find((choice) => choice.encoding === encoding).text, 'id,name')
    assert.deepEqual((await read('a.csv', bytes, { encoding })).values, VALUES)
  }
  // These bytes are also valid UTF-8.
  assert.deepEqual(await refusal('a.csv', utf16('Имя\nЗоя\n', false, false)), ['encoding', 1])
})

test('a zero in a field of UTF-8 stays there', async () => {
  assert.deepEqual((await read('a.csv', 'id,name\n1,Zoë\0\n2,José\n')).values, [
    '{"id":"1","name":"Zoë\\u0000"}',
    '{"id":"2","name":"José"}',
  ])
})

test('a character is read whole where a slice cuts it', async () => {
  for (let sliceBytes = 1; sliceBytes < 40; sliceBytes++) {
    assert.deepEqual((await read('a.csv', CSV, { sliceBytes })).values, VALUES)
    assert.deepEqual((await read('a.csv', utf16(CSV, false, true), { sliceBytes })).values, VALUES)
  }
})

test('a file in another encoding is refused with its line, and read in the encoding that is given', async () => {
  const latin1 = Buffer.from('id,name\r\n1,Zo\xeb\r\n2,Jos\xe9\r\n', 'latin1')
  for (const sliceBytes of [3, 12, 1000]) {
    const error = await read('a.csv', latin1, { sliceBytes }).catch((failure) => failure)
    assert.deepEqual([error.code, error.line, error.params.encoding], ['encoding', 2, 'UTF-8'])
    assert.deepEqual(error.choices, [
      { encoding: 'windows-1252', text: '1,Zoë' },
      { encoding: 'windows-1250', text: '1,Zoë' },
      { encoding: 'windows-1251', text: '1,Zoл' },
    ])
  }
  const { values } = await read('a.csv', latin1, { encoding: 'windows-1252' })
  assert.deepEqual(values, ['{"id":"1","name":"Zoë"}', '{"id":"2","name":"José"}'])
  const korean = Buffer.from([0x7b, 0x22, 0x61, 0x22, 0x3a, 0x22, 0xc7, 0xd1, 0x22, 0x7d])
  assert.deepEqual(await refusal('a.ndjson', korean), ['encoding', 1])
  assert.deepEqual((await read('a.ndjson', korean, { encoding: 'euc-kr' })).values, ['{"a":"한"}'])
})

test('a character that the end of the file cuts short is refused', async () => {
  assert.deepEqual(await refusal('a.ndjson', Buffer.from('{"a":1}\n{"a":"\xc3', 'latin1')), ['encoding', 2])
})

test('what is no text is called what it is', async () => {
  assert.deepEqual(await refusal('a.csv', Buffer.from('PK\x03\x04rest', 'latin1')), ['workbook', 0])
  assert.deepEqual(await refusal('a.csv', Buffer.from('\x1f\x8b\x08\x00', 'latin1')), ['compressed', 0])
  assert.deepEqual(await refusal('a.csv', Buffer.from('\xff\xfe\x00\x00a\x00\x00\x00', 'latin1')), ['utf32', 0])
  assert.deepEqual(await refusal('a.csv', new Uint8Array([1, 0, 0, 5, 0, 0])), ['encoding', 1])
  assert.deepEqual(await refusal('a.csv', Buffer.from('%PDF-1.7')), ['binary', 0])
})
