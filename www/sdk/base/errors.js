// Errors with kafkajs's names and fields, so that programs which distinguish them work unchanged.
import { coded, codedOf, isCoded, shortened } from './coded.js'

/** @typedef {import('./coded.js').Coded} Coded */

export class KafkaJSError extends Error {
  /** @param {string | Coded} message @param {{ retriable?: boolean, cause?: unknown }} [options] */
  constructor(message, { retriable = true, cause } = {}) {
    const text = isCoded(message) ? message.text : message
    // A handler's own reason stays as it is.
    super(REJECTS in new.target.prototype ? text : shortened(text), cause === undefined ? undefined : { cause })
    // The constructor's own name would not do, because minifiers change it.
    this.name = Object.keys(CLASSES).find((name) => CLASSES[name] === this.constructor) ?? this.constructor.name
    this.retriable = retriable
    if (isCoded(message)) this.coded = message
  }
}

export class KafkaJSNonRetriableError extends KafkaJSError {
  /** @param {string | Coded} message @param {{ cause?: unknown }} [options] */
  constructor(message, options = {}) {
    super(message, { ...options, retriable: false })
  }
}

/** A broker responded with one of Kafka's error codes. `type` is its name, `code` its number. */
export class KafkaJSProtocolError extends KafkaJSError {
  /**
   * @param {{ message: string, type: string, code: number, retriable: boolean, topic?: string, partition?: number,
   *   coded?: Coded }} error
   */
  constructor(error) {
    super(error.message, { retriable: error.retriable })
    this.type = error.type
    this.code = error.code
    this.topic = error.topic
    this.partition = error.partition
    this.coded = error.coded ?? {
      code: error.type,
      values: error.topic ? { topic: error.topic } : {},
      text: this.message,
    }
  }
}

/** The reason why one topic was not created. Part of a `KafkaJSAggregateError`. */
export class KafkaJSCreateTopicError extends KafkaJSProtocolError {}

/** Topics were not created: one error for each of them. The other fields are those of the first. */
export class KafkaJSAggregateError extends KafkaJSProtocolError {
  /** @param {KafkaJSCreateTopicError[]} errors at least one */
  constructor(errors) {
    super(/** @type {any} */ ({ ...errors[0], message: errors.map(({ message }) => message).join('; ') }))
    this.errors = errors
  }
}

/** Some groups were not deleted. `groups` has the reason for each. The other fields are those of the first. */
export class KafkaJSDeleteGroupsError extends KafkaJSProtocolError {
  /** @param {{ groupId: string, errorCode: number, error: KafkaJSProtocolError }[]} groups at least one */
  constructor(groups) {
    super({
      ...groups[0].error,
      message: groups.map(({ groupId, error }) => `${groupId}: ${error.message}`).join('; '),
    })
    this.groups = groups
  }
}

/** A handler still failed after all retries. `cause` is the last failure. */
export class KafkaJSNumberOfRetriesExceeded extends KafkaJSNonRetriableError {
  /** @param {any} error @param {{ retryCount: number, retryTime: number }} tries */
  constructor(error, { retryCount, retryTime }) {
    super(messageOf(error), { cause: error })
    this.coded = error?.coded
    this.originalError = error
    this.retryCount = retryCount
    this.retryTime = retryTime
  }
}

export class KafkaJSConnectionError extends KafkaJSError {}
export class KafkaJSRequestTimeoutError extends KafkaJSError {}
export class KafkaJSTimeout extends KafkaJSNonRetriableError {}
/** A broker has refused the login, or has failed to prove that it knows the password. */
export class KafkaJSSASLAuthenticationError extends KafkaJSNonRetriableError {}

/** An option is unknown or out of range; `option` names it. */
export class TabmqOptionError extends KafkaJSNonRetriableError {
  /** @param {string} option @param {string | Coded} reason */
  constructor(option, reason) {
    super(coded('option', '{option}: {cause}', { option, cause: reason }))
    this.option = option
  }
}

const REJECTS = Symbol.for('tabmq.rejects')

/** A handler throws it for a record that will never succeed. */
export class RejectError extends KafkaJSNonRetriableError {
  get [REJECTS]() {
    return true
  }
}

/** Also for a subclass, and for that of another bundle. @param {unknown} error */
export const isRejection = (error) => Object(error)[REJECTS] === true || Object(error).name === 'RejectError'

/** Another tab has this cluster open, and does not share it with this tab. */
export class TabmqClusterInUseError extends KafkaJSNonRetriableError {
  /** @param {string} name @param {string | Coded} [why] */
  constructor(name, why = coded('notShared', 'this one was asked not to share it')) {
    super(
      codedOf(why).code === 'siteUpdated'
        ? why
        : coded(
            'inUse',
            "Cluster '{name}' is open in another tab, and {cause}. Take it over (takeOver: true), close that tab, or open a cluster of another name.",
            { name, cause: why },
          ),
    )
  }
}

/**
 * A file given to `importTopic` is incomplete, changed, mixed up, or not Kafka's. `file` and `byte` name the position
 * of the first error. Nothing was created.
 */
