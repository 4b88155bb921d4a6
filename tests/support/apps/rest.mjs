// For the tests of synced tables in Node: an app as the guide shows it, and a server with versions and a feed.
import { logLevel } from '../../../dist/sdk/node.js'
import { defer } from '../node.mjs'

export const TOPICS = ['folders', 'notes']
const json = (status, body) => Response.json(body, { status })

/** A server without a network. A note needs its folder, and a row with `bad` is refused. */
export function restServer() {
  const answers = new Map()
  const server = {
    /** By 'topic/key'. A deleted row is null. */
    rows: new Map(),
    versions: new Map(),
    version: 0,
    /** Each applied change, as 'topic/key'. */
    applied: [],
    requests: [],
    cursors: [],
    /** May return a status or a response in place of the server's own, or a promise of nothing to delay it. */
    before: (_record) => undefined,
    beforePull: () => undefined,

    set(path, row) {
      server.versions.set(path, ++server.version)
      server.rows.set(path, row && { ...row, version: server.version })
    },

    apply({ id, topic, key, value, base }) {
      const path = `${topic}/${key}`
      const row = value?.json() ?? null
      const present = server.rows.get(path)
      if (answers.has(id)) return json(200, answers.get(id))
      if (base && !present) return json(404, { error: 'No such row' })
      if (present?.version !== base?.json().version) return json(412, { error: 'Changed meanwhile' })
      if (row?.bad) return json(422, { field: 'bad' })
      if (row?.folder && !server.rows.get(`folders/${row.folder}`)) return json(409, { error: 'No such folder' })
      server.set(path, row)
      server.applied.push(path)
      answers.set(id, server.rows.get(path))
      return json(200, answers.get(id))
    },

    async change(record) {
      server.requests.push(record)
      const other = await server.before(record)
      return typeof other === 'number' ? json(other, {}) : (other ?? server.apply(record))
    },

    async changesSince(cursor) {
      server.cursors.push(cursor)
      const rows = [...server.rows]
        .filter(([path]) => server.versions.get(path) > (cursor ?? 0))
        .map(([path, value]) => ({ topic: path.split('/')[0], key: path.split('/')[1], value }))
      const page = { rows, cursor: server.version }
      const status = await server.beforePull()
      return json(status ?? 200, page)
    },

    /** The rows as `rowsOf` gives them. */
    get all() {
      return Object.fromEntries([...server.rows].filter(([, row]) => row))
    },
  }
  return server
}

/** Opens both tables. `start` opens the outbox. */
export function openApp(t, cluster, server) {
  const kafka = cluster.kafka({ logLevel: logLevel.NOTHING })
  const tableOf = (topic) => kafka.table({ topic, decode: 'json' })
  const tables = { folders: tableOf('folders'), notes: tableOf('notes') }
  async function send([record]) {
    const response = await server.change(record)
    if (response.ok && record.value)
      await tables[record.topic].put(record.key.text(), await response.json(), { upstream: false })
    return response
  }
  return {
    ...tables,
    kafka,
    async start(options) {
      const retry = { initialRetryTime: 2, maxRetryTime: 20 }
      const defaults = { topics: TOPICS, send, pull: server.changesSince, retry, logLevel: logLevel.NOTHING }
      const outbox = await cluster.upstream({ ...defaults, ...options })
      defer(t, () => outbox.stop())
      return outbox
    },
    /** The rows of both tables, by 'topic/key'. */
    get all() {
      const rows = TOPICS.flatMap((topic) =>
        [...tables[topic].getSnapshot().rows].map(([key, row]) => [`${topic}/${key}`, row]),
      )
      return Object.fromEntries(rows)
    },
  }
}
