// A certificate for tests of TLS. It is made at test time, so the repository has no key, and nothing expires.
import { execFileSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defer } from './defer.mjs'

const REQUEST =
  'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -out - -days 2 -subj /CN=localhost'

/**
 * A self-signed certificate for localhost and 127.0.0.1 and its key, as PEM texts and as files that last until the end
 * of the test. A client trusts it with `ca: cert`.
 * @param {import('node:test').TestContext} t @param {string} [names] other ones, as in 'DNS:localhost'
 */
export async function certificate(t, names) {
  // Without a DNS name, clients would accept the common name.
  const request = names ? REQUEST.replace('localhost', 'tabmq-test') : REQUEST
  const args = [...request.split(' '), '-addext', `subjectAltName=${names ?? 'DNS:localhost,IP:127.0.0.1'}`]
  const printed = execFileSync('openssl', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
  const [key, cert] = [...printed.matchAll(/-----BEGIN [^]*?-----END .*?-----/g)].map(([block]) => `${block}\n`)
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-tls-'))
  defer(t, () => rm(folder, { recursive: true }))
  const [certFile, keyFile] = [join(folder, 'cert.pem'), join(folder, 'key.pem')]
  await Promise.all([writeFile(certFile, cert), writeFile(keyFile, key, { mode: 0o600 })])
  return { cert, key, certFile, keyFile }
}
