// A text in a link: deflated, in base64url.
import { deflateSync, inflateSync } from 'fflate'

/** @param {string} text */
export function pack(text) {
  const bytes = deflateSync(new TextEncoder().encode(text), { level: 9 })
  const binary = Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
  return btoa(binary).replace(/\+/g, '-').replace(/\//g, '_').replace(/=/g, '')
}

/**
 * Returns null if the link is damaged.
 * @param {string} packed @param {number} bytesMax a longer text is cut off, so that a short link can't fill the memory
 */
export function unpack(packed, bytesMax) {
  try {
    const bytes = Uint8Array.from(atob(packed.replace(/-/g, '+').replace(/_/g, '/')), (letter) => letter.charCodeAt(0))
    return new TextDecoder('utf-8', { fatal: true }).decode(inflateSync(bytes, { out: new Uint8Array(bytesMax) }))
  } catch {
    return null
  }
}
