// What tabmq reads of a file's access rules: the authorizer's configs, the ACLs of its scripts, and clients' names.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { controlAccess, queueAccess } from '../../../../www/sdk/node/access.js'
import { unenforcedOf } from '../../../../www/sdk/node/cli/authorizer.js'
import { planOf } from '../../../../www/sdk/node/config/plan.js'
import { principalMapping } from '../../../../www/sdk/node/ports/kafka/principal-mapping.js'
import { schemaRights } from '../../../../www/sdk/node/ports/registry/schema-rights.js'
import { kafka } from '../../../support/compose/projects.mjs'
import { folderWith } from '../../../support/storage/folders.mjs'
import { planned, withServices } from './tools.mjs'

const STANDARD = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
const ON = { KAFKA_AUTHORIZER_CLASS_NAME: STANDARD }
const TYPES = ['', '', 'Topic', 'Group', 'Cluster', 'Id', 'Token', 'User']
const OPERATIONS =
  '  All Read Write Create Delete Alter Describe ClusterAction DescribeConfigs AlterConfigs IdempotentWrite CreateTokens'
const ADD = 'kafka-acls.sh --bootstrap-server k:9092 --command-config hunter2 --add'

const k = (environment, more) => kafka(environment, { ports: ['9092'], ...more })
const textOf = (acl) =>
  [
    `${acl.permissionType === 3 ? '+' : '-'}${acl.principal}${acl.host === '*' ? '' : `@${acl.host}`}`,
    OPERATIONS.split(' ')[acl.operation],
    `${TYPES[acl.resourceType]}:${acl.resourceName}${acl.resourcePatternType === 4 ? '…' : ''}`,
  ].join(' ')

/** @param {import('node:test').TestContext} t */
function withScript(t, script, broker = /** @type {object} */ (k(ON))) {
  const init = { image: 'apache/kafka', volumes: ['./init.sh:/init.sh'], command: 'sh /init.sh' }
  const { acls, unenforced, warnings } = withServices(t, { k: broker, init }, { 'init.sh': script })
  return { acls: acls.map(textOf).join(', '), warnings, ...(unenforced && { unenforced }) }
}

test('the flags of kafka-acls give the ACLs that the tool would add', (t) => {
  const a = '--allow-principal User:a'
  for (const [flags, acls] of [
    [`${a} --topic t`, '+User:a All Topic:t'],
    [
      `${a} --operation read --operation DESCRIBECONFIGS --group g`,
      '+User:a Read Group:g, +User:a DescribeConfigs Group:g',
    ],
    [`${a} --producer --topic t`, '+User:a Write Topic:t, +User:a Describe Topic:t, +User:a Create Topic:t'],
    [`${a} --consumer --topic t --group '*'`, '+User:a Read Topic:t, +User:a Describe Topic:t, +User:a Read Group:*'],
    [
      `${a} --producer --idempotent --topic t --transactional-id x --resource-pattern-type PREFIXED`,
      '+User:a Write Topic:t…, +User:a Describe Topic:t…, +User:a Create Topic:t…, +User:a Write Id:x…, +User:a Describe Id:x…, +User:a IdempotentWrite Cluster:kafka-cluster',
    ],
    [`${a} --cluster kafka-cluster --operation Alter`, '+User:a Alter Cluster:kafka-cluster'],
    [`${a} --cluster --topic t --resource-pattern-type prefixed`, '+User:a All Topic:t…'],
    [`${a} --user-principal User:b --operation CreateTokens`, '+User:a CreateTokens User:User:b'],
    [
      `${a} --allow-host 10.0.0.0/8 --allow-host ::1 --deny-principal 'User:CN=b,O=c d' --deny-host 10.0.0.1 --topic t`,
      '+User:a@10.0.0.0/8 All Topic:t, +User:a@::1 All Topic:t, -User:CN=b,O=c d@10.0.0.1 All Topic:t',
    ],
    ['--allow-p=User:a --op=Read --top t -topic=u --force', '+User:a Read Topic:t, +User:a Read Topic:u'],
  ])
    assert.deepEqual(withScript(t, `${ADD} ${flags}`), { acls, warnings: [] }, flags)

  const loop = `for u in a b a; do kafka-acls --bootstrap-server $(hostname):9092 --ad --allow-principal User:$u --group $u; done`
  assert.deepEqual(withScript(t, `until kafka-acls --list; do sleep 1; done; echo ${ADD}; ${loop}`), {
    acls: '+User:a All Group:a, +User:b All Group:b',
    warnings: [],
  })
})

