// A service (services/types.d.ts) as the command of a client, and the reverse.
import { t } from '../i18n/index.js'
import { defaultsOf } from '../services/check.js'
import { deadLettersOf, fill, groupOf, placesOf, retryQueueOf } from '../services/model.js'
import { RULES, fieldOf, instancesOf } from '../lab/commands.js'

/**
 * @typedef {import('../services/types.js').Broker} Broker
 * @typedef {import('../services/types.js').Place} Place
 * @typedef {import('../services/types.js').Draft} Draft
 * @typedef {import('../services/types.js').Service} Service
 * @typedef {import('../lab/types.js').Command} Command
 * @typedef {import('../lab/types.js').Field} Field
 */

/**
 * The commands for a source, and for any other service.
 * @type {Record<Broker, string[]>}
 */
export const CLIENTS = {
  kafka: ['producer', 'consumer'],
  rabbitmq: ['publisher', 'worker'],
  activemq: ['sender', 'receiver'],
}
/** The options that the Lab has for any service. */
export const OPTIONS = 'group kind commit maxPollInterval fromBeginning partitions prefetch ack selector durable'.split(
  ' ',
)
/**
 * Those that it has only for a source.
 * @type {Record<Broker, string[]>}
 */
export const SOURCE_OPTIONS = {
  kafka: ['acks', 'linger', 'idempotent'],
  rabbitmq: ['persistent'],
  activemq: ['persistent', 'headers'],
}
/** A source's keys repeat after at most this many messages, so that their list stays within lab/limits.js. */
const KEYS = { name: 'keys', min: 1, max: 60 }
const VIRTUAL_QUEUE = /^Consumer\.([^.]+)\.(VirtualTopic\..*)$/s
/** A shortened virtual topic leaves room for this part of the names of its queues. */
const CONSUMER_PREFIX = 'Consumer.reader.'

/**
 * The first few names.
 * @param {string[]} names
 */
export const listed = (names) => names.slice(0, 9).fill('…', 8).join(', ')

/**
 * The text as the engine's names have it: a letter first, then letters, digits, dots, hyphens and underscores.
 * @param {string} text
 */
const asWord = (text) => text.replace(/[^\p{Alpha}\p{N}._-]/gu, '-').replace(/^(?!\p{Alpha})/u, 'n')

/**
 * The engine counts code points.
 * @param {string} text
 * @param {number} max
 */
const cut = (text, max) => [...text].slice(0, max).join('')

/** @param {string} name */
const shown = (name) => name.replace(/^(.{60}).+/su, '$1…')

/** Writes the commands for one system. `RULES` must be loaded. */
export class Writer {
  /**
   * What is different in the Lab, as sentences.
   * @type {Set<string>}
   */
  notes = new Set()

  /**
   * What has to come before the clients.
   * @type {Command[]}
   */
  declarations = []

  /**
   * The Lab's name for each name, by `MAX/NAME`.
   * @type {Map<string, string>}
   */
  #names = new Map()

  /** @type {Set<string>} */
  #takenNames = new Set()
  #takenClients = new Set(RULES.reserved.clients)
  /** The last number that has made a name unique. */
  #number = 1
  #nameMax = fieldOf('queue', 'queue').max
  #destinationMax = fieldOf('sender', 'destination').max
  /** The routing keys of bindings, and the virtual topics with a queue whose name is too long. */
  #tight = new Set()
  #declared

  /**
   * @param {Broker} broker
   * @param {Command[]} given the commands that the run has carried out
   */
  constructor(broker, given = []) {
    this.broker = broker
    this.#declared = new Set(given.map((one) => `${one.do}/${one[one.do]}`))
  }

  /**
   * Takes the places that will be read or bound, which can leave less room for a name.
   * @param {Omit<Place, 'kind'>[]} places
   */
  expect(places) {
    for (const { name, routingKey } of places)
      this.#tight.add(routingKey || (name !== cut(name, this.#destinationMax) && VIRTUAL_QUEUE.exec(name)?.[2]))
  }

  /**
   * A name that the engine takes, and that no other thing has got.
   * @param {string} wanted
   */
  name(wanted, max = this.#nameMax) {
    return this.#renamed(wanted, this.#nameOf(wanted, max))
  }

