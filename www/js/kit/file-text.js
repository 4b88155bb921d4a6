// Reads a small text file that the user has chosen.
import { decodeText } from '../../sdk/text.js'
import { t } from '../i18n/index.js'

/**
 * Rejects with a message for the user if the file is no text.
 * @param {Blob} file
 */
export async function fileText(file) {
  const bytes = new Uint8Array(await file.arrayBuffer())
  try {
    return decodeText(bytes)
  } catch (cause) {
    throw new Error(t('share.notText'), { cause })
  }
}
