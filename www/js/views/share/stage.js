// Describes the current cluster as a scenario, and starts other scenarios.
import { app } from '../../app.js'
import { isDown } from '../../state/brokers.js'
import * as generators from '../../work/generators.js'
import * as members from '../../work/members.js'
import { ConfigResourceTypes, ConfigSource } from '../../../sdk/index.js'

const RUNNING = ['starting', 'running']

/**
 * The scenario of the current cluster, with the producers and members of this page.
 * @param {AbortSignal} signal @returns {Promise<import('./scenario.js').Scenario>}
 */
export async function present(signal) {
  const scenario = outline()
  if (scenario.topics.length === 0) return scenario
  const admin = app.kafka.admin({ signal })
  const { resources } = await admin
    .describeConfigs({
      resources: scenario.topics.map(({ topic }) => ({ type: ConfigResourceTypes.TOPIC, name: topic })),
    })
    .finally(() => admin.disconnect())
  const entries = new Map(resources.map(({ resourceName, configEntries }) => [resourceName, configEntries]))
  for (const { topic, configs } of scenario.topics)
    for (const { configSource, configName, configValue } of entries.get(topic) ?? [])
      if (configSource === ConfigSource.TOPIC_CONFIG) configs[configName] = configValue ?? ''
  return scenario
}

/** The same without the topics' configs, which only the brokers know. @returns {import('./scenario.js').Scenario} */
export function outline() {
  const { store } = app
  const names = store.userTopics()
  return {
    brokers: store.model.brokers.size,
    topics: names.map((topic) => {
      const partitions = store.sources.partitions(topic)
      return { topic, partitions: partitions.length, replicas: partitions[0].replicas.length, configs: {} }
    }),
    demo: RUNNING.includes(app.demo.state),
    shown: names.find((topic) => topic === store.selectedTopic) ?? '',
    generators: generators
      .list()
      .filter(({ state }) => RUNNING.includes(state))
      .map(({ spec }) => ({ ...spec })),
    members: members
      .list()
      .filter(({ state }) => RUNNING.includes(state))
      .map(({ spec }) => ({ ...spec })),
    links: [...store.links]
      .filter(([, { cut, delayMs, lossRatio }]) => cut || delayMs > 0 || lossRatio > 0)
      .map(([name, faults]) => {
        const [from, to] = name.split('>').map(Number)
        return { from, to, ...faults }
      }),
    down: store
      .brokers()
      .filter(isDown)
      .map(({ id }) => id),
  }
}

/**
 * @typedef {{ did: (key: 'broker'|'topic'|'kept'|'generator'|'member'|'demo'|'link'|'down', params: Record<string,
 *   any>) => void, signal: AbortSignal }} Tools
 */

/** The number of steps that a scenario takes. @param {import('./scenario.js').Scenario} scenario */
export function steps({ brokers, topics, demo, generators, members, links, down }) {
  return (
    Math.max(0, brokers - app.store.model.brokers.size) +
    topics.length +
    generators.length +
    members.length +
    Number(demo) +
    links.length +
    down.length
  )
}

/** @param {import('./scenario.js').Scenario} scenario @param {Tools} tools */
export async function putOn(
  { brokers, topics, demo, generators: work, members: readers, links, down },
  { did, signal },
) {
  const { admin, source, store } = app
  if (app.demo.state === 'running') await app.demo.stop()
  while (store.model.brokers.size < brokers && source.can('addBroker')) {
    signal.throwIfAborted()
    did('broker', { id: await source.addBroker() })
  }
  for (const { topic, partitions, replicas, configs } of topics) {
    signal.throwIfAborted()
    const there = store.model.topics.has(topic) ? store.sources.partitions(topic) : null
    if (there) {
      did('kept', { topic, count: there.length })
      continue
    }
    const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
    await admin.createTopics({
      topics: [
        {
          topic,
          numPartitions: partitions,
          replicationFactor: Math.min(replicas, store.model.brokers.size),
          configEntries,
        },
      ],
    })
    did('topic', { topic, count: partitions })
  }
  for (const spec of work) {
    signal.throwIfAborted()
    await generators.start(spec)
    did('generator', { topic: spec.topic, rate: spec.rate })
  }
  for (const spec of readers) {
    signal.throwIfAborted()
    members.start(spec)
    did('member', { group: spec.group, name: spec.clientId })
  }
  if (demo) {
    signal.throwIfAborted()
    await app.demo.start()
    if (app.demo.failure) throw new Error(app.demo.failure)
    did('demo', {})
  }
  // Faults come last, so that they affect the topics and clients of the scenario.
  for (const { from, to, ...faults } of links) {
    signal.throwIfAborted()
    source.setLink(from, to, faults)
    did('link', { from, to })
  }
  for (const id of down) {
    signal.throwIfAborted()
    if (!isDown(store.model.brokers.get(id) ?? {})) await source.kill(id)
    did('down', { id })
  }
}
