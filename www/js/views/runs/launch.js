// Starts a system on a broker, in place of the services there. It deletes no topic, queue or message.
import { app } from '../../app.js'
import { SERVICES } from '../../demo.js'
import { addTexts, t } from '../../i18n/index.js'
import { confirm } from '../../kit/dialog.js'
import { clipped } from '../../kit/parts.js'
import { navigate } from '../../kit/router.js'
import { systemsOf } from '../../presets/systems.js'
import { checkService } from '../../services/check.js'
import { servicesOf } from '../services/index.js'
import { isLight, isSamePlace, placesOf } from '../../services/model.js'
import { systemOf } from '../../setups/translate-flows.js'
import { translate } from '../../setups/translate.js'
import { BROKER_NAMES } from '../../shell/broker.js'
import { read } from '../../setups/scenario.js'
import { present, putOn } from '../share/stage.js'
import { runs } from './latest.js'

await addTexts('runs')

/**
 * @typedef {import('../../services/types.js').Broker} Broker
 * @typedef {import('../../services/types.js').Service} Service
 * @typedef {import('../../setups/scenario.js').Scenario} Scenario
 */

const NAMES_CHARS = 200
/** The services that presets and translations have made, as opposed to the user. @type {Record<Broker, Service[]>} */
const made = { kafka: [], rabbitmq: [], activemq: [] }

/** @param {Service[]} services @param {Partial<Service>} [ignored] */
const printOf = (services, ignored) => JSON.stringify(services.map((one) => ({ ...one, running: true, ...ignored })))

/**
 * Runs a system on another broker, and stops it where it was.
 * @param {import('../../services/types.js').Services} here @param {Broker} to @param {AbortSignal} signal
 * @param {() => boolean} isWatched false once the user has left the map
 */
export async function runOn(here, to, signal, isWatched) {
  const all = await present(here.broker, signal)
  // A setup also has services for the durable subscriptions of other clients.
  for (const setup of all.activemq) {
    const real = await servicesOf('activemq')
    setup.services = setup.services.filter(({ name }) => real.get(name))
  }
  const source = { ...all, rabbitmq: all.rabbitmq.filter(({ vhost }) => vhost === here.vhost) }
  const { scenario, notes } = translate(source, to)
  // A translation back would lose what only the first broker can express, so the original runs again.
  const candidates = to === 'rabbitmq' ? all.rabbitmq.map((one) => ({ ...all, rabbitmq: [one] })) : [all]
  const original = candidates.map((one) => ({ ...one, broker: to })).find((one) => isOrigin(one, source))
  const services = await (original ? restart(original) : replace(scenario, signal))
  if (!services) return
  if (runs.get(here.broker)?.services !== here) runs.clear()
  runs.set(here.broker, { notes: [], ...runs.get(here.broker), services: here })
  await stopAllBut(services)
  // The notes on places would name those of the translation.
  const differs = original && printOf(systemOf(original)) !== printOf(systemOf(scenario))
  const kept = differs ? notes.filter(({ kind }) => /Key$|^retry|^lost/.test(kind)) : notes
  runs.set(to, { services, notes: kept, hint: null })
  if (isWatched()) show(services)
}

/** False if the user declines. @param {Scenario} scenario @param {() => string} hint @param {AbortSignal} signal */
export async function runPreset(scenario, hint, signal) {
  const services = await replace(scenario, signal)
  if (!services) return false
  await stopAllBut(services)
  runs.clear()
  runs.set(services.broker, { services, notes: [], hint })
  if (!signal.aborted) show(services)
  return true
}

/** @param {import('../../services/types.js').Services} next */
async function stopAllBut(next) {
  for (const { services } of runs.values())
    if (services !== next) await Promise.all(services.list().map(({ name }) => services.stop(name)))
}

/** @param {import('../../services/types.js').Services} services */
function show({ broker, vhost }) {
  navigate(
    { kafka: '#/map', rabbitmq: `#/map/rabbitmq/${encodeURIComponent(vhost)}`, activemq: '#/map/activemq' }[broker],
  )
}

/** @param {Scenario} candidate @param {Scenario} source */
function isOrigin(candidate, source) {
  try {
    return printOf(systemOf(translate(candidate, source.broker).scenario)) === printOf(systemOf(source))
  } catch {
    // It exceeds a limit of the source's broker.
    return false
  }
}

/** All services run, unless that would be a heavy load. @param {Scenario} scenario */
function started(scenario) {
  const all = systemOf(scenario).map((one) => ({ ...one, running: true }))
  return isLight(all) ? all : systemOf(scenario)
}

/** @param {Scenario} scenario */
async function restart(scenario) {
  const services = await servicesOf(scenario.broker, scenario.rabbitmq[0]?.vhost)
  services.resetCounts()
  await services.putAll(started(scenario))
  return services
}

/** Null if the user declines. @param {Scenario} scenario @param {AbortSignal} signal */
async function replace(scenario, signal) {
  const { broker } = scenario
  await app.demo.begun
  const services = await servicesOf(broker, scenario.rabbitmq[0]?.vhost)
  if (!(await mayReplace(services, systemOf(scenario)))) return null
  // The places come first, so that a refusal leaves the old services.
  const [rabbitmq, activemq] = [scenario.rabbitmq, scenario.activemq].map((all) =>
    all.map((one) => ({ ...one, services: [] })),
  )
  await putOn(read({ ...scenario, services: [], rabbitmq, activemq }).scenario, { signal })
  made[broker].push(...systemOf(scenario))
  signal.throwIfAborted()
  await Promise.all(services.list().map(({ name }) => services.remove(name)))
  if (scenario.shown) app.store.selectedTopic = scenario.shown
  return restart(scenario)
}

/**
 * Asks before it removes a service of the user's, or uses one of the user's places.
 * @param {Awaited<ReturnType<typeof servicesOf>>} system @param {Service[]} wanted
 */
async function mayReplace(system, wanted) {
  const { broker, vhost, registry } = system
  if (broker === 'activemq' && (await (await import('../../queues/first-visit.js')).isOnlyFirstSetup())) return true
  const demo = broker === 'kafka' ? SERVICES.map((one) => checkService(broker, one)) : []
  // An earlier translation may be the last copy of the user's system, unless this is its next version.
  const earlier = made[broker].filter(({ name }) => wanted.some((one) => one.name === name))
  const stock = [...earlier, ...demo, ...systemsOf(broker).flatMap(({ scenario }) => systemOf(scenario))]
  const prints = new Set([...stock, ...wanted].map((one) => printOf([one], { instances: 1 })))
  const own = system.list().filter((one) => !prints.has(printOf([one], { instances: 1 })))
  const [needed, known] = [wanted, [...made[broker], ...system.list().filter((one) => !own.includes(one))]].map((all) =>
    all.flatMap((one) => placesOf(broker, one)),
  )
  const taken = (await registry.places(vhost)).filter(
    (place) => needed.some((one) => isSamePlace(one, place)) && !known.some((one) => isSamePlace(one, place)),
  )
  if (!own.length && !taken.length) return true
  const names = (/** @type {{ name: string }[]} */ all) => clipped(all.map(({ name }) => name).join(', '), NAMES_CHARS)
  const texts = [
    own.length && t('runs.removes', { names: names(own) }),
    taken.length && t('runs.uses', { names: names(taken) }),
  ]
  const title = t('runs.on', { broker: BROKER_NAMES[broker] })
  return confirm({ title, text: texts.filter(Boolean).join(' '), action: t('runs.anyway'), danger: true })
}