export class TabmqFileError extends KafkaJSNonRetriableError {
  /** @param {{ file: string, at: number, coded: Coded }} error */
  constructor({ file, at, coded }) {
    super(coded)
    this.file = file
    this.byte = at
  }
}

/** What is wrong with the file of a snapshot, or in the way of restoring it. */
const SNAPSHOT = {
  zip: () => '',
  json: () => 'not JSON',
  format: () => 'not the manifest of a cluster saved by tabmq',
  version: () => 'made by a newer version of tabmq, whose format this version does not know',
  missing: () => 'this topic is not in the file',
  wrong: () => 'missing or invalid',
  unknown: () => 'unknown to this version of tabmq',
  twice: () => 'this topic appears twice',
  stray: () => 'belongs to no topic of the manifest',
  noFiles: () => 'the files of this topic are missing',
  differs: () => 'the manifest and the files of this topic differ, so a part is missing or was changed',
  large: () => 'larger than the limit',
  leftOver: (/** @type {string[]} */ names) =>
    `the restore failed, and these topics and groups could not be removed again: ${names.join(', ')}`,
  fewBrokers: (/** @type {string[]} */ names) =>
    `too few replicas of ${names} are running, so nothing was deleted. Start the brokers that are down`,
  afterReset: () =>
    "the restore failed after the reset had begun, so the cluster's data may be gone or incomplete, and its ACLs changed. Remove this cause, and restore with the option reset again",
  noAuthorizer: () =>
    "the snapshot has Kafka's access rules, and this cluster has ports but no authorizer. Start it with the config authorizer.class.name",
  topicsExist: (/** @type {string[]} */ names) =>
    `these topics exist already: ${names.join(', ')}. Delete them, or restore with the option reset`,
  groupsHaveMembers: (/** @type {string[]} */ names) => `these groups have members: ${names.join(', ')}`,
}

/**
 * A snapshot can't be restored: the file is wrong, at `file` and `place` in the .zip, or topics and groups (`names`)
 * are in the way. `why` is the same for all errors of one kind. Nothing has changed, unless it is `leftOver` or `afterReset`.
 */
export class TabmqSnapshotError extends KafkaJSNonRetriableError {
  /**
   * @param {keyof typeof SNAPSHOT} why
   * @param {{ file?: string, place?: string, detail?: string, names?: string[] }} where
   */
  constructor(why, { file = '', place = '', detail = '', names = [] }) {
    super([file, place, SNAPSHOT[why](names), detail].filter(Boolean).join(': '))
    Object.assign(this, { why, file, place, detail, names })
  }
}

/** A broker's worker could not start, or the cluster was not ready in time; `message` says why. */
export class TabmqStartError extends KafkaJSNonRetriableError {}

/** A TCP port can't be opened. `code` is Node's: EADDRINUSE if another program has the port. */
export class TabmqListenError extends KafkaJSNonRetriableError {
  /** @param {string} host @param {number} port @param {NodeJS.ErrnoException} cause */
  constructor(host, port, cause) {
    const why =
      cause.code === 'EADDRINUSE'
        ? 'is in use. Choose another port, or 0 for free ones.'
        : `can't be opened: ${cause.message}`
    super(`${host}:${port} ${why}`, { cause })
    this.host = host
    this.port = port
    this.code = cause.code
  }
}

/** The browser deleted the cluster's data while it was open, because the user or the browser cleared the site data. */
export class TabmqStorageDeletedError extends KafkaJSNonRetriableError {
  /** @param {string} name */
  constructor(name) {
    super(
      coded(
        'dataDeleted',
        "The browser has deleted the data of cluster '{name}' while it was open: its site data was cleared, or a script has deleted its databases",
        { name },
      ),
    )
  }
}

const RELOAD = /* @__PURE__ */ coded(
  'reloadNeeded',
  'The browser has restarted its network process, which this page did not survive. Reload the page',
)

/** The page has lost its ports or its IndexedDB, and the cluster can't go on without them. */
export class TabmqReloadError extends KafkaJSNonRetriableError {
  /** @param {{ cause?: unknown }} [options] */
  constructor(options) {
    super(RELOAD, options)
  }
}

/**
 * True for the failure of IndexedDB after WebKit's network process has ended. Only its text tells it from others.
 * @param {unknown} error
 */
export const isStorageLost = (error) => messageOf(error).includes('Indexed Database server lost')

/** True if an ACL forbids the request. @param {{ type?: string } | undefined} error */
export const isDenial = (error) => String(error?.type).endsWith('_AUTHORIZATION_FAILED')

/**
 * The message of a failure. Kafka's name of the error and the resource come first, unless the broker's own sentence says
 * enough. For a denial it is often just "Authorization failed.".
 * @param {any} failure of the Rust client
 */
