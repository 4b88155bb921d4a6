// One lesson: `?step=2&run=1&t=4100`. Steps and runs count from 0, and the step after the last one is the verdict. Without
// `t` the step plays from its beginning.
import { html } from 'lit'
import { live } from 'lit/directives/live.js'
import { t } from '../../i18n/index.js'
import { addKey } from '../../kit/keys.js'
import { navigate, route } from '../../kit/router.js'
import { withTerms } from '../../kit/terms.js'
import { labAddress, numberIn, unpacked, writeAddress } from '../../lab/address.js'
import { LESSONS, fetchLesson, keepProgress, noProgress, progressOf, said } from '../../lab/course.js'
import '../lab/bench.js'
import { Part } from '../lab/part.js'
import { errorNote, loadingNote } from '../lab/words.js'
import { verdict } from './verdict.js'

/**
 * @typedef {import('../../lab/types.js').Lesson} Lesson
 * @typedef {{ id: string, link: string | null, lesson: Lesson, outcomes: import('../../lab/types.js').Outcome[],
 *   progress: import('../../lab/course.js').Progress, run: number, step: number }} Place where the reader is
 */

/** Below this width the picture is under the text (lessons.css). */
const NARROW_PX = 900

/** The time at which a step ends, in ms. @param {Lesson} lesson @param {number} step */
const endOf = ({ steps }, step) => steps.slice(0, step + 1).reduce((sum, { ms }) => sum + ms, 0)

/** @param {Place} place */
const addressOf = ({ id, link, run, step }, time = '') =>
  `#/lessons/${id}?step=${step}${run ? `&run=${run}` : ''}${time && `&t=${time}`}${link ? `&lesson=${link}` : ''}`

class LessonView extends Part {
  static properties = { name: {}, query: { attribute: false } }
  /** @type {Place | null} */ #place = null
  /** @type {Error | null} */ #error = null
  /** Addresses are followed one after the other. */ #following = Promise.resolve()
  /** The address that is shown. @type {URLSearchParams | null} */ #followed = null
  #lacksPrediction = false

  constructor() {
    super()
    this.name = ''
    this.query = new URLSearchParams()
  }

