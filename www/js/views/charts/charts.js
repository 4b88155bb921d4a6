// The last minutes as charts with figures, and as a timeline of sentences.
import { html } from 'lit'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import { chooser } from '../../kit/chooser.js'
import { stamp } from '../../kit/parts.js'
import { app } from '../../app.js'
import { navigate, route } from '../../kit/router.js'
import { byteRate, bytes, duration, number, t } from '../../i18n/index.js'
import { SECONDS } from '../../state/history.js'
import { historyOfAll } from '../../state/lag.js'
import { inWords } from '../../state/timeline.js'
import { KINDS, addressOf, filterOf, passes } from './filter.js'
import { Frames } from './frames.js'
import '../../kit/chart.js'
import '../timeline.js'

useStyles('./charts.css', import.meta.url)

const EVERY_MS = 1000
const WINDOWS = [60, 300, SECONDS]
/** The maximum number of groups in a chart: there are no more colours. */
const GROUPS_SHOWN = 8
const MARKS_LISTED = 6
/** These charts measure the browser's time, which is not the Lab's. */
const BY_WALL_CLOCK = ['latency', 'frames']
const rate = (/** @type {number} */ value) => t('charts.aSecond', { value: number(value, value < 10 ? 1 : 0) })

class Charts extends View {
  static slices = ['page', 'brokers', 'topics']
  static everyMs = EVERY_MS
  static tickMs = EVERY_MS
  static properties = { param: {}, query: { attribute: false }, window: { state: true } }
  /** The figures that are drawn. A pause keeps them. @type {ReturnType<typeof figuresOf> | null} */ #shown = null
  #frames = new Frames(SECONDS)
  /** Set once the cluster is known to have queues. @type {typeof import('../../queues/traffic-counts.js').counts | null} */
  #queueCounts = null
  #isWatchingQueues = false

  constructor() {
    super()
    /** @type {URLSearchParams | undefined} */ this.query = undefined
    /** The time that the charts show, in seconds. */
    this.window = WINDOWS[0]
  }

