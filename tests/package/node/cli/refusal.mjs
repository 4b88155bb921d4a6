// For starts of the command that must fail.
import assert from 'node:assert/strict'
import { tabmq, until } from '../../../support/node.mjs'

/**
 * Resolves with the errors of a start that ends with this exit code.
 * @param {import('node:test').TestContext} t
 * @param {number} exitCode
 * @param {string[]} flags
 */
export async function refusalOf(t, exitCode, ...flags) {
  const { child, printed, closed } = tabmq(t, ...flags)
  await until('the command ends', () => child.exitCode !== null || assert.doesNotMatch(printed.out, /^ready$/m))
  assert.deepEqual(await closed, [exitCode, null], printed.err)
  return printed.err
}
