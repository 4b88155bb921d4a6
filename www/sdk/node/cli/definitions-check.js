// Refuses wrong definitions before a start changes its data folder. Only a queue server can judge them, so they are
// imported into one in memory, which has what they may refer to.
import { createCluster } from '../../index.js'
import { JOURNAL_TOPIC, QUEUE_LINK } from '../../base/index.js'
import { importAmqp } from '../../platform/index.js'
import { withoutDots } from './load.js'
import { hasJournal, load } from './queues.js'

/** @import { Cluster, ClusterOptions, TopicSpec } from '../../index.js' */

/**
 * Rejects as `startQueues` would.
 * @param {Cluster} cluster
 * @param {import('./queues.js').Definitions[]} files
 * @param {{ snapshot: import('./load.js').Snapshot | null, topics: Pick<TopicSpec, 'topic'>[] }
 *   & Pick<ClusterOptions, 'rabbitmqVersion'>} start
 */
export async function checkDefinitions(cluster, files, { snapshot, topics, rabbitmqVersion }) {
  if (files.every(({ ignore }) => ignore)) return
  const { openQueues } = await importAmqp()
  await using trial = await createCluster({ profile: 'test', rabbitmqVersion })
  const { isSeparate, hasOpenJms } = Object(cluster)[QUEUE_LINK]
  Object.assign(Object(trial)[QUEUE_LINK], { isSeparate, hasOpenJms, isQuiet: true })
  const isStored = await hasJournal(cluster)
  const loadsQueues = !isStored && snapshot?.topics.some(({ topic }) => topic === JOURNAL_TOPIC)
  if (loadsQueues && !(await snapshot?.restore(trial).catch(() => undefined))) return

  // A topic can be a stream's, so the trial needs those that the files may name, or collide with.
  const admin = cluster.kafka({ clientId: 'tabmq-topics' }).admin()
  const names = await admin.listTopics().finally(() => admin.disconnect())
  for (const { topic } of [...topics, ...(snapshot?.topics ?? [])]) names.push(topic)
  const texts = files.map(({ text }) => withoutDots(text))
  const named = [...new Set(names)].filter((name) => texts.some((text) => text.includes(`"${withoutDots(name)}"`)))
  await trial
    .kafka()
    .admin()
    .createTopics({ topics: named.map((topic) => ({ topic })) })

  const queues = await openQueues(trial)
  if (isStored) {
    const { body } = await (await openQueues(cluster)).request({ method: 'GET', path: '/api/definitions' })
    if ((await queues.request({ method: 'POST', path: '/api/definitions', body })).status >= 300) return
  }
  for (const file of files) await load(queues, { ...file, ignore: file.ignore && (() => {}) })
}
