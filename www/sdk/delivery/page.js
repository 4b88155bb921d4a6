// Recognizes an HTML page. Logins, captive portals, proxies and a framework's error screens send one, and none of them
// has looked at the work itself.

/** How much of a body is looked at, in characters. */
export const BEGINNING = 1024
export const HTML_TYPE = /^\s*(text\/html|application\/xhtml\+xml)/i
/** This is a page whatever its type: a document, also after a comment or a declaration, or an error that PHP prints. */
const DOCUMENT = /^\s*(<br\b|(<(\?[^>]*|!--((?!-->)[^])*--)>\s*)*<(!doctype\s+)?html\b)/i
/** Express, Flask and PHP call a plain "OK" text/html, so the body decides. A page in UTF-16 has zero bytes. */
const MARKUP = /<[a-z!?/\0]/i
/** The strings of JSON may contain tags, but those of a whole page count anywhere. */
const JSON_START = /^\s*[{["]/
const PAGE_TAG = /<(!doctype|html|head|body|meta|script|form)\b/i
/** A body of at most this many bytes is not an HTML page. */
const SHORT_BYTES = 32

/**
 * @param {import('./response.js').HttpResponse} response
 * @param {string | undefined} text its body unless that is JSON, or undefined if the program has read it
 */
export function isPage(response, text) {
  const beginning = text?.slice(0, BEGINNING)
  if (!HTML_TYPE.test(response.header('content-type'))) return DOCUMENT.test(beginning ?? '')
  if (response.header('refresh')) return true

  if (beginning === undefined) return !(Number(response.header('content-length') || NaN) <= SHORT_BYTES)
  if (beginning.trim() === '') return beginning.length >= BEGINNING
  return (JSON_START.test(beginning) ? PAGE_TAG : MARKUP).test(beginning)
}
