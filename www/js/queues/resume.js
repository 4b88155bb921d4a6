// After a reload, the clients that the user has built in Play start with the first view of queues.
import { app } from '../app.js'
import { t } from '../i18n/index.js'
import { toast } from '../kit/toasts.js'

export function resumePlay() {
  if (!app.isPlayground) return
  import('./clients.js').then(
    ({ resumeClients }) => resumeClients(),
    () => toast(t('start.files'), 'bad'),
  )
}
