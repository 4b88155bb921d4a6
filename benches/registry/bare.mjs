// An HTTP server that answers each request with the same text: `node bare.mjs PORT TEXT`.
import { createServer } from 'node:http'

const [port, text] = process.argv.slice(2)
const headers = { 'content-type': 'application/vnd.schemaregistry.v1+json', 'content-length': Buffer.byteLength(text) }
createServer((_, response) => response.writeHead(200, headers).end(text)).listen(Number(port), '127.0.0.1', () =>
  console.log('ready'),
)
