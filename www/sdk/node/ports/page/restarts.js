// Leads the open pages of `npx tabmq --ui` to the command's next run (js/shell/restart.js in the page).
//
// Between two runs, any local user can listen on the page's port, read the token of a reload, and plant a service
// worker. So each run has a new port and token. The next run only says at the old port where it is, encrypted with a
// key that the pages got after they joined, and that they never send. Another program at that port can neither read nor
// forge the address. Two runs belong to one command if they have the same folder and arguments.
//
// Each command has a file that only its user can read, with `{ version: 1, port, key }` of the last run that a page
// joined. That run keeps the file's time fresh, so the key expires KEY_LIFE_MS after the run ends.
import { createCipheriv, createHash, randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { open, readdir, rm, stat, utimes } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { removeFile } from '../../folder/remove.js'

const VERSION = 1
/** How long a key outlives its run, so that a visitor can't come back days later. */
const KEY_LIFE_MS = 10 * 60_000
const RENEW_EVERY_MS = 10_000

/** @param {string} command */
const fileOf = (command) =>
  join(
    process.env.XDG_CACHE_HOME || join(homedir(), '.cache'),
    'tabmq/ui',
    createHash('sha256').update(command).digest('hex'),
  )

/** @param {import('node:fs').Stats} stats */
const remainingLifeMs = ({ mtimeMs }) => Math.min(KEY_LIFE_MS, mtimeMs + KEY_LIFE_MS - Date.now())

/** @param {string} path */
async function removeIfExpired(path) {
  if (remainingLifeMs(await stat(path)) <= 0) await rm(path)
}

/**
 * Reads the port and key of the command's last run, and rejects if there is none. It also deletes the expired files of
 * all commands.
 * @param {string} command
 * @returns {Promise<{ port: number, key: string, lifeMs: number }>}
 */
export async function lastRun(command) {
  const folder = dirname(fileOf(command))
  const names = (await readdir(folder)).filter((name) => /^[\da-f]{64}$/.test(name))
  await Promise.allSettled(names.map((name) => removeIfExpired(join(folder, name))))
  await using file = await open(fileOf(command))
  const stats = await file.stat()
  const { uid, mode } = stats
  const lifeMs = remainingLifeMs(stats)
  if (lifeMs <= 0) throw new Error('Its key has expired')
  if (process.getuid && (uid !== process.getuid() || mode & 0o077)) throw new Error('Others may know its key')
  const { version, port, key } = JSON.parse(await file.readFile('utf8'))
  if (version !== VERSION || !Number.isInteger(port) || !/^[\da-f]{64}$/.test(key)) throw new Error('Unknown format')
  return { port, key: String(key), lifeMs }
}

/**
 * Returns the key for this run's pages, or '' if it can't be stored.
 * @param {string} command
 * @param {number} port
 */
export function noteRun(command, port) {
  const key = randomBytes(32).toString('hex')
  try {
    const file = fileOf(command)
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
    removeFile(file)
    writeFileSync(file, JSON.stringify({ version: VERSION, port, key }), { flag: 'wx', mode: 0o600 })
    setInterval(() => utimes(file, new Date(), new Date()).catch(() => {}), RENEW_EVERY_MS).unref()
    return key
  } catch {
    return ''
  }
}

/**
 * Answers `/running/CHALLENGE`, and returns false for other requests. The challenge makes a recorded answer useless.
 * @param {import('node:http').IncomingMessage} request
 * @param {import('node:http').ServerResponse} response
 * @param {string} key
 * @param {string} address the address of the page
 */
export function answerChallenge({ url = '' }, response, key, address) {
  if (!key || !url.startsWith('/running/')) return false
  const iv = randomBytes(12)
  const cipher = createCipheriv('aes-256-gcm', Buffer.from(key, 'hex'), iv).setAAD(Buffer.from(url))
  const sealed = Buffer.concat([iv, cipher.update(address), cipher.final(), cipher.getAuthTag()])
  response.writeHead(204, { 'tabmq-address': sealed.toString('hex') }).end()
  return true
}