  connectedCallback() {
    super.connectedCallback()
    this.#frames.start()
    this.own(() => this.#frames.stop())
    this.own(() => void (this.#isWatchingQueues = false))
  }

  /** Messages of queues are no records of a user's topic, so they have a chart of their own. */
  async #watchQueues() {
    if (this.#isWatchingQueues || !app.source.can('queues') || !app.store.model.topics.has('__queues')) return
    const [{ server }, { counts }] = await Promise.all([
      import('../../queues/server.js'),
      import('../../queues/traffic-counts.js'),
    ])
    // Looking at the charts does not start the playground's queue server.
    if (this.#isWatchingQueues || !this.isConnected || (app.isPlayground && !server.isUp)) return
    ;[this.#isWatchingQueues, this.#queueCounts] = [true, counts]
    this.own(counts.watch(() => {}))
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    this.#watchQueues()
    if (!app.store.paused || changed.has('window') || !this.#shown) this.#shown = figuresOf(this.window, this.#frames)
  }

  render() {
    const { data, groups, marks } = this.#shown ?? figuresOf(this.window, this.#frames)
    const drawn = marks.map(({ at, event, more }) => ({ at: at / 1000, label: said(event, more) }))
    const hasOnlyQueues = this.#queueCounts?.value && !app.store.userTopics().length
    /** @param {keyof typeof data} name @param {import('../../kit/chart.js').Series[]} series */
    const chart = (name, series) =>
      app.source.can('rewind') && BY_WALL_CLOCK.includes(name)
        ? ''
        : html`<section class="panel" data-chart=${name}>
            <tabmq-chart
              .title=${t(`charts.${name}`)}
              .data=${data[name]}
              .series=${series}
              .marks=${drawn}
              .listed=${false}
            ></tabmq-chart>
          </section>`
    return html`<div class="head">
        <h1>${t('charts.title')}</h1>
        <p class="lead">${t('charts.lead')}</p>
        ${chooser({
          name: 'window',
          label: t('charts.window'),
          options: WINDOWS.map(String),
          value: String(this.window),
          textOf: (seconds) => duration(Number(seconds) * 1000),
          choose: (seconds) => (this.window = Number(seconds)),
        })}
      </div>
      <div class="layout charts-layout">
        <div class="charts">
          ${this.#queueChart(drawn)}
          ${hasOnlyQueues ? '' : chart('records', [{ label: t('charts.records.committed'), show: rate }])}
          ${chart('bytes', [
            { label: t('charts.bytes.in'), show: byteRate },
            { label: t('charts.bytes.replicated'), show: byteRate },
            ...(app.source.metrics ? [{ label: t('charts.bytes.out'), show: byteRate }] : []),
          ])}
          ${chart(
            'latency',
            ['p50', 'p95', 'p99'].map((label) => ({
              label,
              show: (ms) => duration(Number(ms.toPrecision(2))),
            })),
          )}
          ${
            groups.length
              ? chart(
                  'lag',
                  groups.map((label) => ({
                    label,
                    show: (value) => t('charts.lag.records', { count: Math.round(value) }),
                  })),
                )
              : html`<section class="panel" data-chart="lag">
                  <h2>${t('charts.lag')}</h2>
                  <p class="note">${t('charts.lag.none')}</p>
                </section>`
          }
          ${chart('isr', [{ label: t('charts.isr.under') }, { label: t('charts.isr.changes'), show: rate }, { label: t('charts.isr.elections'), show: rate }])}
          ${chart('stored', [{ label: t('charts.stored.all'), show: bytes }])}
          ${chart('frames', [
            { label: t('charts.frames.fps'), show: number },
            { label: t('charts.frames.longest'), show: duration },
          ])}
        </div>
        <div class="charts-side">
          <section class="panel">
            <h2>${t('charts.marks')}</h2>
            ${
              marks.length
                ? html`<ol class="marks">
                    ${marks
                      .slice(-MARKS_LISTED)
                      .reverse()
                      .map(
                        ({ at, event, more }) =>
                          html` <li class=${inWords(event)?.tone}>${stamp(at)} ${said(event, more)}</li>`,
                      )}
                  </ol>`
                : html`<p class="note">${t('charts.marks.none')}</p>`
            }
          </section>
          <section class="panel">
            <h2>${t('timeline.title')}</h2>
            ${this.#filters()}<tabmq-timeline .filter=${passes(filterOf(this.query))}></tabmq-timeline>
          </section>
        </div>
      </div>`
  }

  /** @param {{ at: number, label: string }[]} marks */
  #queueChart(marks) {
    if (!this.#queueCounts?.value) return ''
    const series = [t('charts.queues.published'), t('charts.queues.delivered')].map((label) => ({ label, show: rate }))
    return html`<section class="panel" data-chart="queues">
      <tabmq-chart
        .title=${t('charts.queues')}
        .data=${this.#queueCounts.chart('all', this.window)}
        .series=${series}
        .marks=${marks}
        .listed=${false}
      ></tabmq-chart>
    </section>`
  }

  #filters() {
    const filter = filterOf(this.query)
    /** @param {keyof typeof filter} name @param {string[]} options @param {(value: string) => string} textOf */
    const choice = (name, options, textOf) =>
      chooser({
        name,
        label: t(`charts.${name}`),
        options: ['', ...options],
        value: filter[name],
        textOf: (value) => (value ? textOf(value) : t('charts.all')),
        // Reads the current address, because the latest choice may not be drawn yet.
        choose: (value) => navigate(addressOf({ ...filterOf(route().query), [name]: value })),
      })
    const brokers = app.store.brokers().map(({ id }) => String(id))
    return html`<div class="row" data-filter>
      ${choice('kind', Object.keys(KINDS), (kind) => t(`charts.kind.${kind}`))}
      ${choice('broker', brokers, (id) => t('broker.name', { id }))}
      ${choice('topic', [...app.store.model.topics.keys()].sort(), String)}
    </div>`
  }
}
customElements.define('tabmq-charts', Charts)

/** The figures for the charts. @param {number} seconds @param {Frames} counted */
function figuresOf(seconds, counted) {
  const { history } = app.store
  const lags = historyOfAll(seconds)
  const groups = lags.groups.slice(0, GROUPS_SHOWN)
  const read = (/** @type {import('../../state/history.js').Series[]} */ ...series) => history.read(seconds, series)
  const times = history.times(seconds)
  // Frames are counted over other seconds than the rest, which end a little earlier.
  const frames = new Map(
    counted.seconds.flatMap((one) => [
      [one.at, one],
      [one.at + 1, one],
    ]),
  )
  return {
    groups: groups.map(({ group }) => group),
    data: {
      records: read('records'),
      bytes: app.source.metrics ? read('bytesIn', 'replicated', 'bytesOut') : read('bytesIn', 'replicated'),
      latency: read('p50', 'p95', 'p99'),
      lag: [lags.at, ...groups.map(({ total }) => total)],
      isr: read('underReplicated', 'isrChanges', 'elections'),
      stored: read('stored'),
      frames: [
        times,
        times.map((at) => frames.get(at)?.fps ?? null),
        times.map((at) => frames.get(at)?.longest ?? null),
      ],
    },
    marks: history.marks.filter(({ at }) => at / 1000 >= (times[0] ?? Infinity)),
  }
}

/**
 * An event in one line, with the number of similar events at the same time.
 * @param {import('../../source/cluster-source.js').ClusterEvent} event @param {number} more
 */
function said(event, more) {
  const words = inWords(event)
  const what = words ? t(words.key, words.params) : ''
  const line = event.broker === null ? what : `${t('broker.name', { id: event.broker })} ${what}`
  return more ? t('charts.andMore', { line, more }) : line
}
