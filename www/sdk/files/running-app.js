// Keeps an app that stays connected out of the way while a reset or restore replaces its data.
import { sleep } from '../platform/index.js'
import { ACLS_CLIENT } from './stored-acls.js'

/** The ids of the clients that replace data. Brokers serve only these while the clients are held. */
export const REPLACING_CLIENTS = ['tabmq-reset', 'tabmq-topics', 'tabmq-snapshot', 'tabmq-files', ACLS_CLIENT]

/** The time in which the members of a group must be gone, and the pause between two attempts, in ms. */
const WAIT_MS = 10000
const PAUSE_MS = 1
/** The errors of a change that needs an empty group. */
export const HAS_MEMBERS = ['NON_EMPTY_GROUP', 'UNKNOWN_MEMBER_ID', 'REBALANCE_IN_PROGRESS']

/**
 * Runs `work` while the requests of all other clients wait at the brokers. `isUnbounded` lifts `memoryBytes` meanwhile.
 * @typedef {<T>(work: () => Promise<T>, isUnbounded?: boolean) => Promise<T>} HoldClients
 */

/**
 * Removes the members of a group, and makes a change that needs it to be empty. The members join again by themselves.
 * @param {import('../kafka/admin/admin.js').Admin} admin
 * @param {string} group
 * @param {AbortSignal} closed
 * @param {() => Promise<unknown>} change
 */
export async function withoutMembers(admin, group, closed, change) {
  const until = performance.now() + WAIT_MS
  for (;;) {
    // The brokers are asked, because the model does not learn the id with which a static member has come back.
    const [{ members, protocolType }] = (await admin.describeGroups([group])).groups
    const ids = members.map(({ memberId }) => memberId)
    try {
      if (ids.length > 0) await admin.removeMembers(group, ids, 'the cluster is reset', protocolType === 'share')
      return void (await change())
    } catch (error) {
      // A member has joined or left meanwhile.
      if (!HAS_MEMBERS.includes(error.type) || performance.now() > until) throw error
    }
    await sleep(PAUSE_MS, closed)
  }
}
