// Runs inside tabmq's own page.
import { servicesOf } from '/js/views/services/index.js'
import { until } from '../harness/figures.js'

/**
 * Each chain has a source, a service in the middle, and one at the end.
 * @param {number} chains
 * @param {number} rate of all sources
 */
export async function build(chains, rate) {
  const services = await servicesOf('kafka')
  const options = { partitions: 1 }
  for (let n = 0; n < chains; n++) {
    const [orders, paid] = [`orders${n}`, `paid${n}`].map((name) => [{ kind: /** @type {const} */ ('topic'), name }])
    await services.put({ name: `payment${n}`, inputs: orders, outputs: paid, options })
    await services.put({ name: `shipping${n}`, inputs: paid, options })
    await services.put({ name: `shop${n}`, outputs: orders, rate: rate / chains, running: false, options })
  }
  for (let n = 0; n < chains; n++) await services.start(`shop${n}`)
  await until(() => services.counts().completed)
}

/**
 * Gives each service in the middle a handler with state, or takes it away.
 * @param {boolean} isWanted
 */
export async function useHandlers(isWanted) {
  const services = await servicesOf('kafka')
  for (const one of services.list().filter(({ inputs, outputs }) => inputs.length && outputs.length)) {
    const handler = `state.count = (state.count ?? 0) + 1\nsend('${one.outputs[0].name}', message.text)`
    const retry = { retries: 0, deadLetters: false }
    await services.put({ ...one, retry, handler: isWanted ? handler : undefined })
    await services.allow(one.name)
  }
  if (isWanted) await until(() => services.stateOf('payment0').rows.length)
}

/**
 * Frames and messages per second.
 * @param {number} ms
 */
export async function watch(ms) {
  const services = await servicesOf('kafka')
  const before = services.counts()
  const begun = performance.now()
  let frames = 0
  for (; performance.now() - begun < ms; frames++) await new Promise(requestAnimationFrame)
  const { sent, completed } = services.counts()
  const seconds = (performance.now() - begun) / 1000
  return {
    frames: frames / seconds,
    sent: (sent - before.sent) / seconds,
    completed: (completed - before.completed) / seconds,
  }
}
