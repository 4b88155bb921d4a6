// ACLs as people manage them: with Kafka's kafka-acls, and with kafkajs.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startTools } from '../../../../support/kafka/kafka-tools.mjs'
import { defer, kafkajs } from '../../../../support/node.mjs'
import { ANY_ACL, NOTHING, acls } from '../rights.mjs'
import { USERS } from '../stage.mjs'
import { EXISTING, fetch, produce } from './fixture.mjs'

/** @import { Stage } from '../stage.mjs' */

const ANN = '--allow-principal User:ann'
/** The user, and the arguments. */
const COMMANDS = `admin --list
admin --add ${ANN} --producer --topic own --transactional-id own --idempotent
admin --add ${ANN} --consumer --topic o --group own --resource-pattern-type prefixed
admin --add ${ANN} --producer --topic own
admin --add --deny-principal User:* --deny-host 127.0.0.0/8 --operation Read --topic other
admin --add --allow-principal User:bob --operation Describe --cluster
admin --add ${ANN} --allow-host 10.0.0.0/33 --operation Read --topic own
admin --list
admin --list --topic other --resource-pattern-type match
admin --list --principal User:bob
bob --list --cluster
bob --add --allow-principal User:bob --operation All --cluster
ann --list
admin --remove --force ${ANN} --producer --topic own
admin --remove --force --topic other
admin --list`.split('\n')

/**
 * What kafka-acls has printed, in one line. It prints resources, and the ACLs of each, in no fixed order.
 * @param {string[]} lines
 */
function comparable(lines) {
  const text = lines.join('\n').replace(/(AuthorizationException|InvalidRequestException|ACL command): .*/g, '$1')
  const resources = text.split(/\n(?=\S)/).map((paragraph) => {
    const [resource, ...entries] = paragraph.split('\n').map((line) => line.trim())
    return [resource, ...entries.filter(Boolean).sort()].join(' ').trim()
  })
  return resources.filter(Boolean).sort().join(' | ')
}

/** @param {Stage} stage */
export async function kafkaAcls(stage) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-acls-'))
  defer(stage.test, () => rm(folder, { recursive: true }))
  for (const [user, password] of Object.entries(USERS)) {
    const module = `org.apache.kafka.common.security.plain.PlainLoginModule required username="${user}" password="${password}";`
    const config = ['security.protocol=SASL_PLAINTEXT', 'sasl.mechanism=PLAIN', `sasl.jaas.config=${module}`]
    await writeFile(join(folder, user), config.join('\n'))
  }

  await stage.grant(NOTHING)
  const tools = startTools()
  defer(stage.test, tools.stop)
  for (const [index, command] of COMMANDS.entries()) {
    const [user, ...words] = command.split(' ')
    const connection = ['--bootstrap-server', stage.sasl, '--command-config', join(folder, user)]
    const printed = comparable(await tools.run('AclCommand', [...connection, ...words]))
    stage.note(`${index + 1}. ${user}: kafka-acls ${words.join(' ')}`, printed)
    await stage.caughtUp()
    if (words[0] === '--list') continue
    await stage.ask(`Produce 9 after ${index + 1}`, produce(stage, EXISTING), { omit: ['baseOffset'] })
    await stage.ask(`Fetch 12 after ${index + 1}`, fetch(stage, EXISTING), { omit: ['highWatermark'] })
  }
}

/** @param {Stage} stage */
export async function kafkajsAcls(stage) {
  const stored = acls('Read Topic own… + Deny Write Topic own… from 10.0.0.1')
  /** @param {(typeof stored)[number]} acl */
  const named = ({ patternType, ...rest }) => ({ ...rest, resourcePatternType: patternType })
  const any = { ...named(ANY_ACL), resourceName: undefined, principal: undefined, host: undefined }

  await stage.grant(NOTHING)
  for (const username of /** @type {const} */ (['ann', 'admin'])) {
    const sasl = /** @type {const} */ ({ mechanism: 'plain', username, password: USERS[username] })
    const admin = kafkajs([stage.sasl], { sasl }).admin()
    const calls = {
      createAcls: () => admin.createAcls({ acl: stored.map(named) }),
      describeAcls: async () => (await admin.describeAcls({ ...any, host: '*' })).resources,
      deleteAcls: async () => (await admin.deleteAcls({ filters: stored.map(named) })).filterResponses,
    }
    const withoutMessages = (/** @type {string} */ key, /** @type {unknown} */ value) =>
      key === 'errorMessage' ? undefined : value
    try {
      await admin.connect()
      for (const [name, call] of Object.entries(calls)) {
        const result = await call().catch((error) => error.type ?? error.message)
        stage.note(`${name} by ${username}`, JSON.stringify(result, withoutMessages))
        await stage.caughtUp()
      }
    } finally {
      await admin.disconnect()
    }
  }
}