  /**
   * The names of a source's keys, with one note for all that change.
   * @param {string} name whose they are
   * @param {string[]} wanted
   */
  #keys(name, wanted) {
    const changed = [...new Set(wanted)].filter((one) => this.#nameOf(one) !== one)
    const [first] = changed
    if (changed.length < 2) return wanted.map((one) => this.name(one))
    this.notes.add(t('labSetup.keys', { name, count: changed.length, wanted: shown(first), key: this.#nameOf(first) }))
    return wanted.map((one) => this.#nameOf(one))
  }

  /** @param {string} wanted */
  #nameOf(wanted, max = this.#nameMax) {
    const name =
      this.#names.get(`${max}/${wanted}`) ?? this.#unique(wanted, max, (one) => this.#takenNames.has(`${max}/${one}`))
    this.#names.set(`${max}/${wanted}`, name)
    this.#takenNames.add(`${max}/${name}`)
    return name
  }

  /**
   * A name for a client, which leaves room for those of its instances.
   * @param {string} wanted
   * @param {number} instances
   */
  #clientName(wanted, instances) {
    const max = this.#nameMax - (instances > 1 ? `-${instances}`.length : 0)
    const isTaken = (/** @type {string} */ client) =>
      instancesOf({ client, instances }).some((one) => this.#takenClients.has(one))
    const client = this.#unique(wanted, max, isTaken)
    for (const one of instancesOf({ client, instances })) this.#takenClients.add(one)
    return this.#renamed(wanted, client)
  }

  /**
   * @param {string} wanted
   * @param {number} max
   * @param {(name: string) => boolean} isTaken
   */
  #unique(wanted, max, isTaken) {
    // RabbitMQ's own headers exchanges can't be declared with another type.
    const isReserved = this.broker === 'rabbitmq' && ['amq.headers', 'amq.match'].includes(wanted)
    const word = asWord(isReserved ? wanted.replace('.', '-') : wanted)
    let name = cut(word, max)
    while (isTaken(name)) {
      const suffix = `_${++this.#number}`
      name = cut(word, Math.max(max - suffix.length, 1)) + suffix
    }
    return name
  }

  /**
   * @param {string} wanted
   * @param {string} name
   */
  #renamed(wanted, name) {
    if (name !== wanted) this.notes.add(t('labSetup.renamed', { wanted: shown(wanted), name }))
    return name
  }

  /**
   * The nearest value that the engine takes.
   * @param {string} name whose it is
   * @param {Pick<Field, 'name' | 'min' | 'max'>} field
   * @param {number} wanted
   */
  within(name, { name: field, min, max }, wanted) {
    const value = Math.min(Math.max(wanted, min), max)
    if (value !== wanted) this.notes.add(t('labSetup.bounded', { name, field, value, min, max }))
    return Math.round(value)
  }

  /**
   * @param {string} name
   * @param {string[]} settings
   */
  lacks(name, settings) {
    if (settings.length) this.notes.add(t('labSetup.lacks', { name, settings: settings.join(', ') }))
  }

  /**
   * Declares a place unless it exists.
   * @param {Place} place
   * @param {Record<string, unknown>} [fields]
   */
  declare({ kind, name, routingKey }, fields) {
    if (!name || this.broker === 'activemq') return
    const own = this.name(name)
    const command = { do: kind, [kind]: own, ...fields }
    if (!this.#declareOnce(own, command) || kind !== 'exchange') return
    const type = fields?.type ?? /^amq\.(\w+)$/.exec(name)?.[1] ?? (routingKey ? 'topic' : 'fanout')
    const isKnown = /** @type {unknown[]} */ (fieldOf('exchange', 'type').kind).includes(type)
    if (!isKnown) this.notes.add(t('labSetup.exchangeType', { name, type }))
    Object.assign(command, { type: isKnown ? type : 'fanout' })
  }

  /**
   * Returns false if it was declared before.
   * @param {string} name
   * @param {Command} command
   */
  #declareOnce(name, command) {
    if (this.#declared.has(`${command.do}/${name}`)) return false
    this.#declared.add(`${command.do}/${name}`)
    this.declarations.push(command)
    return true
  }

  /**
   * A client of the Lab has one input, or as a source one output, so a service may need several commands.
   * @param {Service} service
   */
  clients(service) {
    const side = service.inputs.length ? 'inputs' : 'outputs'
    const bound = service.inputs.filter(({ kind }) => kind === 'exchange')
    const name = this.#clientName(service.name, service.instances)
    const parts = service[side].filter((one) => !bound.includes(one)).map((one) => ({ ...service, [side]: [one] }))
    for (const instance of bound.length ? instancesOf({ client: name, instances: service.instances }) : []) {
      // RabbitMQ refuses a queue whose name begins with `amq.`.
      /** @type {Place} */
      const queue = { kind: 'queue', name: `${instance}.queue`.replace(/^amq\./, 'amq-') }
      this.declare(queue)
      for (const exchange of bound.filter((one) => one.name)) this.bind(exchange, queue.name)
      this.notes.add(t('labSetup.temporary', { name }))
      parts.push({ ...service, instances: 1, inputs: [queue] })
    }
    if (parts.length > 1) this.notes.add(t('labSetup.split', { name, parts: parts.length }))
    return parts.map((part, at) =>
      this.#client(part, at ? this.#clientName(`${name}.${at + 1}`, part.instances) : name),
    )
  }

  /**
   * @param {Place} exchange
   * @param {string} queue
   */
  bind(exchange, queue) {
    this.declare(exchange)
    this.declarations.push({
      do: 'bind',
      exchange: this.name(exchange.name),
      queue: this.name(queue),
      pattern: exchange.routingKey && this.#pattern(exchange.routingKey),
    })
  }

  /** @param {string} wanted */
  #pattern(wanted) {
    const { max } = fieldOf('bind', 'pattern')
    if (!/[*#]/.test(wanted)) return this.#routingKey(wanted, max)
    // Its words change as those of the keys do.
    const pattern = wanted.replace(/[^\p{Alpha}\p{N}._*#-]/gu, '-').replace(/^(?![\p{Alpha}*#])/u, 'n')
    const isShort = pattern === cut(pattern, max)
    return this.#renamed(wanted, isShort ? pattern : cut(pattern, max - 1).replace(/[^.]*$/, '#'))
  }

  /**
   * A key keeps the shorter name that a source or a queue has needed for it.
   * @param {string} wanted
   * @param {number} max
   */
  #routingKey(wanted, max) {
    return this.#names.get(`${this.#nameMax}/${wanted}`) ?? this.name(wanted, max)
  }

  /**
   * @param {Service} service
   * @param {string} client
   * @returns {Command}
   */
  #client(service, client) {
    const { broker } = this
    const {
      name,
      instances,
      inputs: [input],
    } = service
    /** @type {NonNullable<Draft['options']>} */
    const options = service.options
    const has = [...OPTIONS, ...(input ? [] : SOURCE_OPTIONS[broker])]
    const usual = Object.entries(defaultsOf(broker).options)
    this.lacks(
      name,
      usual.flatMap(([one, value]) => (has.includes(one) || isSame(value, Reflect.get(options, one)) ? [] : one)),
    )
    const retries = input && retryQueueOf(broker, service, input)
    if (retries) this.declare(retries, { deadLetterKey: this.name(input.name) })
    const partitions = options.partitions && this.within(name, fieldOf('topic', 'partitions'), options.partitions)
    for (const place of placesOf(broker, service)) this.declare(place, { partitions })
    const kind = CLIENTS[broker][input ? 1 : 0]
    const fields = { client, instances, ...(input ? this.#reader(service, options) : this.#source(service, options)) }
    // Without its defaults, a plain client needs no new version of scripts.
    const needed = Object.entries(fields).filter(
      ([field, value]) => String(value ?? '') && value !== fieldOf(kind, field).default,
    )
    return { do: kind, ...Object.fromEntries(needed) }
  }

  /**
   * @param {Service} service
   * @param {NonNullable<Draft['options']>} options
   */
  #source(
    { name, outputs: [output], rate, count, key, keys: period },
    { acks, linger = 0, idempotent, persistent, headers = {} },
  ) {
    const kind = CLIENTS[this.broker][0]
    const turns = (template = '') => {
      const length = period || template.includes('{n}') ? this.within(name, KEYS, period || Infinity) : KEYS.max
      const all = Array.from({ length: template ? length : 0 }, (_, at) => fill(template, at + 1))
      return all.slice(0, all.findIndex((_, last) => all.every((one, at) => one === all[at % (last + 1)])) + 1)
    }
    const keys = () => this.#keys(name, turns(key))
    const pace = {
      everyMs: this.within(name, fieldOf(kind, 'everyMs'), 1000 / rate),
      count: count ? this.within(name, fieldOf(kind, 'count'), count) : null,
    }
    if (this.broker === 'kafka')
      return {
        topic: this.name(output.name),
        ...pace,
        keys: keys(),
        partitioner: key ? null : 'roundRobin',
        acks: acks === -1 ? 'all' : acks,
        idempotent: idempotent && null,
        lingerMs: this.within(name, fieldOf(kind, 'lingerMs'), linger),
      }
    if (this.broker === 'rabbitmq') {
      if (key) this.lacks(name, ['key'])
      const to = output.name && this.name(output.name)
      if (output.kind === 'queue') return { keys: [to], ...pace, persistent }
      return {
        exchange: to,
        keys: this.#keys(name, turns(output.routingKey)),
        ...pace,
        persistent,
      }
    }
    const property = Object.keys(headers).find((one) => isProperty(one) && headers[one] !== '')
    this.lacks(
      name,
      Object.keys(headers).filter((one) => one !== property),
    )
    const wanted = turns(property && String(headers[property]))
    const words = wanted.filter((one) => !/^-?\d+$/.test(one) || !Number.isSafeInteger(Number(one)))
    const names = this.#keys(name, words)
    const values = wanted.map((one) => names[words.indexOf(one)] ?? Number(one))
    return {
      destination: this.#target(output),
      ...pace,
      keys: keys(),
      grouped: key !== '',
      property,
      values,
      persistent,
    }
  }

  /**
   * @param {Service} service
   * @param {NonNullable<Draft['options']>} options
   */
  #reader(service, { kind, commit, fromBeginning, maxPollInterval = 0, prefetch, ack, selector, durable }) {
    const { broker } = this
    const {
      name,
      inputs: [input],
      failureRate,
      retry,
    } = service
    const dead = deadLettersOf(broker, service)
    const retries = retryQueueOf(broker, service, input)
    const field = (/** @type {string} */ one) => fieldOf(CLIENTS[broker][1], one)
    const work = {
      workMs: this.within(name, field('workMs'), service.workMs || field('workMs').min),
      outputs: service.outputs.filter((one) => one.name || one.routingKey).map((one) => this.#target(one)),
      ...(failureRate > 0 && {
        failPercent: this.within(name, { ...field('failPercent'), min: 1 }, failureRate * 100),
        retries: retry.retries,
        retryMs: this.within(name, field('retryMs'), retry.delayMs),
        retryQueue: retries && this.name(retries.name),
        // ActiveMQ moves a message itself after a NACK, and RabbitMQ's workers reject what they don't copy.
        deadLetters: broker === 'activemq' ? null : dead && this.#target(dead),
        skips: !dead && broker !== 'rabbitmq',
      }),
    }
    if (ack === 'manual') this.notes.add(t('labSetup.manual', { name }))
    const autoAck = ack === 'auto'
    if (broker === 'rabbitmq') return { queue: this.name(input.name), ...work, prefetch, autoAck }
    const isTooLong = selector && selector !== cut(selector, field('selector').max)
    if (isTooLong) this.lacks(name, ['selector'])
    if (broker === 'activemq')
      return {
        destination: this.#target(input),
        ...work,
        prefetch: prefetch || 1000,
        autoAck,
        selector: isTooLong || !selector?.trim() ? null : selector,
        durable: Boolean(durable) && input.kind === 'topic',
      }
    const group = this.name(groupOf(service))
    // The Lab's workers don't extend their locks, which last only 2 s by default.
    const config = {
      'share.auto.offset.reset': fromBeginning ? 'earliest' : 'latest',
      'share.record.lock.duration.ms': 30_000,
    }
    if (kind === 'share') this.#declareOnce(group, { do: 'configureGroup', group, config })
    return {
      topic: this.name(input.name),
      group,
      ...work,
      protocol: kind,
      batch: Math.ceil(100 / work.workMs),
      commit: commit === 'none' ? 'never' : 'after',
      fromBeginning,
      maxPollMs: this.within(name, field('maxPollMs'), maxPollInterval),
    }
  }

  /** @param {Place} place */
  #target({ kind, name, routingKey = '' }) {
    if (this.broker === 'activemq') return `/${kind}/${this.#destination(name)}`
    const key = fill(routingKey, 1)
    if (key !== routingKey) this.notes.add(t('labSetup.oneKey', { wanted: routingKey, key }))
    const { max } = this.#tight.has(key) ? fieldOf('bind', 'pattern') : fieldOf('worker', 'outputs')
    if (name) return `/${kind}/${this.name(name)}${key && `/${this.#routingKey(key, max)}`}`
    this.declare({ kind: 'queue', name: key })
    return `/queue/${this.name(key)}`
  }

  /**
   * An ActiveMQ name. The queue of a virtual topic keeps its form, by which it gets the topic's messages.
   * @param {string} wanted
   * @returns {string}
   */
  #destination(wanted) {
    const max = this.#destinationMax
    const [, consumer, virtual] = VIRTUAL_QUEUE.exec(wanted) ?? []
    if (!virtual) return this.name(wanted, this.#tight.has(wanted) ? max - CONSUMER_PREFIX.length : max)
    const topic = this.#destination(virtual)
    if (topic === virtual && wanted === cut(asWord(wanted), max)) return wanted
    return `Consumer.${this.name(consumer, max - [...`Consumer..${topic}`].length)}.${topic}`
  }
}

/**
 * True if a sender of the Lab can set this JMS property.
 * @param {string} name
 */
function isProperty(name) {
  const { properties, prefixes } = RULES.reserved
  const isReserved = properties.includes(name) || prefixes.some((prefix) => name.startsWith(prefix))
  return !isReserved && !/[.-]/.test(name) && name === cut(asWord(name), fieldOf('sender', 'property').max)
}

/**
 * @param {unknown} a
 * @param {unknown} b
 */
export const isSame = (a, b) => JSON.stringify(a) === JSON.stringify(b)

/** @param {string} target such as `/queue/orders` */
export function placeIn(target) {
  const [, kind, name, routingKey] = target.split('/')
  return /** @type {Place} */ ({ kind, name, ...(routingKey && { routingKey }) })
}

/**
 * As much of a client's command as a service can say.
 * @param {Broker} broker
 * @param {Command} command
 * @returns {Draft}
 */
export function draftOf(broker, command) {
  const {
    client,
    instances,
    topic,
    queue,
    exchange,
    destination,
    output,
    outputs = [],
    property,
    protocol,
    acks = 'all',
  } = command
  const number = (/** @type {string} */ field) => Number(command[field] ?? fieldOf(command.do, field)?.default) || 0
  const inTurn = (/** @type {unknown[]} */ words = []) => (words.length > 1 ? `{${words.join('|')}}` : words.join())
  const key = inTurn(command.keys)
  const place = placeIn(
    destination ??
      (topic
        ? `/topic/${topic}`
        : queue || (!exchange && command.keys?.length === 1)
          ? `/queue/${queue ?? key}`
          : `/exchange/${exchange ?? ''}/${key}`),
  )
  const options = {
    ...command,
    kind: protocol === 'cooperative' ? 'classic' : protocol,
    commit: command.commit === 'never' ? 'none' : 'manual',
    maxPollInterval: number('maxPollMs') || undefined,
    acks: acks === 'all' ? -1 : Number(acks),
    linger: command.lingerMs,
    ack: command.autoAck ? 'auto' : 'work',
    durable: command.durable ? { clientId: client, name: client } : null,
    headers: property ? { [property]: inTurn(command.values) } : {},
  }
  const own = Object.entries(defaultsOf(broker).options).map(([name, usual]) => [
    name,
    Reflect.get(options, name) ?? usual,
  ])
  const draft = { name: client, instances, options: Object.fromEntries(own) }
  if (command.do === CLIENTS[broker][0])
    return {
      ...draft,
      outputs: [place],
      rate: 1000 / number('everyMs'),
      count: number('count'),
      key: broker === 'rabbitmq' ? '' : key,
    }
  const deadLetters = broker === 'activemq' ? !command.skips : Boolean(command.deadLetters)
  return {
    ...draft,
    inputs: [place],
    outputs: [...(output ? [`/topic/${output}`] : []), ...outputs].map(placeIn),
    workMs: number('workMs'),
    failureRate: number('failPercent') / 100,
    retry: command.failPercent ? { retries: number('retries'), delayMs: number('retryMs'), deadLetters } : {},
  }
}
