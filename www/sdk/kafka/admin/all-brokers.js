// A call that changes metadata resolves when the controller has the change. Other brokers get it a moment later.
import { isDenial } from '../../base/index.js'
import { sleep } from '../../platform/index.js'
import { Admin } from './admin.js'

/** The wait is limited, because a broker that is down never answers. It gets the change before it leads again. */
const WAIT_MS = 10000
const PAUSE_MS = 10

/**
 * Repeats a request to brokers until it resolves with true, for at most `WAIT_MS`. Resolves with false at the deadline.
 * @param {(deadline: AbortSignal) => Promise<boolean>} ask
 * @param {number} pauseMs
 */
export async function askUntil(ask, pauseMs) {
  const deadline = AbortSignal.timeout(WAIT_MS)
  while (!deadline.aborted) {
    if (await ask(deadline)) return true
    await sleep(pauseMs, deadline)
  }
  return false
}

/**
 * Like `askUntil`, for all brokers that the cluster lists. The answer of a failed call is null. If an ACL forbids
 * the question, waiting would not help, and this resolves with false at once.
 * @template T
 * @param {Admin} admin
 * @param {(broker: Admin) => Promise<T>} ask
 * @param {(answers: (T | null)[]) => boolean} areWanted
 */
export async function askAllUntil(admin, ask, areWanted) {
  let isDenied = false
  const failed = (/** @type {{ type?: string }} */ error) => {
    isDenied ||= isDenial(error)
    return null
  }
  const hasEnded = await askUntil(async (deadline) => {
    const brokerAdmins = (await admin.describeCluster()).brokers.map((broker) =>
      Admin.ofBroker(admin, broker, deadline),
    )
    const answers = await Promise.all(brokerAdmins.map((brokerAdmin) => ask(brokerAdmin).catch(failed)))
    for (const brokerAdmin of brokerAdmins) brokerAdmin.disconnect().catch(() => {})
    return isDenied || areWanted(answers)
  }, PAUSE_MS)
  return hasEnded && !isDenied
}
