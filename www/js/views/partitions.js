// Sets of partitions as short texts.
import { t } from '../i18n/index.js'

/** The most runs of partitions that a text lists for a topic. */
const RUNS_MAX = 8

/**
 * `0–499, 502, 503`: three or more in a row are a range.
 * @param {number[]} partitions
 */
function ranges(partitions) {
  const sorted = [...partitions].sort((a, b) => a - b)
  const runs = []
  let at = 0
  while (at < sorted.length && runs.length < RUNS_MAX) {
    let last = at
    while (sorted[last + 1] === sorted[last] + 1) last++
    if (last - at < 2) last = at
    runs.push(last === at ? sorted[at] : `${sorted[at]}–${sorted[last]}`)
    at = last + 1
  }
  const listed = runs.join(', ')
  return at < sorted.length ? t('groups.andMore', { listed, count: sorted.length - at }) : listed
}

/**
 * `partitions 0–2 of orders; partition 1 of payments`; '' without partitions.
 * @param {Record<string, number[]>} topics
 */
export const partitionsInWords = (topics) =>
  Object.entries(topics)
    .filter(([, partitions]) => partitions.length)
    .map(([topic, partitions]) => t('groups.ofTopic', { listed: ranges(partitions), topic, count: partitions.length }))
    .join('; ')
