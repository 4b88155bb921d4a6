// Checks the options of `drained()` and `waitFor()`, and matches consumers against the selectors that the options
// `except` and `trust` list.
import { INT_MAX, TabmqOptionError, abortSignal, by, check, flag, text, whole } from '../base/index.js'

/** @import { ConsumerSelector } from '../index.js' */

/** @typedef {import('../base/options.js').OptionsOf<typeof WAIT_FOR>} Options */

/** @type {import('../base/options.js').Rule<string | undefined>} */
const name = { ...text, check: (value) => value === undefined || text.check(value) }

/** @type {import('../base/options.js').Rule<ConsumerSelector[]>} */
const selectors = {
  check: (value) => Array.isArray(value) && value.every(isSelector),
  want: 'a list of { group }, { queue }, { queue, vhost } or { clientId }',
}

const DRAINED = {
  group: name,
  queue: name,
  topic: name,
  exchange: name,
  vhost: name,
  except: by(selectors, []),
  trust: by(selectors, []),
  strict: by(flag, true),
  timeout: by(whole(1, INT_MAX), 30_000),
  signal: abortSignal,
}
const WAIT_FOR = { ...DRAINED, consumers: by(whole(1, INT_MAX), 1) }
/** Each set of keys that a selector may have, sorted and joined with commas. */
const SELECTOR_SHAPES = ['group', 'queue', 'clientId', 'queue,vhost']

/** @param {unknown} given */
export const drainedOptions = (given) => checkedTogether({ ...check(given, DRAINED), consumers: 0 })

/** @param {unknown} given */
export function waitForOptions(given) {
  const options = checkedTogether(check(given, WAIT_FOR))
  if (!hasTarget(options)) throw new TabmqOptionError('options', 'must have a group, a queue, a topic or an exchange')
  return options
}

/**
 * True if a wait is for one group, queue, topic or exchange, and not for the whole cluster.
 * @param {Options} options
 */
export const hasTarget = ({ group, queue, topic, exchange }) => Boolean(group ?? queue ?? topic ?? exchange)

/**
 * True if one of the selectors names this consumer.
 * @param {ConsumerSelector[]} list
 * @param {{ group?: string, queue?: string, vhost?: string, clientId?: string }} consumer
 */
export function isSelected(list, consumer) {
  return list.some((selector) => Object.entries(selector).every(([key, value]) => Object(consumer)[key] === value))
}

/**
 * Throws if options that are valid by themselves contradict each other.
 * @param {Options} options
 */
function checkedTogether(options) {
  const { group, queue, topic, exchange, vhost } = options
  if ([group, queue, topic, exchange].filter(Boolean).length > 1)
    throw new TabmqOptionError('options', 'must have only one of group, queue, topic and exchange')
  if (vhost && !queue && !topic && !exchange)
    throw new TabmqOptionError('vhost', 'needs a queue, a topic or an exchange')

  if (isSelected(options.except, { ...(group && { group }), ...(queue && { queue, vhost: vhost ?? '/' }) }))
    throw new TabmqOptionError('except', 'must not have the group or queue that is waited for')
  return options
}

/** @param {unknown} selector */
function isSelector(selector) {
  if (typeof selector !== 'object' || selector === null) return false
  return SELECTOR_SHAPES.includes(Object.keys(selector).sort().join()) && Object.values(selector).every(text.check)
}
