// Logins in mounted files are read as the broker reads them, and a file that can't be read opens no port.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { queueAccess } from '../../../../www/sdk/node/access.js'
import { folderWith } from '../../../support/storage/folders.mjs'
import { withServices } from './tools.mjs'

/** The plan for a service that mounts these files at /conf. */
function mounting(t, files, service = { image: 'apache/activemq-classic' }) {
  const folder = folderWith(t, {})
  for (const [name, contents] of Object.entries(files)) writeFileSync(join(folder, name), contents)
  return withServices(t, { mq: { ports: ['61616'], ...service, volumes: [`${folder}:/conf`] } })
}

const withUsers = (users) => `<?xml version="1.0"?>\r\n<broker>\r\n${users}\r\n</broker>`
const inLatin1 = (xml) => xml.replace('?>', ' encoding="ISO-8859-1"?>')
const user = (name, password) => `<authenticationUser username="${name}" password="${password}"/>`

test("activemq.xml's passwords are read as XML defines them, in UTF-8 and UTF-16", (t) => {
  const users = [
    user('a', 'a&lt;b'),
    user('b', 'a>b'),
    user('c', '&#233;&amp;lt;&quot;é'),
    `<!-- ${user('d', 'x')} -->`,
  ]
  const xml = withUsers(`${users.join('')}<note><![CDATA[${user('e', 'x')}]]></note>`)
  const jetty = '<!DOCTYPE beans SYSTEM "beans.dtd"><beans><bean class="ConstraintSecurityHandler"/></beans>'

  for (const contents of [xml, `\ufeff${xml}`, Buffer.from(`\ufeff${xml}`, 'utf16le')]) {
    const [service] = mounting(t, { 'activemq.xml': contents, 'jetty.xml': jetty }).queueServices
    assert.deepEqual([service.users, service.doubts], [{ a: 'a<b', b: 'a>b', c: 'é&lt;"é' }, []])
  }
})

test('a login is found in any mounted XML file, and beside unusual text', { timeout: 20_000 }, (t) => {
  for (const files of [
    { 'activemq.xml': inLatin1(withUsers(`<!-- é --><${'a'.repeat(200_000)}/>${user('a', 'p')}`)) },
    {
      'activemq.xml': '<beans><import resource="login.xml"/><broker plugins="#login"/></beans>',
      'login.xml': '<beans><amq:jaasAuthenticationPlugin id="login"/></beans>',
      'users.properties': 'a=p',
    },
  ])
    assert.deepEqual(mounting(t, files).queueServices[0].users, { a: 'p' })
})

test('only the connectors of the XML get a port, which is the usual one in place of a variable', (t) => {
  const service = { image: 'apache/activemq-classic', ports: ['61616', '61613'] }
  for (const [uris, addresses] of /** @type {[string[], object][]} */ ([
    [['tcp://0.0.0.0:61616', 'vm://0'], [{ openwire: [''] }]],
    [['tcp://127.0.0.1:${port}'], [{ openwire: ['127.0.0.1'] }]],
    [['stomp://0.0.0.0:${port}'], [{ stomp: [''] }]],
    [['stomp://0.0.0.0:61616', 'tcp://0.0.0.0:${port}'], [{ stomp: [''] }]],
    [['${uri}'], []],
  ])) {
    const acceptors = uris.map((uri) => `<acceptor name="a">${uri}</acceptor>`).join('')
    const files = {
      'broker.xml': '<core><xi:include href="a.xml"/></core>',
      'a.xml': `<acceptors>${acceptors}</acceptors>`,
    }
    const [{ ports }] = mounting(t, files, service).queueServices
    assert.deepEqual(
      ports.map((port) => port.addresses),
      addresses,
      uris.join(),
    )
  }
})

