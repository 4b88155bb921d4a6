// The page's instances on a topic, as its producers and consumers. One that reads and writes it is both.
import { duration, number, percent, t } from '../i18n/index.js'
import { isSource } from '../services/model.js'
import { instancesElsewhere, instancesHere, kafkaRegistry, stateElsewhere } from './services.js'

/**
 * @typedef {import('./instance.js').KafkaInstance} Instance
 * @typedef {{ name: string, group: string | null, state: Instance['state'], instance: Instance, member?: Instance }}
 *   PageClient A producer has no group, and is no member
 */

/**
 * Those that this tab runs.
 * @param {string} topic
 */
export const clientsOf = (topic) => asClients(instancesHere(), topic)

/**
 * Those that another tab is in charge of.
 * @param {string} topic
 */
export const clientsElsewhere = (topic) =>
  asClients(instancesElsewhere(), topic).map((client) => ({ ...client, state: stateElsewhere(client.instance) }))

/**
 * Those of any tab, also while no tab has taken charge of them. An action on one moves them all to this tab.
 * @param {string} topic
 */
export const allClientsOf = (topic) =>
  kafkaRegistry().isElsewhere ? clientsElsewhere(topic) : asClients(kafkaRegistry().all, topic)

/**
 * @param {Instance[]} instances
 * @param {string} topic
 * @returns {PageClient[]}
 */
function asClients(instances, topic) {
  return instances.flatMap((instance) => {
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
