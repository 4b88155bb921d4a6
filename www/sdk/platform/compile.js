// Compiles the wasm module in a browser: from the script itself (`tabmq/inline`) or from a file.
import { TabmqStartError, coded, setTimeLimit } from '../base/index.js'
import { notePolicy } from './content-policy.js'
import { INLINE_NAME, OPENER_NAME, WASM_NAME } from './file-names.js'
import { wasmFile } from './file-urls.js'
import { embeddedWasm } from './wasm-text.js'

/** The first bytes of every wasm file. */
const MAGIC = [0, 0x61, 0x73, 0x6d]
const HELP = `Import the package as ${INLINE_NAME}, which needs no file, or pass ${OPENER_NAME} a wasmUrl that says where ${WASM_NAME} is (docs/browser/frameworks.md in the package)`
/** A download that brings no byte for this long has failed, in ms. All later starts would wait for it. */
const STALL_MS = 60_000

/**
 * @param {string | URL} [given] the URL of the wasm; by default the package's own
 * @param {() => Promise<void>} [meanwhile] starts work that runs beside the compiler. It is called once the page's
 *   policy is known, and is awaited, because Chromium holds back its answers while the wasm streams in
 */
export function compile(given, meanwhile) {
  const stalled = new AbortController()
  // Browsers replace the reason with their own, such as "The user aborted a request".
  return load(given, meanwhile, stalled).catch((error) => Promise.reject(stalled.signal.reason ?? error))
}

/**
 * @param {string | URL | undefined} given
 * @param {(() => Promise<void>) | undefined} meanwhile
 * @param {AbortController} stalled
 */
async function load(given, meanwhile, stalled) {
  const embedded =
    given === undefined &&
    (await embeddedWasm.load?.().catch((error) => Promise.reject(downloadError(WASM_NAME, error))))
  const url = given ?? wasmFile()
  const response = embedded ? unpackEmbedded(embedded) : await fetchWasm(url, stalled)
  await meanwhile?.()
  try {
    return await WebAssembly.compileStreaming(response)
  } catch (error) {
    if (!(error instanceof WebAssembly.CompileError)) throw downloadError(url ?? WASM_NAME, error)
    throw new TabmqStartError(
      coded(
        'wasmRefused',
        "The browser refuses {url}: {cause}. Either the file is damaged, or a Content-Security-Policy lacks 'wasm-unsafe-eval' in script-src.",
        { url: url ?? WASM_NAME, cause: error },
      ),
      { cause: error },
    )
  }
}

/**
 * @param {string | URL} url
 * @param {unknown} cause
 */
const notLoaded = (url, cause) => coded('notLoaded', `{url} could not be loaded: {cause}. ${HELP}`, { url, cause })

/**
 * @param {string | URL} url
 * @param {unknown} cause
 */
const downloadError = (url, cause) =>
  new TabmqStartError(coded('notLoaded', '{url} could not be loaded: {cause}', { url, cause }), { cause })

/**
 * Takes over the download that a page has begun with a preload link. WebKit allows that only without CORS.
 * @param {string | URL} url
 * @param {AbortSignal} signal
 */
async function request(url, signal) {
  const links = globalThis.document?.querySelectorAll('link[rel=preload][as=fetch]:not([crossorigin])') ?? []
  if ([...links].some((link) => /** @type {HTMLLinkElement} */ (link).href === String(url))) {
    const response = await fetch(url, { mode: 'no-cors', credentials: 'include', signal })
    if (response.type !== 'opaque') return response
  }
  return fetch(url, { signal })
}

/**
 * A response whose body fails if the download stalls.
 * @param {string | URL} url
 * @param {AbortController} stalled is then aborted with the error for the program
 */
async function download(url, stalled) {
  const giveUp = () => stalled.abort(downloadError(url, new Error(`nothing has arrived for ${STALL_MS / 1000} s`)))
  /** @type {<T>(step: Promise<T>) => Promise<T>} */
  const inTime = (step) => step.finally(setTimeLimit(giveUp, STALL_MS))

  /** @param {ReadableStreamDefaultReader | undefined} reader */
  async function watch(reader) {
    let isDone = false
    while (reader && !isDone) isDone = (await inTime(reader.read())).done
  }

  const response = await inTime(request(url, stalled.signal))
  // The response's own reader gets any error too.
  if (response.ok) watch(response.clone().body?.getReader()).catch(() => {})
  return response
}

/**
 * @param {string | URL} url
 * @param {AbortController} stalled
 */
async function fetchWasm(url, stalled) {
  const response = await download(url, stalled).catch((error) => {
    throw new TabmqStartError(notLoaded(url, error), { cause: error })
  })
  if (!response.ok) throw new TabmqStartError(notLoaded(url, `HTTP ${response.status}`))
  notePolicy(response)

  const type = response.headers.get('content-type') ?? 'no type'
  if (type.startsWith('application/wasm')) return response
  // Some servers send .wasm files with another type, which compileStreaming refuses. Others answer every path with
  // their page, which also has another type.
  const body = await response.arrayBuffer().catch((error) => Promise.reject(downloadError(url, error)))
  const bytes = new Uint8Array(body)
  if (!MAGIC.every((byte, at) => bytes[at] === byte))
    throw new TabmqStartError(notLoaded(url, `what is there is no WebAssembly (${type})`))
  return wasmResponse(bytes)
}

/** @param {string} text */
function unpackEmbedded(text) {
  const packed = atob(text)
  const bytes = new Uint8Array(packed.length)
  for (let at = 0; at < bytes.length; at++) bytes[at] = packed.charCodeAt(at)
  return wasmResponse(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip')))
}

/** @param {BodyInit} body */
function wasmResponse(body) {
  return new Response(body, { headers: { 'content-type': 'application/wasm' } })
}
