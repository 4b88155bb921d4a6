// The fields of a message for ActiveMQ, in Play's form.
import { html } from 'lit'
import { t } from '../../../i18n/index.js'
import { field } from '../../../kit/field.js'
import { formatHeaders, parseProperties } from '../../../queues/headers.js'
import { destinationsOf, parseStompName, stompName } from '../../../queues/jms/destination.js'
import { LIMITS, PARTS } from '../../../queues/setup-check.js'
import { shortText } from '../dialogs.js'
import { SHARED } from '../message-fields.js'
import { propertyList } from './properties.js'

/** @type {[string, string]} */
const NAMES = ['JMSReplyTo', 'JMSCorrelationID']
const DELAY_SECONDS_MAX = LIMITS.delayMs / 1000

/** @type {import('../message-fields.js').MessageFields<import('../../../queues/types.js').JmsMessage>} */
export const JMS_FIELDS = {
  rules: {
    ...SHARED.rules,
    properties: propertyList,
    group: shortText,
    delay: (text) =>
      Number(text) >= 0 && Number(text) <= DELAY_SECONDS_MAX ? '' : t('build.wrongDelay', { max: DELAY_SECONDS_MAX }),
  },

  valuesOf: (message) => ({
    ...SHARED.valuesOf(message),
    destination: stompName(message.to),
    properties: formatHeaders(message.properties, { isTyped: false }),
    group: message.group,
    delay: message.delayMs ? String(message.delayMs / 1000) : '',
  }),

  messageOf(values, text) {
    const to = parseStompName(values.destination)
    return {
      to,
      properties: parseProperties(values.properties),
      group: to.kind === 'queue' ? values.group : '',
      delayMs: Math.round(Number(values.delay) * 1000),
      ...SHARED.messageOf(values, text),
    }
  },

  fitted(scene, chosen) {
    const all = destinationsOf(scene)
    const isPossible = chosen && all.some((one) => stompName(one) === stompName(chosen.to))
    // Check with a short name, since a program may have made a queue whose name is too long for a setup.
    const message = isPossible
      ? chosen
      : all[0] && { ...PARTS.activemq.message({ to: { ...all[0], name: 'x' } }, ''), to: all[0] }
    return message ? { ...message, text: message.text || t('queues.hello') } : null
  },

  suggestions: () => [],

  routeOf: ({ to, properties, group }) => JSON.stringify([stompName(to), properties, group]),

  targetOf: ({ to }) => (to.kind === 'topic' ? { exchange: to.name } : { queue: to.name }),

  fields(form, scene) {
    const { values } = form
    const options = destinationsOf(scene).map((one) => ({
      value: stompName(one),
      label: `${one.name} (${t(`queues.jms.${one.kind}`)})`,
    }))
    const hasChoice = options.length > 1
    const hasSelectors = scene.consumers.some((one) => one.selector) || scene.bindings.some((one) => one.routing_key)
    const isQueue = parseStompName(values.destination).kind === 'queue'
    const properties = field(form, 'properties', {
      label: t('activemq.propertyList'),
      mono: true,
      placeholder: 'size=big, level=2',
    })
    const destination = field(form, 'destination', { label: t('activemq.destination'), type: 'select', options })
    return {
      shown: html`${hasChoice ? destination : ''}${hasSelectors ? properties : ''}`,
      folded: html`${hasChoice ? '' : destination}${hasSelectors ? '' : properties}
      ${isQueue ? field(form, 'group', { label: t('activemq.group'), mono: true }) : ''}
      ${field(form, 'delay', { label: t('activemq.delaySeconds'), type: 'number' })} ${SHARED.fields(form, NAMES)}`,
      notes: [
        !hasSelectors && values.properties ? t('build.withProperties') : '',
        isQueue && values.group ? t('build.inGroup', { group: values.group }) : '',
        Number(values.delay) > 0 ? t('build.delayed') : '',
        ...SHARED.notes(values, NAMES),
      ],
    }
  },
}
