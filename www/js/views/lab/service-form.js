// Adds and changes the clients of Free play with the page's form for services.
import { addTexts, t } from '../../i18n/index.js'
import { toast } from '../../kit/toasts.js'
import { CLIENTS, OPTIONS, SOURCE_OPTIONS, Writer, draftOf, isSame, placeIn } from '../../setups/lab-services.js'
import { checkService } from '../../services/check.js'
import { editService } from '../services/index.js'

await addTexts('lab-setup')

const FIELDS = 'name instances inputs outputs workMs failureRate retries delayMs deadLetters rate count'.split(' ')

/**
 * @param {import('../../lab/session.js').Session} session
 * @param {import('../../lab/types.js').Command} command
 * @param {boolean} isNew
 */
export function editClient(session, { at: _, ...command }, isNew) {
  const broker = CLIENTS.kafka.includes(command.do)
    ? 'kafka'
    : CLIENTS.rabbitmq.includes(command.do)
      ? 'rabbitmq'
      : 'activemq'
  const given = () => session.run?.snapshot.script.commands.filter(({ at = 0 }) => at <= session.now) ?? []
  const targets = given().flatMap((one) =>
    [one.destination ?? [], one.outputs ?? [], one[one.do] ? `/${one.do}/${one[one.do]}` : []].flat(),
  )
  const draft = draftOf(broker, command)
  const submit = async (/** @type {import('../../services/types.js').Service} */ service) => {
    const writer = new Writer(broker, given())
    const [client, ...more] = writer.clients(service)
    if (more.length) throw new Error(t('labSetup.onePlace'))
    if (!isNew && client.do === command.do) {
      // Anything that the user has not changed stays as it was, also if the form can't show it.
      const [before] = new Writer(broker).clients(checkService(broker, draft))
      for (const field of Object.keys({ ...command, ...client }))
        if (isSame(before[field], client[field])) client[field] = command[field]
      if (!isSame(client.outputs, command.outputs) || !service.outputs.length) delete client.output
    }
    if (!(await session.command(...writer.declarations, isNew ? client : { ...client, replaces: true })))
      throw session.error
    if (writer.notes.size) toast([...writer.notes].slice(0, 3).join(' '))
  }
  const fields = [
    ...FIELDS,
    ...OPTIONS,
    ...(draft.inputs ? [] : SOURCE_OPTIONS[broker]),
    ...(broker === 'rabbitmq' ? [] : ['key', 'keys']),
  ]
  const places = [...new Set(targets)].map(placeIn)
  const role = draft.inputs ? 'consumer' : 'producer'
  return editService({ broker, service: draft, isNew, role, submit, fields, places })
}
