// What `npx tabmq` prints after `ready`.

/** It names the folder, because npx would look for tabmq on npm elsewhere. @param {string} address @param {string} topic */
export const roundTripHint = (address, topic) => `Try it with kcat, in another terminal:
    echo hello | kcat -b ${address} -P -t ${topic}
    kcat -b ${address} -C -t ${topic} -e
Or without kcat, in the folder where you installed tabmq:
    echo hello | npx tabmq produce --bootstrap-server ${address} --topic ${topic}
    npx tabmq consume --bootstrap-server ${address} --topic ${topic} --from-beginning`

/**
 * The commands to try on the first listener, if they would work.
 * @param {import('../../index.js').Addresses | undefined} addresses @param {Record<string, unknown>} config of the brokers
 * @param {import('../../index.js').TopicSpec[]} topics that exist from the start
 */
export function kafkaHint(addresses, config, topics) {
  // A compacted topic refuses a record without a key.
  const takesAny = topics.find(
    ({ configEntries = [] }) => !configEntries.some(({ value }) => /compact/.test(String(value))),
  )
  const topic = /^\s*false\s*$/i.test(String(config['auto.create.topics.enable'])) ? takesAny?.topic : 'greetings'
  if (!topic || !addresses || Object.values(addresses.protocols ?? {})[0] !== 'PLAINTEXT') return ''
  return `${roundTripHint(addresses[0], topic)}\n`
}

/** Says what clients need, as a whole line or none. @param {{ tls?: unknown, users?: unknown, clientCertificate?: unknown }[]} ports that are open */
export function securityHint(ports) {
  const needsOf = (/** @type {typeof ports} */ some) =>
    [
      some.some(({ tls }) => tls) && 'TLS',
      some.some((port) => port.clientCertificate) && 'a client certificate',
      some.some(({ users }) => users) && 'a login',
    ].filter(Boolean)
  const needs = needsOf(ports)
  if (needs.length === 0) return ''
  const isForAll = ports.every((port) => needsOf([port]).length === needs.length)
  const sentence = isForAll ? `Clients need ${needs.join(' and ')}` : `Some ports need ${needs.join(' or ')}`
  return `${sentence}: see docs/node/access.md in the package.\n`
}
