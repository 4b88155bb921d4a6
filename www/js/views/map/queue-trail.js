// Follows a message, and the others of its trace, through the queue server's recording.
/**
 * @import { Client, Recorded } from '../../queues/traffic-types.js'
 * @import { QueueRef } from '../messages/open.js'
 * @import { Graph } from './graph.js'
 * @import { Hop, Node } from './types.js'
 * @typedef {object} Cards
 * @property {(client?: Client | null) => Node | undefined} ofClient
 * @property {(name: string) => Node | undefined} ofQueue a queue's card, or its reader's if the queue is not drawn
 */
import { traffic } from '../../queues/traffic.js'
import { preview } from '../messages/bytes.js'
import { rowOf, shownBody } from '../messages/queues/exact.js'
import { relatedTo } from '../messages/queues/history.js'
import { fieldsOf } from '../messages/queues/jms.js'
import { Trace } from '../messages/trace.js'
import { LOSSES, exchangesOf, keyHeaderOf } from './queue-messages.js'

/** @param {Recorded} message */
const carrierOf = ({ content }) => (content ? rowOf(content, fieldsOf(content, { id: 0 })) : { headers: {} })

/** @type {(message: Recorded, wanted: string) => string} */
const headerOf = ({ content }, wanted) => String(content?.headers?.find(([name]) => name === wanted)?.[2] ?? '')

/** The path of one trace through exchanges and queues. */
export class QueueTrail {
  #ref

  /** @type {(ref: QueueRef | undefined) => Promise<QueueTrail | undefined>} */
  static async of(ref) {
    const first = ref && (await traffic.find(ref.vhost, ref.id))
    return ref && first ? new QueueTrail(ref, first) : undefined
  }

  /**
   * @param {QueueRef} ref
   * @param {Recorded} first
   */
  constructor(ref, first) {
    this.#ref = ref
    /** @type {Trace<Recorded>} */
    this.trace = new Trace(carrierOf(first))
    this.trace.found.set(first.id, first)
  }

  /** @param {() => void} listener */
  watch = (listener) => traffic.watch(listener)

  async refresh() {
    const { vhost, id } = this.#ref
    for (const one of traffic.recent()) if (one.vhost === vhost) this.trace.offer(one.id, one, () => carrierOf(one))
    // Its dead letters belong to it even without a trace.
    for (const one of await relatedTo(vhost, id)) this.trace.found.set(one.id, one)
  }

  /** @type {(graph: Graph, cards: Cards) => Hop[]} */
  hops(graph, cards) {
    const all = [...this.trace.found.values()].sort((a, b) => a.id - b.id)
    return all.flatMap((message) => this.#hopsOf(message, graph, cards))
  }

  /** @type {(message: Recorded, graph: Graph, cards: Cards) => Hop[]} */
  #hopsOf(message, graph, cards) {
    const { id, origin, content, steps } = message
    const { vhost, jms = false } = this.#ref
    const body = content && shownBody(content)
    const shared = {
      traceparent: headerOf(message, 'traceparent'),
      key: headerOf(message, keyHeaderOf(jms)),
      text: (body && preview(body.bytes, body.size)) ?? '',
      ref: { vhost, jms, id },
    }
    /** @type {Hop[]} */
    const hops = []
    /** @type {(kind: Hop['kind'], from: Node | undefined, to: Node | undefined, more?: Partial<Hop>) => unknown} */
    const add = (kind, from, to, more) =>
      to && hops.push({ ...shared, id: `${id} ${hops.length}`, at: origin?.at ?? message.at, kind, from, to, ...more })

    const exchanges = exchangesOf(message, jms).flatMap(
      (name) => graph.nodes.get(`${jms ? 'topic' : 'exchange'}:${name}`) ?? [],
    )
    const queues = (origin?.queues ?? []).flatMap((name) => graph.nodes.get(`queue:${name}`) ?? [])
    const { kind, from } = this.#beginningOf(message, cards)
    if (origin?.delayed) add('scheduled', from, exchanges[0] ?? graph.nodes.get(`queue:${content?.routing_key}`))
    const places = origin?.delayed ? [] : [...exchanges, ...queues]
    for (const place of places) {
      const before = exchanges.slice(0, places.indexOf(place))
      const router = before.findLast(({ outs }) => outs.some(({ to }) => to === place)) ?? before.at(-1)
      add(router ? 'routed' : kind, router ?? from, place)
    }
    if (origin?.queue_count === 0 && !origin.delayed) add('lost', undefined, exchanges.at(-1) ?? from)

    const attempt = Number(headerOf(message, 'tabmq_attempt')) || 1
    for (const step of steps) {
      const { at } = step
      if (step.type === 'dropped' && LOSSES[step.reason]) add('lost', undefined, cards.ofQueue(step.queue), { at })
      if (step.type !== 'delivered') continue
      const queue = graph.nodes.get(`queue:${step.queue}`)
      add('got', queue ?? exchanges.at(-1), cards.ofClient(step.client), { at, attempt })
    }
    return hops
  }

  /**
   * The first hop of a message: either a client has sent it, or the broker has made it from another message.
   * @type {(message: Recorded, cards: Cards) => Pick<Hop, 'kind' | 'from'>}
   */
  #beginningOf({ origin }, cards) {
    const cause = this.trace.found.get(origin?.cause ?? -1)
    if (cause?.origin?.delayed) return { kind: 'due', from: cards.ofClient(cause.origin.sender) }
    const death = cause?.steps.findLast(({ type, at }) => type === 'deadLettered' && at <= (origin?.at ?? 0))
    if (!death?.queue) return { kind: 'sent', from: cards.ofClient(origin?.sender) }
    const queue = cards.ofQueue(death.queue)
    if (queue?.delayMs) return { kind: 'due', from: queue }
    // The dead letters of the page's services on ActiveMQ are drawn on their cards.
    const rejection = cause?.steps.findLast((step) => step.type === 'rejected' && step.queue === death.queue)
    const service = this.#ref.jms && rejection?.type === 'rejected' ? cards.ofClient(rejection.client) : undefined
    if (service?.own) return { kind: 'sent', from: service }
    return { kind: death.type === 'deadLettered' && death.reason === 'expired' ? 'expired' : 'died', from: queue }
  }
}
