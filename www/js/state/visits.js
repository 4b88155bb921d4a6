// Each opened link gets a cluster of its own. Until the visitor keeps it, it is a visit, and only the latest few stay.
import { store, stored } from '../kit/settings.js'

/**
 * @typedef {object} Visit
 * @property {string} name of the cluster
 * @property {string} from the cluster that the visitor came from
 * @property {boolean} isBuilt false until the link's setup has been applied
 */

export const VISITS_MAX = 3

/**
 * A setup file opens as a link whose text is `text`, while its JSON waits in sessionStorage under `key`. The field `format`
 * tells it from a definitions.json.
 */
export const SETUP_FILE = { format: 'tabmq setup', text: 'file', key: 'tabmq.setup-file' }

/** Oldest first. @returns {Visit[]} */
export function visits() {
  try {
    return JSON.parse(stored('visits') ?? '[]').filter((/** @type {Visit} */ one) => typeof one?.name === 'string')
  } catch {
    return []
  }
}

/** @param {string} name of a cluster */
export const visitOf = (name) => visits().find((one) => one.name === name)

/** Adds or changes a visit, which becomes the latest. @param {Visit} visit */
export function noteVisit(visit) {
  store('visits', JSON.stringify([...visits().filter(({ name }) => name !== visit.name), visit]))
}

/** The cluster, if it still exists, becomes an ordinary one. @param {string} name */
export function endVisit(name) {
  if (visitOf(name)) store('visits', JSON.stringify(visits().filter((one) => one.name !== name)))
}