  connectedCallback() {
    super.connectedCallback()
    this.own(addKey({ key: 'ArrowRight', label: () => t('lessons.next'), run: () => this.#next() }))
    this.own(addKey({ key: 'ArrowLeft', label: () => t('lessons.back'), run: () => this.#back() }))
    this.own(() => this.session.pause())
    this.session.remember = (isJump) => {
      const [place, shown] = [this.#addressed(), this.#place]
      if (place && place.step === shown?.step && place.run === shown.run)
        writeAddress(addressOf(place, String(this.session.now)), isJump)
    }
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('query')) {
      this.session.isPlaying = false
      this.#following = this.#following.then(() => this.#follow(this.name, this.query))
    }
    if (this.#place && this.#followed === this.query) this.#noteProgress(this.#place)
  }

  render() {
    const place = this.#place
    const all = html`<a href="#/lessons">${t('lessons.all')}</a>`
    if (this.#error)
      return html`<h1>${t('lessons.notOpened')}</h1>
        ${errorNote(this.#error)}
        <p>${all}</p>`
    if (!place)
      return html`<h1>${t('nav.lessons')}</h1>
        ${loadingNote(this.session)}`
    const { id, link, lesson, run, step, progress } = place
    const goal = (/** @type {Lesson['goals'][0]} */ { text }, /** @type {number} */ index) =>
      progress.goals.includes(index)
        ? html`<li class="met">${said(text)} <span class="hidden">${t('lessons.goalMet')}</span></li>`
        : html`<li>${said(text)}</li>`
    return html`<div class="head">
        <h1>${link ? '' : `${LESSONS.indexOf(id) + 1}. `}${said(lesson.title)}</h1>
        <p class="lead">${said(lesson.summary)}</p>
      </div>
      <div class="lesson" data-step=${step} data-run=${run}>
        <section class="panel lesson-text" aria-labelledby="lesson-step">
          <div class="row spread">
            <h2 id="lesson-step" tabindex="-1">
              ${lesson.steps[step] ? t('lessons.step', { step: step + 1, count: lesson.steps.length }) : t('lessons.verdict')}
            </h2>
            <span class="lesson-setting">${t('lessons.setting', { label: said(lesson.runs[run].label) })}</span>
          </div>
          ${
            lesson.steps[step]
              ? html`<p>${withTerms(said(lesson.steps[step].text))}</p>
                  ${this.#prediction(place)}`
              : verdict(place)
          }
          <div class="row">
            ${step ? html`<button type="button" data-do="previous" @click=${() => this.#back()}>${t('lessons.back')}</button>` : ''}
            <button type="button" class="primary" data-do="next" @click=${() => this.#next()}>
              ${this.#onward(place).label} →
            </button>
          </div>
        </section>
        <tabmq-bench .session=${this.session}></tabmq-bench>
        <section class="lesson-goals" aria-labelledby="lesson-goals">
          <h2 id="lesson-goals">${t('lessons.goals')}</h2>
          <ul>
            ${lesson.goals.map(goal)}
          </ul>
          <p class="row">
            <button type="button" class="small" data-do="free" @click=${() => this.#playFreely(place)}>
              ${t('lessons.free')}
            </button>
            <a href="#/lessons/edit?${link ? `lesson=${link}` : `from=${id}`}">${t('lessons.edit')}</a> ${all}
          </p>
        </section>
      </div>`
  }

  /** The question at the first step, and the reader's answer at the later ones. @param {Place} place */
  #prediction({ id, lesson, run, step, progress }) {
    const chosen = progress.predictions[run] ?? -1
    const answer = lesson.answers[chosen]
    if (step)
      return answer
        ? html`<p class="lesson-prediction">
            <span>${said(lesson.question)}</span> <b>${t('lessons.predicted', { answer: said(answer.text) })}</b>
          </p>`
        : ''
    const choose = (/** @type {number} */ index) => {
      progress.predictions[run] = index
      keepProgress(id, progress)
      this.#lacksPrediction = false
      this.requestUpdate()
    }
    // After a click the arrow keys go on in the lesson, and do not change the answer.
    const clicked = (/** @type {MouseEvent} */ { detail }) =>
      detail && setTimeout(() => /** @type {HTMLElement | null} */ (this.querySelector('[data-do=next]'))?.focus())
    return html`<fieldset @click=${clicked}>
      <legend><b>${t('lessons.predict')}</b> ${said(lesson.question)}</legend>
      ${lesson.answers.map(
        ({ text }, index) =>
          html`<label
            ><input
              type="radio"
              name="prediction"
              value=${index}
              .checked=${live(index === chosen)}
              @change=${() => choose(index)}
            />${said(text)}</label
          >`,
      )}
      ${this.#lacksPrediction ? html`<p class="note warn" role="alert">${t('lessons.predictFirst')}</p>` : ''}
    </fieldset>`
  }

  /** Where Next leads: to the next step, the next run, or the next lesson. @param {Place} place */
  #onward(place) {
    const {
      id,
      link,
      lesson: { steps, runs },
      run,
      step,
    } = place
    if (steps[step]) {
      const action = steps[step + 1]?.action
      return {
        to: addressOf({ ...place, step: step + 1 }),
        label: action ? said(action) : t(steps[step + 1] ? 'lessons.next' : 'lessons.toVerdict'),
      }
    }
    if (runs[run + 1])
      return {
        to: addressOf({ ...place, run: run + 1, step: 0 }),
        label: t('lessons.again', { label: said(runs[run + 1].label) }),
      }
    const next = link ? undefined : LESSONS[LESSONS.indexOf(id) + 1]
    return next
      ? { to: `#/lessons/${next}`, label: t('lessons.nextLesson') }
      : { to: '#/lessons', label: t('lessons.all') }
  }

  /** Where the address says the reader is. After fast keys it is ahead of what is shown. */
  #addressed() {
    const [shown, { param, query }] = [this.#place, route()]
    const place = shown?.id === param && { ...shown, step: Number(query.get('step')), run: Number(query.get('run')) }
    return place && place.step <= place.lesson.steps.length ? place : null
  }

  #next() {
    const place = this.#addressed()
    if (!place) return
    this.#lacksPrediction = place.step === 0 && place.progress.predictions[place.run] == null
    if (!this.#lacksPrediction) return navigate(this.#onward(place).to)
    this.querySelector('input')?.focus()
    this.requestUpdate()
  }

  #back() {
    const place = this.#addressed()
    if (place?.step) navigate(addressOf({ ...place, step: place.step - 1 }))
  }

  /** Opens the Lab with everything that has happened so far. @param {Place} place */
  #playFreely({ outcomes, run }) {
    const [{ script }, { now }] = [outcomes[run], this.session]
    navigate(labAddress({ ...script, commands: script.commands.filter(({ at = 0 }) => at <= now) }, now))
  }

  /** A goal is met when the clock has reached the moment at which the cluster meets its check. @param {Place} place */
  #noteProgress({ id, lesson, outcomes, progress, run, step }) {
    const goals = lesson.goals.flatMap((goal, index) => {
      const isDue = (goal.run ?? 0) === run && this.session.now >= endOf(lesson, goal.step)
      return isDue && outcomes[run].goals[goal.step].includes(index) && !progress.goals.includes(index) ? [index] : []
    })
    const verdicts = lesson.steps[step] || progress.verdicts.includes(run) ? [] : [run]
    progress.goals.push(...goals)
    progress.verdicts.push(...verdicts)
    if (goals.length || verdicts.length) keepProgress(id, progress)
  }

  /** @param {string} id @param {URLSearchParams} query */
  async #follow(id, query) {
    if (query === this.#followed) return
    const before = this.#place
    try {
      const link = id === 'own' ? (query.get('lesson') ?? '') : null
      const known = before?.id === id && before.link === link ? before : await this.#load(id, link)
      // The session may belong to another lesson by now.
      if (!this.isConnected || query !== this.query) return
      const { steps, runs } = known.lesson
      const place = {
        ...known,
        step: numberIn(query, 'step', steps.length) ?? 0,
        run: numberIn(query, 'run', runs.length - 1) ?? 0,
      }
      const time = numberIn(query, 't')
      await this.#show(place, known === before && place.run === before.run, time)
      ;[this.#place, this.#error, this.#lacksPrediction] = [place, null, false]
      if (time === undefined && steps[place.step] && query === this.query && this.isConnected) this.session.play()
    } catch (error) {
      ;[this.#place, this.#error] = [null, error]
    }
    this.#followed = query
    this.requestUpdate()
    await this.updateComplete
    if (!before || before.step === this.#place?.step) return
    this.querySelector('h2')?.focus()
    // On a phone the step plays below its text.
    if (innerWidth < NARROW_PX) this.querySelector('.lesson')?.scrollIntoView()
  }

  /** @param {string} id @param {string | null} link */
  async #load(id, link) {
    const text = link === null ? await fetchLesson(id) : unpacked(link)
    const outcomes = await this.session.workingEngine().playLesson(text)
    return {
      id,
      link,
      lesson: /** @type {Lesson} */ (JSON.parse(text)),
      outcomes,
      progress: link ? noProgress() : progressOf(id),
    }
  }

  /** @param {Place} place @param {boolean} isOpen true if its run is the session's @param {number} [time] */
  async #show({ lesson, outcomes, run, step }, isOpen, time = endOf(lesson, step - 1)) {
    const { session } = this
    const current = lesson.steps[step]
    Object.assign(session, { begin: current ? endOf(lesson, step - 1) : 0, end: endOf(lesson, step) })
    if (step !== this.#place?.step || !isOpen)
      Object.assign(session.focus, {
        panel: current?.show ?? (current && step ? 'story' : 'ledger'),
        about: current?.about ?? ['records'],
        selection: null,
      })
    await (isOpen
      ? session.scrub(time)
      : session.open(JSON.stringify(outcomes[run].script), Math.min(time, session.end)))
    if (session.error) throw session.error
  }
}
customElements.define('tabmq-lesson', LessonView)
