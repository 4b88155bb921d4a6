// Selects the events that the timeline shows. The address has the selection:
// `#/charts?kind=groups&broker=2&topic=orders`.
import { concerns } from '../../state/timeline.js'

/** The kinds of events, with their event types. @type {Record<string, string[]>} */
export const KINDS = {
  brokers: [
    'workerState',
    'brokerState',
    'brokerRegistered',
    'brokerFenced',
    'brokerUnfenced',
    'brokerUnregistered',
    'brokerRemoved',
    'decommission',
    'ownerGone',
    'ownerChanged',
    'ownerFailed',
  ],
  quorum: ['quorumRole', 'controllerActive'],
  elections: ['partitionChanged', 'truncated'],
  topics: ['topicCreated', 'topicDeleted', 'topicEmptied', 'partitionsCreated', 'configChanged'],
  logs: [
    'segmentRolled',
    'segmentsDeleted',
    'logCompacted',
    'logCompactionStopped',
    'logRecovered',
    'logDamaged',
    'dataLost',
    'lossAccepted',
    'storageFailed',
    'storageFull',
    'storageHasRoom',
    'storageRecovered',
    'storageDeleted',
  ],
  groups: ['groupState', 'deadLettersLost'],
  links: ['linkChanged', 'connectionRefused', 'accessDenied', 'attached', 'detached'],
}

/** @typedef {{ kind: string, broker: string, topic: string }} Filter '' for all */

/** @param {URLSearchParams | undefined} query @returns {Filter} */
export function filterOf(query) {
  const kind = query?.get('kind') ?? ''
  return {
    kind: Object.hasOwn(KINDS, kind) ? kind : '',
    broker: query?.get('broker') ?? '',
    topic: query?.get('topic') ?? '',
  }
}

/** @param {Filter} filter */
export function addressOf(filter) {
  const query = new URLSearchParams(Object.entries(filter).filter(([, value]) => value))
  return query.size ? `#/charts?${query}` : '#/charts'
}

/** @param {Filter} filter @returns {(event: import('../../source/cluster-source.js').ClusterEvent) => boolean} */
export function passes({ kind, broker, topic }) {
  return (event) =>
    (!kind || KINDS[kind].includes(event.type)) &&
    (!topic || ('topic' in event && event.topic === topic)) &&
    (!broker ||
      String(event.broker) === broker ||
      (event.type === 'linkChanged' && String(event.to) === broker) ||
      concerns(event).some(({ kind: what, id }) => what === 'broker' && String(id) === broker))
}
