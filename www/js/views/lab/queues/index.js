// The Lab's part about queues (see lab/queue-part.js): its picture, its words, and its commands for the forms.
import { addTexts } from '../../../i18n/index.js'
import { stylesReady, useStyles } from '../../../kit/styles.js'
import { FIGURES, SUBJECTS } from '../../../lab/commands.js'
import { QUEUE_FIGURES } from '../../../lab/queue-part.js'
import * as own from '../../../lab/queues/commands.js'

export { details } from './details.js'
export { ledgerView } from './ledger.js'
export { layersOf, pictures } from './picture.js'
export { stepWords } from './words.js'

useStyles('./queues.css', import.meta.url)
await Promise.all([addTexts('queues-lab'), addTexts('queues-course'), stylesReady()])

Object.assign(SUBJECTS, own.SUBJECTS)
FIGURES.push(...QUEUE_FIGURES)

/** With this run free play begins. */
export const FIRST_RUN = JSON.stringify({
  version: 2,
  seed: 1,
  commands: [
    { do: 'exchange', exchange: 'tickets', type: 'topic' },
    { do: 'queue', queue: 'printing' },
    { do: 'bind', exchange: 'tickets', queue: 'printing', pattern: '*.seoul' },
    { do: 'publisher', client: 'shop', exchange: 'tickets', keys: ['jazz.seoul', 'rock.seoul'], everyMs: 1000 },
    { do: 'worker', client: 'ann', queue: 'printing', workMs: 1500 },
    { do: 'worker', client: 'bob', queue: 'printing', workMs: 1500 },
  ],
})

/** The same for ActiveMQ's clients. */
export const FIRST_JMS_RUN = JSON.stringify({
  version: 3,
  seed: 1,
  commands: [
    { do: 'receiver', client: 'ann', destination: '/topic/tickets', durable: true, workMs: 600 },
    { do: 'receiver', client: 'bob', destination: '/topic/tickets', selector: 'price > 100', workMs: 1500 },
    {
      at: 1000,
      do: 'sender',
      client: 'shop',
      destination: '/topic/tickets',
      property: 'price',
      values: [40, 150],
      everyMs: 1000,
    },
  ],
})
