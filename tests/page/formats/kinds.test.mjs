// Files as people have them: each gives its records, and each other line is the header or is reported as skipped.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import Papa from 'papaparse'
import { seeded } from '../../support/seeded.mjs'
import { read } from './files.mjs'

const PEOPLE = ['{"id":"1","name":"a"}', '{"id":"2","name":"b"}']
const numbered = (...rows) =>
  rows.map((row) => JSON.stringify(Object.fromEntries(row.split('|').map((cell, at) => [`column${at + 1}`, cell]))))

/**
 * A name, the text, its records, and the skipped lines.
 * @type {[string, string, string[], object?][]}
 */
const KINDS = [
  ['iris.csv', '5.0,3.1,setosa\n4.8,3.3,setosa\n', numbered('5.0|3.1|setosa', '4.8|3.3|setosa')],
  ['one row.csv', '1,a', numbered('1|a')],
  ['one column.csv', '7\n8\n', numbered('7', '8')],
  ['a value recurs.csv', 'ann,red\nbob,blue\ncy,red\n', numbered('ann|red', 'bob|blue', 'cy|red')],
  ['ids.csv', 'A-1,x\nA-22,y\n', numbered('A-1|x', 'A-22|y')],
  ['a first row with gaps.csv', '1,,\n2,b,c\n3,d,e\n', numbered('1||', '2|b|c', '3|d|e')],
  ['decimal commas.csv', '1,5;2,5\n3,5;4,5\n', numbered('1,5|2,5', '3,5|4,5')],
  ['years.csv', 'land,2019,2020\nx,5,6\n', ['{"land":"x","2019":"5","2020":"6"}']],
  ['pandas.csv', ',name\n0,a\n', ['{"column1":"0","name":"a"}']],
  ['title.csv', 'People\n\nid,name\n1,a\n2,b\n', PEOPLE, { above: [1], blank: [2] }],
  ['title of a sheet.csv', 'People;;\n;;\nid;name;\n1;a;\n2;b;\n', PEOPLE, { above: [1], blank: [2] }],
  ['merged cells.csv', 'Who,,What,\na,b,c,d\n1,2,3,4\n', ['{"a":"1","b":"2","c":"3","d":"4"}'], { above: [1] }],
  ['indented.txt', 'Error\n\tat a\nError\n\tat b\n', ['Error', '\tat a', 'Error', '\tat b']],
  ['all indented.txt', '\ta\n\tb\n\tc\n', ['\ta', '\tb', '\tc']],
  ['comments.csv', '# a, b, c\n# d\nid;name\n1;a\n2;b\n', PEOPLE, { above: [1, 2] }],
  ['title and no header.csv', 'People\n1,a\n2,b\n', numbered('1|a', '2|b'), { above: [1] }],
  ['footer.csv', 'id,name\n1,a\n2,b\n\nSource: us,\n2 rows\n', PEOPLE, { blank: [4], below: [5, 6] }],
  ['psql.csv', 'id,name\n1,a\n2,b\n(2 rows)\n', PEOPLE, { below: [4] }],
  [
    'ragged.csv',
    'id,name\n1,a\n"x\ny",b,c\n\n3\n2,b\n',
    PEOPLE.toSpliced(1, 0, '{"id":"3","name":null}'),
    { cells: [3], blank: [5] },
  ],
  // As Python's csv.DictReader reads them.
  [
    'short.csv',
    'id,name,note\n1,tea,\n2,cake\n',
    ['{"id":"1","name":"tea","note":""}', '{"id":"2","name":"cake","note":null}'],
  ],
  ['all short.tsv', 'id\tname\tnote\n1\ta\n2\tb\n', PEOPLE.map((row) => row.replace('}', ',"note":null}'))],
  [
    'mostly one cell.csv',
    'id;name\n1\n2\n3;c\n',
    ['{"id":"1","name":null}', '{"id":"2","name":null}', '{"id":"3","name":"c"}'],
  ],
  [
    'short first row.csv',
    '1,a\n2,b,c\n3,d,e\n',
    ['{"column1":"1","column2":"a","column3":null}', ...numbered('2|b|c', '3|d|e')],
  ],
  ['offsets.jsonl', '{"partition":0,"offset":1,"value":"a"}\n', ['{"partition":0,"offset":1,"value":"a"}']],
  ['blank rows.csv', 'id,name\n,\n1,a\n  \n2,b\n', PEOPLE, { blank: [2, 4] }],
  ['empty columns.csv', 'id,name,,\n1,a,,\n2,b,,\n', PEOPLE],
  ['a comma at the end.csv', 'id,name\n1,a,\n2,b,\n', PEOPLE],
  ['excel.csv', '\ufeffsep=;\nid;name\n1;a\n2;b\n', PEOPLE, { above: [1] }],
  ['spaces.csv', 'id, name\n1, a\n2, "b"\n', PEOPLE],
  ['aligned.csv', 'id | name\n1  | a   \n2  | b\n', PEOPLE],
  ['a space of its own.csv', 'id,name\n1,a\n2, b\n', [PEOPLE[0], '{"id":"2","name":" b"}']],
  ['quote.tsv', 'id\tname\n1\t"Hello" she said\n', ['{"id":"1","name":"\\"Hello\\" she said"}']],
  ['open quote.tsv', 'id\tname\n1\t"a\n2\tb\n', ['{"id":"1","name":"\\"a"}', PEOPLE[1]]],
  ['inches.tsv', 'id\tname\n1\t"a\n2\t5"\n', ['{"id":"1","name":"\\"a"}', '{"id":"2","name":"5\\""}']],
  ['excel.txt', 'id\tname\n1\t"a"\n2\tb\n', PEOPLE],
  ['lines.txt', 'hello, you\n\n "a", b\n', ['hello, you', ' "a", b'], { blank: [2] }],
  ['app.log', '[info] up\n{x}', ['[info] up', '{x}']],
  ['json.txt', `${PEOPLE.join('\n')}\n`, PEOPLE],
  ['lines.json', `${PEOPLE.join('\n\n')}\n`, PEOPLE, { blank: [2] }],
  ['one.json', '{\n "id": "1",\n "tags": ["a"]\n}\n', ['{"id":"1","tags":["a"]}']],
  ['one.jsonl', '{"items":[{"a":1}]}\n', ['{"items":[{"a":1}]}']],
  ['lists.jsonl', '[1,2]\n[3,4]\n', ['[1,2]', '[3,4]']],
  ['one list.jsonl', `[\n${PEOPLE.join(',\n')}\n]\n`, PEOPLE],
  ['jq.json', '{\n"id":"1","name":"a"\n}\n{\n"id":"2","name":"b"\n}', PEOPLE],
  ['values.json', '[1, "a",\n[2], null]', ['1', '"a"', '[2]', 'null']],
  ['map.geojson', `{"type":"x",\n"bbox":[1,2,3],\n"features":[${PEOPLE}]}`, PEOPLE, { outside: [1, 2] }],
  ['api.json', `{"meta":{"a":[{}],"b":1},\n"the data":{"n":2,"items":[${PEOPLE}]}}`, PEOPLE, { outside: [1, 2] }],
]

