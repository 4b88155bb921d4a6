// The header's two dialogs, Share and Cluster. Each is loaded when it is first opened.
import { app } from '../app.js'
import { t } from '../i18n/index.js'
import { openDialog } from '../kit/dialog.js'
import { stylesReady } from '../kit/styles.js'
import { toast } from '../kit/toasts.js'
import { BROKER_NAMES, broker } from './broker.js'

/**
 * Makes a function that opens a dialog, and resolves when it is closed. Like a view, the content is kept while it is not
 * shown, so that a running export goes on and typed texts stay.
 * @param {string} tag @param {() => Promise<unknown>} load @param {() => string} title
 */
function opener(tag, load, title) {
  /** @type {HTMLElement | undefined} */ let content
  /** @type {Promise<void> | null} */ let shown = null
  async function show() {
    try {
      await load()
    } catch (error) {
      console.warn(error)
      return void toast(t('shell.notLoaded'), 'bad')
    }
    await stylesReady()
    content ??= Object.assign(document.createElement(tag), { className: 'dialog-parts' })
    const dialog = openDialog({ title, wide: true, body: () => content })
    const leave = () => dialog.close()
    addEventListener('hashchange', leave)
    await dialog.closed
    removeEventListener('hashchange', leave)
  }
  return () => (shown ??= show().finally(() => (shown = null)))
}

export const showShare = opener(
  'tabmq-share',
  () => import('../views/share/share.js'),
  () => (app.source.can('queues') ? `${t('nav.share')} · ${BROKER_NAMES[broker()]}` : t('nav.share')),
)

export const showCluster = opener(
  'tabmq-cluster-menu',
  () => import('../views/share/cluster-menu.js'),
  () => t('cluster.title', { name: app.source.name }),
)
