// Servers for TCP and HTTP, with TLS if there is a certificate. Node's modules for TLS and HTTP cost each thread time
// and memory, so they are loaded at their first use.
import { createServer } from 'node:net'

/** The time in which a client must finish the handshake of TLS, in ms. */
const HANDSHAKE_MS = 10000
/** What `openssl x509 -addtrust clientAuth` appends to a certificate. */
const TRUSTED_FOR_CLIENTS = Buffer.from('300c300a06082b06010505070302', 'hex')

/** @typedef {import('./options.js').SecurityOptions['tls']} Pair */

/**
 * @param {Pair} pair
 * @param {import('node:net').ServerOpts} options
 * @param {(socket: import('node:net').Socket) => void} accept is called after the handshake
 * @returns {import('node:net').Server}
 */
export const socketServer = (pair, options, accept) =>
  pair
    ? endHandshakesOnClose(
        process
          .getBuiltinModule('node:tls')
          .createServer(withTls(pair, options), (socket) => (isUntrusted(socket) ? socket.destroy() : accept(socket))),
      )
    : createServer(options, accept)

/**
 * @param {Pair} pair
 * @param {import('node:http').ServerOptions} options
 * @param {import('node:http').RequestListener} serve
 * @returns {import('node:http').Server}
 */
export const httpServer = (pair, options, serve) =>
  pair
    ? endHandshakesOnClose(process.getBuiltinModule('node:https').createServer(withTls(pair, options), serve))
    : process.getBuiltinModule('node:http').createServer(options, serve)

/**
 * @template {object} T
 * @param {NonNullable<Pair>} pair
 * @param {T} options
 */
const withTls = ({ cert, key, ciphers, ca, isCertificateOptional }, options) => ({
  ...options,
  cert,
  key,
  ...(ciphers && { ciphers }),
  ...(ca !== undefined && { ca: trustAnchors(ca), requestCert: true, rejectUnauthorized: !isCertificateOptional }),
  handshakeTimeout: HANDSHAKE_MS,
})

/**
 * Where a certificate is optional, Node also admits one that no trusted CA has signed.
 * @param {import('node:tls').TLSSocket} socket
 */
const isUntrusted = (socket) => !socket.authorized && socket.getPeerX509Certificate() !== undefined

/**
 * Java trusts every CA of a truststore, but OpenSSL only self-signed ones and those that are marked as trusted.
 * @param {string} pem
 */
const trustAnchors = (pem) =>
  [...pem.matchAll(/-----BEGIN CERTIFICATE-----([^-]*)/g)].map(([, body]) => {
    const marked = Buffer.concat([Buffer.from(body, 'base64'), TRUSTED_FOR_CLIENTS]).toString('base64')
    return `-----BEGIN TRUSTED CERTIFICATE-----\n${marked.replace(/.{1,64}/g, '$&\n')}-----END TRUSTED CERTIFICATE-----\n`
  })

/**
 * Makes `close` end the connections that are still in their handshake, which the server's user does not know.
 * @template {import('node:tls').Server} T
 * @param {T} server
 */
function endHandshakesOnClose(server) {
  /** @type {Map<string, import('node:net').Socket>} */
  const pending = new Map()
  // The TLS socket and its TCP socket are different objects, so they are matched by their addresses.
  const keyOf = (/** @type {import('node:net').Socket} */ socket) =>
    `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress}`
  server.on('connection', (/** @type {import('node:net').Socket} */ socket) => {
    const key = keyOf(socket)
    pending.set(key, socket)
    socket.on('close', () => pending.get(key) === socket && pending.delete(key))
  })
  server.on('secureConnection', (socket) => pending.delete(keyOf(socket)))
  // Node reports a handshake that takes too long, but does not close its socket.
  server.on('tlsClientError', (_, socket) => socket.destroy())
  const close = server.close.bind(server)
  server.close = (done) => {
    for (const socket of pending.values()) socket.destroy()
    close(done)
    return server
  }
  return server
}
