// ESLint refuses the tags with which a test would run in the wrong tier, or in none.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Linter } from 'eslint'
import tagRules from '../../scripts/lint/tag-rules.mjs'

/**
 * The schedule reads this file too, so the code has TAGS in place of the option's name.
 * @param {string} code
 */
const complaintsAbout = (code) =>
  new Linter()
    .verify(code.replaceAll('TAGS', 'tags'), { rules: { 'no-restricted-syntax': ['error', ...tagRules] } })
    .map(({ message }) => message)
    .join('\n')

test('a top-level test may name one tier, also after a condition', () => {
  for (const code of [
    "test('a', { ...LIMIT, TAGS: ['more'] }, (t) => t.test('b', { timeout: 1 }, run))",
    "for (const name of names) test(name, { TAGS: java ? ['tools'] : name === 'a' ? [] : ['more'] }, run)",
    "describe('a', { TAGS: ['ci'] }, () => test('b', run))",
    "test('a', () => put('user', { TAGS: ['management'] }))",
  ])
    assert.equal(complaintsAbout(code), '', code)
})

test('a test within a test has no tag', () => {
  for (const code of [
    "test('a', (t) => t.test(name, { TAGS: ['more'] }, run))",
    "test('a', () => test('b', { TAGS: ['more'] }, run))",
    "describe('a', () => it('b', { TAGS: ['more'] }, run))",
    "const check = (context) => context.test('b', { TAGS: ['more'] }, run)",
  ])
    assert.match(complaintsAbout(code), /^only a top-level test/, code)
})

test('a tag is one tier, written out in the call', () => {
  for (const value of ["['mroe']", "['more', 'tools']", "'more'", '["more"]', 'tiers', "a ? [] : b ? ['More'] : []"])
    assert.match(complaintsAbout(`test('a', { TAGS: ${value} }, run)`), /The tiers are quick, /, value)
  assert.match(complaintsAbout("test('a', { TAGS }, run)"), /The tiers are/)
  assert.match(complaintsAbout("test('a', { tag: ['more'] }, run)"), /The tiers are/)
  assert.match(complaintsAbout("const options = { TAGS: ['more'] }"), /in the call of test/)
})
