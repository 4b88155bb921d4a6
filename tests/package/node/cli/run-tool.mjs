// Runs a console tool to its end.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { buffer, text } from 'node:stream/consumers'
import { COMMAND } from '../../../support/node.mjs'
import { LATE_TIER_UP } from '../../../support/system/v8-flags.mjs'

const AS_TERMINAL = '--import=data:text/javascript,process.stdout.isTTY=true'

/**
 * @param {string} line the arguments, separated by spaces
 * @param {{ input?: string | Buffer, status?: number, isTerminal?: boolean, isUnread?: boolean, env?: object }} [how]
 */
export async function run(line, { input, status = 0, isTerminal, isUnread, env } = {}) {
  const args = [LATE_TIER_UP, ...(isTerminal ? [AS_TERMINAL] : []), COMMAND, ...line.split(' ')]
  const child = spawn(process.execPath, args, { timeout: 60_000, env: { ...process.env, ...env } })
  child.stdin.on('error', () => {}).end(input)
  if (isUnread) child.stdout.destroy()
  const [bytes, err, [code]] = await Promise.all([
    isUnread ? '' : buffer(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ])
  assert.equal(code, status, `${line}: ${err}`)
  return { bytes, out: String(bytes), err }
}