test('each kind of file gives its records, with each kind of line end, wherever it is cut', async () => {
  for (const [name, text, values, skipped = {}] of KINDS)
    for (const end of ['\n', '\r\n', '\r'])
      for (const sliceBytes of [1, 2, 7, 1000]) {
        const found = await read(name, text.replaceAll('\n', end), { sliceBytes })
        assert.deepEqual([found.values, found.skipped], [values, skipped], JSON.stringify([name, end, sliceBytes]))
      }
})

test('the header, the list and the format can be chosen', async () => {
  assert.deepEqual((await read('a.csv', 'a,b\nc,d', { hasHeader: false })).values, numbered('a|b', 'c|d'))
  assert.deepEqual((await read('a.csv', '1,2\n3,4', { hasHeader: true })).values, ['{"1":"3","2":"4"}'])
  assert.deepEqual((await read('a.csv', 'a,b', { format: 'lines' })).values, ['a,b'])
  const text = '{"a":[{"x":1}],"b":{"c d":[{},{}]},"e":[]}'
  const { reading } = await read('a.json', text)
  assert.deepEqual([reading.list, reading.lists.map(({ path }) => path)], ['.b."c d"', ['.a', '.b."c d"']])
  assert.deepEqual((await read('a.json', text, { list: '.a' })).values, ['{"x":1}'])
  assert.deepEqual((await read('a.json', text, { list: '' })).values, [text])
})

const PIECES = ['a', 'ü', '한', 'א', '1', ' ', ',', ';', '"', '""', '\n', '\r\n', '\r', '__proto__', '']

test('any table is read as it was written, and no row is lost unsaid', async () => {
  for (let seed = 1; seed <= 500; seed++) {
    const pick = seeded(seed)
    const one = (choices) => choices[pick(choices.length)]
    const delimiter = one([',', ';', '\t', ', '])
    const pieces = delimiter === '\t' ? PIECES : [...PIECES, '\t']
    const cell = () => `x${Array.from({ length: pick(4) }, () => one(pieces)).join('')}x`
    const names = ['id', 'b', 'c', 'd'].slice(0, 2 + pick(3))
    const rows = Array.from({ length: 3 + pick(6) }, (_, id) => names.map((_, at) => (at ? cell() : String(id))))
    const title = one([[], ['Report'], ['Report', '']])
    const header = one([[], [names]])
    const footer = one([[], ['', 'End']])
    const written = [...header, ...rows].map((cells) =>
      cells.map((one) => Papa.unparse([[one]], { quotes: /[;\t]/.test(one) })).join(delimiter),
    )
    // A CR and the LF of a blank line after it would be one line end.
    const text = [...title, ...written, ...footer]
      .map((line) => line + one(line ? ['\n', '\r\n', '\r'] : ['\r\n']))
      .join('')
    const { values, reading } = await read('a.csv', text, { sliceBytes: 1 + pick(40) })
    const what = `seed ${seed}: ${JSON.stringify(text)}`
    assert.deepEqual(
      values.map((value) => Object.values(JSON.parse(value))),
      rows,
      what,
    )
    const skipped = [...reading.skipped.values()].reduce((sum, { count }) => sum + count, 0)
    assert.deepEqual([reading.hasHeader, skipped], [header.length > 0, title.length + footer.length], what)
  }
})
