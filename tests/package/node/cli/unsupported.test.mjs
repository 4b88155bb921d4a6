// What clients are told about features that tabmq lacks.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer, kafkajs, socketTo, until } from '../../../support/node.mjs'
import { askingAt, start } from '../compose/access-tools.mjs'
import { folderWith } from '../../../support/storage/folders.mjs'
import { kafka } from '../../../support/compose/projects.mjs'

test("ACL requests get SECURITY_DISABLED, and a client of AMQP 1.0 on OpenWire's port gets a hint", async (t) => {
  const services = {
    k: kafka({}, { ports: ['9092:9092'] }),
    jms: { image: 'apache/activemq-classic', ports: ['61616:61616'] },
  }
  const { at, printed } = await start(t, '--config-file', folderWith(t, { 'compose.yml': { services } }))
  const broker = at['Kafka PLAINTEXT']
  const admin = kafkajs([broker]).admin()
  defer(t, () => admin.disconnect())
  const topic = { resourceType: 2, resourceName: 'orders', resourcePatternType: 3 }
  const acl = { ...topic, principal: 'User:app', host: '*', operation: 3, permissionType: 3 }
  const disabled = { type: 'SECURITY_DISABLED' }
  await assert.rejects(admin.describeAcls(acl), disabled)
  await assert.rejects(admin.createAcls({ acl: [acl] }), disabled)
  await assert.rejects(admin.deleteAcls({ filters: [acl] }), disabled)
  // DeleteAcls 3, with two filters that match anything.
  const answer = await askingAt(t, broker)(31, 3, `00 03 ${'01 00 01 00 00 01 01 00'.repeat(2)} 00`)
  assert.match(answer.toString('hex'), /^000000000003(0036.+0100)\1(00)$/)

  socketTo(at['jms OpenWire']).resume().write('AMQP\x03\x01\0\0')
  await until('the flag is named', () => /speaks AMQP 1.0 .* with --activemq-amqp-port.* --amqp-port/.test(printed.err))
})
