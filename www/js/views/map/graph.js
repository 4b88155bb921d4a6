// What the map knows at one moment, in the same terms for every broker. It needs no browser.
import { deadLettersOf, isActive, retryQueueOf } from '../../services/model.js'

/**
 * @typedef {import('./types.js').Node} Node
 * @typedef {import('./types.js').Edge} Edge
 */

/** The usual names that apps give to such places. */
const DEAD = /(^|[._-])(dl[qt]|dead([._-]?letters?)?)$/i
const RETRY = /[._-]retry([._-]\d+\w*)?$/i
/** A reader is behind from so many messages on, if they are more than it gets through between two commits. */
const BEHIND_MIN = 8
const OWN_COMMIT_SECONDS = 3
const COMMIT_SECONDS = 7
/** More than this would be slow to lay out, and nobody could read it. */
const NODES_MAX = 72
const EDGES_MAX = 100
const SPARE_MAX = 12

/** @param {number[]} numbers */
export const sum = (numbers) => numbers.reduce((all, one) => all + one, 0)

/**
 * True for a service of which no instance is known to run.
 * @param {Node} node
 */
export const isDown = ({ own, status, clients }) => (status ? !isActive(status) : own ? !own.running : clients === 0)

/**
 * True for a queue that fills up without a reader.
 * @param {Node} node
 */
export const isUnread = ({ outs, rate, backlog }) =>
  !outs.length && Boolean(rate) && (backlog?.count ?? 0) >= BEHIND_MIN

/**
 * True for a queue in which the results of the page's services end. The balance counts those as completed.
 * @param {Node} node
 */
export const holdsResults = ({ ins, outs }) =>
  !outs.length && ins.length > 0 && ins.every(({ from }) => from.delayMs || from.own?.inputs.length)

/** @param {Node} node */
export const routesByKey = ({ kind, type }) => kind === 'exchange' && type !== 'fanout'

/**
 * True for a queue that is named after its only reader, and that one exchange or topic fills.
 * @param {Node} node
 */
function isOfSubscriber({ kind, name, type, ins, outs }) {
  if (kind !== 'queue' || type || ins.length !== 1 || outs.length !== 1 || ins[0].side) return false
  const { from } = ins[0]
  const { to } = outs[0]
  const words = (/** @type {string} */ text) => `.${text.toLowerCase().replace(/[\s_:/-]/g, '.')}.`
  const isBound = from.kind === 'exchange' || from.kind === 'topic'
  const isOnlyWay = !from.outs.some((edge) => edge.to === to)
  return isBound && isOnlyWay && to.kind === 'service' && words(name).includes(words(to.name))
}

/** @param {Edge[]} edges */
const rateOf = (edges) => (edges.some(({ rate }) => rate !== null) ? sum(edges.map(({ rate }) => rate ?? 0)) : null)

/** The nodes and edges of the map at one moment. */
export class Graph {
  /** @type {Map<string, Node>} */
  nodes = new Map()
  /** @type {Map<string, Edge>} */
  edges = new Map()

  /**
   * The messages in ActiveMQ's scheduler. Null if nobody is known to use it.
   * @type {number | null}
   */
  scheduled = null

  /**
   * The page's services, by the names of their instances.
   * @type {Map<string, Node>}
   */
  #owners = new Map()

  /**
   * Finds or adds it.
   * @param {Pick<Node, 'kind' | 'name'>} named
   */
  node({ kind, name }) {
    const id = `${kind}:${name}`
    const node = this.nodes.get(id) ?? { id, kind, name, ins: [], outs: [], folded: [], losses: [], rate: null }
    this.nodes.set(id, node)
    return node
  }

  /**
   * Finds or adds it.
   * @param {Node} from
   * @param {Node} to
   * @param {string} [key]
   */
  edge(from, to, key) {
    const id = JSON.stringify([from.id, to.id])
    let edge = this.edges.get(id)
    if (!edge) {
      this.edges.set(id, (edge = { id, from, to, totals: new Map(), rate: null, keys: [] }))
      from.outs.push(edge)
      to.ins.push(edge)
    }
    if (key && !edge.keys.includes(key)) edge.keys.push(key)
    return edge
  }

  /** @param {Edge} edge */
  cut(edge) {
    this.edges.delete(edge.id)
    edge.from.outs = edge.from.outs.filter((one) => one !== edge)
    edge.to.ins = edge.to.ins.filter((one) => one !== edge)
  }

  /**
   * The page's service to which a client belongs, or has belonged before it was scaled down.
   * @param {string} client
   */
  ownerOf(client) {
    return this.#owners.get(client) ?? this.#owners.get(client.replace(/-\d+$/, ''))
  }

