// A text in a link: deflated, in base64url.
import { deflateSync } from 'fflate'
import { inflate } from '../../sdk/archive.js'

/** @param {string} text */
export function pack(text) {
  const bytes = deflateSync(new TextEncoder().encode(text), { level: 9 })
  const binary = Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
  return btoa(binary).replace(/\+/g, '-').replace(/\//g, '_').replace(/=/g, '')
}

/**
 * @param {string} packed
 * @param {number} bytesMax the largest size of the text, so that a short link can't fill the memory
 * @returns {{ text: string, fault?: 'damaged' | 'large' }}
 */
export function unpack(packed, bytesMax) {
  try {
    const data = Uint8Array.from(atob(packed.replace(/-/g, '+').replace(/_/g, '/')), (letter) => letter.charCodeAt(0))
    const bytes = inflate(data, bytesMax)
    if (!bytes) return { text: '', fault: 'large' }
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    return text ? { text } : { text, fault: 'damaged' }
  } catch {
    return { text: '', fault: 'damaged' }
  }
}
