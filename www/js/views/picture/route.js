// The route of the message that is open in the viewer, which the pictures highlight.
import { Notifier } from '../../notifier.js'

/**
 * @typedef {{ topic: string, partition: number, offset: number, clients: { name: string, group: string | null }[],
 *   groups?: string[] }} RecordRoute clients: those that are known to have sent or received it. groups:
 *   those that have committed it
 * @typedef {import('../../queues/traffic-types.js').Recorded} Recorded
 * @typedef {object} HighlightedRoute
 * @property {RecordRoute} [record]
 * @property {Recorded[]} [messages]
 */

/** Holds the route that the pictures highlight, and notifies them when it changes. */
class Route extends Notifier {
  /** @type {HighlightedRoute} */
  shown = {}

  /** @param {HighlightedRoute} shown */
  show(shown) {
    this.shown = shown
    this.changed()
  }
}

export const route = new Route()
