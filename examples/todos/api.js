// Stands in for your server: an ordinary REST API that knows nothing of tabmq. README.md lists its routes.
import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { json } from 'node:stream/consumers'

const PAGE_SIZE = 500
const COOKIE = 'Path=/api; HttpOnly; SameSite=Lax'

const refusal = (status, message) => ({ status, body: { message } })
const isTitle = (title) => typeof title === 'string' && /^.{1,80}$/su.test(title)
const bodyOf = async (request) => Object(await json(request))
const etagOf = (row) => `"${row.version}"`

/** Returns a request handler for `/api/`, which keeps its data in this file. */
export function createApi(file) {
  const stored = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {}
  /** Each row's last change, by `topic/key`. A deleted row stays with the value null, so that the feed reports it. */
  const changes = new Map(stored.changes)
  /** The answers to applied changes, by their Idempotency-Key. A refusal is not kept: its change may be tried again. */
  const answers = new Map(stored.answers)
  const sessions = new Map(stored.sessions)
  let version = stored.version ?? 0

  function save() {
    const data = { version, changes: [...changes], answers: [...answers], sessions: [...sessions] }
    writeFileSync(`${file}.new`, JSON.stringify(data))
    renameSync(`${file}.new`, file)
  }

  const rowOf = (topic, key) => changes.get(`${topic}/${key}`)?.value

  /** A real server would check a password. */
  function logIn({ user }) {
    if (typeof user !== 'string' || !/^[a-z]{1,20}$/.test(user)) return refusal(422, 'A name has 1 to 20 letters a-z.')
    const session = randomUUID()
    sessions.set(session, user)
    save()
    return { status: 204, headers: { 'set-cookie': `session=${session}; Max-Age=86400; ${COOKIE}` } }
  }

  function logOut(session) {
    if (sessions.delete(session)) save()
    return { status: 204, headers: { 'set-cookie': `session=; Max-Age=0; ${COOKIE}` } }
  }

  function feed(since) {
    const later = [...changes.values()].filter((it) => it.version > since).sort((a, b) => a.version - b.version)
    const page = later.slice(0, PAGE_SIZE)
    const rows = page.map(({ topic, key, value }) => ({ topic, key, value }))
    return { status: 200, body: { rows, cursor: page.at(-1)?.version ?? since, more: later.length > PAGE_SIZE } }
  }

  /** Puts `fields`, or deletes the row if they are null. */
  function write(topic, key, fields, user, headers) {
    const id = headers['idempotency-key'] && `${user}/${headers['idempotency-key']}`
    if (answers.has(id)) return answers.get(id)

    const row = rowOf(topic, key)
    if (!row && (!fields || headers['if-match'])) return refusal(404, 'Someone has deleted it.')
    if (row && headers['if-match'] !== etagOf(row)) return refusal(412, 'Someone has changed it.')
    if (fields && !isTitle(fields.title)) return refusal(422, 'A title has 1 to 80 characters.')
    if (fields && topic === 'todos' && !rowOf('lists', fields.list)) return refusal(422, 'The server lacks its list.')
    if (!fields && topic === 'lists' && changes.values().some(({ value }) => value?.list === key))
      return refusal(409, 'The list is not empty.')

    version++
    const ofTodo = fields && topic === 'todos' && { list: fields.list, isDone: Boolean(fields.isDone) }
    const value = fields && { title: fields.title, ...ofTodo, changedBy: user, version }
    changes.set(`${topic}/${key}`, { topic, key, value, version })
    const answer = value ? { status: 200, headers: { etag: etagOf(value) }, body: value } : { status: 204 }
    if (id) answers.set(id, answer)
    save()
    return answer
  }

  async function route(request) {
    const { method, headers } = request
    const { pathname, searchParams } = new URL(request.url, 'http://localhost')
    const session = headers.cookie?.match(/(?:^|; )session=([^;]*)/)?.[1]
    if (method === 'POST' && pathname === '/api/login') return logIn(await bodyOf(request))

    // All tabs share the cookie, so X-User says whose request this is.
    const user = sessions.get(session)
    const isOtherUser = user && (headers['x-user'] ?? user) !== user
    if (method === 'POST' && pathname === '/api/logout') return isOtherUser ? { status: 204 } : logOut(session)
    if (!user || isOtherUser) return refusal(401, 'Please log in.')
    if (method === 'GET' && pathname === '/api/changes') return feed(Number(searchParams.get('since')) || 0)

    const [, topic, key] = pathname.match(/^\/api\/(lists|todos)\/([^/]+)$/)?.map(decodeURIComponent) ?? []
    if (topic && method === 'PUT') return write(topic, key, await bodyOf(request), user, headers)
    if (topic && method === 'DELETE') return write(topic, key, null, user, headers)
    return refusal(404, 'There is no such route.')
  }

  return async (request, response) => {
    const { status, headers, body } = await route(request).catch((error) =>
      refusal(error instanceof SyntaxError || error instanceof URIError ? 400 : 500, error.message),
    )
    response.writeHead(status, { 'content-type': 'application/json', 'cache-control': 'no-store', ...headers })
    response.end(JSON.stringify(body))
  }
}
