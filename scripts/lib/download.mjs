// Downloads prebuilt tools. It loads its npm packages on first use, because it is imported before they are installed.
import { chmod, mkdir, mkdtemp, readdir, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { EXE, Failure, programIn } from './env.mjs'
import { move, remove } from './files.mjs'
import { npmPackages } from './npm.mjs'
import { proxyOptions } from './proxy.mjs'

const SILENCE_MS = 20_000
const WHOLE_MS = 600_000
const REDIRECTS_MAX = 10
const RETRIES = {
  maxRetries: 2,
  statusCodes: [408, 429, 500, 502, 503, 504],
  // A host that can't be reached is not tried again, because a machine without network must soon compile the tool.
  errorCodes: ['ECONNRESET', 'EPIPE', 'UND_ERR_BODY_TIMEOUT', 'UND_ERR_PRX_CONN', 'UND_ERR_SOCKET'],
}

/** @param {string} url */
async function get(url) {
  const { EnvHttpProxyAgent, Pool, interceptors, request } = await import('undici')
  const agent = new EnvHttpProxyAgent({
    ...(await proxyOptions()),
    // Many proxies open tunnels only for HTTPS.
    proxyTunnel: false,
    clientFactory: (proxy, options) => new Pool(proxy, { ...options, headersTimeout: SILENCE_MS }),
  })
  try {
    const { statusCode, body } = await request(url, {
      dispatcher: agent.compose(interceptors.retry(RETRIES), interceptors.redirect({ maxRedirections: REDIRECTS_MAX })),
      headersTimeout: SILENCE_MS,
      bodyTimeout: SILENCE_MS,
      signal: AbortSignal.timeout(WHOLE_MS),
    })
    const bytes = Buffer.from(await body.arrayBuffer())
    if (statusCode !== 200) throw Object.assign(new Error(), { statusCode })
    return bytes
  } finally {
    await agent.destroy()
  }
}

/**
 * The body at a URL. With TABMQ_MIRROR, https://HOST/PATH comes from TABMQ_MIRROR/HOST/PATH.
 * @param {string} original
 */
export async function download(original) {
  await npmPackages()
  const { TABMQ_MIRROR } = process.env
  const url = TABMQ_MIRROR ? TABMQ_MIRROR.replace(/\/?$/, '/') + original.slice('https://'.length) : original
  if (!/^https?:/i.test(url) || !URL.canParse(url))
    throw new Failure('TABMQ_MIRROR must be a URL, such as https://mirror.example.com/tools')

  return get(url).catch(({ code, message, statusCode }) => {
    const cause = code === 'ERR_INVALID_URL' ? 'the proxy must be a URL, such as http://proxy:8080' : message || code
    throw new Failure(`${url} can't be downloaded (${statusCode >= 300 ? `status ${statusCode}` : cause})`)
  })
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
 * Puts programs from an archive into a tool's folder. A program appears there whole, or not at all.
 * @param {string} url
 * @param {string[]} names
 * @param {string} tool the folder
 */
export async function downloadPrograms(url, names, tool) {
  const archive = await download(url)

  await mkdir(join(tool, 'bin'), { recursive: true })
  const folder = await mkdtemp(join(tool, 'download-'))
  try {
    await unpack(archive, folder).catch((error) => {
      throw new Failure(`${url} is damaged (${error.message})`)
    })
    const entries = await readdir(folder, { recursive: true })
    for (const name of names) {
      const path = entries.find((path) => basename(path) === name + EXE)
      if (!path) throw new Failure(`${url} has no ${name}`)
      await chmod(join(folder, path), 0o755)
      await move(join(folder, path), programIn(tool, name))
    }
  } finally {
    await remove(folder)
  }
}
