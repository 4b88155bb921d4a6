// A sentence for the next page that opens a cluster, such as what was imported into it.
import { store, stored } from '../kit/settings.js'
import { toast } from '../kit/toasts.js'

/**
 * @param {string} cluster
 * @param {string} text
 */
export const greetIn = (cluster, text) => store('greeting', `${cluster} ${text}`)

/**
 * Shows the sentence, once.
 * @param {string} cluster
 */
export function greet(cluster) {
  const greeting = stored('greeting')
  if (!greeting?.startsWith(`${cluster} `)) return
  store('greeting', '')
  toast(greeting.slice(cluster.length + 1), 'good')
}
