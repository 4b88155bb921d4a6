// Restricted users get from tabmq what they get from Apache Kafka 4.4 (compare.mjs).
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { lacksJava } from '../../../support/queues/activemq.mjs'
import { API_KEYS } from '../../../support/kafka/wire/schemas.mjs'
import { open } from '../../../support/node.mjs'
import { inTabmq } from './differences.mjs'
import { mismatches, recorded } from './recorded.mjs'
import { NOTHING } from './rights.mjs'
import { SETUPS, play } from './setups.mjs'
import { Stage, USERS } from './stage.mjs'

/** @import { TestContext } from 'node:test' */

/**
 * @param {TestContext} t
 * @param {import('./setups.mjs').Setup} setup
 */
async function start(t, { config }) {
  // Each refusal is a warning.
  t.mock.method(console, 'warn', () => {})
  const cluster = await open(t, { brokers: 1, config })
  const { listeners } = await cluster.listen({
    users: USERS,
    listeners: [
      { name: 'open', protocol: 'PLAINTEXT' },
      { name: 'sasl', protocol: 'SASL_PLAINTEXT' },
    ],
  })
  return { open: listeners.open[0], sasl: listeners.sasl[0] }
}

/** @param {import('./setups.mjs').Setup} setup */
const asRecorded = (setup) => async (/** @type {TestContext} */ t) =>
  play(t, setup, await start(t, setup), async (name, answers) => {
    const found = mismatches((await recorded(name)).map(inTabmq), answers)
    assert.ok(found.length === 0, found.join('\n'))
  })

test('each request is allowed, refused or answered in part as by Kafka', asRecorded(SETUPS.closed))
test('with allow.everyone.if.no.acl.found, a resource is open until it has an ACL', asRecorded(SETUPS.open))
test('kafka-acls prints what it prints with Kafka', { skip: lacksJava(), tags: ['tools'] }, asRecorded(SETUPS.tool))

/** The APIs that refuse nobody. Those that list leave out what the user may not describe. */
const NEVER_REFUSED = [
  'ApiVersions',
  'DescribeCluster',
  'ListGroups',
  'ListTransactions',
  'SaslAuthenticate',
  'SaslHandshake',
]

test('the comparison has a refusal of each API that clients may call, for a user without rights', async () => {
  const answers = (await Promise.all(Object.keys(SETUPS.closed.scenarios).map(recorded))).flat()
  const withoutRights = answers.filter(({ rights }) => rights === NOTHING)
  /** @param {typeof answers} some */
  const apisNotIn = (some) => [...API_KEYS.keys()].filter((api) => !some.some(({ what }) => what.startsWith(`${api} `)))
  assert.deepEqual(apisNotIn(withoutRights), [])
  // A super user's requests are recorded as without rights too, so only a refusal shows that an API is checked.
  const refusals = withoutRights.filter(({ answer }) => answer.includes('AuthorizationFailed'))
  assert.deepEqual(apisNotIn(refusals).sort(), NEVER_REFUSED)
})

test("a request for all users' credentials is refused, which Kafka never answers", async (t) => {
  const stage = new Stage(t, await start(t, SETUPS.closed))
  await stage.ask('DescribeUserScramCredentials 0', { users: null })
  assert.equal(stage.answers[0].answer, '{errorCode=ClusterAuthorizationFailed}')
})