test('a command that is not applied and could only grant is named, and leaves the ports open', (t) => {
  const line = `${ADD} --allow-principal User:a --topic t`
  for (const [script, warning] of /** @type {[string, RegExp][]} */ ([
    [
      `if curl -s vault; then ${line}; fi`,
      /^ACLs may be missing .* init \(--allow-principal User:a --topic t\), .* gets there$/,
    ],
    [`${line} --group $(whoami)`, /--group …\), .* would tell a value$/],
    [`${line} --operation Read,Write`, /no operation 'Read,Write'/],
    [`${line} --operation Write --group g`, /does not apply to --group/],
    [`${line} --producer --operation Read`, /a role takes neither/],
    [`${line} --consumer`, /needs --group/],
    [`${line} --resource-pattern-type match`, /neither literal nor prefixed/],
    [`${line} --allow-host 10.0.0.0/33`, /invalid range/],
    [`${line} --allow-principal b`, /not TYPE:NAME/],
    [`${line} --group ''`, /name is empty/],
    [`${line} --group`, /--group has no value/],
    [`${ADD} --topic t`, /lacks a principal/],
    [line.replace('--add', ''), /no action, such as --add$/],
    [
      `${ADD}${Array.from({ length: 320 }, (_, at) => ` --topic ${at} --allow-principal U:${at}`).join('')}`,
      /more than 100000/,
    ],
  ])) {
    const { acls, unenforced, warnings } = withScript(t, script)
    assert.deepEqual([acls, unenforced], ['', undefined], script)
    assert.ok(
      warnings.some((one) => warning.test(one)),
      `${script}: ${warnings}`,
    )
    assert.doesNotMatch(warnings.join(), /hunter2/)
  }
  assert.deepEqual(withScript(t, line, k({})), {
    acls: '',
    warnings: ['ignored these commands of init: kafka-acls --add'],
  })
})

test('a word that belongs to no flag is dropped, as the tool drops it, with a warning', (t) => {
  const { acls, warnings } = withScript(t, `${ADD} --allow-principal User:a --topic t hunter2`)
  assert.equal(acls, '+User:a All Topic:t')
  assert.match(
    warnings.join(),
    /\(--allow-principal User:a --topic t\), because a word after --topic belongs to no flag$/,
  )
})

test('a config for access that has no effect gets a warning', (t) => {
  const warningsOf = (environment) => withServices(t, { k: k(environment) }).warnings.join()
  for (const name of ['KAFKA_AUTHORISER_CLASS_NAME', 'kafka_authorizer_class_name', 'KAFKA_AUTHORIZER_CLAS']) {
    assert.match(warningsOf({ [name]: STANDARD }), new RegExp(`${name} doesn't set .* no ACLs are checked`))
    assert.doesNotMatch(warningsOf({ [name]: STANDARD, ...ON }), /no ACLs/)
  }
  assert.match(warningsOf({ ...ON, KAFKA_SUPER_USERS: 'User:a;b' }), /^"b" in super.users matches no user/)
  assert.match(warningsOf({ ...ON, KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'yes' }), /counts as false$/)
  assert.equal(
    warningsOf({ ...ON, KAFKA_SUPER_USERS: 'User:CN=a, O=b;', KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'False' }),
    '',
  )
  assert.equal(warningsOf({ KAFKA_AUTHORIZER_CLASS_NAME: '', KAFKA_SUPER_USERS: 'a' }), '')
})

test('a command for a user or a virtual host that RabbitMQ lacks gets advice for a script', (t) => {
  const command = 'rabbitmqctl set_topic_permissions anne amq.topic a a'
  const mq = { image: 'rabbitmq:4', ports: ['5672'], post_start: [{ command }] }
  const warnings = []
  const text = JSON.stringify({ services: { mq } }, null, 1)
  const plan = planOf(
    [{ path: join(folderWith(t, {}), 'c.yml'), text }],
    { env: {}, refusalOf: () => undefined },
    (one) => warnings.push(one),
  )
  plan.queueServices[0].definitions
    .at(-1)
    .ignore("topic_permissions[0] 'anne': there is no user 'anne'. Add it to the list users")
  assert.match(
    warnings.join(),
    /of mq: there is no user 'anne'. Check the name, or add it first with rabbitmqctl add_user$/,
  )
})

