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
 * The options that the Lab has only for a source, which is a service without inputs.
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
 * Turns a text into a name that the engine accepts: a letter, then letters, digits, dots, hyphens and underscores.
 * @param {string} text
 */
const asWord = (text) => text.replace(/[^\p{Alpha}\p{N}._-]/gu, '-').replace(/^(?!\p{Alpha})/u, 'n')

/**
 * Truncates by code points, which is how the engine measures a name.
 * @param {string} text
 * @param {number} max
 */
const truncate = (text, max) => [...text].slice(0, max).join('')

/** @param {string} name */
const abbreviate = (name) => name.replace(/^(.{60}).+/su, '$1…')

/** Writes the commands for one system. `RULES` must be loaded. */
export class Writer {
  /**
   * Sentences that tell the user how the Lab's version differs from the system.
   * @type {Set<string>}
   */
  notes = new Set()

  /**
   * The commands that must run before those of the clients.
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
  #lastSuffix = 1
  #nameMax = fieldOf('queue', 'queue').max
  #destinationMax = fieldOf('sender', 'destination').max
  /** Names with a lower length limit: routing keys of bindings, and virtual topics whose queue's name is too long. */
  #needShortName = new Set()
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
   * Registers the places that will be read or bound, because these can lower the length limit of a name.
   * @param {Omit<Place, 'kind'>[]} places
   */
  expect(places) {
    for (const { name, routingKey } of places)
      this.#needShortName.add(
        routingKey || (name !== truncate(name, this.#destinationMax) && VIRTUAL_QUEUE.exec(name)?.[2]),
      )
  }

  /**
   * Returns a unique name that the engine accepts, and adds a note if it differs from the wanted one.
   * @param {string} wanted
   */
  name(wanted, max = this.#nameMax) {
    return this.#reportRename(wanted, this.#nameOf(wanted, max))
  }

  /**
   * The names of a source's keys, with one note for all that change.
   * @param {string} name the source's name
   * @param {string[]} wanted
   */
  #keys(name, wanted) {
    const changed = [...new Set(wanted)].filter((one) => this.#nameOf(one) !== one)
    const [first] = changed
    if (changed.length < 2) return wanted.map((one) => this.name(one))
    this.notes.add(
      t('labSetup.keys', { name, count: changed.length, wanted: abbreviate(first), key: this.#nameOf(first) }),
    )
    return wanted.map((one) => this.#nameOf(one))
  }

  /** @param {string} wanted */
  #nameOf(wanted, max = this.#nameMax) {
    const name =
      this.#names.get(`${max}/${wanted}`) ??
      this.#uniqueName(wanted, max, (one) => this.#takenNames.has(`${max}/${one}`))
    this.#names.set(`${max}/${wanted}`, name)
    this.#takenNames.add(`${max}/${name}`)
    return name
  }

  /**
   * A unique name for a client, short enough for its instances to append their numbers.
   * @param {string} wanted
   * @param {number} instances
   */
  #clientName(wanted, instances) {
    const max = this.#nameMax - (instances > 1 ? `-${instances}`.length : 0)
    const isTaken = (/** @type {string} */ client) =>
      instancesOf({ client, instances }).some((one) => this.#takenClients.has(one))
    const client = this.#uniqueName(wanted, max, isTaken)
    for (const one of instancesOf({ client, instances })) this.#takenClients.add(one)
    return this.#reportRename(wanted, client)
  }

  /**
   * @param {string} wanted
   * @param {number} max
   * @param {(name: string) => boolean} isTaken
   */
  #uniqueName(wanted, max, isTaken) {
    // RabbitMQ's own headers exchanges can't be declared with another type.
    const isReserved = this.broker === 'rabbitmq' && ['amq.headers', 'amq.match'].includes(wanted)
    const word = asWord(isReserved ? wanted.replace('.', '-') : wanted)
    let name = truncate(word, max)
    while (isTaken(name)) {
      const suffix = `_${++this.#lastSuffix}`
      name = truncate(word, Math.max(max - suffix.length, 1)) + suffix
    }
    return name
  }

  /**
   * @param {string} wanted
   * @param {string} name
   */
  #reportRename(wanted, name) {
    if (name !== wanted) this.notes.add(t('labSetup.renamed', { wanted: abbreviate(wanted), name }))
    return name
  }

  /**
   * Clamps a value to the field's range, and adds a note if that changes it.
   * @param {string} name the name of the value's owner, for the note
   * @param {Pick<Field, 'name' | 'min' | 'max'>} field
   * @param {number} wanted
   */
  within(name, { name: field, min, max }, wanted) {
    const value = Math.min(Math.max(wanted, min), max)
    if (value !== wanted) this.notes.add(t('labSetup.bounded', { name, field, value, min, max }))
    return Math.round(value)
  }

  /**
   * Adds a note that the Lab does not support these settings.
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
    const labName = this.name(name)
    const command = { do: kind, [kind]: labName, ...fields }
    if (!this.#declareOnce(labName, command) || kind !== 'exchange') return

    const type = fields?.type ?? /^amq\.(\w+)$/.exec(name)?.[1] ?? (routingKey ? 'topic' : 'fanout')
    const isKnown = /** @type {unknown[]} */ (fieldOf('exchange', 'type').kind).includes(type)
    if (!isKnown) this.notes.add(t('labSetup.exchangeType', { name, type }))
    Object.assign(command, { type: isKnown ? type : 'fanout' })
  }

