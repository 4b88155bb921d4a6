// Replaces the labels of encoded messages in pictures. The first screen has only this module of the folder.
import { app } from '../../app.js'
import { labelOf } from '../../source/receipts.js'
import { fileOf, hasRegistry, schemas } from '../../state/schemas.js'

/**
 * The record whose key or value is decoded.
 * @typedef {object} RecordContext
 * @property {string} topic
 * @property {number} partition
 * @property {number | string} offset
 */

/**
 * @template Module
 * @param {() => Promise<Module>} load
 */
function onDemand(load) {
  /** @type {{ module?: Module, loading?: Promise<void> }} */
  const state = {}
  const loaded = (/** @type {Module} */ module) => {
    state.module = module
    schemas.changed()
  }
  return () => {
    state.loading ??= load().then(loaded, console.warn)
    return state
  }
}
const records = onDemand(() => import('./record-previews.js'))
const queues = onDemand(() => import('./queue-previews.js'))

/**
 * @param {string} label a message's first bytes as text
 * @param {import('../../state/schemas.js').Scope} scope
 */
const needsSchema = (label, scope) =>
  !app.source.can('rewind') &&
  (fileOf([scope]) || label.startsWith('\0\0') || (hasRegistry() && /[\p{Cc}\uFFFD]/u.test(label)))

/** @param {import('./previews.js').Preview | undefined} preview */
function labelOfPreview(preview) {
  const label = preview?.bytes && labelOf(preview.bytes)
  // A picture chooses among an object's fields by itself.
  if (preview?.state !== 'unknown' || label?.startsWith('{')) return label
  return `#${String(preview.id).slice(0, 8)} ${label?.replace(/["[\]]/g, '') ?? ''}`
}

/**
 * @template {string | null | undefined} Label
 * @param {RecordContext} place
 * @param {Label} label
 * @param {'key' | 'value'} [part]
 */
export function recordLabel(place, label, part = 'value') {
  if (typeof label !== 'string' || !needsSchema(label, { part, name: place.topic })) return label
  return labelOfPreview(records().module?.recordPreview(place, label, part).preview) ?? label
}

/**
 * Decodes a record that is at hand, so that `recordLabel` need not fetch it.
 * @param {RecordContext} place
 * @param {string} label
 * @param {'key' | 'value'} part
 * @param {import('./record-previews.js').Record} record
 */
export async function prepareLabel(place, label, part, record) {
  if (!needsSchema(label, { part, name: place.topic })) return
  await records().loading
  await records().module?.recordPreview(place, label, part, record).done
}

/**
 * @param {string} vhost
 * @param {string} name the name of the queue
 * @param {{ id: number, text: string | null }} message
 */
export function queuedLabel(vhost, name, { id, text }) {
  if (text === null || !needsSchema(text, { part: 'body', name, vhost })) return text
  return labelOfPreview(queues().module?.queuePreview({ vhost, id, queues: [name] }, text.slice(0, 12))) ?? text
}
