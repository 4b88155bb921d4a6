// Downloads prebuilt tools. It loads its npm packages on first use, because it is imported before they are installed.
import { chmod, mkdir, mkdtemp, readdir, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { BIN, CACHE, EXE, Failure } from './env.mjs'
import { move, remove } from './files.mjs'
import { npmPackages } from './npm.mjs'

const TRIES = 3
const SILENCE_MS = 20_000
const WHOLE_MS = 600_000

/**
 * The body at a URL. With TABMQ_MIRROR, https://HOST/PATH comes from TABMQ_MIRROR/HOST/PATH.
 * @param {string} original
 */
export async function download(original) {
  await npmPackages()
  const { Agent, EnvHttpProxyAgent, fetch } = await import('undici')
  const { TABMQ_MIRROR, HTTPS_PROXY, https_proxy } = process.env
  const url = TABMQ_MIRROR ? TABMQ_MIRROR.replace(/\/?$/, '/') + original.slice('https://'.length) : original
  const limits = { headersTimeout: SILENCE_MS, bodyTimeout: SILENCE_MS }
  const dispatcher = HTTPS_PROXY || https_proxy ? new EnvHttpProxyAgent(limits) : new Agent(limits)
  for (let tries = 1; ; tries++) {
    let response
    try {
      response = await fetch(url, { dispatcher, signal: AbortSignal.timeout(WHOLE_MS) })
      const body = Buffer.from(await response.arrayBuffer())
      if (response.ok) return body
      throw new Error(`status ${response.status}`)
    } catch (error) {
      const wasInterrupted = response?.ok
      if (wasInterrupted && tries < TRIES) continue
      throw new Failure(`${url} can't be downloaded (${error.cause?.message || error.cause?.code || error.message})`)
    }
  }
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
 */
export async function downloadPrograms(url, names) {
  const archive = await download(url)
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