  /** @param {import('../../services/types.js').Services} services */
  addServices(services) {
    for (const own of services.list()) {
      const status = services.isElsewhere ? undefined : services.status(own.name)
      const node = Object.assign(this.node({ kind: 'service', name: own.name }), { own, status })
      for (const { name } of [own, ...(services.status(own.name)?.instances ?? [])]) this.#owners.set(name, node)
      const dead = deadLettersOf(services.broker, own)
      own.inputs.forEach((place, at) => {
        const { totals } = this.edge(this.node(place), node, place.routingKey)
        if (status?.inputs[at]) totals.set(`own ${at}`, status.inputs[at].total)
        const retry = retryQueueOf(services.broker, own, place)
        if (retry) this.edge(node, this.node(retry)).side = 'retry'
      })
      own.outputs.forEach((place, at) => {
        const { totals } = this.edge(node, this.node(place))
        if (status?.outputs[at]) totals.set(`own ${at}`, status.outputs[at].total)
      })
      if (dead) this.edge(node, this.node(dead)).side = 'dead'
    }
  }

  /**
   * Notes what the broker has seen a client write.
   * @param {Node} node
   * @param {Node} place
   * @param {string} part
   * @param {number} total
   */
  wrote(node, place, part, total) {
    // The broker also remembers the outputs that a service no longer has.
    const edge = node.own ? node.outs.find(({ to }) => to === place) : this.edge(node, place)
    if (edge && !node.own) edge.side = DEAD.test(place.name) ? 'dead' : RETRY.test(place.name) ? 'retry' : undefined
    if (!node.status) edge?.totals.set(part, total)
  }

  /**
   * Notes messages that were lost at a node.
   * @param {Node} node
   * @param {import('./types.js').Loss} loss
   */
  lose(node, loss) {
    const known = node.losses.find(({ reason }) => reason === loss.reason)
    if (known) Object.assign(known, { count: known.count + loss.count, isPartial: known.isPartial || loss.isPartial })
    else if (loss.count) node.losses.push({ ...loss })
  }

  /**
   * Adds the balance's losses, as far as the broker has not reported them. Each report explains one loss.
   * @param {import('../../services/types.js').Services} services
   */
  addLosses(services) {
    const reports = [...this.nodes.values()].flatMap((node) =>
      node.losses.map(({ reason, count, isPartial }) => ({ node, reason, left: isPartial ? Infinity : count })),
    )
    // The broker counts every unroutable message.
    const losses = services.losses().filter(({ cause }) => cause !== 'unroutable')
    // Only a service is sure of its cause, so its losses take their reports first.
    for (const { service, place, cause, count } of losses.sort((a, b) => Number(!a.service) - Number(!b.service))) {
      const node = this.nodes.get(`${place?.kind}:${place?.name}`) ?? this.nodes.get(`service:${service}`)
      if (!node) continue
      let rest = count
      for (const report of reports) {
        const isHere =
          report.node === node || (report.reason === 'deleted' && node.outs.some(({ to }) => to === report.node))
        const explained = isHere && (!service || report.reason === cause) ? Math.min(rest, report.left) : 0
        report.left -= explained
        rest -= explained
      }
      this.lose(node, { reason: service ? cause : 'removed', count: rest, isPartial: false })
    }
  }

  /**
   * Works out the rates, and who is behind.
   * @param {import('../../queues/traffic-rates.js').Rates} rates
   * @param {number} at ms
   */
  measure(rates, at) {
    const nodes = [...this.nodes.values()]
    const edges = [...this.edges.values()]
    /** @type {Map<string, number>} */
    const counts = new Map()
    for (const { id, totals = [] } of [...nodes, ...edges])
      for (const [part, total] of totals) counts.set(`${part} ${id}`, total)
    for (const { id, backlog } of edges) if (backlog && !backlog.isPartial) counts.set(id, -backlog.count)
    for (const { id, losses } of nodes) for (const { reason, count } of losses) counts.set(`${reason} ${id}`, count)
    rates.take(at, counts)
    for (const { id, losses } of nodes)
      for (const loss of losses) loss.isRising = Boolean(rates.of([`${loss.reason} ${id}`]))
    for (const one of [...nodes, ...edges])
      if (one.totals?.size) one.rate = rates.of([...one.totals.keys()].map((part) => `${part} ${one.id}`))
    for (const node of nodes) {
      if (!node.totals) node.rate = rateOf(node.kind === 'service' && !node.ins.length ? node.outs : node.ins)
      // Nobody counts the messages of a binding.
      if (node.ins.length === 1) node.ins[0].rate ??= node.rate
      const backlogs = node.outs.flatMap(({ backlog }) => backlog ?? [])
      if (backlogs.length)
        node.backlog ??= {
          count: Math.max(...backlogs.map(({ count }) => count)),
          isPartial: backlogs.some(({ isPartial }) => isPartial),
        }
    }
    for (const edge of edges) {
      const { from, to, backlog } = edge
      // Until the first rates, every busy reader would seem to be behind.
      if (!backlog || (edge.rate === null && edge.totals.size)) continue
      const rate = (from.kind === 'queue' ? rateOf(from.outs) : edge.rate) ?? 0
      edge.isBehind =
        backlog.count >=
        Math.max(isDown(to) && !rate ? 1 : BEHIND_MIN, rate * (to.own ? OWN_COMMIT_SECONDS : COMMIT_SECONDS))
      edge.isCatchingUp = counts.has(edge.id) && rate > 0 && (rates.of([edge.id]) ?? 0) > rate / 10
    }
  }

