// What can be done with one ready message: retry it, move it, or delete it.
import { t } from '../../../i18n/index.js'
import { confirm } from '../../../kit/dialog.js'
import { field, needed } from '../../../kit/field.js'
import { openForm } from '../../../kit/form-dialog.js'
import { attempt, toast } from '../../../kit/toasts.js'
import { path, server } from '../../../queues/server.js'
import { failedIn } from './exact.js'
import { diedIn } from './jms.js'

/** @typedef {import('../open.js').QueueRef & { queue: string }} Ref */

/**
 * @param {'POST' | 'DELETE'} method
 * @param {Ref} ref
 * @param {string} [action]
 * @param {object} [given]
 * @returns {Promise<{ moved: boolean }>}
 */
async function call(method, { vhost, queue, id }, action = '', given = undefined) {
  try {
    return await server.api(method, path`tabmq/queues/${vhost}/${queue}/messages/${String(id)}` + action, given)
  } catch (error) {
    throw error.status === 404 ? new Error(t('messages.noLongerReady')) : error
  }
}

/**
 * @param {Ref} ref
 * @param {string} to where it was before it was dead-lettered
 */
const retry = (ref, to) =>
  attempt(t('messages.retry'), async () => {
    const { moved } = await call('POST', ref, '/retry', { jms: Boolean(ref.jms) })
    toast(t(moved ? 'messages.moved' : 'messages.notMoved', { queue: to }), moved ? 'good' : 'bad')
  })

/** @param {Ref} ref */
async function move(ref) {
  /** @type {{ name: string }[]} */
  let all = []
  if (!(await attempt(t('messages.moveTitle'), async () => (all = await server.api('GET', path`queues/${ref.vhost}`)))))
    return
  const names = all.map(({ name }) => name).filter((name) => name !== ref.queue)
  return openForm({
    title: () => t('messages.moveTitle'),
    action: () => t('messages.moveNow'),
    values: { queue: '' },
    rules: {
      queue: (queue, values) =>
        needed()(queue, values) || (names.includes(queue) ? '' : t('messages.noOtherQueue', { queue })),
    },
    fields: (form) =>
      field(form, 'queue', {
        label: t('messages.moveTo'),
        list: names.filter((name) => !name.includes('://')),
        width: 30,
      }),
    errorsAt: 'queue',
    async work({ queue }) {
      const { moved } = await call('POST', ref, '/move', { queue })
      if (!moved) throw new Error(t('messages.notMoved', { queue }))
      toast(t('messages.moved', { queue }), 'good')
    },
  }).closed
}

/** @param {Ref} ref */
async function remove(ref) {
  const title = t('messages.deleteTitle')
  const action = t('topics.delete')
  if (await confirm({ title, text: t('messages.deleteText'), action, danger: true }))
    await attempt(action, () => call('DELETE', ref))
}

/**
 * @param {Ref} ref
 * @param {import('./exact.js').Content} content
 * @param {() => void} changed
 * @returns {import('../viewer.js').Action[]}
 */
export function actionsOn(ref, content, changed) {
  const failedQueue = ref.jms ? diedIn(content) : failedIn(content)
  return [
    ...(failedQueue
      ? [{ name: 'retry-message', label: t('messages.retry'), run: () => retry(ref, failedQueue).then(changed) }]
      : []),
    { name: 'move-message', label: t('messages.move'), run: () => move(ref).then(changed) },
    { name: 'delete-message', label: t('topics.delete'), run: () => remove(ref).then(changed), isDangerous: true },
  ]
}
