// CSV files become records without lost rows or changed cells, wherever the file is split into slices.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import Papa from 'papaparse'
import { CsvRows, csvFormatOf } from '../../../www/js/formats/csv.js'
import { read, refusal } from './files.mjs'

/** Random numbers that are the same in each run (mulberry32). @param {number} seed */
function random(seed) {
  return (/** @type {number} */ below) => {
    seed = (seed + 0x6d2b79f5) | 0
    let mixed = Math.imul(seed ^ (seed >>> 15), 1 | seed)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below
  }
}

const PIECES = ['a', 'ü', '한', '1', ' ', ',', ';', '"', '""', '\n', '\r\n', '\t', '__proto__', '']

test('a file cut anywhere gives the rows that the whole file gives', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const pick = random(seed)
    const [delimiter, newline] = [[',', ';', '\t'][pick(3)], ['\n', '\r\n'][pick(2)]]
    const cell = () => `x${Array.from({ length: pick(4) }, () => PIECES[pick(PIECES.length)]).join('')}x`
    const cells = Array.from({ length: 6 }, () => Array.from({ length: 3 }, cell))
    const text = Papa.unparse(cells, { delimiter, newline }) + (pick(2) ? newline : '')
    const format = { ...csvFormatOf(text), delimiter }
    const [names, ...rows] = cells
    const wanted = rows.map((row) => row.join('|'))
    for (let cut = 0; cut <= text.length; cut++) {
      const parser = new CsvRows(format)
      const found = [...parser.take(text.slice(0, cut), false), ...parser.take(text.slice(cut), true)]
      assert.equal(found.length, rows.length, `seed ${seed}, cut at ${cut}: ${JSON.stringify(text)}`)
      assert.deepEqual(
        found.map((row) => Object.values(JSON.parse(row.value)).join('|')),
        wanted,
        `seed ${seed}, cut at ${cut}: ${JSON.stringify(text)}`,
      )
      assert.equal(found[0].columns.length, names.length)
    }
    // One character at a time, too.
    const parser = new CsvRows(format)
    const found = [...text].flatMap((character) => parser.take(character, false)).concat(parser.take('', true))
    assert.deepEqual(
      found.map((row) => Object.values(JSON.parse(row.value)).join('|')),
      wanted,
    )
  }
})

test('a line break in a quoted header of a large file costs no row', async () => {
  const rows = Array.from({ length: 30000 }, (_, id) => `${id},"${2 * id}"`)
  const { values } = await read('prices.csv', `id,"price\n(EUR)"\n${rows.join('\n')}\n`)
  assert.equal(values.length, 30000)
  assert.deepEqual(JSON.parse(values[29999]), { id: '29999', 'price\n(EUR)': '59998' })
})

test('columns keep their names and their order, whatever they are called', async () => {
  const { values, rows } = await read('names.csv', 'b,10,__proto__,constructor,2\n1,2,3,4,5\n')
  assert.deepEqual(values, ['{"b":"1","10":"2","__proto__":"3","constructor":"4","2":"5"}'])
  assert.deepEqual(
    ['__proto__', 'constructor', 'toString'].map((column) => rows[0].textOf(column)),
    ['3', '4', null],
  )
})

test('a column whose name is taken gets another, and that is told', async () => {
  const { values, renamed } = await read('twice.csv', 'a,a,a_1\n1,2,3\n')
  assert.deepEqual(values, ['{"a":"1","a_2":"2","a_1":"3"}'])
  assert.deepEqual(renamed, ['a_2'])
})

test('what spreadsheets add is no row and no column', async () => {
  const wanted = ['{"id":"1","name":"a"}', '{"id":"2","name":"b"}']
  for (const [what, text] of Object.entries({
    'lines of spaces': 'id,name\n\n1,a\n   \n2,b\n\n',
    'empty rows of delimiters': 'id,name\n,\n1,a\n2,b\n,\n,\n',
    'empty columns at the end': 'id,name,,\n1,a,,\n2,b,,\n',
    'a delimiter at the end of each row': 'id,name\n1,a,\n2,b,\n',
    semicolons: 'id;name\n1;a\n2;b\n',
    "Excel's sep=": 'sep=;\nid;name\n1;a\n2;b\n',
    'a byte order mark': '\ufeffid,name\n1,a\n2,b\n',
    'both kinds of line ends': 'id,name\r\n1,a\n2,b\r\n',
    'line ends of old Macs': 'id,name\r1,a\r2,b\r',
  }))
    assert.deepEqual((await read('sheet.csv', text)).values, wanted, what)
})

test('a row that is wrong is refused with its line, as an editor counts it', async () => {
  assert.deepEqual(await refusal('a.csv', 'id,name,x\n1,a\n'), ['cells', 2])
  assert.deepEqual(await refusal('a.csv', 'id,name\n1,"a\nb\nc"\n\n2,b,c\n'), ['cells', 6])
  assert.deepEqual(await refusal('a.csv', 'id,name\n1,a\n2,"b" c\n3,d\n'), ['strayQuote', 3])
  assert.deepEqual(await refusal('a.csv', 'id,name\n1,a\n2,"b\n3,d\n'), ['openQuote', 3])
  assert.deepEqual(await refusal('a.csv', 'id,name\n'), ['noRow', 0])
})

test('a quote that is never closed ends the reading, not the memory', async () => {
  const text = `id,name\n1,"a\n${'2,b\n'.repeat(5 << 20)}`
  assert.deepEqual(await refusal('a.csv', text), ['tooLong', 2])
})
