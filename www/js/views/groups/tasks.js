// The demo of a share group: each worker with its task, what happened to the task of the one that crashed, and a button to
// crash another.
import { html } from 'lit'
import { View } from '../../kit/view.js'
import { app } from '../../app.js'
import { duration, rich, t } from '../../i18n/index.js'
import { tasksDemo } from '../../tasks-demo.js'

const EVERY_MS = 500

/** @typedef {ReturnType<typeof tasksDemo.workers>[number]} Worker */

class Tasks extends View {
  static slices = ['commits', 'groups', 'page']
  static everyMs = 100

  connectedCallback() {
    super.connectedCallback()
    this.own(tasksDemo.onChange(() => this.requestUpdate()))
    // The time left falls without events.
    this.own(app.store.every(EVERY_MS, () => tasksDemo.state === 'running' && this.requestUpdate()))
  }

  render() {
    const { state, failure } = tasksDemo
    return html`<section class="tasks-demo" aria-label=${t('tasks.title')} data-tasks=${state}>
      <h2>${t('tasks.title')}</h2>
      ${state === 'running' ? this.#running() : this.#idle()}
      ${failure ? html`<p class="note bad" role="alert">${failure}</p>` : ''}
    </section>`
  }

  #idle() {
    return html`<p class="note">${t('tasks.lead')}</p>
      <div class="row">
        <button
          type="button"
          data-do="start-tasks"
          ?disabled=${tasksDemo.state !== 'stopped'}
          @click=${() => tasksDemo.start()}
        >
          ${t('tasks.start')}
        </button>
      </div>`
  }

  #running() {
    const { topic, group } = tasksDemo
    const params = {
      topic: html`<a href="#/topics/${topic}">${topic}</a>`,
      group: html`<a href="#/groups/${group}">${group}</a>`,
    }
    return html`<p class="lead">${rich('tasks.sentence', params)}</p>
      <ul class="workers">
        ${tasksDemo.workers().map(lane)}
      </ul>
      <p data-loss role="status">${lossInWords()}</p>
      <p class="hint">${rich('tasks.more', params)}</p>
      <div class="row">
        <button type="button" data-do="stop-tasks" @click=${() => tasksDemo.stop()}>${t('demo.stop')}</button>
      </div>`
  }
}
customElements.define('tabmq-tasks', Tasks)

/** @param {Worker} worker */
function lane({ id, name, state, task }) {
  const down = state !== 'starting' && state !== 'running'
  return html`<li class="worker task ${state} ${task && task.deliveries > 1 ? 'again' : ''}" data-worker=${name}>
    <b>${name}</b>
    <span data-task
      >${
        down
          ? t(state === 'crashed' ? 'state.killed' : `work.${state}`)
          : task
            ? html`${t('tasks.task', { offset: String(task.first) })}${task.deliveries > 1 ? html` <span class="tag warn">${t('tasks.delivery', { count: task.deliveries })}</span>` : ''}`
            : t('tasks.idle')
      }</span
    >
    ${
      down
        ? html`<button type="button" class="small" data-do="restart-worker" @click=${() => tasksDemo.restart(id)}>
            ${t('groups.start')}
          </button>`
        : html`<button
            type="button"
            class="small danger"
            data-do="crash-worker"
            aria-label=${t('tasks.crash', { name })}
            @click=${() => tasksDemo.kill(id)}
          >
            ${t('groups.crash')}
          </button>`
    }
  </li>`
}

/** What became of the task of the worker that crashed last. */
function lossInWords() {
  const { loss } = tasksDemo
  if (!loss) return t('tasks.soon')
  const params = { worker: html`<b>${loss.worker}</b>`, offset: String(loss.offset) }
  if (!loss.next) return rich('tasks.lost', params)
  const { worker, afterMs, deliveries } = loss.next
  return rich('tasks.given', {
    ...params,
    next: html`<b>${worker}</b>`,
    after: html`<b>${duration(afterMs)}</b>`,
    number: deliveries,
  })
}
