// A compressed body as the viewer shows it.
import { t } from '../../i18n/index.js'
import { INFLATED_MAX, inflated } from './compressed.js'

/** @typedef {import('./viewer.js').Part} Part */

/**
 * The viewer draws again with each step of a history.
 * @type {WeakMap<Uint8Array, ReturnType<typeof inflated>>}
 */
const known = new WeakMap()

/**
 * @param {Part} part
 * @returns {Part}
 */
export function decompressed(part) {
  const { bytes, stored, size = bytes?.length ?? 0 } = part
  if (!bytes || !stored?.compression) return part
  if (!known.has(bytes)) known.set(bytes, inflated(bytes, size > bytes.length))
  const plain = known.get(bytes)
  const facts = { compression: stored.compression, size: { bytes: size }, max: { bytes: INFLATED_MAX } }
  if (!plain) return { ...part, note: t('messages.notInflated', facts) }
  const limit = plain.size > INFLATED_MAX ? t('messages.inflatedPartly', facts) : ''
  return { ...part, ...plain, stored: { ...stored, ...plain }, note: `${t('messages.inflated', facts)} ${limit}` }
}
