// The check of `waitFor`: will enough consumers get whatever is sent next?
import { checkMembersReady } from './members.js'
import { countStandalone } from './non-members.js'
import { isSelected } from './options.js'
import { queueName, subjectOf } from './queues.js'
import { namedQueues, targetName, whyNoGroup, whyNoQueues } from './targets.js'

/** @import { Poll } from './waits.js' */

/**
 * @param {Poll} poll
 * @param {number} consumers
 */
export function checkReady(poll, consumers) {
  const { groups, findings, options } = poll
  const { group: name } = options
  if (!name) return checkQueuesReady(poll, consumers)
  if (groups.pendingReason) return void findings.pending.push(groups.pendingReason)

  const group = groups.get(name)
  const standalone = countStandalone(poll, name)
  if (standalone >= consumers) return

  if (standalone > 0) findings.pending.push(`group '${name}' has ${standalone} of ${consumers} consumers`)
  else if (group) checkMembersReady(poll, group, consumers)
  else findings.pending.push(whyNoGroup(poll))
}

/**
 * @param {Poll} poll
 * @param {number} consumers
 */
function checkQueuesReady(poll, consumers) {
  const { findings, options } = poll
  const queues = namedQueues(poll)
  if (queues.length === 0) return void findings.pending.push(whyNoQueues(poll))

  const ready = queues.flatMap((queue) =>
    queue.consumers.filter(
      ({ client, isStarting }) => !isStarting && !isSelected(options.except, subjectOf(queue, client)),
    ),
  )
  const name = options.queue ? queueName(queues[0]) : targetName(options)
  if (ready.length < consumers) findings.pending.push(`${name} has ${ready.length} of ${consumers} consumers`)
}
