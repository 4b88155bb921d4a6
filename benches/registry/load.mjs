// Node's HTTP clients are slower than its server, so this one pipelines requests on plain sockets and only counts
// status lines.
import { connect } from 'node:net'
import { timed } from '../harness/figures.js'

const CONNECTIONS = 8
const PIPELINED = 10
const STATUS_LINE = /HTTP\/1\.1 \d{3}/g
const OK = 'HTTP/1.1 200'

/**
 * Looks up the ids from 1 to `ids` in turn. `busy` is the share of one core that this process used.
 * @param {number} port
 * @param {number} ids
 * @param {number} lookups
 */
export async function lookUp(port, ids, lookups) {
  let sent = 0
  const request = () => `GET /schemas/ids/${1 + (sent++ % ids)} HTTP/1.1\r\nHost: 127.0.0.1:${port}\r\n\r\n`
  const connection = () =>
    new Promise((resolve, reject) => {
      const socket = connect({ host: '127.0.0.1', port, noDelay: true }).setEncoding('latin1')
      let pending = 0
      let tail = ''
      function send() {
        if (sent >= lookups) return resolve(socket.destroy())
        pending = PIPELINED
        socket.write(Array.from({ length: PIPELINED }, request).join(''))
      }
      socket.on('connect', send).on('error', reject)
      socket.on('end', () => reject(new Error('The server closed a connection.')))
      socket.on('data', (chunk) => {
        const text = tail + chunk
        const statuses = text.match(STATUS_LINE) ?? []
        if (statuses.some((status) => status !== OK)) return reject(new Error(`A lookup failed: ${text}`))
        // A status line can span two chunks.
        tail = text.slice(1 - OK.length)
        pending -= statuses.length
        if (pending === 0) send()
      })
    })
  const before = process.cpuUsage()
  const ms = await timed(() => Promise.all(Array.from({ length: CONNECTIONS }, connection)))
  const { user, system } = process.cpuUsage(before)
  return { rate: (1000 * sent) / ms, busy: (user + system) / 1000 / ms }
}
