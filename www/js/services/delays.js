// Names the topic or queue in which a message waits when a handler has sent it with a delay. It is created at its first
// use, and its name holds the delay and the destination, as in `delay.5s.to.orders`.
/** @import { Broker, Place, Service } from './types.js' */
import { isSamePlace } from './model.js'

const NAME = /^delay\.([1-9]\d{0,7})(ms|s)\.(to|via)\.(.*)$/s

/**
 * The place in which messages for this output wait, or null on ActiveMQ, which schedules messages itself.
 * @type {(broker: Broker, output: Place, ms: number) => Place | null}
 */
export function delayPlaceOf(broker, { kind, name }, ms) {
  if (broker === 'activemq') return null
  const time = ms % 1000 ? `${ms}ms` : `${ms / 1000}s`
  return {
    kind: broker === 'kafka' ? 'topic' : 'queue',
    name: `delay.${time}.${kind === 'exchange' ? 'via' : 'to'}.${name}`,
  }
}

/**
 * The reverse of `delayPlaceOf`; null for any other name.
 * @type {(broker: Broker, name: string) => { output: Place, ms: number } | null}
 */
export function delayOf(broker, name) {
  const [, count, unit, way, target] = NAME.exec(name) ?? []
  if (!count) return null
  /** @type {Place} */
  const output = { kind: broker === 'kafka' ? 'topic' : way === 'via' ? 'exchange' : 'queue', name: target }
  const ms = Number(count) * (unit === 's' ? 1000 : 1)
  return delayPlaceOf(broker, output, ms)?.name === name ? { output, ms } : null
}

/**
 * The places among a broker's topics or queues in which messages for a service's outputs wait.
 * @type {(broker: Broker, service: Service, names: Iterable<string>) => { name: string, output: Place, ms: number }[]}
 */
export const delaysOf = (broker, { inputs, outputs }, names) =>
  [...(inputs.length ? names : [])].flatMap((name) => {
    const delay = delayOf(broker, name)
    return delay && outputs.some((one) => isSamePlace(one, delay.output)) ? { name, ...delay } : []
  })

/**
 * The arguments of a delay queue on RabbitMQ. Without `x-dead-letter-routing-key`, a dead letter keeps its routing key.
 * @type {(output: Place, ms: number) => object}
 */
export const delayArgumentsOf = ({ kind, name }, ms) => ({
  'x-message-ttl': ms,
  'x-dead-letter-exchange': kind === 'exchange' ? name : '',
  ...(kind === 'queue' && { 'x-dead-letter-routing-key': name }),
})
