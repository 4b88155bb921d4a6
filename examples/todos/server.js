// Serves api.js alone, for an app that another server on this computer serves, such as ../rust-trunk.
import { createServer } from 'node:http'
import { createApi } from './api.js'

const LOCAL_ORIGIN = /^http:\/\/(localhost|127\.0\.0\.1)(:\d+)?$/
const PREFLIGHT = {
  'access-control-allow-methods': 'PUT, DELETE',
  'access-control-allow-headers': 'content-type, idempotency-key, if-match, if-none-match, x-user',
}

const api = createApi('todos.json')

const server = createServer((request, response) => {
  const { origin } = request.headers
  if (origin && !LOCAL_ORIGIN.test(origin)) return response.writeHead(403).end()
  if (origin) response.setHeader('access-control-allow-origin', origin)
  response.setHeader('access-control-allow-credentials', 'true')
  if (request.method === 'OPTIONS') return response.writeHead(204, PREFLIGHT).end()
  api(request, response)
})

server.listen(Number(process.env.PORT ?? 3000), '127.0.0.1', () =>
  console.log(`http://127.0.0.1:${server.address().port}/api`),
)
