// The user's own code for the open cluster: an editor with snippets, and the output beside it.
import { html, nothing } from 'lit'
import { live } from 'lit/directives/live.js'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import { stamp } from '../../kit/parts.js'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { store, stored } from '../../kit/settings.js'
import { runner } from './runner.js'
import { SNIPPETS } from './snippets.js'
import './editor.js'

useStyles('./code.css', import.meta.url)

/** @typedef {import('../../kit/field.js').Entered} Entered */

/** The minimum time between two updates of the output, in ms. */
const DRAW_EVERY_MS = 100

class Code extends View {
  static slices = ['page']
  static properties = { param: {}, query: { attribute: false }, chosen: { state: true } }
  /** Loaded for `#/code/rabbitmq`. @type {typeof import('./queues/snippets.js') | null} */ #queues = null
  #timer = 0
  #follow = true
  /** The lines that are drawn. A pause keeps them. @type {import('./runner.js').Line[]} */ #shown = []

  constructor() {
    super()
    this.param = ''
    this.chosen = stored('code.chosen')
  }

  /** @param {Map<string, unknown>} changed */
  async willUpdate(changed) {
    if (!changed.has('param')) return
    this.#queues = this.param === 'rabbitmq' ? await import('./queues/snippets.js') : null
    this.requestUpdate()
  }

  connectedCallback() {
    super.connectedCallback()
    this.own(
      runner.onChange(() => {
        this.#timer ||= window.setTimeout(() => {
          this.#timer = 0
          this.requestUpdate()
        }, DRAW_EVERY_MS)
      }),
    )
    this.own(() => {
      clearTimeout(this.#timer)
      this.#timer = 0
    })
  }

  get #snippets() {
    return this.#queues?.SNIPPETS ?? SNIPPETS
  }
  get #snippet() {
    return this.#snippets.find(({ id }) => id === this.chosen) ?? this.#snippets[0]
  }
  get #original() {
    return this.#snippet.code
  }
  get #code() {
    return stored(`code.${this.#snippet.id}`) ?? this.#original
  }

  render() {
    if (!app.store.paused || runner.lines.length === 0) this.#shown = runner.lines
    const { state, busy, open } = runner
    return html`<div class="head">
        <h1>${t('code.title')}</h1>
        <p class="lead">${this.#queues?.lead() ?? t('code.lead')}</p>
      </div>
      <div class="layout code-layout">
        <section class="panel">
          <div class="row">
            <label
              >${t('code.snippet')}
              <select name="snippet" @change=${(/** @type {Entered} */ event) => this.#choose(event.target.value)}>
                ${this.#snippets.map(
                  ({ id }) =>
                    html`<option value=${id} .selected=${live(id === this.#snippet.id)}>
                      ${t(`code.snippet.${id}`)}
                    </option>`,
                )}
              </select></label
            >
            ${
              busy
                ? html`<button
                    type="button"
                    class="danger"
                    data-do="stop"
                    ?disabled=${state === 'stopping'}
                    @click=${() => runner.stop()}
                  >
                    ${t('code.stop')}
                  </button>`
                : html`<button
                    type="button"
                    class="primary"
                    data-do="run"
                    title=${t('code.runKey')}
                    @click=${() => this.#run()}
                  >
                    ${t('code.run')}
                  </button>`
            }
            ${this.#code === this.#original ? '' : html`<button type="button" class="quiet" data-do="reset" @click=${() => this.#reset()}>${t('code.reset')}</button>`}
            <span class="note" role="status" data-state=${state}
              >${t(`code.state.${state}`)}${open.length ? ` ${t('code.open', { clients: counted(open) })}` : ''}</span
            >
          </div>
          <tabmq-editor
            .label=${t('code.editor')}
            .value=${this.#code}
            .wrong=${runner.failedAt}
            @typed=${(/** @type {CustomEvent<string>} */ event) => {
              store(`code.${this.#snippet.id}`, event.detail)
              this.requestUpdate()
            }}
            @run=${() => this.#run()}
          ></tabmq-editor>
          <p class="hint">${this.#queues?.hint() ?? t('code.hint')}</p>
        </section>
        <section class="panel">
          <div class="row spread">
            <h2>${t('code.output')}</h2>
            <button type="button" class="quiet" ?disabled=${this.#shown.length === 0} @click=${() => runner.clear()}>
              ${t('code.clear')}
            </button>
          </div>
          <div
            class="output mono"
            tabindex="0"
            role="log"
            aria-label=${t('code.output')}
            @scroll=${(/** @type {Event & { target: HTMLElement }} */ event) => {
              const { scrollTop, scrollHeight, clientHeight } = event.target
              this.#follow = scrollHeight - scrollTop - clientHeight < 40
            }}
          >
            <ol>
              ${runner.dropped ? html`<li class="note">${t('code.dropped', { count: runner.dropped })}</li>` : ''}
              ${this.#shown.map(({ at, level, text, line }) => html`<li class=${level}>${stamp(at)}<span>${line ? html`<button type="button" class="quiet at" data-line=${line} @click=${() => this.#editor.goTo(line)}>${t('code.line', { line: String(line) })}</button> ` : nothing}${text}</span></li>`)}
            </ol>
          </div>
        </section>
      </div>`
  }

  get #editor() {
    return /** @type {any} */ (this.querySelector('tabmq-editor'))
  }

  updated() {
    const output = this.querySelector('.output')
    if (this.#follow && output) output.scrollTop = output.scrollHeight
  }

  #run() {
    this.#follow = true
    runner.run(this.#code, () => this.#editor?.syntaxError() ?? null)
    this.requestUpdate()
  }

  /** @param {string} id */
  #choose(id) {
    this.chosen = id
    store('code.chosen', id)
    runner.failedAt = null
  }

  #reset() {
    store(`code.${this.#snippet.id}`, this.#original)
    this.requestUpdate()
  }
}
customElements.define('tabmq-code', Code)

/** `2 × consumer, producer` @param {string[]} kinds */
function counted(kinds) {
  return [...new Set(kinds)]
    .map((kind) => {
      const count = kinds.filter((one) => one === kind).length
      return count > 1 ? `${count} × ${kind}` : kind
    })
    .join(', ')
}
