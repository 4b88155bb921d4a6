// The records at a group's commit are deleted before it runs. The consumer must go on at the log's start, and log
// both offsets.
import { range } from '../choices.mjs'
import { Member } from './member.mjs'
import { Break } from '../trial.mjs'

const RECORDS = 900

/** @param {import('../choices.mjs').Choices} choices */
export function plan({ between, oneOf }) {
  return {
    style: oneOf('eachMessage', 'eachBatch', 'for await'),
    fromBeginning: oneOf(true, false),
    committed: between(601, 699),
    deleted: oneOf(1, 150),
  }
}

/**
 * @param {import('../trial.mjs').Trial} trial
 * @param {ReturnType<typeof plan>} plan
 */
export async function run(trial, { style, fromBeginning, committed, deleted }) {
  const { admin, name: topic } = trial
  const producer = trial.observer.producer()
  const at = (/** @type {number} */ offset) => [{ partition: 0, offset: String(offset) }]
  await trial.createTopic({ topic, numPartitions: 1 })
  await producer.send({ topic, messages: range(RECORDS).map(() => ({ value: 'old' })) })
  await admin.setOffsets({ groupId: trial.name, topic, partitions: at(committed) })
  await admin.deleteTopicRecords({ topic, partitions: at(committed + deleted) })

  /** @type {string | undefined} */
  let first
  /** @type {import('./member.mjs').Work} */
  const work = async ({ message }) => void (first ??= message.offset)
  await new Member(trial, { topics: [topic], fromBeginning, style, work }).start()
  await trial.until('a record is handled', async () => {
    await producer.send({ topic, messages: [{ value: 'new' }] })
    return first
  })

  const hasBoth = (/** @type {string} */ line) => [committed, first].every((offset) => line.match(`\\b${offset}\\b`))
  if (!trial.logged.some(hasBoth)) trial.breaks.push(new Break('silence', `no line has ${committed} and ${first}`))
  if (Number(first) !== committed + deleted) throw new Break('start', `it goes on at ${first}`)
  return first
}
