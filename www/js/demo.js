// The demo for a first visit: a topic and two services. It starts by itself only in a new cluster.
import { app } from './app.js'
import { explain, t } from './i18n/index.js'
import { Notifier } from './notifier.js'
import { DEMO } from './services/legacy.js'
import { greet } from './state/greeting.js'
import { isReservedTopic } from './state/internal-topics.js'
import { visitOf } from './state/visits.js'
import { servicesIn } from './work/members.js'
import { ensureTopic, kafkaRegistry, kafkaServices } from './work/services.js'

export const TOPIC = DEMO.outputs[0].name
const GROUP = 'baristas'
const OFFSETS_TOPIC = '__consumer_offsets'
/** The demo may run for days, so old records are deleted. A stored cluster lacks Kafka's week, which learners should see. */
export const CONFIG = { 'retention.ms': '604800000', 'retention.bytes': '2000000', 'segment.bytes': '500000' }
const BARISTAS = { name: 'barista', instances: 2, inputs: DEMO.outputs, options: { group: GROUP } }
export const SERVICES = [BARISTAS, DEMO]

export class Demo extends Notifier {
  #isStarting = false
  /** @type {Promise<void> | undefined} */ #beginning
  failure = ''
  topic = TOPIC
  group = GROUP
  /** When Play showed the arrival of its first message, in ms since the epoch, or 0. */
  firstShownAt = 0
  /** Settles when a first visit has its topic, or the saved services are back. @type {Promise<unknown>} */
  begun = Promise.resolve()

  /** Its producer, in any tab. */
  get service() {
    const service = kafkaServices().get(DEMO.name)
    return service?.outputs[0]?.name === TOPIC ? service : undefined
  }

  get state() {
    return this.#isStarting ? 'starting' : this.service?.running && !this.isElsewhere ? 'running' : 'stopped'
  }

  /** True while another tab runs the demo. */
  get isElsewhere() {
    return kafkaServices().isElsewhere && Boolean(this.service?.running)
  }

  /** Starts the services that ran before a reload, or else the demo in a cluster without topics. */
  begin({ isFirstVisitEmpty = false } = {}) {
    const begun = (this.#beginning ??= this.#begin(!isFirstVisitEmpty))
    this.begun = begun.catch(() => {})
    return begun
  }

  /** @param {boolean} mayStart */
  async #begin(mayStart) {
    const registry = kafkaRegistry()
    greet(app.source.name)
    const isEmpty = async () => (await app.admin.listTopics()).every(isReservedTopic)
    const askedEarly = mayStart && registry.isNew ? isEmpty().catch(() => undefined) : undefined
    await registry.open()
    app.store.selectedTopic ??= registry.shown || null
    const isUntouched = registry.isHere && !registry.all.length && !registry.shown && !visitOf(app.source.name)
    if (mayStart && isUntouched && ((await askedEarly) ?? (await isEmpty()))) await this.start()
  }

  async start() {
    if (this.state !== 'stopped') return
    ;[this.failure, this.#isStarting] = ['', true]
    this.changed()
    try {
      // The first group of a cluster waits for the topic of the offsets. This has the brokers create both topics at once.
      if (!app.store.model.topics.has(OFFSETS_TOPIC)) app.admin.describeGroups([GROUP]).catch(() => {})
      await ensureTopic(TOPIC, { config: CONFIG })
      const [system, readers] = [kafkaServices(), servicesIn(GROUP)]
      // It replaces nothing that the user has made or changed.
      if (system.get(DEMO.name) && !this.service) throw new Error(t('setup.twice', { name: DEMO.name }))
      const name = system.get(BARISTAS.name) ? system.freeName(BARISTAS.name) : BARISTAS.name
      const consumers = readers.some(({ running }) => running) ? [] : [readers[0] ?? { ...BARISTAS, name }]
      const services = [...consumers, this.service ?? DEMO]
      await system.runHere()
      await Promise.all(services.map((service) => system.put({ ...service, running: true })))
    } catch (error) {
      this.failure = explain(error)
    }
    this.#isStarting = false
    this.changed()
  }

  /** Its consumers stay. */
  stop() {
    return kafkaServices().remove(DEMO.name)
  }
}
