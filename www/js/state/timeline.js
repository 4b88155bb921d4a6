// Chooses the sentence of the catalogue for an event, and the broker, link, topic or group that it concerns.
import { reasonOf, t } from '../i18n/index.js'
import { brokerState } from './brokers.js'
import { isInternalTopic } from './internal-topics.js'

/**
 * @typedef {import('../../sdk/index.js').ClusterEventFacts} Facts
 * @typedef {import('../source/cluster-source.js').ClusterEvent} ClusterEvent
 * @typedef {{ kind: 'broker'|'link'|'topic'|'group', id: string | number }} Concern
 * @typedef {{ key: string, params: Record<string, any>, tone: '' | 'good' | 'bad' }} Words
 */

/**
 * The brokers, links, topics and groups that an event concerns. The page shows it there.
 * @param {ClusterEvent} event @returns {Concern[]}
 */
export function concerns(event) {
  /** @type {Concern[]} */
  const found = []
  if (!inWords(event)) return found
  if (event.broker !== null) found.push({ kind: 'broker', id: subject(event) ?? event.broker })
  if (event.type === 'linkChanged')
    found.push({ kind: 'link', id: [Number(event.broker), event.to].sort((a, b) => a - b).join('-') })
  if ('topic' in event) found.push({ kind: 'topic', id: event.topic })
  if ('group' in event) found.push({ kind: 'group', id: event.group })
  return found
}

/** The other broker of which the controller reports, if there is one. @param {ClusterEvent} event */
function subject(event) {
  if (event.type === 'partitionChanged') return event.elected ? event.leader : null
  return 'id' in event && typeof event.id === 'number' ? event.id : null
}

/**
 * A group's event whose reason names members by their client ids. A member's id may be just a UUID.
 * @param {import('../source/cluster-source.js').EventOf<'groupState'>} event
 * @param {Facts['groupState']['members']} earlier the members before the event, among them those that have left
 */
export function withClientIds(event, earlier) {
  const { coded, members } = event
  if (!coded?.values.id) return event
  const names = new Map([...earlier, ...members].map(({ id, clientId }) => [id, clientId]))
  const named = coded.values.id.split(', ').map((id) => names.get(id) || id)
  return { ...event, coded: { ...coded, values: { ...coded.values, id: named.join(', ') } } }
}

/** True for an event of one of Kafka's own topics. @param {ClusterEvent} event */
export const isInternal = (event) => 'topic' in event && isInternalTopic(event.topic)

/** The address of the view for a concern. @param {Concern} concern */
export function hrefOf({ kind, id }) {
  switch (kind) {
    case 'topic':
      return `#/topics/${encodeURIComponent(id)}`
    case 'group':
      return `#/groups/${encodeURIComponent(id)}`
    default:
      return `#/network/${kind}-${id}`
  }
}

/** @param {string} key @param {Record<string, any>} [params] @param {Words['tone']} [tone] @returns {Words} */
const words = (key, params = {}, tone = '') => ({ key: `event.${key}`, params, tone })

/**
 * @param {any} event @param {number} [at] the broker on whose card the event is shown, if another broker reported it
 * @returns {Words | null} null for an event that the timeline leaves out
 */