  /**
   * Moves each retry or dead-letter place onto the cards that fill it, unless somebody else uses it. A subscriber's own
   * queue moves onto its card.
   */
  fold() {
    for (const node of this.nodes.values()) {
      const { ins, outs, kind, folded } = node
      const isSide = kind !== 'exchange' && !folded.length && ins.length > 0 && ins.every(({ side }) => side)
      if (!isSide || !outs.every(({ side, to }) => side || ins.some(({ from }) => from === to))) continue
      node.isShared = ins.length > 1
      const counted = ins.reduce((sum, { from }) => sum + (from.own ? (from.status?.counts.deadLettered ?? 0) : 0), 0)
      const all = node.backlog?.count ?? 0
      for (const edge of ins) {
        edge.from.folded.push(edge)
        // ActiveMQ's also has the dead letters of services that are gone, and those from before a reload.
        const own = edge.from.own && edge.side === 'dead' ? edge.from.status?.counts.deadLettered : undefined
        if (own !== undefined && node.name === 'ActiveMQ.DLQ')
          edge.own = { count: Math.min(own, all), isPartial: counted < all }
      }
      this.#absorb(node, ins[0].from)
    }
    for (const queue of this.nodes.values()) {
      if (!isOfSubscriber(queue)) continue
      const [bound] = queue.ins
      const [read] = queue.outs
      const edge = this.edge(bound.from, read.to)
      Object.assign(edge, {
        ...read,
        id: edge.id,
        from: bound.from,
        keys: bound.keys,
        queue,
      })
      read.to.folded.unshift({ ...bound, from: read.to, side: 'queue' })
      read.to.folded.push(...queue.folded)
      this.#absorb(queue, read.to)
    }
  }

  /**
   * Removes a node whose figures another card shows.
   * @param {Node} node
   * @param {Node} card
   */
  #absorb(node, card) {
    for (const loss of node.losses) card.losses.push(loss)
    for (const edge of [...node.ins, ...node.outs]) this.cut(edge)
    this.nodes.delete(node.id)
  }

  /**
   * What is drawn: the nodes that match the filter with their neighbours, as far as there is room. `spare` has no
   * edges, and is the first of `loose` such nodes.
   * @param {string} filter
   * @param {{ has: (id: string) => boolean }} drawn the edges that stay, so that the map keeps still
   */
  select(filter, drawn) {
    const wanted = filter.trim().toLowerCase()
    /** @type {(node: Node) => boolean} */
    const matches = ({ name, folded }) => name.toLowerCase().includes(wanted) || folded.some(({ to }) => matches(to))
    /** @param {Edge} edge */
    const weight = ({ id, from, to, isBehind, isOnRoute, backlog, rate }) =>
      (isOnRoute ? 64 : 0) +
      (from.losses.length || to.losses.length ? 32 : 0) +
      (isBehind ? 16 : backlog?.isPartial ? 8 : 0) +
      (from.own || to.own ? 4 : 0) +
      (rate ? 2 : 0) +
      (drawn.has(id) ? 1 : 0)
    const matching = [...this.edges.values()].filter(({ from, to }) => matches(from) || matches(to))
    // A map that can't be whole may as well be small.
    const room = new Set(matching.flatMap(({ from, to }) => [from, to])).size > NODES_MAX ? NODES_MAX / 4 : NODES_MAX
    /** @type {Set<Node>} */
    const nodes = new Set()
    /** @type {Edge[]} */
    const edges = []
    const isMatching = new Set(matching.sort((a, b) => weight(b) - weight(a)))
    // A place comes with a writer.
    for (const edge of new Set(matching.flatMap((one) => [one, ...one.from.ins.slice(0, 1)]))) {
      const added = [edge.from, edge.to].filter((node) => !nodes.has(node))
      if (!isMatching.has(edge) || nodes.size + added.length > room || edges.length === EDGES_MAX) continue
      for (const node of added) nodes.add(node)
      edges.push(edge)
    }
    const loose = [...this.nodes.values()].filter((node) => !node.ins.length && !node.outs.length && matches(node))
    const isBusy = (/** @type {Node} */ { backlog, rate, losses }) =>
      Number(Boolean(backlog?.count || rate || losses.length))
    const spare = loose.sort((a, b) => isBusy(b) - isBusy(a)).slice(0, SPARE_MAX)
    /** @type {(a: { id: string }, b: { id: string }) => number} */
    const byId = (a, b) => (a.id < b.id ? -1 : 1)
    const isCut = edges.length < matching.length
    return {
      nodes: [...nodes].sort(byId),
      edges: edges.sort(byId),
      spare: spare.sort(byId),
      loose: loose.length,
      isCut,
    }
  }
}
