// DescribeUserScramCredentials and AlterUserScramCredentials (KIP-554), with Kafka's errors.
import { ITERATIONS_MIN, SCRAMS, keysOf } from './users.js'
import { ERROR } from './wire.js'

/** Kafka's maximum. */
const ITERATIONS_MAX = 16384
/** These three limits are tabmq's own. */
const USERS_MAX = 10000
const NAME_BYTES_MAX = 255
const SALT_BYTES_MAX = 1024

/**
 * @typedef {import('./users.js').Users} Users
 * @typedef {[code: number, message: string | null]} Verdict
 * @typedef {{ iterations: number, salt: Buffer, saltedPassword: Buffer }} Upsertion
 * @typedef {{ name: string, scram?: import('./users.js').Scram, upsertion?: Upsertion }} Change without `upsertion`, a deletion
 */

/** @param {import('./wire.js').Request} request @param {Users} users */
export function describeCredentials({ from, to }, users) {
  const asked = from.structures(() => from.string())
  /** @type {Map<string, boolean>} */ const isRepeated = new Map()
  for (const name of asked.length > 0 ? asked : users.credentials.keys()) isRepeated.set(name, isRepeated.has(name))
  to.int(4, 0).int(2, ERROR.none).string('')
  to.array([...isRepeated], ([name, isTwice]) => {
    const own = isTwice ? [] : [...(users.credentials.get(name) ?? [])]
    to.string(name)
    if (own.length > 0) to.int(2, ERROR.none).string('')
    else if (isTwice)
      to.int(2, ERROR.duplicateResource).string(
        `Cannot describe SCRAM credentials for the same user twice in a single request: ${name}`,
      )
    else to.int(2, ERROR.resourceNotFound).string(`Attempt to describe a user credential that does not exist: ${name}`)
    own.sort(([one], [other]) => one.type - other.type)
    return to.array(own, ([{ type }, { iterations }]) => to.int(1, type).int(4, iterations).tags()).tags()
  })
  return to.tags().frame()
}

/** @param {import('./wire.js').Request} request @param {Users} users */
export function alterCredentials({ from, to }, users) {
  const readTarget = () => ({ name: from.string(), scram: scramOf(from.int(1)) })
  const readUpsertion = () => ({ iterations: from.int(4), salt: from.bytes(), saltedPassword: from.bytes() })
  /** @type {Change[]} */
  const changes = [
    ...from.structures(readTarget),
    ...from.structures(() => ({ ...readTarget(), upsertion: readUpsertion() })),
  ]
  /** @type {Map<string, Verdict>} */ const refusals = new Map()
  const seen = new Set()
  for (const change of changes) {
    if (refusals.has(change.name)) continue
    /** @type {Verdict | null} */
    const refusal = seen.has(change.name)
      ? [ERROR.duplicateResource, 'A user credential cannot be altered twice in the same request']
      : refusalOf(change, users)
    if (refusal) refusals.set(change.name, refusal)
    seen.add(change.name)
  }
  const verdicts = new Map(changes.map((change) => [change.name, refusals.get(change.name) ?? apply(change, users)]))
  to.int(4, 0).array([...verdicts], ([name, [code, message]]) => to.string(name).int(2, code).string(message).tags())
  return to.tags().frame()
}

/** @param {number} type */
const scramOf = (type) => SCRAMS.find((scram) => scram.type === type)

/** @param {Change} change @param {Users} users @returns {Verdict | null} */
function refusalOf({ name, scram, upsertion }, users) {
  /** @param {string} reason @returns {Verdict} */
  const unacceptable = (reason) => [ERROR.unacceptableCredential, reason]
  if (name === '') return unacceptable('Username must not be empty')
  if (!scram) return [ERROR.unsupportedSaslMechanism, 'Unknown SCRAM mechanism']
  if (!upsertion)
    return users.credentials.get(name)?.has(scram)
      ? null
      : [ERROR.resourceNotFound, 'Attempt to delete a user credential that does not exist']
  if (upsertion.iterations < ITERATIONS_MIN) return unacceptable('Too few iterations')
  if (upsertion.iterations > ITERATIONS_MAX) return unacceptable('Too many iterations')
  if (upsertion.saltedPassword.length === 0) return unacceptable('The salted password must not be empty')
  if (Buffer.byteLength(name) > NAME_BYTES_MAX) return unacceptable(`A username has at most ${NAME_BYTES_MAX} bytes`)
  return upsertion.salt.length > SALT_BYTES_MAX ? unacceptable(`A salt has at most ${SALT_BYTES_MAX} bytes`) : null
}

/** @param {Change} change that has no refusal @param {Users} users @returns {Verdict} */
function apply({ name, upsertion, ...change }, users) {
  const scram = /** @type {import('./users.js').Scram} */ (change.scram)
  if (!upsertion) users.delete(name, scram)
  else if (!users.credentials.has(name) && users.credentials.size >= USERS_MAX)
    return [ERROR.policyViolation, `The limit of ${USERS_MAX} users is reached`]
  else users.set(name, scram, credentialOf(scram, upsertion))
  return [ERROR.none, null]
}

/** It keeps nothing of the request's frame. @param {import('./users.js').Scram} scram @param {Upsertion} upsertion */
function credentialOf(scram, { iterations, salt, saltedPassword }) {
  const keys = keysOf(scram, saltedPassword)
  return { salt: Buffer.from(new Uint8Array(salt).buffer), iterations, keys: () => keys }
}