test("users.properties has Java's escapes, separators and continued lines", (t) => {
  const [service] = mounting(t, {
    'activemq.xml': withUsers('<jaasAuthenticationPlugin/>'),
    'users.properties': '! a=1\na=p\\\\q\\u00e9\r\nb two\nc\\:d : x\\\n  y\ne=old\ne=ENC(new)\n',
  }).queueServices

  assert.deepEqual(service.users, { a: 'p\\qé', b: 'two', 'c:d': 'xy' })
  assert.throws(() => mounting(t, { 'artemis-users.properties': 'a=p\\users' }), /users\.properties has \\u without/)
})

test('an XML file is read in the encoding that it declares', (t) => {
  const xml = inLatin1(withUsers(`<description>réglage</description>${user('a', 'sécret')}`))
  // As in ActiveMQ, the declaration counts even if an editor has saved the file as UTF-8.
  for (const [encoding, password] of /** @type {const} */ ([
    ['latin1', 'sécret'],
    ['utf8', 'sÃ©cret'],
  ])) {
    const [{ users, doubts }] = mounting(t, { 'activemq.xml': Buffer.from(xml, encoding) }).queueServices
    assert.deepEqual([users, doubts], [{ a: password }, []])
  }
})

test("an XML file that can't be parsed closes the ports, and the warning has no password", (t) => {
  for (const [contents, cause] of /** @type {const} */ ([
    [withUsers(user('a', 'x&secret;')), /line 3 is not well-formed XML/],
    [withUsers(user('a', 'x<secret')), /line 3 is not well-formed XML/],
    ['<beans><!-- <broker>', /line 1 is not well-formed XML/],
    ['', /line 1 is not well-formed XML/],
    ['<a>'.repeat(100_000), /nested more than 100 levels deep/],
    ['<a>'.repeat(101) + '</a>'.repeat(101), /nested more than 100 levels deep/],
    [Buffer.from(withUsers(user('a', 'sécret')), 'latin1'), /line 3 is not UTF-8\. Save/],
    [Buffer.from(withUsers(user('a', 'secret')), 'utf16le'), /without a byte order mark\. Save/],
    [inLatin1(withUsers(user('a', 'sécret'))).replace('ISO-8859-1', 'Klingon'), /klingon.* not supported/i],
    [withUsers('<xi:include href="more/login.xml"/>'), /includes more\/login\.xml, which is not mounted/],
    [withUsers('<xi:include href="more/activemq.xml"/>'), /includes more\/activemq\.xml/],
    ['<plugins><xi:include href="login.xml"/></plugins>', /includes login\.xml/],
    ['<!DOCTYPE broker [<!ATTLIST authenticationUser password CDATA "secret">]><broker/>', /DOCTYPE/],
  ])) {
    const plan = mounting(t, { 'activemq.xml': contents })
    const [service] = plan.queueServices
    const { isOpen, warning } = queueAccess(plan, { host: '127.0.0.1' }).port(service, service.ports[0], 'openwire')

    assert.equal(isOpen, false, String(cause))
    assert.match(String(warning), /\/conf\/activemq\.xml/)
    assert.match(String(warning), cause)
    assert.doesNotMatch(String(warning), /secret/)
  }
})

test('a script or a file of users in another encoding is refused, but a program is not', (t) => {
  const rabbit = { image: 'rabbitmq:4', ports: ['5672'], command: ['sh', '-c', '/conf/start'] }
  const script = Buffer.from('#!/bin/sh\nrabbitmq-server &\nrabbitmqctl change_password guest sécret\n', 'latin1')
  const users = { 'artemis-users.properties': Buffer.from('a=sécret', 'latin1') }

  assert.throws(() => mounting(t, { start: script }, rabbit), /start: line 3 is not UTF-8\. Save/)
  assert.throws(() => mounting(t, users), /users\.properties: line 1 is not UTF-8\. Save/)
  assert.equal(mounting(t, { start: Buffer.from('7f454c46020100ff', 'hex') }, rabbit).queueServices.length, 1)
})
