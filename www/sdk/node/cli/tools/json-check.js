// Warns of the lines that break their JSON Schema.
import { Script, createContext } from 'node:vm'
import { jsonChecker } from '../../../json-schema.js'

const CHECK_MS_MAX = 2000

/**
 * Returns a function that checks a line's key or value. After a check has taken too long, it checks no more.
 * @param {'key' | 'value'} part
 * @param {import('../../../registry/types.js').Schema} schema
 * @returns {(json: string, note: import('./input.js').Note) => void}
 */
export function lineChecker(part, schema) {
  // Only the timeout of a script can interrupt a regular expression.
  const script = new Script('check(json)')
  const context = createContext({ check: jsonChecker(schema), json: '' })
  let hasTimedOut = false

  return (json, note) => {
    if (hasTimedOut) return
    context.json = json
    try {
      const { problem, unchecked } = script.runInContext(context, { timeout: CHECK_MS_MAX })
      if (problem) note(`its ${part} is sent, but breaks its JSON Schema: ${problem}`)
      if (unchecked) note(`its ${part} is not checked against its JSON Schema: ${unchecked}`)
    } catch {
      hasTimedOut = true
      note(`its ${part} is not checked against its JSON Schema: the check takes more than ${CHECK_MS_MAX} ms`)
    }
  }
}
