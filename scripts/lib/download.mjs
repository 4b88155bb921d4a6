// Downloads prebuilt tools. It loads its npm packages on first use, because it is imported before they are installed.
import { chmod, mkdir, mkdtemp, readdir, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { checksumOf } from './checksums.mjs'
import { BIN, CACHE, EXE, Failure } from './env.mjs'
import { move, remove } from './files.mjs'
import { npmPackages } from './npm.mjs'
import { proxyChooser } from './proxy.mjs'

/** The pauses before the second and the third try. */
const RETRY_PAUSES_MS = [500, 2000]
const SILENCE_MS = 20_000
const WHOLE_MS = 600_000
const REDIRECTS_MAX = 10

const REDIRECTS = [301, 302, 303, 307, 308]
const TRANSIENT_STATUSES = [408, 429, 500, 502, 503, 504]
/**
 * A host that can't be reached is not tried again, because a machine without network must get to the next source soon.
 */
const TRANSIENT_CODES = ['ECONNRESET', 'EPIPE', 'UND_ERR_BODY_TIMEOUT', 'UND_ERR_SOCKET']

/** @param {number} status */
const statusError = (status) => Object.assign(new Error(`status ${status}`), { status })

/**
 * Keeps the status with which a proxy refuses a tunnel. If it closes the connection instead, undici would reconnect
 * without end.
 * @param {import('undici').Pool} pool the connections to a proxy
 */
function withTunnelErrors(pool) {
  const connect = pool.connect.bind(pool)
  return Object.assign(pool, {
    /** @param {import('undici').Dispatcher.ConnectOptions} options */
    async connect(options) {
      const tunnel = await connect(options).catch((error) => {
        if (error.code !== 'UND_ERR_SOCKET') throw error
        throw Object.assign(new Error(error.message), { code: 'ECONNRESET' })
      })
      if (tunnel.statusCode === 200) return tunnel

      tunnel.socket.on('error', () => {}).destroy()
      throw statusError(tunnel.statusCode)
    },
  })
}

/**
 * Sends one request.
 * @param {URL} url
 * @param {string} [proxy]
 */
async function get(url, proxy) {
  const { Agent, Pool, ProxyAgent, fetch } = await import('undici')
  const limits = { headersTimeout: SILENCE_MS, bodyTimeout: SILENCE_MS }
  /** @type {(origin: string | URL, options: object) => import('undici').Pool} */
  const poolFor = (origin, options) => new Pool(origin, { ...options, ...limits })

  const dispatcher = proxy
    ? new ProxyAgent({
        uri: proxy,
        // Many proxies open tunnels only for HTTPS.
        proxyTunnel: false,
        factory: poolFor,
        clientFactory: (origin, options) => withTunnelErrors(poolFor(origin, options)),
      })
    : new Agent(limits)

  try {
    const response = await fetch(url, { dispatcher, redirect: 'manual', signal: AbortSignal.timeout(WHOLE_MS) })
    const body = Buffer.from(await response.arrayBuffer())
    return { status: response.status, location: response.headers.get('location'), body }
  } finally {
    await dispatcher.destroy()
  }
}

/**
 * Sends a request, and repeats it after a transient failure.
 * @param {URL} url
 * @param {string} [proxy]
 */
async function getWithRetries(url, proxy) {
  for (let tries = 0; ; tries++) {
    try {
      const response = await get(url, proxy)
      const isRedirect = REDIRECTS.includes(response.status) && response.location
      if (response.status !== 200 && !isRedirect) throw statusError(response.status)
      return response
    } catch (error) {
      const cause = error.cause ?? error
      const isTransient = TRANSIENT_STATUSES.includes(cause.status) || TRANSIENT_CODES.includes(cause.code)
      if (!isTransient || tries === RETRY_PAUSES_MS.length) throw cause
    }
    await pause(RETRY_PAUSES_MS[tries])
  }
}

/**
 * The body at a URL. With TABMQ_MIRROR, https://HOST/PATH comes from TABMQ_MIRROR/HOST/PATH.
 * @param {string} original
 */
export async function download(original) {
  await npmPackages()
  const proxyFor = await proxyChooser()
  const { TABMQ_MIRROR } = process.env
  const first = TABMQ_MIRROR ? TABMQ_MIRROR.replace(/\/?$/, '/') + original.slice('https://'.length) : original
  if (!/^https?:/i.test(first) || !URL.canParse(first))
    throw new Failure('TABMQ_MIRROR must be a URL, such as https://mirror.example.com/tools')

  // A redirect can lead to a host for which another proxy applies, or none.
  let url = new URL(first)
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const proxy = proxyFor(url)
    const { status, location, body } = await getWithRetries(url, proxy?.url).catch((error) => {
      const route = proxy ? ` through the proxy in ${proxy.setting}` : ''
      throw new Failure(`${first} can't be downloaded${route} (${error.message || error.code})`)
    })
    if (status === 200) return body
    url = new URL(String(location), url)
  }
  throw new Failure(`${first} can't be downloaded (too many redirects)`)
}

/**
 * @param {Buffer} archive a .zip or a .tar.gz
 * @param {string} folder
 */
async function unpack(archive, folder) {
  if (archive.toString('latin1', 0, 2) === 'PK') {
    const { unzipSync } = await import('fflate')
    const files = Object.entries(unzipSync(archive)).filter(([path]) => !path.endsWith('/'))
    for (const [path, bytes] of files) await writeFile(join(folder, basename(path)), bytes)
  } else {
    const { extract } = await import('tar')
    const file = join(folder, 'archive')
    await writeFile(file, archive)
    await extract({ file, cwd: folder, strict: true, preserveOwner: false })
  }
}

/**
 * Puts programs from an archive among the project's tools. A program appears there whole, or not at all.
 * @param {string} url
 * @param {string[]} names
 * @param {string} [checksum] that the archive must have
 */
export async function downloadPrograms(url, names, checksum) {
  const archive = await download(url)
  if (checksum && checksumOf(archive) !== checksum)
    throw new Failure(`${url} is not installed, because its checksum is not the one in scripts/checksums.txt`)

  await mkdir(BIN, { recursive: true })
  const folder = await mkdtemp(join(CACHE, 'download-'))
  try {
    await unpack(archive, folder).catch((error) => {
      throw new Failure(`${url} is damaged (${error.message})`)
    })
    const entries = await readdir(folder, { recursive: true })
    for (const name of names.map((name) => name + EXE)) {
      const path = entries.find((path) => basename(path) === name)
      if (!path) throw new Failure(`${url} has no ${name}`)
      await chmod(join(folder, path), 0o755)
      await move(join(folder, path), join(BIN, name))
    }
  } finally {
    await remove(folder)
  }
}
