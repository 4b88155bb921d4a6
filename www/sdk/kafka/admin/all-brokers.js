// A call that changes metadata resolves when the controller has the change. Other brokers get it a moment later.
import { sleep } from '../../platform/index.js'
import { Admin } from './admin.js'

/** A broker that is down never answers. It gets the change before it leads again. */
const WAIT_MS = 10000
const PAUSE_MS = 10

/**
 * Asks each broker until their answers are as wanted, for at most `WAIT_MS`. The answer of a failed call is null.
 * @template T @param {Admin} admin @param {(broker: Admin) => Promise<T>} ask
 * @param {(answers: (T | null)[]) => boolean} areWanted
 */
export async function askAllUntil(admin, ask, areWanted) {
  const signal = AbortSignal.timeout(WAIT_MS)
  while (!signal.aborted) {
    const each = (await admin.describeCluster()).brokers.map((broker) => Admin.ofBroker(admin, broker, signal))
    const answers = await Promise.all(each.map((one) => ask(one).catch(() => null)))
    for (const one of each) one.disconnect().catch(() => {})
    if (areWanted(answers)) return
    await sleep(PAUSE_MS, signal)
  }
}
