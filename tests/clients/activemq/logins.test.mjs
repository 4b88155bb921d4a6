// ActiveMQ's Java client at a port with users.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { java, lacksJava } from '../../support/queues/activemq.mjs'
import { certificate } from '../../support/network/certificates.mjs'
import { open } from '../../support/node.mjs'
import { PRINTED, USERS } from './logins.mjs'

test("ActiveMQ's client logs in over TLS, or is refused as by ActiveMQ", { skip: lacksJava() }, async (t) => {
  const { cert, key, certFile } = await certificate(t)
  const cluster = await open(t, { brokers: 1, config: {} })
  const { openwireUrl } = await cluster.listen({ openwirePort: 0, users: USERS, tls: { cert, key } })
  assert.equal(await (await java('client', 'Logins.java', [String(openwireUrl), certFile])).output(), PRINTED)
})