export function inWords(event, at) {
  const { topic, partition, id, epoch, from, to } = event
  const reason = reasonOf(event)
  const place = topic === undefined ? '' : partition === undefined ? topic : `${topic}-${partition}`
  if (at !== undefined) {
    if (event.type === 'partitionChanged' && event.elected && event.leader === at)
      return words('here.leads', { place, epoch: event.leaderEpoch }, 'good')
    if (event.type === 'brokerRegistered') return words('here.registered')
    if (event.type === 'brokerFenced') return words('here.fenced', {}, 'bad')
    if (event.type === 'brokerUnfenced') return words('here.unfenced', {}, 'good')
  }
  switch (event.type) {
    case 'workerState':
      if (event.isListed === undefined) return worker(event.facts)
      return event.isListed ? words('running', {}, 'good') : words('unlisted', {}, 'bad')
    case 'surveyed':
      if (event.frequent) return null
      return event.reason ? words('unanswered', { reason }, 'bad') : words('answers', {}, 'good')
    case 'brokerState':
      return event.state === 'running' ? words('running', {}, 'good') : null
    case 'quorumRole':
      if (event.role === 'leader') return words('quorumLeader', { epoch }, 'good')
      if (event.role === 'candidate') return words('candidate', { epoch })
      return event.role === 'resigned' ? words('resigned', { epoch }) : null
    case 'controllerActive':
      return words('controller', {}, 'good')
    case 'brokerRegistered':
      return words('registered', { id })
    case 'brokerFenced':
      return words('fenced', { id }, 'bad')
    case 'brokerUnfenced':
      return words('unfenced', { id }, 'good')
    case 'topicCreated':
      return words('topicCreated', { topic, count: event.partitions, replicas: event.replicationFactor }, 'good')
    case 'topicDeleted':
      return words('topicDeleted', { topic })
    case 'topicEmptied':
      return words('topicEmptied', { topic })
    case 'configChanged':
      return event.value === null || event.value === undefined
        ? words('configReset', { topic, name: event.name })
        : words('configSet', { topic, name: event.name, value: event.value })
    case 'partitionsCreated':
      return words('partitionsCreated', { topic, count: event.partitions })
    case 'partitionChanged':
      return changed(event, place)
    case 'truncated':
      return words('truncated', { place, from, to })
    case 'segmentRolled':
      return words('segmentRolled', { place, base: event.base })
    case 'segmentsDeleted':
      return words('segmentsDeleted', { place, from, to, reason, freed: { bytes: event.bytes } })
    case 'logCompacted':
      return words('compacted', {
        place,
        to,
        count: event.recordsRemoved,
        before: { bytes: event.bytesBefore },
        after: { bytes: event.bytesAfter },
      })
    case 'logCompactionStopped':
      return words('compactionStopped', { place, at: to })
    case 'logRecovered':
      return words('recovered', { place, end: event.end, gone: { bytes: event.bytesCut }, reason }, 'bad')
    case 'logDamaged':
      return to === null || to === undefined
        ? words('damagedOn', { place, from }, 'bad')
        : words('damaged', { place, from, to: to - 1 }, 'bad')
    case 'groupState':
      if (event.broker === null)
        return words('groupSeen', { group: event.group, state: event.state, count: event.members.length })
      return grouped(event, reason)
    case 'deadLettersLost':
      return words('deadLettersLost', { group: event.group, place, count: event.count, reason }, 'bad')
    case 'dataLost':
      return words('dataLost', { place, from }, 'bad')
    case 'lossAccepted':
      return words('lossAccepted', {})
    case 'storageFailed':
      if (event.coded?.code === 'storageStalled') return words('storageStalled', { reason }, 'bad')
      return words('storageFailed', { reason }, 'bad')
    case 'storageRecovered':
      return words('storageRecovered', {}, 'good')
    case 'storageFull':
      return words('storageFull', {}, 'bad')
    case 'storageHasRoom':
      return words('storageHasRoom', {}, 'good')
    case 'storageDeleted':
      return words('storageDeleted', {}, 'bad')
    case 'connectionRefused':
      return words('refused', { reason: t('error.original', { text: reason }) }, 'bad')
    case 'accessDenied': {
      const { principal, operation, resourceType, resourceName } = event
      return words('accessDenied', { principal, operation, resource: `${resourceType} ${resourceName}` }, 'bad')
    }
    case 'linkChanged':
      return link(event)
    case 'attached':
      return words('attached', { addresses: event.addresses.join(', ') }, 'good')
    case 'detached':
      return words('detached', { reason })
    case 'ownerGone':
      return words('ownerGone', { reason })
    case 'ownerChanged':
      return event.here ? words('ownerHere', {}, 'good') : words('ownerElsewhere', {}, 'good')
    case 'ownerFailed':
      return words('ownerFailed', { reason }, 'bad')
    default:
      return null
  }
}

/** @param {Facts['groupState']} event @param {string} reason */
function grouped({ kind, group, state, generation, members }, reason) {
  const params = { group, state, generation, count: members.length, reason }
  return kind === 'classic' ? words('group', params) : words('groupNew', params)
}

/** @param {Facts['workerState']['facts']} facts */
function worker(facts) {
  switch (brokerState(facts)) {
    case 'frozen':
      return words('frozen', {}, 'bad')
    case 'killed':
      return words('killed', {}, 'bad')
    case 'crashed':
      return words('crashed', { reason: reasonOf(facts) }, 'bad')
    case 'starting':
      return words('starting')
    case 'stopping':
      return words('stopping')
    case 'stopped':
      return words('stopped')
    default:
      return null
  }
}

/** @param {Facts['partitionChanged']} event @param {string} place */
function changed({ leader, elected, leaderEpoch, isr }, place) {
  if (leader === null || leader === undefined) return words('noLeader', { place }, 'bad')
  const inSync = isr.join(', ')
  return elected
    ? words('elected', { place, leader, epoch: leaderEpoch, isr: inSync }, 'good')
    : words('isr', { place, isr: inSync })
}

/** @param {Facts['linkChanged']} event */
function link({ to, cut, delayMs, lossRatio }) {
  if (cut) return words('linkCut', { to }, 'bad')
  if (lossRatio > 0 && delayMs > 0)
    return words('linkBoth', { to, ms: delayMs, percent: Math.round(lossRatio * 100) }, 'bad')
  if (lossRatio > 0) return words('linkLossy', { to, percent: Math.round(lossRatio * 100) }, 'bad')
  return delayMs > 0 ? words('linkSlow', { to, ms: delayMs }) : words('linkHealed', { to }, 'good')
}
