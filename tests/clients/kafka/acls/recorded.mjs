// The files in answers/. Each request is followed by its answers, and each answer by the rights that lead to it.
/// <reference lib="es2024.collection" />
import { readFile, writeFile } from 'node:fs/promises'

/** @import { Answer } from './stage.mjs' */

/** @param {string} name */
const file = (name) => new URL(`answers/${name}.txt`, import.meta.url)

/**
 * @param {string} name
 * @param {Answer[]} answers
 */
export async function record(name, answers) {
  const lines = []
  for (const [what, ofRequest] of Map.groupBy(answers, ({ what }) => what)) {
    lines.push(what)
    for (const [answer, same] of Map.groupBy(ofRequest, ({ answer }) => answer))
      lines.push(`  ${answer}`, `    with ${same.map(({ rights }) => rights).join(' | ')}`)
  }
  await writeFile(file(name), `${lines.join('\n')}\n`)
}

/**
 * @param {string} name
 * @returns {Promise<Answer[]>}
 */
export async function recorded(name) {
  const text = await readFile(file(name), 'utf8')
  return [...text.matchAll(/^(\S.*)\n((?: .*\n)+)/gm)].flatMap(([, what, answers]) =>
    [...answers.matchAll(/^ {2}(.*)\n {4}with (.*)$/gm)].flatMap(([, answer, sets]) =>
      sets.split(' | ').map((rights) => ({ what, rights, answer })),
    ),
  )
}

/**
 * A paragraph for each request whose answers are not the expected ones.
 * @param {Answer[]} expected
 * @param {Answer[]} actual
 */
export function mismatches(expected, actual) {
  const key = (/** @type {Answer} */ { what, rights }) => `${what}\n  with ${rights}`
  const wanted = Map.groupBy(expected, key)
  const found = Map.groupBy(actual, key)
  const text = (/** @type {Answer[]} */ answers = []) => answers.map(({ answer }) => answer).join(', then ') || 'none'
  return [...new Set([...wanted.keys(), ...found.keys()])]
    .filter((one) => text(wanted.get(one)) !== text(found.get(one)))
    .map((one) => `${one}\n  expected ${text(wanted.get(one))}\n  actual   ${text(found.get(one))}`)
}
