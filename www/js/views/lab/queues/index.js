// The Lab's part about queues (see lab/queue-part.js): its picture, its words, and its commands for the forms.
import { addTexts } from '../../../i18n/index.js'
import { stylesReady, useStyles } from '../../../kit/styles.js'
import { COMMANDS, FIELDS, FIGURES, SUBJECTS } from '../../../lab/commands.js'
import * as own from '../../../lab/queues/commands.js'

export { details } from './details.js'
export { ledgerView } from './ledger.js'
export { layersOf, pictures } from './picture.js'
export { stepWords } from './words.js'

useStyles('./queues.css', import.meta.url)
await Promise.all([addTexts('queues-lab'), stylesReady()])

Object.assign(FIELDS, own.FIELDS)
Object.assign(COMMANDS, own.COMMANDS)
Object.assign(SUBJECTS, { queues: Object.keys(own.COMMANDS).join(' ') })
FIGURES.push(...own.FIGURES)

/** @param {import('../../../lab/types.js').Command} command */
export const isAboutQueues = (command) => Object.hasOwn(own.COMMANDS, command.do)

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
