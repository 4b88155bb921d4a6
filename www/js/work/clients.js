// The instances that this tab runs on a topic, as its producers and consumers. One that reads and writes it is both.
import { duration, number, percent, t } from '../i18n/index.js'
import { isSource } from '../services/model.js'
import { instancesHere } from './services.js'

/**
 * @typedef {import('./instance.js').KafkaInstance} Instance
 * @typedef {{ name: string, group: string | null, state: Instance['state'], instance: Instance, member?: Instance }}
 *   PageClient A producer has no group, and is no member
 */

/**
 * @param {string} topic
 * @returns {PageClient[]}
 */
export function clientsOf(topic) {
  return instancesHere().flatMap((instance) => {
    const { name, state, service, spec } = instance
    return [
      ...(service.outputs.some((one) => one.name === topic) ? [{ name, state, instance, group: null }] : []),
      ...(spec.topics.includes(topic) ? [{ name, state, instance, group: spec.group, member: instance }] : []),
    ]
  })
}

/**
 * In words, where they are not the defaults.
 * @param {import('./types.js').KafkaService} service
 */
export function settingsOf(service) {
  const { rate, workMs, failureRate, outputs, options } = service
  if (isSource(service))
    return rate > 1 ? t('live.speed', { rate: number(rate, 2) }) : t('live.every', { time: duration(1000 / rate) })
  const parts = [
    workMs && t('live.speed', { rate: number(1000 / workMs, 2) }),
    failureRate && t('live.fails', { share: percent(failureRate) }),
    options.commit !== 'auto' && t(`live.commit.${options.commit}`),
    outputs.length && `→\u00a0${outputs.map(({ name }) => name).join(', ')}`,
  ]
  return parts.filter(Boolean).join(' · ')
}