function wordsOf({ message, type, topic, partition, coded }) {
  if (type === undefined) return message
  const { group, transactionalId } = coded?.values ?? {}
  const place = partition === undefined ? topic : `${topic}-${partition}`
  const resources = [
    group !== undefined && `group '${group}'`,
    transactionalId !== undefined && `transactional id '${transactionalId}'`,
    topic !== undefined && (isDenial({ type }) ? `topic '${topic}'` : place),
  ].filter(Boolean)
  const named = resources.length > 0 ? `${type} (${resources.join(', ')})` : type
  if (message === type) return coded?.code.startsWith('topicName') ? `${named}: ${coded.text}` : named
  const needsName = isDenial({ type }) || type === 'POLICY_VIOLATION' || (group ?? transactionalId) !== undefined
  return needsName && !message.includes(type) ? `${named}: ${message}` : message
}

/** @type {Record<string, string>} */
const GROUP_REFUSALS = {
  GROUP_ID_NOT_FOUND: "is of another kind: a share group and a consumer group can't have the same name",
  INCONSISTENT_GROUP_PROTOCOL: "is a share group, or its members have none of this consumer's assigners",
  FENCED_INSTANCE_ID: 'has given the partitions of this consumer to a newer one with the same groupInstanceId',
  UNRELEASED_INSTANCE_ID: 'has another consumer with this groupInstanceId: stop that one, or choose another id',
}

/** Converts the failure with which a group refuses a member. @param {any} failure @param {string} [groupId] */
export function groupError(failure, groupId) {
  const reason = GROUP_REFUSALS[failure.type]
  return reason ? new KafkaJSProtocolError({ ...failure, message: `Group '${groupId}' ${reason}` }) : typed(failure)
}

/**
 * Converts the failure of createTopics.
 * @param {any} failure of the Rust client; `others` has further topics @returns {Error}
 */
export function creationError(failure) {
  if (failure.kind !== 'protocol') return typed(failure)
  const { others = [], ...first } = failure
  return new KafkaJSAggregateError(
    [first, ...others].map((one) => new KafkaJSCreateTopicError({ ...one, message: wordsOf(one) })),
  )
}

/** A failure of the Rust client as kafkajs's class. @param {any} failure @returns {Error} */
export function typed(failure) {
  if (failure instanceof Error) return failure
  // A function of the program may reject with anything.
  if (failure === undefined || failure === null) return new KafkaJSError('A promise was rejected without a reason')
  const { kind, message, retriable } = failure
  const words = wordsOf(failure)
  const said = failure.coded ?? words
  switch (kind) {
    case 'protocol':
      return new KafkaJSProtocolError({ ...failure, message: words })
    case 'timeout':
      return new KafkaJSRequestTimeoutError(said, { retriable })
    case 'connection':
      return new KafkaJSConnectionError(said, { retriable })
    case 'invalid': {
      const [option, ...rest] = message.split(': ')
      return rest.length ? new TabmqOptionError(option, rest.join(': ')) : new KafkaJSNonRetriableError(said)
    }
    case 'closed':
      if (/^SASL \S+ authentication failed/.test(message)) return new KafkaJSSASLAuthenticationError(message)
      if (message === RELOAD.text) return new TabmqReloadError()
      // Without a code of its own, the message says why the cluster has ended.
      return new KafkaJSNonRetriableError(
        codedOf(said).code === 'other' ? coded('ended', '{cause}', { cause: said }) : said,
      )
    case 'unsupported':
      return new KafkaJSNonRetriableError(coded('unsupported', '{cause}', { cause: said }))
    default:
      return new KafkaJSError(String(message ?? failure))
  }
}

/**
 * The error for callers that need a new topic. (`createTopics` resolves with false if the topic exists.)
 * @param {string} topic
 */
export const topicExists = (topic) =>
  typed({
    kind: 'protocol',
    type: 'TOPIC_ALREADY_EXISTS',
    code: 36,
    message: 'TOPIC_ALREADY_EXISTS',
    retriable: false,
    topic,
  })

/** @type {Record<string, Function>} */
const CLASSES = {
  KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSProtocolError,
  KafkaJSCreateTopicError,
  KafkaJSAggregateError,
  KafkaJSDeleteGroupsError,
  KafkaJSNumberOfRetriesExceeded,
  KafkaJSConnectionError,
  KafkaJSRequestTimeoutError,
  KafkaJSSASLAuthenticationError,
  KafkaJSTimeout,
  RejectError,
  TabmqOptionError,
  TabmqClusterInUseError,
  TabmqFileError,
  TabmqListenError,
  TabmqReloadError,
  TabmqSnapshotError,
  TabmqStartError,
  TabmqStorageDeletedError,
}

/** The text of whatever a program has thrown. Never throws itself. @param {any} error */
export function messageOf(error) {
  try {
    return String(error?.message ?? error)
  } catch {
    return 'a value that has no text'
  }
}

/** Converts an error so that it can be sent to another tab. @param {any} error */
export function flattened(error) {
  return { ...error, name: error?.name ?? 'Error', message: messageOf(error), cause: undefined }
}

/** Restores an error that `flattened` converted. @param {any} plain */
export function restored({ name, message, ...facts }) {
  const error = new KafkaJSError(message)
  Object.setPrototypeOf(error, (CLASSES[name] ?? KafkaJSError).prototype)
  return Object.assign(error, { name }, facts)
}
