// The lines of the picture of queues along which recorded messages have gone.
import { takes } from '../../../queues/routing.js'
import { bindingNode, nodeOf } from './layout.js'

/**
 * Each line is named by its first two nodes.
 * @param {import('../../../queues/traffic-types.js').Recorded[]} messages
 * @param {import('./types.js').Scene} scene
 * @param {(node: string) => import('./types.js').Binding[]} bindingsTo
 */
export function linesTaken(messages, scene, bindingsTo) {
  /** @type {Set<string>} */
  const taken = new Set()
  const add = (/** @type {string[]} */ ...nodes) => taken.add(String(nodes))
  for (const { origin, content, steps } of messages) {
    const exchanges = origin?.exchanges.length ? origin.exchanges : ['']
    const queues = origin?.queues.map((name) => nodeOf('queue', name)) ?? []
    const key = String(content?.routing_key)
    const first = nodeOf('exchange', scene.jms ? key : exchanges[0])
    if (origin?.sender) for (const node of [first, ...queues]) add(nodeOf('producer', origin.sender.id), node)
    for (const binding of [...exchanges.map((name) => nodeOf('exchange', name)), ...queues].flatMap(bindingsTo)) {
      const { source, implicit, routing_key: pattern } = binding
      const type = scene.exchanges.find(({ name }) => name === source)?.type ?? ''
      if (scene.jms || (exchanges.includes(source) && (implicit || takes(type, pattern, key))))
        add(nodeOf('exchange', source), bindingNode(binding))
    }
    for (const step of steps) {
      const queue = scene.queues.find(({ name }) => name === step.queue)
      if (!queue) continue
      const node = nodeOf('queue', queue.name)
      if (step.type === 'deadLettered') add(node, nodeOf('exchange', queue.dead_letter_exchange ?? ''))
      if (step.type !== 'delivered') continue
      for (const { id, connection } of scene.consumers)
        if (connection === step.client.id) add(node, nodeOf('consumer', id))
    }
  }
  return taken
}
