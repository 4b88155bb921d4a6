// The certificate and key of a service, if it has them in PEM.
import { X509Certificate, createPrivateKey } from 'node:crypto'

/** @typedef {{ cert: string, key: string }} Tls */

const BITNAMI_FOLDERS = ['/opt/bitnami/kafka/config/certs', '/bitnami/kafka/config/certs']
const INSTEAD = 'Pass a certificate and its key in PEM with --tls-cert and --tls-key'

/** @param {import('./kafka.js').Broker} broker @returns {{ tls?: Tls, problem?: string }} */
export function kafkaCertificate({ config, env, read }) {
  /** A listener's own config wins. @param {string} name */
  const setting = (name) => Object.entries(config).find(([key]) => key.endsWith(`.${name}`))?.[1] ?? config[name]
  const filename = setting('ssl.keystore.filename')
  const location = setting('ssl.keystore.location') ?? (filename && `/etc/kafka/secrets/${filename}`)
  const texts = [
    setting('ssl.keystore.certificate.chain'),
    setting('ssl.keystore.key'),
    location && read(location),
    ...BITNAMI_FOLDERS.flatMap((folder) => [
      read(`${folder}/kafka.keystore.pem`),
      read(`${folder}/kafka.keystore.key`),
    ]),
  ]
  const tls = pairIn(texts.join('\n'), setting('ssl.key.password') ?? env.get('KAFKA_CERTIFICATE_PASSWORD'))
  if (tls) return { tls }
  if (texts.join().includes('-----BEGIN'))
    return { problem: `has no matching certificate and key in its PEM. ${INSTEAD}` }
  if (location && read(location) === undefined && !/\.(jks|p12|pfx)$/i.test(location))
    return { problem: `has the keystore ${location}, which is missing. ${INSTEAD}` }
  return { problem: `has no keystore in PEM, and tabmq reads neither JKS nor PKCS #12. ${INSTEAD}` }
}

/** Undefined unless the text has a certificate and its key. @param {string} text @param {string} [passphrase] @returns {Tls | undefined} */
export function pairIn(text, passphrase = '') {
  // In a property, the lines of PEM are joined with spaces.
  const blocks = [...text.matchAll(/-----BEGIN ([A-Z ]{1,40})-----([\s\w+/=\\]*)-----END/g)].map(([, label, body]) => {
    const lines = body.replace(/\\n|[\s\\]/g, '').replace(/.{1,64}/g, '$&\n')
    return { label, pem: `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n` }
  })
  const cert = blocks.flatMap(({ label, pem }) => (label === 'CERTIFICATE' ? pem : [])).join('')
  try {
    const key = createPrivateKey({
      key: blocks.find(({ label }) => label.endsWith('PRIVATE KEY'))?.pem ?? '',
      passphrase,
    })
    if (!new X509Certificate(cert).checkPrivateKey(key)) return undefined
    return { cert, key: String(key.export({ type: 'pkcs8', format: 'pem' })) }
  } catch {
    return undefined
  }
}
