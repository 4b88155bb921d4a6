// Finds the definitions that an earlier run has moved, and that the source has deleted since.
import { NOT_FOUND } from './connection.js'
import { EXCHANGE, RECORDS } from './names.js'
import { obstacleTo } from './settings.js'

const ADVICE = `If it is from another source, or you want to keep it, delete only the queue '${RECORDS}' and the exchange '${EXCHANGE}' on the target, so that the next run copies all its messages anew. If you have deleted it on purpose, do so on the target too`

/**
 * What the progress keeps of a definition, to find it again. A setting has a path and a tag.
 * @typedef {{ kind: string, name: string, path?: string, tag?: import('./settings.js').Setting['tag'],
 *   binding?: import('./definitions.js').Binding }} Moved
 */

/**
 * Reports those that the target still has, and forgets the others.
 * @param {Map<string, Moved>} moved @param {Pick<import('./queue.js').Context, 'target' | 'topology'>} context
 */
export async function planLeftovers(moved, { target, topology }) {
  const text = `was migrated earlier, but the source no longer has it. ${ADVICE}`
  for (const [id, { kind, name, path, tag = 'administrator', binding }] of moved) {
    if (binding || topology.moved.has(id) || target.settings.has(id)) continue
    const obstacle = path && obstacleTo(target, tag)
    if (obstacle) {
      const text = `was deleted on the source, and may remain on the target. Looking for it ${obstacle}`
      addOnce(target.findings.leftOut, { kind, name, text, losesMessages: true })
    } else if (path) {
      if (await target.api?.get(path)) addOnce(target.findings.conflicts, { kind, name, text })
      else moved.delete(id)
    } else {
      const check = kind === 'queue' ? 'checkQueue' : 'checkExchange'
      const found = await topology.connection?.attempt((channel) => channel[check](name))
      if (found?.refusal?.code === NOT_FOUND) moved.delete(id)
      else topology.conflict(kind, name, text)
    }
  }
}

/** The progress of each virtual host has all settings. @template {{ kind: string, name: string }} T @param {T[]} findings @param {T} one */
function addOnce(findings, one) {
  if (!findings.some(({ kind, name }) => kind === one.kind && name === one.name)) findings.push(one)
}
