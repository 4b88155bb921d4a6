// The steps of messages as sentences (lab/src/queues/step.rs).
import { t } from '../../../i18n/index.js'
import { exchangeName } from '../../picture/queues/cards.js'
import { recordNames } from '../words.js'

const BAD = ['unrouted', 'discarded', 'finishedAgain', 'rejected', 'gaveBack', 'failed', 'vanished']

/** @param {import('../../../lab/types.js').Fact} fact */
function nameOf({ step, queues, redelivered, isAgain, requeue }) {
  if (step === 'routed' && !queues.length) return 'unrouted'
  if (step === 'rejected' && requeue !== false) return requeue ? 'gaveBack' : 'failed'
  return redelivered ? 'redelivered' : isAgain ? 'finishedAgain' : step
}

/** What a fact's node did. @param {import('../../../lab/types.js').Fact} fact */
export function stepWords(fact) {
  const name = nameOf(fact)
  const text = t(`labQueues.step.${name}`, {
    ...fact,
    messages: recordNames(fact.messages),
    exchange: exchangeName(fact.exchange),
    queues: fact.queues?.join(', '),
    reason: fact.reason && t(`labQueues.reason.${fact.reason}`),
  })
  return {
    text: fact.key ? t('labQueues.withKey', { text, key: fact.key }) : text,
    tone: BAD.includes(name) ? 'bad' : '',
  }
}
