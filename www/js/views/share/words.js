// A scenario, and what is wrong with one, in words.
import { html } from 'lit'
import { explain, t } from '../../i18n/index.js'
import { clipped } from '../../kit/parts.js'
import { FILE_MAX, JSON_MAX, ScenarioError, TEXT_MAX } from '../../setups/scenario.js'

/** The most characters of a list. */
const LIST_CHARS = 300

/** @param {import('../../setups/scenario.js').Link} link */
const fault = ({ from, to, cut, delayMs, lossRatio }) =>
  [
    `${from}→${to}`,
    cut ? t('link.isCut') : '',
    !cut && delayMs ? `+${delayMs} ms` : '',
    !cut && lossRatio ? t('link.loses', { share: `${Math.round(lossRatio * 100)}%` }) : '',
  ]
    .filter(Boolean)
    .join(' ')

/**
 * `3 queues`, or nothing for an empty list.
 * @param {Record<string, unknown[]>} lists
 */
const counted = (lists) =>
  Object.entries(lists).flatMap(([name, { length }]) => (length ? t(`share.count.${name}`, { count: length }) : []))

/**
 * A name keeps its own direction between these two marks.
 * @param {string} name
 * @param {string[]} parts
 */
const named = (name, parts) => `\u2068${name}\u2069${parts.length ? ` (${parts.join(', ')})` : ''}`

/** @param {import('../../setups/scenario.js').Scenario} scenario */
export function summary({ broker, brokers, topics, services, links, down, rabbitmq, activemq }) {
  const parts = {
    Kafka:
      broker !== 'kafka' && topics.length === 0
        ? []
        : [t('share.brokerCount', { count: brokers }), ...counted({ topics })],
    [t('share.part.clients')]: services.map(({ name }) => named(name, [])),
    RabbitMQ: rabbitmq.map(({ vhost, definitions, services }) => named(vhost, counted({ ...definitions, services }))),
    ActiveMQ: activemq.flatMap(({ queues, topics, services }) => counted({ queues, topics, services })),
    [t('share.part.links')]: links.map(fault),
    [t('share.part.down')]: down.map((id) => t('broker.name', { id })),
  }
  return html`<dl class="facts-list">
    ${Object.entries(parts).map(([name, list]) =>
      list.length
        ? html`<dt>${name}</dt>
            <dd>${clipped(list.join(', '), LIST_CHARS)}</dd>`
        : '',
    )}
  </dl>`
}

/** @param {unknown} error */
export function inWords(error) {
  if (!(error instanceof ScenarioError)) return explain(error)
  const { why, detail } = error
  const place = clipped(error.place, LIST_CHARS)
  if (why === 'wrong' && detail) return t('share.scenario.range', { place, ...detail })
  const size = why === 'largeFile' ? { bytes: FILE_MAX } : `${JSON_MAX / 1024} KiB`
  return t(`share.scenario.${why}`, { place, detail, size, max: why === 'long' ? TEXT_MAX : detail })
}
