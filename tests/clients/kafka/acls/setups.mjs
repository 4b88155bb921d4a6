// The clusters of the comparison, and the scenarios that run on each. A scenario builds on those before it.
import { cluster } from './scenarios/cluster.mjs'
import { decisions, openByDefault } from './scenarios/decisions.mjs'
import { fixture } from './scenarios/fixture.mjs'
import { consumerGroups, groupOffsets, groups } from './scenarios/groups.mjs'
import { management } from './scenarios/management.mjs'
import { shareGroups } from './scenarios/shares.mjs'
import { kafkaAcls, kafkajsAcls } from './scenarios/tools.mjs'
import { creation, deletion, fetchSessions, topics, unacknowledged } from './scenarios/topics.mjs'
import { transactions } from './scenarios/transactions.mjs'
import { Stage } from './stage.mjs'

const CONFIG = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin;User:root',
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'share.coordinator.state.topic.num.partitions': 1,
  'group.initial.rebalance.delay.ms': 0,
}

/**
 * @typedef {object} Setup
 * @property {Record<string, string | number | boolean>} config
 * @property {Record<string, (stage: Stage) => Promise<void>>} scenarios by the name of their file in answers/
 */

/** @type {Record<string, Setup>} */
export const SETUPS = {
  closed: {
    config: CONFIG,
    scenarios: {
      topics,
      'fetch-sessions': fetchSessions,
      unacknowledged,
      cluster,
      groups,
      'group-offsets': groupOffsets,
      'consumer-groups': consumerGroups,
      'share-groups': shareGroups,
      transactions,
      creation,
      deletion,
      decisions,
      management,
      kafkajs: kafkajsAcls,
    },
  },
  open: {
    config: { ...CONFIG, 'allow.everyone.if.no.acl.found': true },
    scenarios: { 'open-by-default': openByDefault },
  },
  // Apart from the others, because it needs Java.
  tool: { config: CONFIG, scenarios: { 'kafka-acls': kafkaAcls } },
}

/**
 * Runs each scenario as a subtest.
 * @param {import('node:test').TestContext} t
 * @param {Setup} setup
 * @param {{ open: string, sasl: string }} listeners
 * @param {(name: string, answers: import('./stage.mjs').Answer[]) => Promise<void>} check
 */
export async function play(t, { scenarios }, listeners, check) {
  const stage = new Stage(t, listeners)
  await fixture(stage)
  for (const [name, scenario] of Object.entries(scenarios))
    await t.test(name, async () => {
      stage.answers = []
      await scenario(stage)
      await check(name, stage.answers)
    })
}
