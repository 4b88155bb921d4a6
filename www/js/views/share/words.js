// A scenario, and what is wrong with one, in words.
import { html } from 'lit'
import { explain, t } from '../../i18n/index.js'
import { clipped } from '../../kit/parts.js'
import { JSON_MAX, ScenarioError, TEXT_MAX } from './scenario.js'

/** The most characters of a list. */
const LIST_CHARS = 300

/** @param {import('./scenario.js').Link} link */
const fault = ({ from, to, cut, delayMs, lossRatio }) =>
  [
    `${from}→${to}`,
    cut ? t('link.isCut') : '',
    !cut && delayMs ? `+${delayMs} ms` : '',
    !cut && lossRatio ? t('link.loses', { share: `${Math.round(lossRatio * 100)}%` }) : '',
  ]
    .filter(Boolean)
    .join(' ')

/** @param {import('./scenario.js').Scenario} scenario */
export function summary({ brokers, topics, demo, generators, members, links, down }) {
  const parts = {
    brokers: [String(brokers)],
    topics: topics.map(({ topic, partitions }) => `${topic} (${t('share.partitionCount', { count: partitions })})`),
    producers: [
      ...(demo ? [t('share.demo')] : []),
      ...generators.map(({ topic, rate }) => t('share.generates', { topic, rate })),
    ],
    // A name keeps its own direction between these two marks.
    members: members.map(({ group, clientId }) => `\u2068${clientId}\u2069 (\u2068${group}\u2069)`),
    links: links.map(fault),
    down: down.map((id) => t('broker.name', { id })),
  }
  return html`<dl class="facts-list">
    ${Object.entries(parts).map(([name, list]) =>
      list.length
        ? html`<dt>${t(`share.part.${name}`)}</dt>
            <dd>${clipped(list.join(', '), LIST_CHARS)}</dd>`
        : '',
    )}
  </dl>`
}

/** @param {unknown} error */
export function inWords(error) {
  if (!(error instanceof ScenarioError)) return explain(error)
  const { why, place, detail } = error
  if (why === 'wrong' && detail) return t('share.scenario.range', { place, ...detail })
  return t(`share.scenario.${why}`, { place, detail, max: TEXT_MAX, size: { bytes: JSON_MAX } })
}
