// Every technical term on the page's labels has a glossary entry. A word counts as technical unless it is listed in
// ordinary-words.txt. i18n.test.mjs checks that Korean has the same labels, and lab/search.test.mjs that they are
// found.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { fromRoot } from '../support/root.mjs'
import { GLOSSARIES, LABELS, SENTENCES, TERMS, formsOf } from './labels.mjs'

const LISTED = readFileSync(fromRoot('tests/page/ordinary-words.txt'), 'utf8').replace(/^#.*/gm, '')
const ORDINARY = new Set(LISTED.match(/\S+/g).map((words) => formsOf(words).join(' ')))

/** Values that the forms and tables show as the brokers spell them, without a text in the catalogues. */
const UNTRANSLATED = [
  ...['direct', 'fanout', 'topic', 'headers'].map((type) => `${type} exchange`),
  ...['classic queue', 'quorum queue', 'stream', 'durable', 'exclusive', 'auto_delete', 'internal exchange'],
  ...['range', 'roundrobin', 'uniform', 'BACKWARD', 'FORWARD compatibility', 'TRANSITIVE'],
  ...['Stable', 'PreparingRebalance', 'CompletingRebalance', 'Assigning', 'Reconciling'],
]

/**
 * Divides words into the longest terms that the glossary has, and single other words.
 * @param {string[]} words
 */
function divide(words) {
  if (!words.length) return []
  const phrases = words.map((_, last) => words.slice(0, last + 1).join(' '))
  const last = phrases.findLastIndex((phrase) => TERMS.has(phrase))
  return [phrases[last] ?? words[0], ...divide(words.slice(Math.max(last, 0) + 1))]
}

/**
 * The words of a label that are neither terms nor ordinary. Two terms in a row count too, because they may name a
 * third thing: a quorum queue is not the queue of a quorum.
 * @param {string} label
 */
function unexplained(label) {
  const phrases = label.split(/\{[^}]*\}|[,;:()/·→]|['’]s\b/).map((phrase) => divide(formsOf(phrase)))

  return phrases
    .flatMap((parts) => [
      ...parts.filter((part) => !TERMS.has(part)),
      ...parts.flatMap((part, at) => (TERMS.has(part) && TERMS.has(parts[at + 1]) ? `${part} ${parts[at + 1]}` : [])),
    ])
    .filter((part) => !ORDINARY.has(part))
}

const ADVICE = 'Add an entry in www/js/i18n/glossary/, or list the word in tests/page/ordinary-words.txt.'

test('each word of a label is in the glossary, or is an ordinary word', () => {
  const labels = [...LABELS.map(({ en }) => en), ...UNTRANSLATED]
  assert.ok(labels.length > 1000)
  const faults = labels.flatMap((label) => unexplained(label).map((word) => `${word} (in “${label}”)`))
  assert.deepEqual(faults, [], ADVICE)
})

test('each abbreviation and product in a sentence is in the glossary, or is an ordinary word', () => {
  const names = SENTENCES.flatMap((text) => text.match(/(?<![\w{.-])(?:[A-Z]{3,}|[A-Z][a-z]+[A-Z]\w*)(?![\w-])/g) ?? [])
  assert.ok(names.includes('STOMP'))
  assert.deepEqual([...new Set(names)].flatMap(unexplained), [], ADVICE)
})

test('a label with a new term fails, also if the term consists of known words', () => {
  assert.deepEqual(unexplained('Add a shovel'), ['shovel'])
  assert.deepEqual(unexplained('{count} lazy queues'), ['lazy'])
  assert.deepEqual(unexplained('Virtual cluster'), ['virtual'])
  assert.deepEqual(unexplained('New stream offset'), ['stream offset'])
  assert.deepEqual(unexplained('Add {count} quorum queues to the virtual host'), [])
})

test('each term has a name of its own and two sentences in both languages', () => {
  const { en, ko } = GLOSSARIES
  assert.deepEqual(Object.keys(ko), Object.keys(en))

  for (const id of Object.keys(en)) {
    assert.match(ko[id].text, /[가-힣]/, id)
    for (const { text } of [en[id], ko[id]]) assert.equal(text.match(/[.?]( |$)/g).length, 2, text)
  }
  for (const glossary of [en, ko]) {
    const names = Object.values(glossary).map(({ name }) => name)
    assert.equal(new Set(names).size, names.length)
  }
})
