// A response as one line, without what differs between runs or has nothing to do with rights. Fields that are zero,
// false, empty or null are left out.
import { OPERATIONS } from './rights.mjs'
import { NO_ID } from '../../../support/kafka/wire/codec.mjs'
import { ERRORS } from '../../../support/kafka/wire/schemas.mjs'

/** @import { Value } from '../../../support/kafka/wire/codec.mjs' */

/** @param {string} text */
const words = (text) => new Set(text.split(/\s+/))

const IGNORED = words(`throttleTimeMs errorMessage acknowledgeErrorMessage port clusterId logAppendTimeMs timestamp
  preferredReadReplica lastStableOffset logStartOffset committedLeaderEpoch leaderEpoch currentLeader nodeEndpoints
  replicaNodes isrNodes heartbeatIntervalMs acquisitionLockTimeoutMs clientHost clientId assignorName`)
/** Of these, only the presence counts. */
const VARYING = words(`brokers configs records sessionId producerId producerEpoch memberId leader memberEpoch groupEpoch
  assignmentEpoch transactionStartTimeMs lastTimestamp apiKeys supportedFeatures finalizedFeatures
  finalizedFeaturesEpoch logDir totalBytes usableBytes partitionSize currentVoters nodes`)
/** For these, zero is a value like any other. */
const COUNTED_FROM_ZERO = words('producerId producerEpoch')
/** The client matches these with its request by their order. */
const ORDERED = words('CreateAcls.results DeleteAcls.filterResults')
const NOT_ASKED = -(2 ** 31)

/**
 * @param {string} api
 * @param {Value} response null if the connection was closed
 * @param {Map<string, string>} topicNames by id
 * @param {string[]} omitted further fields
 */
export function shown(api, response, topicNames, omitted) {
  /**
   * @param {string} name
   * @param {Value} value
   * @returns {string} empty for a field that is left out
   */
  function field(name, value) {
    if (IGNORED.has(name) || omitted.includes(name) || value === NOT_ASKED || value === NO_ID) return ''
    if (/authorizedOperations$/i.test(name)) return `[${OPERATIONS.filter((_, bit) => value & (1 << bit))}]`
    if (COUNTED_FROM_ZERO.has(name)) return value < 0 ? '' : 'some'
    if (!value || value.length === 0) return ''
    if (VARYING.has(name)) return value === -1 ? '-1' : 'some'
    if (/errorCode$/i.test(name)) return ERRORS.get(value) ?? String(value)
    if (name === 'topicId') return `<${topicNames.get(value) ?? 'new'}>`
    if (!Array.isArray(value)) return item(value)
    const items = value.map(item)
    return `[${(ORDERED.has(`${api}.${name}`) ? items : items.sort()).join(' ')}]`
  }

  /**
   * @param {Value} value
   * @returns {string}
   */
  function item(value) {
    if (typeof value !== 'object' || Buffer.isBuffer(value)) return String(value)
    const fields = Object.entries(value).map(([name, inner]) => [name, field(name, inner)])
    return `{${fields.flatMap(([name, text]) => (text ? `${name}=${text}` : [])).join(' ')}}`
  }

  return response ? item(response) : 'closed'
}