  /**
   * Adds a declaration. Returns false if the name is already declared.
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
    const exchanges = service.inputs.filter(({ kind }) => kind === 'exchange')
    const name = this.#clientName(service.name, service.instances)
    const parts = service[side].filter((one) => !exchanges.includes(one)).map((one) => ({ ...service, [side]: [one] }))

    for (const instance of exchanges.length ? instancesOf({ client: name, instances: service.instances }) : []) {
      // RabbitMQ refuses a queue whose name begins with `amq.`.
      /** @type {Place} */
      const queue = { kind: 'queue', name: `${instance}.queue`.replace(/^amq\./, 'amq-') }
      this.declare(queue)
      for (const exchange of exchanges.filter((one) => one.name)) this.bind(exchange, queue.name)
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
    // Replace the characters that `asWord` replaces in keys, so that the pattern still matches them.
    const pattern = wanted.replace(/[^\p{Alpha}\p{N}._*#-]/gu, '-').replace(/^(?![\p{Alpha}*#])/u, 'n')
    const isShort = pattern === truncate(pattern, max)
    return this.#reportRename(wanted, isShort ? pattern : truncate(pattern, max - 1).replace(/[^.]*$/, '#'))
  }

  /**
   * Reuses the name that a source or a queue already has for this key. Otherwise makes one within `max`.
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
    const supported = [...OPTIONS, ...(input ? [] : SOURCE_OPTIONS[broker])]
    const defaults = Object.entries(defaultsOf(broker).options)
    this.lacks(
      name,
      defaults.flatMap(([one, value]) =>
        supported.includes(one) || isSame(value, Reflect.get(options, one)) ? [] : one,
      ),
    )

    const retryQueue = input && retryQueueOf(broker, service, input)
    if (retryQueue) this.declare(retryQueue, { deadLetterKey: this.name(input.name) })
    const partitions = options.partitions && this.within(name, fieldOf('topic', 'partitions'), options.partitions)
    for (const place of placesOf(broker, service)) this.declare(place, { partitions })

    const kind = CLIENTS[broker][input ? 1 : 0]
    const fields = { client, instances, ...(input ? this.#reader(service, options) : this.#source(service, options)) }
    // Omit fields that have their default, so that a plain client does not require a newer script version.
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
    // Expands a template for successive messages, and returns the shortest prefix whose repetition gives them all.
    const cycleOf = (template = '') => {
      const length = period || template.includes('{n}') ? this.within(name, KEYS, period || Infinity) : KEYS.max
      const all = Array.from({ length: template ? length : 0 }, (_, at) => fill(template, at + 1))
      return all.slice(0, all.findIndex((_, last) => all.every((one, at) => one === all[at % (last + 1)])) + 1)
    }
    const keys = () => this.#keys(name, cycleOf(key))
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
        keys: this.#keys(name, cycleOf(output.routingKey)),
        ...pace,
        persistent,
      }
    }

    const property = Object.keys(headers).find((one) => isProperty(one) && headers[one] !== '')
    this.lacks(
      name,
      Object.keys(headers).filter((one) => one !== property),
    )
    const wanted = cycleOf(property && String(headers[property]))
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
    const deadLetters = deadLettersOf(broker, service)
    const retryQueue = retryQueueOf(broker, service, input)
    const field = (/** @type {string} */ one) => fieldOf(CLIENTS[broker][1], one)

    const work = {
      workMs: this.within(name, field('workMs'), service.workMs || field('workMs').min),
      outputs: service.outputs.filter((one) => one.name || one.routingKey).map((one) => this.#target(one)),
      ...(failureRate > 0 && {
        failPercent: this.within(name, { ...field('failPercent'), min: 1 }, failureRate * 100),
        retries: retry.retries,
        retryMs: this.within(name, field('retryMs'), retry.delayMs),
        retryQueue: retryQueue && this.name(retryQueue.name),
        // ActiveMQ moves a message itself after a NACK, and RabbitMQ's workers reject what they don't copy.
        deadLetters: broker === 'activemq' ? null : deadLetters && this.#target(deadLetters),
        skips: !deadLetters && broker !== 'rabbitmq',
      }),
    }

    if (ack === 'manual') this.notes.add(t('labSetup.manual', { name }))
    const autoAck = ack === 'auto'
    if (broker === 'rabbitmq') return { queue: this.name(input.name), ...work, prefetch, autoAck }

    const isTooLong = selector && selector !== truncate(selector, field('selector').max)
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
    const { max } = this.#needShortName.has(key) ? fieldOf('bind', 'pattern') : fieldOf('worker', 'outputs')
    if (name) return `/${kind}/${this.name(name)}${key && `/${this.#routingKey(key, max)}`}`
    this.declare({ kind: 'queue', name: key })
    return `/queue/${this.name(key)}`
  }

  /**
   * The Lab's name for an ActiveMQ destination. A virtual topic's queue keeps the form `Consumer.NAME.TOPIC`, because
   * the broker routes the topic's messages by that name.
   * @param {string} wanted
   * @returns {string}
   */
  #destination(wanted) {
    const max = this.#destinationMax
    const [, consumer, virtual] = VIRTUAL_QUEUE.exec(wanted) ?? []
    if (!virtual) return this.name(wanted, this.#needShortName.has(wanted) ? max - CONSUMER_PREFIX.length : max)
    const topic = this.#destination(virtual)
    if (topic === virtual && wanted === truncate(asWord(wanted), max)) return wanted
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
  return !isReserved && !/[.-]/.test(name) && name === truncate(asWord(name), fieldOf('sender', 'property').max)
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
 * Converts a client's command to a service, and leaves out what a service cannot express.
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
  const optionEntries = Object.entries(defaultsOf(broker).options).map(([name, defaultValue]) => [
    name,
    Reflect.get(options, name) ?? defaultValue,
  ])
  const draft = { name: client, instances, options: Object.fromEntries(optionEntries) }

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
