// Makes numbered steps of the hops of a followed message, and marks them on the map. It needs no browser.
/**
 * @import { AttemptRecord } from '../../services/types.js'
 * @import { Graph } from './graph.js'
 * @import { Hop, Node, Step } from './types.js'
 */
import { aliasOf } from '../../services/model.js'

/** A handler may be called up to this many ms before the broker has recorded the delivery. */
const SKEW_MS = 5
/** Limits a dead letter's count of attempts, which any client can write. A service makes at most this many. */
const ATTEMPTS_MAX = 101

/**
 * The delivery that a handler's run belongs to: the last one before it.
 * @type {(hops: Hop[], run: AttemptRecord) => Hop | undefined}
 */
function deliveryOf(hops, { service, traceparent, input, at }) {
  const all = hops
    .filter(({ kind }) => kind === 'got' || kind === 'committed')
    .filter((hop) => hop.traceparent === traceparent && hop.to.own?.name === service)
  // A source gives all its outputs the same header, so prefer the deliveries to the run's own input.
  const ofInput = all.filter(({ from, to }) =>
    to.own?.inputs.some((place) => aliasOf(place) === input && place.name === from?.name),
  )
  const possible = ofInput.length ? ofInput : all
  return possible.findLast((hop) => hop.at <= at + SKEW_MS) ?? possible[0]
}

/**
 * A step for each attempt. The attempts of which the page has no record are known from the dead letter's count.
 * @type {(hop: Hop, runs: AttemptRecord[], hops: Hop[]) => Step[]}
 */
function attemptsOf(hop, runs, hops) {
  const copy = hops.find(
    ({ from, traceparent, at }) => from === hop.to && traceparent === hop.traceparent && at >= hop.at,
  )
  /** @type {Step[]} */
  const steps = []
  // A failed attempt may be reported after the next one has begun or the dead letter is stored, so limit its time.
  let latest = copy?.at ?? Infinity
  for (const run of runs.toReversed()) {
    const { attempt, error, isUnlucky, isPlain } = run
    latest = Math.max(hop.at, Math.min(run.at, latest))
    const hasFailed = Boolean(error || isUnlucky)
    steps.unshift({ ...hop, at: latest, attempt, hasFailed, run: isUnlucky || isPlain ? undefined : run })
  }

  const { attempt: lastRecorded = 0, at = hop.at } = steps.at(-1) ?? {}
  for (let attempt = lastRecorded + 1; attempt <= Math.min(ATTEMPTS_MAX, hop.failedAttempts ?? 0); attempt++)
    steps.push({ ...hop, at, attempt, hasFailed: true })
  if (!steps.length) return [hop]

  return steps.map((step, index) => {
    if (!index) return { ...step, kind: 'got' }
    // A record that was not committed comes again, and its attempts begin anew.
    const isRetry = Number(step.attempt) > Number(steps[index - 1].attempt)
    return { ...step, id: `${hop.id} ${index}`, kind: isRetry ? 'again' : 'repeated' }
  })
}

/**
 * The steps in the order of time, which is also the order of the changes to a service's state.
 * @type {(hops: Hop[], runs: AttemptRecord[]) => Step[]}
 */
export function stepsOf(hops, runs) {
  const deliveries = runs.map((run) => deliveryOf(hops, run))
  const steps = hops.flatMap((hop) =>
    attemptsOf(
      hop,
      runs.filter((_, index) => deliveries[index] === hop),
      hops,
    ),
  )
  // The sort is stable, so within one ms a cause stays before its effect.
  return steps.sort((a, b) => Math.floor(a.at) - Math.floor(b.at))
}

/**
 * The card that shows a node. Several may show one dead-letter queue.
 * @type {(graph: Graph, node?: Node, near?: Node) => Node | undefined}
 */
function cardOf({ nodes }, node, near) {
  if (!node || nodes.has(node.id)) return node
  const cards = [...nodes.values()].filter(({ folded }) => folded.some(({ to }) => to === node))
  return cards.find((card) => card === near) ?? cards[0]
}

/**
 * Numbers the arrows of a folded graph, and lights the current one.
 * @type {(graph: Graph, steps: Step[], current?: Step) => void}
 */
export function mark(graph, steps, current) {
  steps.forEach((step, index) => {
    const from = cardOf(graph, step.from, step.to)
    const to = cardOf(graph, step.to, from)
    const arrow = from?.outs.find((edge) => edge.to === to)
    // A place that is folded into a card has a line there instead of an arrow.
    const line = to?.folded.find((edge) => edge.to === step.to) ?? from?.folded.find((edge) => edge.to === step.from)
    for (const part of [from, to, arrow, line]) if (part) part.isOnRoute = true
    const numbered = arrow ?? line ?? to
    if (numbered) (numbered.steps ??= []).push(index + 1)
    if (to && step.kind === 'lost') to.endsRoute = true
    if (step !== current) return
    if (from) from.beginsStep = true
    for (const part of [to, arrow, line]) if (part) part.lit = index + 1
  })
}
