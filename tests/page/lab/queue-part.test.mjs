// The editor writes every lesson in the newest version, so only its contents tell whether it needs the queues' part.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { NEWEST_VERSION } from '../../../www/js/formats/lesson-version.js'
import { isAboutQueues, loadQueuePartFor, provideQueuePart } from '../../../www/js/lab/queue-part.js'

async function newest(id) {
  const lesson = JSON.parse(await readFile(new URL(`../../../www/lessons/${id}.json`, import.meta.url), 'utf8'))
  return { ...lesson, version: NEWEST_VERSION }
}

test('a lesson of the newest version loads the part only if it is about queues', async () => {
  let loads = 0
  provideQueuePart(async () => void loads++)
  for (const text of [JSON.stringify(await newest('acks-1')), '{', 'null', '{"steps":[1]}'])
    await loadQueuePartFor(text)
  assert.equal(loads, 0)

  await loadQueuePartFor(JSON.stringify(await newest('prefetch')))
  assert.equal(loads, 1)
})

test('a command of one run counts, and so does a figure', async () => {
  const kafka = await newest('acks-1')
  for (const change of [
    { steps: [{ commands: [{ byRun: [{ do: 'heal' }, { do: 'queue' }] }] }] },
    { steps: [{ commands: [{ do: { byRun: ['topic', 'queue'] } }] }] },
    { figures: ['ready:printing'] },
    { answers: [{ check: 'unacked == 0' }] },
  ])
    assert.equal(isAboutQueues({ ...kafka, ...change }), true, JSON.stringify(change))
})