test("what tabmq can't read or apply keeps the ports closed if it could take a right away", (t) => {
  const grant = `${ADD} --allow-principal User:a --topic t`
  const guarded = (flags) => `if curl -s vault; then ${ADD} ${flags}; fi`
  const lax = k({ ...ON, KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'true' })
  for (const [script, cause, broker] of /** @type {[string, RegExp, object?][]} */ ([
    [guarded('--deny-principal User:b --topic t'), /of init \(--deny-principal User:b --topic t\), .* gets there$/],
    [guarded('--deny-p User:b --topic t'), /--deny-principal User:b/],
    [`${ADD} --deny-principal User:$(whoami) --topic t`, /User:… .* would tell a value$/],
    [grant.replace('--add', '--remove'), /\(--remove .*: tabmq only adds ACLs$/],
    [`${ADD} --deny-principal User:b --topic t --operation Raed`, /no operation 'Raed'/],
    [`${ADD} --deny-principal User:b hunter2 --topic t`, /belongs to no flag$/],
    [`${ADD} --deny-principle User:b --topic t`, /unknown or ambiguous flag$/],
    [`${ADD} --deny User:b --topic t`, /unknown or ambiguous flag$/],
    [`${grant} –deny-principal User:b`, /a dash in place of --$/],
    [grant.replaceAll('--', '—'), /a dash in place of --$/],
    [`${grant} $(cat /more)`, /all its flags$/],
    ['$(cat /command) --deny-principal User:b --topic t', /all its flags$/],
    ['$(cat /tool) --bootstrap-server k:9092 --remove --topic t', /\(--remove/],
    ['rpk security acl create --deny-role r --topic t --operation read', /a role's$/],
    [`${ADD} --topic t\n--deny-principal User:b`, /the command --deny-principal of init/],
    [`${grant} \\ \n  --operation Read`, /the command --operation of init/],
    ['kafka-acl.sh --remove --topic t', /the command kafka-acl.sh of init/],
    ['kafka-alcs --command-config hunter2 --add --deny-principal User:b --topic t', /the command kafka-alcs of init/],
    ['python3 /opt/create_acls.py', /the script \/opt\/create_acls.py of init/],
    ['curl -u a:hunter2 -d @rule http://proxy/v3/clusters/c/acls', /the command curl of init/],
    ...['/usr/local/bin/more.sh', '. /more.sh', 'sh -c "bash /more.sh"', 'timeout 9 /more.sh'].map((one) => [
      one,
      /the script \S*\/more.sh of init/,
    ]),
    ...['curl -s vault | sh', 'bash < /more', 'eval "$(curl -s vault)"'].map((one) => [one, /a script of init/]),
    ['f() { f; f; }; f', /all commands of init/],
    [guarded('--allow-principal User:b --topic u'), /--topic u.* gets there$/, lax],
    [`${grant} --operation Raed`, /no operation 'Raed'/, lax],
  ])) {
    const { acls, unenforced, warnings } = withScript(t, `${grant}\n${script}`, broker)
    // A data folder must not keep the grants without their limits.
    assert.equal(acls, '', script)
    assert.match(String(unenforced), cause)
    assert.doesNotMatch(`${unenforced}${warnings}`, /hunter2|ignored these commands.*(kafka-acls|rpk)/)
  }

  for (const script of [
    guarded('--allow-principal User:b --topic u'),
    'command -v kafka-acls; cp /bin/kafka-acls.sh /tmp; kafka-acls --list; cd /acls',
    'add_acl() { :; }; add_acl; kafka-topics --create --topic acl-test; ./wait-for-it.sh k:9092; exec bash',
    'until timeout 5 /opt/kafka/bin/kafka-broker-api-versions.sh; do sleep 1; done; timeout 9 kafka-acls.sh --list',
    'cd /opt/kafka/bin; ./kafka-topics.sh --list; /usr/bin/sleep 1',
  ]) {
    const { acls, unenforced } = withScript(t, `${grant}\n${script}`)
    assert.deepEqual([acls, unenforced], ['+User:a All Topic:t', undefined], script)
  }
})

test("a script or a config file that can't be read keeps the ports closed only beside an authorizer", (t) => {
  const files = {
    large: `#!/bin/sh\n${'#\n'.repeat(600_000)}`,
    binary: '\x7fELF\0\0\0',
    outer: 'source /inner.sh',
    'rules.py': 'admin.create_acls(rules)',
  }
  const redpanda = { image: 'redpandadata/redpanda', command: 'redpanda start --set enable_sasl=true' }
  const mounted = (file, path) => ({ image: 'tools', volumes: [`./${file}:${path}`], command: path })
  for (const init of [
    { image: 'team/kafka-setup', command: '/scripts/create.sh' },
    { image: 'team/kafka-setup', command: '/scripts/create' },
    { image: 'team/kafka-setup' },
    { image: 'team/jobs', command: '/scripts/run.sh' },
    { image: 'team/jobs', command: '/scripts/run.sh', ports: ['8080'] },
    { image: 'team/jobs', command: 'sh /scripts/kafka-rights.sh' },
    { image: 'team/kafka', command: '/scripts/start.sh' },
    { image: 'team/kafka', command: '/scripts/create' },
    { image: 'python', volumes: ['.:/app'], command: 'python rules.py' },
    ...['gone', 'large', 'binary'].flatMap((file) => [mounted(file, '/entrypoint.sh'), mounted(file, '/setup')]),
    mounted('outer', '/outer.sh'),
  ]) {
    const isClosed = (broker) => Boolean(withServices(t, { broker, init }, files).unenforced)
    assert.deepEqual([k(ON), redpanda, k({})].map(isClosed), [true, true, false], JSON.stringify(init))
  }

  for (const more of [
    { volumes: ['./gone:/mnt/shared/config/server.properties'] },
    { env_file: 'gone' },
    { post_start: [{ command: '/scripts/more.sh' }] },
  ]) {
    const isClosed = (environment) =>
      Boolean(withServices(t, { k: k(environment, more) }, {}, { hasUsers: true }).unenforced)
    assert.deepEqual([ON, {}].map(isClosed), [true, false], JSON.stringify(more))
  }

  const ordinary = {
    'kafka-acl': k(ON),
    k: k(ON, { command: '/__cacert_entrypoint.sh /etc/kafka/docker/run' }),
    zk: { image: 'zookeeper', command: 'zkServer.sh start-foreground' },
    'kafka-init': { image: 'apache/kafka', command: 'kafka-topics.sh --create --topic t' },
    app: { image: 'python', volumes: ['.:/app'], command: 'python app.py' },
    server: { image: 'shop', command: '/app/server' },
    db: { image: 'postgres', command: 'docker-entrypoint.sh postgres' },
  }
  assert.equal(withServices(t, ordinary, { 'app.py': 'serve()' }).unenforced, undefined)
})

test('a change of ACLs that tabmq does not apply keeps the ports closed, wherever a service has it', (t) => {
  const lax = { ...ON, KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'true' }
  const job = (command, image = 'tools') => ({ k: {}, job: { image, volumes: ['./d:/d'], command } })
  const causeOf = (environment, { k: more, ...others }, files) =>
    withServices(t, { k: k(environment, more), ...others }, files).unenforced

  // A grant takes a right away only from those whom the authorizer allows by default.
  for (const [kind, closes] of /** @type {const} */ ([
    ['deny', [true, true]],
    ['allow', [true, false]],
  ])) {
    const call = `${ADD} --${kind}-principal User:b --topic t`
    for (const [services, files] of [
      [{ k: { image: 'bitnami/kafka', volumes: ['./d:/docker-entrypoint-initdb.d'] } }, { 'd/rules.sh': call }],
      [job('run-parts /d'), { 'd/10-rules': `#!/bin/sh\n${call}` }],
      [job(['find', '/d', '-type', 'f', '-exec', 'bash', '{}', ';']), { 'd/rules.sh': call }],
      [job('make -C /d'), { 'd/Makefile': `all:\n\t${call}` }],
      [job('python /d/tools/rules.py'), { 'd/tools/rules.py': `os.system("${call}")` }],
      [{ k: { healthcheck: { test: call } } }, {}],
      [{ k: { healthcheck: { test: ['CMD', ...call.split(' ')] } } }, {}],
    ]) {
      const causes = [lax, ON].map((environment) => causeOf(environment, Object(services), files))
      assert.deepEqual(causes.map(Boolean), closes, JSON.stringify(services))
      assert.match(causes[0], /^tabmq can't apply the (file \/\S+|healthcheck) of \w+, which could take a right away$/)
    }
  }
  assert.match(
    causeOf(ON, job('apply', 'hashicorp/terraform'), { 'd/main.tf': 'resource "kafka_acl" "a" {}' }),
    /main.tf/,
  )

  const provision = (command) => ({ k: {}, provision: { image: 'team/jobs', command } })
  for (const command of ['/scripts/lock-down', 'python /app/permissions.py', 'java -jar /app/rights.jar'])
    assert.match(causeOf(lax, provision(command)), /can't read the script \S+ of provision/)
  for (const command of [['sh', '-c', 'kafka-topics --create --topic t && python3 /app/secure.py'], 'node acl.js'])
    assert.match(causeOf(ON, provision(command)), /can't read the script \S+ of provision/)
})

test('a rule keeps the ports closed in whatever way it reaches a program that tabmq does not know', (t) => {
  const deny = `${ADD} --deny-principal User:b --topic t`
  for (const script of [
    'python3 - <<EOF\nadmin.create_acls(rules)\nEOF',
    `docker exec -i kafka bash <<EOF\n${deny}\nEOF`,
    `echo "${deny}" | ssh kafka`,
    `echo "@reboot ${deny}" > /etc/crontabs/root; crond -f`,
    `cat > /tmp/Makefile <<EOF\nall:\n\t${deny}\nEOF\nmake -C /tmp`,
    'kafkactl create acl --topic t --principal User:b --deny',
  ])
    assert.match(String(withScript(t, script).unenforced), /of init, which could take a right away$/, script)

  const causeOf = (job) => withServices(t, { k: k(ON), job }, { 'play.yml': '- kafka_acl: {}' }).unenforced
  assert.match(causeOf({ image: 'tools', environment: { RULE: deny } }), /the variables of job/)
  assert.match(causeOf({ image: 'tools', volumes: ['.:/d'], command: 'ansible-playbook play.yml' }), /\/d\/play.yml/)
  assert.match(causeOf({ image: 'tools', volumes: ['.:/d'], command: 'apply --file=/d/play.yml' }), /\/d\/play.yml/)

  // These reach only the tool.
  for (const script of [
    `echo "${deny}"; ${deny} > /tmp/log; ${deny} | tee /tmp/log`,
    `cat <<EOF | while read flags; do ${ADD} $flags; done\n--deny-principal User:b --topic t\nEOF`,
  ])
    assert.deepEqual(withScript(t, script), { acls: '-User:b All Topic:t', warnings: [] }, script)
  assert.equal(causeOf({ image: 'tools', environment: { RULE: deny }, command: ['sh', '-c', '$$RULE'] }), undefined)
})

test('a missing compose file, whose services may set any rule, keeps the ports closed beside an authorizer', (t) => {
  for (const [more, job] of [
    [{ include: ['gone.yml'] }, { image: 'shop' }],
    [{}, { extends: { file: 'gone.yml', service: 'rules' } }],
  ]) {
    const causeOf = (broker) => planned(t, { 'compose.yml': { ...more, services: { broker, job } } }).unenforced
    assert.match(String(causeOf(k(ON))), /gone\.yml/)
    assert.equal(causeOf(k({})), undefined)
  }
})

test('the ordinary services beside an authorizer leave its ports open, and its ACLs applied', (t) => {
  const deny = `${ADD} --deny-principal User:b --topic t`
  const services = {
    k: k(
      { ...ON, KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'true' },
      { healthcheck: { test: 'kafka-acls.sh --list --bootstrap-server ${UNSET}' } },
    ),
    rules: { image: 'apache/kafka', volumes: ['./rules.sh:/rules.sh'], command: `sh -c 'sh /rules.sh; ${deny}'` },
    cache: { image: 'redis', command: 'redis-server --aclfile /etc/users.acl' },
    bucket: { image: 'amazon/aws-cli', command: 's3api create-bucket --bucket b --acl public-read' },
    login: { image: 'quay.io/keycloak/keycloak:26', entrypoint: '/opt/keycloak/bin/kc.sh start-dev' },
    'kafka-init': { image: 'tools', command: 'kcat -L -b k:9092' },
    'kafka-setup': { image: 'edenhill/kcat', command: '-L -b k:9092' },
    shop: { image: 'shop', command: 'node dist/server.js', ports: ['80'] },
    worker: { image: 'python', volumes: ['.:/app'], command: 'python worker.py' },
  }
  const { acls, unenforced, warnings } = withServices(t, services, {
    'rules.sh': `\ufeff${deny}\r\n`,
    'worker.py': `# ${deny}\nwork()`,
    'README.md': deny,
    'node_modules/kafkajs/admin.js': 'createAcls',
    server: '\x7fELF\0CreateAcls',
  })
  assert.deepEqual([acls.map(textOf), unenforced], [['-User:b All Topic:t'], undefined])
  assert.doesNotMatch(warnings.join(), /UNSET/)
})

test('the ACLs for a cluster that does not start are left out', (t) => {
  const secured = (user) =>
    k({ ...ON, KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092', KAFKA_SASL_JAAS_CONFIG: `M required user_${user}="p";` })
  const add = (host) => ({
    image: 'tools',
    command: `kafka-acls --bootstrap-server=${host}:9092 --add --allow-principal User:a --topic ${host}`,
  })
  const { acls } = withServices(t, { one: secured('a'), two: secured('b'), x: add('one'), y: add('two') })
  assert.deepEqual(acls.map(textOf), ['+User:a All Topic:one'])
})

test("the authorizer's configs come from any file, and brokers that disagree get the strictest", (t) => {
  const all = {
    'authorizer.class.name': STANDARD,
    'super.users': 'User:a;User:CN=b\\,c',
    'allow.everyone.if.no.acl.found': 'true',
  }
  const bitnami = {
    KAFKA_CFG_AUTHORIZER_CLASS_NAME: STANDARD,
    KAFKA_CFG_SUPER_USERS: 'User:a; User:CN=b\\\\,c;',
    KAFKA_CFG_ALLOW_EVERYONE_IF_NO_ACL_FOUND: true,
  }
  const properties = Object.entries(all).map((pair) => pair.join(' = ').replace('\\', '\\\\'))
  for (const plan of [
    withServices(t, { k: k(bitnami, { image: 'bitnami/kafka' }) }),
    planned(t, { 'server.properties': properties.join('\n') }),
  ])
    assert.deepEqual([plan.config, plan.warnings, plan.unenforced], [all, [], undefined])

  // No grant of an earlier start may stay in a data folder.
  assert.deepEqual(Object.values(withServices(t, { k: k(ON) }).config), [STANDARD, '', 'false'])
  const overrides = [['super.users', 'User:a']]
  assert.deepEqual(Object.values(withServices(t, { k: k(ON) }, {}, { overrides }).config), [STANDARD, 'false'])

  const lax = { ...ON, KAFKA_SUPER_USERS: 'User:a;User:b', KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'true' }
  const mixed = withServices(t, { open: k({}), lax: k(lax), strict: k({ ...ON, KAFKA_SUPER_USERS: 'User:b' }) })
  assert.deepEqual(Object.values(mixed.config), [STANDARD, 'User:b', 'false'])
  assert.match(mixed.warnings.join(), /differ in their access rules/)

  const quoted = withServices(t, { k: k(Object.entries(lax).map(([name, value]) => `${name}="${value}"`)) })
  assert.deepEqual([quoted.unenforced, quoted.config['allow.everyone.if.no.acl.found']], [undefined, 'false'])
  assert.match(quoted.warnings.join(), /the quotes in super.users are part of its value/)
})

test("Kafka's authorization is reported if tabmq can't enforce it", (t) => {
  const start = (script) => ({ command: ['sh', '-c', `${script}; /etc/kafka/docker/run`] })
  const builder = { KAFKA_LISTENER_NAME_A_PRINCIPAL_BUILDER_CLASS: 'com.Names' }
  for (const [cause, service] of /** @type {[RegExp, object][]} */ ([
    [/authorizer com.Opa$/, k({ KAFKA_AUTHORIZER_CLASS_NAME: 'com.Opa' })],
    [/com.Opa$/, k({}, { command: 'kafka-server-start.sh a.properties --override authorizer.class.name=com.Opa' })],
    [/com.Names/, k({ ...ON, ...builder })],
    [/mapping.rules .*\\p/, k({ ...ON, KAFKA_SSL_PRINCIPAL_MAPPING_RULES: 'RULE:(\\\\p{L}+)/$$1/' })],
    [
      /set authorizer.class.name in server.properties/,
      k({}, start(`echo authorizer.class.name=${STANDARD} >> server.properties`)),
    ],
    [/set super.users in KAFKA_SUPER_USERS/, k(ON, start('export KAFKA_SUPER_USERS=User:$$(whoami)'))],
    [/set authorizer/, k({}, start('sed -i s/#authorizer.class.name/authorizer.class.name/ server.properties'))],
    [/set super.users/, k({ ...ON, KAFKA_SUPER_USERS: 'User:a' }, start('sed -i /super.users/d server.properties'))],
    [/^undefined$/, k({}, start('sed -i /authorizer.class.name/d server.properties'))],
    [/^undefined$/, k({}, start("sed -i 's/^authorizer.class.name=.*//' server.properties"))],
    [/^undefined$/, k({}, start("sed -i 's|^authorizer.class.name|#&|' server.properties"))],
    [/^undefined$/, k({}, start('grep -v authorizer.class.name a.properties > server.properties'))],
    [/^undefined$/, k(builder)],
    [/^undefined$/, k(ON, start(`export KAFKA_AUTHORIZER_CLASS_NAME=${STANDARD}`))],
  ]))
    assert.match(String(withServices(t, { service }).unenforced), cause)
  const overridden = { overrides: [['authorizer.class.name', STANDARD]] }
  assert.equal(
    withServices(t, { k: k({ KAFKA_AUTHORIZER_CLASS_NAME: 'com.Opa' }) }, {}, overridden).unenforced,
    undefined,
  )
})

test("a file's principal builder counts beside the authorizer that a data folder keeps", (t) => {
  const plan = withServices(t, { k: k({ KAFKA_PRINCIPAL_BUILDER_CLASS: 'com.Names' }) })
  const config = { 'authorizer.class.name': STANDARD }
  const folder = (fromFiles) =>
    folderWith(t, { 'tabmq.json': JSON.stringify({ catalog: { settings: { config }, fromFiles } }) })
  assert.match(unenforcedOf(plan, [], folder({})), /com.Names/)
  assert.equal(unenforcedOf(plan, [['authorizer.class.name', null]], folder({})), undefined)
  assert.throws(() => unenforcedOf(plan, [], folder(config)), /the file names no authorizer/)
  assert.equal(unenforcedOf(plan, [], undefined), undefined)
})

test('a missing env_file matters beside an authorizer, but not beside an empty variable', (t) => {
  function unmetWith(KAFKA_AUTHORIZER_CLASS_NAME) {
    const service = k({ KAFKA_LISTENERS: 'PLAINTEXT://:9092', KAFKA_AUTHORIZER_CLASS_NAME }, { env_file: 'gone' })
    const [{ demands }] = withServices(t, { service }, {}, { isExposed: true }).brokers
    return [...demands.values()][0].unmet.length
  }
  assert.deepEqual([unmetWith(STANDARD), unmetWith('')], [1, 0])
})

test("Redpanda's authorization becomes Kafka's", (t) => {
  const redpanda = (flags) => ({ image: 'redpandadata/redpanda', ports: ['9092'], command: `redpanda start ${flags}` })
  const configOf = (flags, command = 'true') =>
    withServices(t, { r: redpanda(flags), init: { image: 'tools', command } }).config
  const on = "--set enable_sasl=true --set redpanda.superusers=['a','b']"
  assert.deepEqual(configOf(on), {
    'authorizer.class.name': STANDARD,
    'super.users': 'User:a;User:b',
    'allow.everyone.if.no.acl.found': 'false',
  })
  assert.equal(configOf(on, `rpk cluster config set superusers '["c", "d"]'`)['super.users'], 'User:c;User:d')
  assert.deepEqual(configOf(`${on} --set kafka_enable_authorization=false`), {})
  assert.match(
    withServices(t, { r: redpanda(`${on} --kafka-addr 'a://:9092|mtls_identity'`) }).unenforced,
    /certificates/,
  )

  const init = { image: 'tools', volumes: ['./c.yml:/c.yml'], command: 'rpk cluster config import -f /c.yml' }
  const importing = (files) => String(withServices(t, { r: redpanda(''), init }, files).unenforced)
  assert.equal(importing({ 'c.yml': 'enable_sasl: false\nlog_segment_size: 1' }), 'undefined')
  assert.match(importing({ 'c.yml': 'enable_sasl: true' }), /may turn authorization on/)
  assert.match(importing({}), /may turn authorization on/)

  const create = 'rpk security acl create -X user=a -X pass=hunter2 --allow-principal c --topic t'
  const { acls } = withScript(t, `${create} --operation read,describe_configs`, redpanda(on))
  assert.equal(acls, '+User:c Read Topic:t, +User:c DescribeConfigs Topic:t')
})

test("a queue service's unread script keeps its ports closed if the file limits who gets in", (t) => {
  const opens = (services, users) => {
    const files = { 'defs.json': { users: [{ name: 'ann', password: 'p', tags: '' }] } }
    const plan = withServices(t, services, files, { hasUsers: Boolean(users) })
    const [own] = plan.queueServices
    return queueAccess(plan, { host: '127.0.0.1', users }).port(own, own.ports[0], own.isJms ? 'openwire' : 'amqp')
      .isOpen
  }
  const mq = (more) => ({ image: 'rabbitmq:4', ports: ['5672'], ...more })
  const login = { environment: { RABBITMQ_DEFAULT_USER: 'a', RABBITMQ_DEFAULT_PASS: 'p' } }
  const limited = { volumes: ['./defs.json:/etc/rabbitmq/definitions.json'] }
  const init = { image: 'rabbitmq:4', command: '/scripts/users.sh' }
  const worker = { image: 'shop', command: './wait-for-it.sh rabbitmq:5672 -- ./work.sh' }
  const jms = { image: 'apache/activemq-classic', ports: ['61616'], post_start: [{ command: '/scripts/rules.sh' }] }
  const environment = { ACTIVEMQ_CONNECTION_USER: 'a', ACTIVEMQ_CONNECTION_PASSWORD: 'p' }
  for (const [services, expected] of [
    [{ mq: mq(), init }, [true, true]],
    [{ mq: mq(login), worker }, [true, true]],
    [{ mq: mq(login), init }, [false, true]],
    [{ mq: mq(limited), init }, [false, false]],
    [{ mq: mq(limited), worker }, [false, false]],
    [{ mq: mq(limited), app: { image: 'shop', command: './serve.sh', ports: ['80'] } }, [false, false]],
    [{ mq: mq(limited), app: { image: 'shop', command: 'npm start' } }, [true, true]],
    [{ jms }, [true, true]],
    [{ jms: { ...jms, environment, post_start: [], command: '/docker-run.sh' } }, [true, true]],
    [{ jms: { ...jms, environment } }, [false, true]],
  ])
    assert.deepEqual([opens(services), opens(services, { a: 'b' })], expected, JSON.stringify(services))
})

test("ActiveMQ's rules keep its ports closed in spite of --user, unless they refuse nothing", (t) => {
  const types =
    'send consume browse createAddress deleteAddress createDurableQueue deleteDurableQueue createNonDurableQueue deleteNonDurableQueue'
  const setting = (match, roles) =>
    `<security-setting match="${match}">${types.replace(/\w+/g, `<permission type="$&" roles="${roles}"/>`)}</security-setting>`
  const artemis = (...settings) => `<core><security-settings>${settings.join('')}</security-settings></core>`
  for (const [isClosed, xml, roles = ''] of /** @type {[boolean, string, string?][]} */ ([
    [true, '<broker><plugins><authorizationPlugin><map/></authorizationPlugin></plugins></broker>'],
    [true, artemis(setting('#', 'amq'), setting('pay.#', 'bosses'))],
    [true, artemis(setting('#', 'amq')), 'amq = other\nreaders = jo'],
    [false, artemis(setting('#', 'amq'))],
    [false, artemis(setting('#', 'amq, team')), 'team = other, jo'],
  ])) {
    const service = {
      image: 'apache/activemq-artemis',
      ports: ['61616'],
      environment: { ARTEMIS_USER: 'jo', ARTEMIS_PASSWORD: 'p' },
      volumes: ['./xml:/etc/broker.xml', './roles:/etc/artemis-roles.properties'],
    }
    const plan = withServices(t, { service }, { xml, roles }, { hasUsers: true })
    const [own] = plan.queueServices
    const decided = (flags) => {
      const access = queueAccess(plan, { host: '0.0.0.0', ...flags })
      return [access.port(own, own.ports[0], 'openwire'), access.port(undefined, {}, 'amqp')]
    }
    for (const { isOpen, warning } of [...decided({}), ...decided({ users: { a: 'b' } })]) {
      assert.equal(isOpen, !isClosed, xml)
      if (isClosed) assert.match(warning, /can't enforce .*\. Use --insecure-ports to open it without its access rules/)
    }
    for (const { isOpen, host, users } of isClosed ? decided({ insecure: true }) : [])
      assert.deepEqual([isOpen, host, users], [true, '127.0.0.1', { jo: 'p' }])
  }
})

test("an XML file that can't be read keeps the ports closed in spite of --user, if it may have rules", (t) => {
  const rules = '<broker><plugins><authorizationPlugin/></plugins>'
  for (const [isOpen, xml] of /** @type {[boolean, string][]} */ ([
    [false, rules],
    [false, Buffer.from(`${rules}</broker>`, 'utf16le').toString('latin1')],
    [false, '<core><security-settings><security-setting match=#>'],
    [false, '<core><xi:include href="gone.xml"/></core>'],
    [false, `<broker/>${' '.repeat(1_000_000)}`],
    // Artemis includes such a file.
    [false, '<security-settings><security-setting match="a"/></security-settings>'],
    [true, '<broker><transportConnectors>'],
  ])) {
    const jms = { image: 'apache/activemq-classic', ports: ['61616'], volumes: ['./xml:/opt/conf/activemq.xml'] }
    const plan = withServices(t, { jms }, { xml }, { hasUsers: true })
    const [own] = plan.queueServices
    const opens = (flags) =>
      queueAccess(plan, { host: '127.0.0.1', ...flags }).port(own, own.ports[0], 'openwire').isOpen
    assert.deepEqual([opens({ users: { a: 'b' } }), opens({ insecure: true })], [isOpen, true], String(xml).trim())
  }
})

test('a RabbitMQ without a login opens beside an ActiveMQ whose rules keep it from starting', (t) => {
  const jms = { image: 'apache/activemq-classic', ports: ['61616'], volumes: ['./xml:/opt/conf/activemq.xml'] }
  const xml = '<broker><plugins><authorizationPlugin><map/></authorizationPlugin></plugins></broker>'
  const plan = withServices(t, { jms, mq: { image: 'rabbitmq:4', ports: ['5672'] } }, { xml })
  const access = queueAccess(plan, { host: '127.0.0.1' })
  const isOpen = (one) => access.port(one, one.ports[0], one.isJms ? 'openwire' : 'amqp').isOpen
  assert.deepEqual(plan.queueServices.map(isOpen), [false, true])
  assert.deepEqual(access.started, [plan.queueServices[1]])
})

test('an ActiveMQ without a login stays apart from a RabbitMQ whose rules keep it from starting', (t) => {
  const mq = { image: 'rabbitmq:4', ports: ['5672'], volumes: ['./file:/etc/rabbitmq/rabbitmq.conf'] }
  const file = 'auth_backends.1.authn = internal\nauth_backends.1.authz = http'
  const plan = withServices(t, { jms: { image: 'apache/activemq-classic', ports: ['61616'] }, mq }, { file })
  const [jms] = plan.queueServices
  const accessOf = (isShared) => queueAccess(plan, { host: '127.0.0.1' }, isShared)
  const portOf = (isShared) => accessOf(isShared).port(jms, jms.ports[0], 'openwire')
  assert.deepEqual([accessOf(false).hasOpenJms, portOf(false).isOpen], [true, true])
  assert.match(String(portOf(true).warning), /stays closed, because it would share the queues of mq/)
  const withDialect = queueAccess(plan, { host: '127.0.0.1', stompDialect: 'rabbitmq' })
  assert.equal(withDialect.port(jms, jms.ports[0], 'openwire').isOpen, false)
})

test("RabbitMQ's other backends for authorization keep its ports closed in spite of --user", (t) => {
  const erlang = (authz) => `[{rabbit, [{auth_backends, [{rabbit_auth_backend_ldap, ${authz}}]}]}].`
  for (const [isOpen, name, file] of /** @type {[boolean, string, string][]} */ ([
    [false, 'rabbitmq.conf', 'auth_backends.1.authn = internal\nauth_backends.1.authz = http'],
    [true, 'rabbitmq.conf', 'auth_backends.1.authn = ldap\nauth_backends.1.authz = internal'],
    [true, 'rabbitmq.conf', 'auth_backends.1 = internal\nauth_backends.2.authn = ldap\nauth_backends.2.authz = http'],
    [false, 'rabbitmq.conf', 'auth_backends.1.authn = ldap\nauth_backends.1.authz = http\nauth_backends.2 = internal'],
    [false, 'advanced.config', erlang('rabbit_auth_backend_ldap')],
    [false, 'advanced.config', erlang('[rabbit_auth_backend_internal, rabbit_auth_backend_ip_range]')],
    [true, 'advanced.config', erlang('rabbit_auth_backend_internal')],
  ])) {
    const mq = { image: 'rabbitmq:4', ports: ['5672'], volumes: [`./file:/etc/rabbitmq/${name}`] }
    const plan = withServices(t, { mq }, { file }, { hasUsers: true })
    const [own] = plan.queueServices
    const port = queueAccess(plan, { host: '127.0.0.1', users: { a: 'b' } }).port(own, own.ports[0], 'amqp')
    assert.equal(port.isOpen, isOpen, file)
    if (!isOpen) assert.match(port.warning, /can't ask the backend in its auth_backends.1.authz/)
  }
})

test("the registry takes any broker's yes, else any no, and no answer from one that lacks the ACLs", async () => {
  function missing(...answers) {
    const brokers = answers.map((answer) => ({ postMessage: ({ end }) => end.postMessage(answer) }))
    return schemaRights(new Map(/** @type {MessagePort[]} */ (brokers).entries()))('ann', '::1', 'GET', '/subjects')
  }
  assert.equal(await missing(false, undefined, true), '')
  assert.equal(await missing(false, undefined), 'Read')
  assert.equal(await missing(undefined, false), 'Read')
  assert.equal(await missing(undefined, undefined), undefined)
})

test("a queue service's rules close the control port, and --insecure-ports leaves Kafka's rule there", () => {
  const authorizer = { superUsers: ['admin'], admitsAnonymous: true, hasPorts: true }
  const realm = { name: 'k', users: { admin: 'p', ann: 'p' }, isGuarded: false, authorizer }
  const admitted = (insecure) =>
    controlAccess(realm, { realm: undefined, unenforced: 'it has rules' }, { host: '::1', insecure }).superUsers
  assert.deepEqual([admitted(false), admitted(true)], [[], ['admin']])
})

test('a control port that admits nobody says what its super users lack', () => {
  function warningOf(superUsers) {
    const authorizer = { superUsers, admitsAnonymous: false, hasPorts: true }
    const realm = { name: 'k', users: { ann: 'p' }, isGuarded: true, authorizer }
    return controlAccess(realm, { realm: undefined, unenforced: undefined }, { host: '::1' }).warning
  }
  assert.match(warningOf([]), /super.users, which is empty. Set super.users/)
  assert.match(warningOf(['admin']), /none of them has a password. Give one a password/)
})

test("mapping rules give Kafka's names, or are refused", () => {
  const rules = String.raw`RULE:^CN=([\w-.]+),OU=Apps(,.*)?$/$1/, RULE:^CN=(.*?),\s?OU=(a\/b|c),.*/$1\$$2/U,,RULE:.*[Cc][Nn]=(\d+)/n$1/L`
  const names = ['CN=a-b.c,OU=Apps,O=x', 'CN=ann,OU=a/b,O=x', 'O=x,cn=7', 'CN=7,O=x']
  assert.deepEqual(names.map(principalMapping(rules)), ['a-b.c', 'ANN$A/B', 'n7', undefined])
  assert.equal(principalMapping(`${rules},DEFAULT`)(names[3]), names[3])
  for (const rule of [
    '(?i)a/b/',
    'a*+/b/',
    '[a[b]]/c/',
    '[a&&b]/c/',
    '\\Qa\\E/b/',
    '(?:(a)|b)+/$1/',
    '(a)/$2/',
    'a)(b/c/',
    'a/b',
  ])
    assert.throws(() => principalMapping(`RULE:${rule}`), /pattern|replacement/, rule)
})
