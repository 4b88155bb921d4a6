// The steps of messages as sentences (lab/src/queues/step.rs).
import { t } from '../../../i18n/index.js'
import { exchangeName } from '../../picture/queues/cards.js'
import { recordNames } from '../words.js'
import { partsOf, queueWords } from './jms.js'

const BAD = ['unrouted', 'unwanted', 'discarded', 'finishedAgain', 'rejected', 'gaveBack', 'failed', 'vanished']

/** @param {import('../../../lab/types.js').Fact} fact */
function nameOf({ step, queues, redelivered, isAgain, requeue, destination }) {
  if (destination) return !partsOf(destination).isTopic ? 'enqueued' : queues.length ? 'copied' : 'unwanted'
  if (step === 'routed' && !queues.length) return 'unrouted'
  if (step === 'rejected' && requeue !== false) return requeue ? 'gaveBack' : 'failed'
  return redelivered ? 'redelivered' : isAgain ? 'finishedAgain' : step
}

/**
 * What a fact's node did.
 * @param {import('../../../lab/types.js').Fact} fact
 */
export function stepWords(fact) {
  const name = nameOf(fact)
  const text = t(`labQueues.step.${name}`, {
    ...fact,
    messages: recordNames(fact.messages),
    exchange: exchangeName(fact.exchange),
    queue: fact.queue && queueWords(fact.queue),
    queues: fact.queues?.map(queueWords).join(', '),
    topic: fact.key,
    reason: fact.reason && t(`labQueues.reason.${fact.reason}`),
  })
  return {
    text: fact.key && !fact.destination ? t('labQueues.withKey', { text, key: fact.key }) : text,
    tone: BAD.includes(name) ? 'bad' : '',
  }
}
