// The commands with which a compose file sets its brokers up: each is applied or named. No cluster starts.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { queueAccess } from '../../../../www/sdk/node/access.js'
import { kafkaHint, securityHint } from '../../../../www/sdk/node/cli/hints.js'
import { kafka } from '../../../support/compose/projects.mjs'
import { withServices } from './tools.mjs'

const CREATE = 'kafka-topics.sh --bootstrap-server k:9092 --create --topic'
const APPLIED = 'the setup commands are applied without running them'
const IN_PART = 'tabmq runs no container, but applied some of the setup commands'
const NOT_APPLIED = 'the setup commands are not applied'
const RULES = { topic_permissions: [{ user: 'ann', vhost: '/', exchange: 'amq.topic', write: '^a', read: '' }] }
const FILES = {
  'rules.json': RULES,
  'names.txt': 'a\r\n\r\nb',
  'shapes.txt': '# name:partitions\na:2\nb:3\n',
  'defs.json': '{"queues":[]}',
  'users.json': { vhosts: [{ name: 'v' }], users: [{ name: 'guest', password: 'p' }] },
}

/** The plan for Kafka, RabbitMQ and a service with this script. */
function withScript(t, script, mq = {}, given = {}) {
  const init = { image: 'tools', command: ['bash', '-c', script.split('$').join('$$')], volumes: ['.:/in'] }
  const rabbit = { image: 'rabbitmq', ports: ['5672'], ...mq }
  const plan = withServices(t, { k: kafka(), mq: rabbit, init }, FILES, given)
  const topics = plan.shapes.map((shape) => shape.replaceAll(':-1', '')).join(' ')
  const lists = plan.queueServices[0].definitions.map(({ text }) => JSON.parse(text))
  return { ...plan, topics, lists, why: plan.skipped[0].why }
}

test('topics are found through expansions, read, pipes, xargs and mounted lists', (t) => {
  const SHAPED = `${CREATE} $n --partitions $p`
  const ALTER = 'kafka-configs --alter --entity-type topics --entity-name a --add-config'
  for (const [script, expected] of [
    [`for s in a:2 b:3; do ${CREATE} \${s%%:*} --partitions \${s##*:}; done`, 'a:2 b:3'],
    [
      `s=A.b.c; for t in \${s%.*} \${s#*.} \${s%c}x \${s#A}y \${s//./-} \${s/./}z \${s,,} \${s:2:1}; do ${CREATE} $t; done`,
      'A.b b.c A.b.x .b.cy A-b-c Ab.cz a.b.c b',
    ],
    [
      `for s in a:2 b:3; do IFS=: read -r n p <<< "$s"; ${SHAPED}; done; l="c d"; for t in $l; do ${CREATE} $t; done`,
      'a:2 b:3 c d',
    ],
    [
      `IFS=, read -ra all <<< "a,b"; all+=(c); for t in "\${all[@]}"; do ${CREATE} $t; done; ${CREATE} x\${all[1]}`,
      'a b c xb',
    ],
    [`for t in old; do ${CREATE} $t; done; while read t; do ${CREATE} $t; done < /in/names.txt`, 'old a b'],
    [`cat /in/shapes.txt | while IFS=: read -r n p || [ -n "$n" ]; do ${SHAPED} >/dev/null 2>&1; done`, 'a:2 b:3'],
    [`for t in $(cat /in/names.txt) x$(</in/names.txt); do ${CREATE} $t; done`, 'a b xa'],
    [`mapfile -t all < /in/names.txt; for t in \${all[@]}; do out=$(${CREATE} $t); done`, 'a b'],
    [`echo a b | xargs -n1 ${CREATE}`, 'a b'],
    [`xargs -I {} sh -c '${CREATE} x-{}' < /in/names.txt`, 'x-a x-b'],
    [`until ${CREATE} a; do sleep 1; done`, 'a'],
    [
      `${CREATE} a --config retention.ms=1; ${ALTER} 'retention.ms=2,cleanup.policy=[compact,delete]'`,
      'a:retention.ms=2:cleanup.policy=compact,delete',
    ],
  ]) {
    const { topics, warnings, why } = withScript(t, script)
    assert.deepEqual([topics, warnings, why], [expected, [], APPLIED], script)
  }
})

test('a variable that only running would tell does not keep its old value', (t) => {
  const changes = [
    'read t',
    'unset t',
    't=$(date)',
    't=`date`',
    'printf -v t %s x',
    'mapfile t',
    '((t++))',
    'let t=t+1',
  ]
  for (const script of [
    ...changes.map((change) => `${change}; ${CREATE} $t`),
    `case $(date) in x) t=b;; esac; ${CREATE} $t`,
    `ls | while read t; do ${CREATE} $t; done`,
    `while read t; do ${CREATE} $t; done < /missing`,
    `for ((t=0; t<3; t++)); do ${CREATE} $t; done`,
    `ls | xargs -n1 ${CREATE}`,
    `${CREATE} \${t%[0-9]}`,
  ]) {
    const { topics, warnings, why } = withScript(t, `t=a; ${CREATE} $t; ${script}`)
    const warning = "ignored a topic of init: only running the file's commands would tell its name. Use --topic"
    assert.deepEqual([topics, warnings, why], ['a', [warning], IN_PART], script)
  }
  const vague = withScript(t, `${CREATE} a --partitions $(nproc)`)
  assert.deepEqual([vague.topics, vague.why], ['a', IN_PART])
  assert.match(vague.warnings.join(), /^the topic a of init gets defaults/)
})

test('a command that would change a broker and is not applied is named, without its arguments', (t) => {
  for (const [script, name] of [
    ['kafka-acls.sh --add --allow-principal User:secret', 'kafka-acls --add'],
    ['kafka-configs --alter --topic missing --add-config retention.ms=1', 'kafka-configs --alter'],
    ["kafka-configs --alter --user u --add-config 'SCRAM-SHA-256=[password=secret]'", 'kafka-configs --alter'],
    ['kafka-topics --delete --topic a', 'kafka-topics --delete'],
    ['echo secret | /opt/bin/kafka-console-producer.sh --topic a', 'kafka-console-producer'],
    ['kcat -b k -P -t a', 'kcat -P'],
    ['rpk cluster config set a secret', 'rpk config set'],
    ['rabbitmqctl change_password u secret', 'rabbitmqctl change_password'],
    ['rabbitmqctl set_policy p . {secret', 'rabbitmqctl set_policy'],
    ['rabbitmqadmin -p secret declare queue name=$(date)', 'rabbitmqadmin declare queue'],
    ['rabbitmqadmin publish payload=secret', 'rabbitmqadmin publish'],
    ['rabbitmq-plugins enable rabbitmq_mqtt', 'rabbitmq-plugins enable'],
    ['curl -u a:secret -X PUT http://mq:15672/api/queues/%2F/a', 'curl /api/queues'],
    ['artemis queue create --name a --password secret', 'artemis queue create'],
  ]) {
    const { warnings, why } = withScript(t, script)
    assert.deepEqual([warnings, why], [[`ignored these commands of init: ${name}`], NOT_APPLIED], script)
  }
  const reading = `kafka-topics --list; echo ${CREATE} a; rabbitmqctl await_startup; rabbitmq-plugins enable rabbitmq_stomp`
  const { warnings, why } = withScript(t, `${reading}; curl http://mq:15672/api/queues`)
  assert.deepEqual([warnings, why], [[], 'not a broker'])
})

test("RabbitMQ's tools become definitions", (t) => {
  const vhost = '/'
  for (const [script, expected] of /** @type {[string, object][]} */ ([
    [
      `rabbitmqadmin -H $HOST -V v declare queue name=q durable=false 'arguments={"x-max-length":1}'`,
      { queues: [{ vhost: 'v', name: 'q', durable: false, arguments: { 'x-max-length': 1 } }] },
    ],
    ['rabbitmqadmin queues declare --name q --type quorum', { queues: [{ vhost, name: 'q', type: 'quorum' }] }],
    ['rabbitmqadmin declare exchange name=e type=topic', { exchanges: [{ vhost, name: 'e', type: 'topic' }] }],
    [
      'rabbitmqadmin declare binding source=e destination=q routing_key="a.#"',
      { bindings: [{ vhost, source: 'e', destination: 'q', destination_type: 'queue', routing_key: 'a.#' }] },
    ],
    [
      `rabbitmqctl set_policy --apply-to queues p "" '{"max-length":1}' --priority 2`,
      {
        policies: [
          { vhost, name: 'p', pattern: '', definition: { 'max-length': 1 }, priority: 2, 'apply-to': 'queues' },
        ],
      },
    ],
    ['rabbitmqadmin import /in/defs.json', { queues: [] }],
  ])) {
    const { lists, warnings, why } = withScript(t, script)
    assert.deepEqual([lists, warnings, why], [[expected], [], APPLIED], script)
  }
})

const ADD_ANN = 'rabbitmqctl add_user ann p; rabbitmqctl set_permissions ann . . .'
const RESTRICT = "rabbitmqctl set_topic_permissions -p / ann amq.topic '^{username}' ''"
const API = 'http://mq:15672/api'

/** Whether the AMQP port opens after this script: without flags, and with `--user`. */
const opensAfter = (t, script, mq = {}) =>
  [undefined, { admin: 'p' }].map((users) => {
    const plan = withScript(t, script, mq, { hasUsers: Boolean(users) })
    const [service] = plan.queueServices
    return queueAccess({ ...plan, topics: [] }, { host: '127.0.0.1', users }).port(service, service.ports[0], 'amqp')
      .isOpen
  })

test('a topic permission is applied, and one that may be missing closes the ports', (t) => {
  const { lists, warnings, queueServices } = withScript(t, `${ADD_ANN}; ${RESTRICT}`)
  const expected = { user: 'ann', vhost: '/', exchange: 'amq.topic', write: '^{username}', read: '' }
  assert.deepEqual([lists.at(-1), warnings], [{ topic_permissions: [expected] }, []])
  assert.equal(queueServices[0].definitions.at(-1).ignore, undefined, 'a mistake in it must fail the start')

  for (const unclear of [
    `is-prod && ${RESTRICT}`,
    'rabbitmqctl set_topic_permissions ann amq.topic "$(pattern)" .',
    ...['ann', 'ann/amq.topic', '%61nn'].map((end) => `curl -X PUT -d @rule.json ${API}/topic-permissions/%2F/${end}`),
    ...['-T ', '-sT ', '-T'].map((flag) => `curl ${flag}rule.json $(api)/topic-permissions/%2F/ann`),
    'is-prod && rabbitmqadmin import /in/rules.json',
    ...['-d @', '--data-binary=@', '-F file=@'].map((flag) => `curl -X POST ${flag}/in/rules.json ${API}/definitions`),
    ...['curl -d@', 'curl -sd @', 'curl -sd@', 'curl -X POST -sT ', 'curl --form file=@', 'wget --post-file='].map(
      (start) => `${start}/in/rules.json ${API}/definitions`,
    ),
    `curl -d '${JSON.stringify(RULES)}' ${API}/definitions`,
    `curl -d '{"topic_permissions":[{"user":"'$(whoami)'"}]}' ${API}/definitions`,
    `curl -d @- ${API}/definitions <<EOF\n${JSON.stringify(RULES)}\nEOF`,
  ])
    assert.deepEqual(opensAfter(t, `${ADD_ANN}; ${unclear}`), [false, false], unclear)

  for (const script of [
    `${ADD_ANN}; ${RESTRICT}`,
    `${ADD_ANN}; is-prod && echo set_topic_permissions ann`,
    `${ADD_ANN}; echo curl -X PUT ${API}/topic-permissions/%2F/ann`,
    `${ADD_ANN}; curl ${API}/topic-permissions/%2F/ann`,
    `is-prod && ${RESTRICT}`,
    `curl -d @/in/rules.json ${API}/definitions`,
  ])
    assert.deepEqual(opensAfter(t, script), [true, true], script)
  assert.match(
    withScript(t, `curl -X DELETE ${API}/topic-permissions/%2F/ann`).warnings.join(),
    /ignored these commands of init: curl \/api\/topic-permissions/,
  )
})

test("what tabmq can't read or apply closes the ports if it could take a right from a user", (t) => {
  for (const [command, isOpen, mq] of /** @type {[string, boolean, object?][]} */ ([
    [`curl -X POST -d @other.json ${API}/definitions`, false],
    ['rabbitmqadmin import other.json', false],
    ['make-definitions | rabbitmqctl import_definitions', false],
    ['true', false, { volumes: ['./missing.conf:/etc/rabbitmq/rabbitmq.conf'] }],
    ['true', false, { environment: { RABBITMQ_DEFINITIONS_FILE: '/gone.json' } }],
    ['. /in/gone.sh', false],
    ["is-prod && rabbitmqctl set_permissions ann '^$' '^$' '^a'", false],
    ['is-prod && rabbitmqctl clear_permissions ann', false],
    ['is-prod && rabbitmqctl delete_user ann', false],
    ['rabbitmqclt clear_permissions ann', false],
    [`curl -X PUT -d @some.json ${API}/permissions/%2F/ann`, false],
    [`curl -X POST -d @/in/defs.json ${API}/definitions`, true],
    ["is-prod && rabbitmqctl set_permissions ann '.*' '.*' '.*'", true],
    [`curl -X PUT -d '{"configure":".*","write":".*","read":".*"}' ${API}/permissions/%2F/ann`, true],
    ['is-prod && rabbitmqctl set_permissions -p other ann a a a', true],
    ['is-prod && rabbitmqctl add_user bob p', true],
  ]))
    assert.deepEqual(opensAfter(t, `${ADD_ANN}; ${command}`, mq), [isOpen, isOpen], command)
})

test('a script can take back a topic permission, or delete its user', (t) => {
  const both = `${ADD_ANN}; ${RESTRICT}; ${RESTRICT.replace('amq.topic', 'x')}`
  for (const [then, exchanges, permissions] of [
    ['rabbitmqctl clear_topic_permissions ann', '', 1],
    ['rabbitmqctl clear_topic_permissions ann x', 'amq.topic', 1],
    [`rabbitmqctl clear_topic_permissions ann; ${RESTRICT}`, 'amq.topic', 1],
    ['rabbitmqctl clear_topic_permissions -p v ann', 'amq.topic,x', 1],
    ['is-dev && rabbitmqctl clear_topic_permissions ann', 'amq.topic,x', 1],
    ['rabbitmqctl delete_user ann; rabbitmqctl add_user ann q', '', 0],
    [`rabbitmqctl delete_user ann; ${ADD_ANN}`, '', 1],
  ]) {
    const { lists, warnings } = withScript(t, `${both}; ${then}`)
    const all = (list) => lists.flatMap((one) => one[list] ?? [])
    assert.deepEqual(
      [
        all('topic_permissions')
          .map(({ exchange }) => exchange)
          .join(),
        all('permissions').length,
        warnings.length,
      ],
      [exchanges, permissions, exchanges === 'amq.topic,x' ? 1 : 0],
      String(then),
    )
  }
})

test('a user whom a URL deletes is found in its encoded name', (t) => {
  const script = (name) => `rabbitmqctl add_user ann@shop p; curl -X DELETE '${API}/users/${name}'`
  const names = ['ann%40shop', 'ann%40shop/?a=b', 'bob%']
  assert.deepEqual(
    names.map((name) => opensAfter(t, script(name))[0]),
    [false, false, true],
  )
})

test('undecided commands make topics, configs and queues with a warning, but give no access', (t) => {
  const alter = 'kafka-configs --alter --topic a --add-config retention.ms=5'
  const grant = 'rabbitmqctl add_user u p; rabbitmqctl set_permissions guest . . .; rabbitmqadmin import /in/users.json'
  const make = `make() { shift; t=$1; ${CREATE} $t; ${alter}; rabbitmqadmin declare queue name=q; ${grant}; }`
  for (const script of [
    'kafka-topics --list | grep -q a || make - a',
    'if ! kafka-topics --describe --topic a; then make - a; fi',
    'until kafka-topics --list | grep a; do make - a; done',
    'is-prod && n=a && make - $n',
    '[ -f /flag ] || exit 1; if true; then n=a; fi; make - $n',
    'set -e; test -f /flag; make - a',
    'for f in $(ls); do make - a; done',
  ]) {
    const { topics, lists, warnings } = withScript(t, `${make}; ${script}`)
    const declared = [...new Set(lists.flatMap(Object.keys))]
    assert.deepEqual([topics, declared], ['a:retention.ms=5', ['queues', 'vhosts']], script)
    assert.match(
      warnings.join(),
      /a of init.*ignored .*add_user.*applied .*kafka-configs --alter.*declare queue/,
      script,
    )
  }
  const both = (n) => `${alter}${n}; rabbitmqctl set_policy p . '{"max-length":${n}}'`
  const { topics, lists, why } = withScript(t, `${CREATE} a; if is-prod; then ${both(1)}; else ${both(2)}; fi`)
  assert.deepEqual([topics, lists, why], ['a', [], IN_PART])
  assert.equal(withScript(t, `${CREATE} a --config retention.ms=-1; is-ci && ${alter}`).topics, 'a:retention.ms=-1')
  const compacts = alter.replace('=5', '=-1,cleanup.policy=compact')
  assert.equal(withScript(t, `${CREATE} a --config retention.ms=5; is-ci && ${compacts}`).topics, 'a:retention.ms=5')
  const invalid = `${CREATE} a --config delete.retention.ms=5; is-ci && ${alter.replace(/\S+$/, 'delete.retention.ms=-1')}`
  assert.equal(withScript(t, invalid).topics, 'a:delete.retention.ms=5')
  const guarded = (ms, then) =>
    `kafka-topics --describe --topic a || { ${CREATE} a --config retention.ms=${ms}; ${then}; }`
  for (const script of [guarded(-1, `is-ci && ${alter}`), guarded(5, alter.replace('=5', '=-1'))])
    assert.match(withScript(t, script).topics, /retention.ms=-1$/, script)
})

test('a user is added behind a wait or a check for that user, and behind nothing else', (t) => {
  const add = 'rabbitmqctl add_user $U p'
  for (const [script, users] of [
    [`rabbitmqctl list_users | grep -q "^$U" || ${add}`, 'u'],
    [`if ! rabbitmqctl authenticate_user u p; then ${add}; fi`, 'u'],
    [`if rabbitmqctl list_users -q | cut -f1 | grep -qx u; then exit 0; fi; ${add}`, 'u'],
    [`for i in $(seq 30); do curl -s mq && break; [ $i = 30 ] && exit 1; sleep 1; done; ${add}`, 'u'],
    [`command -v rabbitmqctl || exit 1; dockerize -wait tcp://mq:5672 && ${add}`, 'u'],
    [`set -e; w() { for i in 1 2; do curl -f mq:15672/api/overview && return 0; done; return 1; }; w; ${add}`, 'u'],
    [`for i in $(seq 3); do is-dev || exit 1; sleep 1; done; ${add}`, ''],
    [`[ 01 -ne 1 ] && ${add}`, ''],
    [`rabbitmqctl list_users | grep other || ${add}`, ''],
    [`rabbitmqctl list_users | grep -v u || ${add}`, ''],
    [`rabbitmqctl list_users | grep u && ${add}`, ''],
    [`if is-prod; then rabbitmqctl list_users | grep u || ${add}; fi`, ''],
  ]) {
    const added = withScript(t, `U=u; ${script}`).lists.flatMap((list) => list.users ?? [])
    assert.equal(added.map(({ name }) => name).join(), users, script)
  }
})

test('a user behind the assumed success of anything but the broker gets a warning', (t) => {
  const warningsOf = (script) => withScript(t, `${script}\n${CREATE} a; rabbitmqctl add_user u p`).warnings.join()
  for (const script of [
    'set -e; is-dev',
    'set -eo pipefail; is-dev | tee log',
    'until is-dev; do sleep 1; done',
    'nc -z vault 8200 || exit 1',
    'until nc -z mq 5672; do is-dev || exit 1; sleep 1; done',
    'for i in $(seq 9); do [ $DEV = 1 ] || exit 1; wget mq:15672 && break; sleep 1; done',
  ])
    assert.match(warningsOf(script), /^applied these commands of init, although [^:]*: rabbitmqctl add_user$/, script)
  for (const script of [
    'h() { trap h HUP; }; trap h HUP',
    'is-dev; set -e; d=$(dirname $0); echo $(hostname); entrypoint rabbitmq-server &',
    'set -e; until rabbitmqctl status | grep -q up; do n=$((n+1)); [ $n -gt 9 ] && exit 1; sleep 1; done',
    'until [ "$(curl -u a:b -w %{http_code} mq:15672/api/vhosts)" = 200 ]; do echo $(date); sleep 1; done',
    'for i in $(seq 9); do [ $i = 9 ] && exit 1; curl mq:15672 && break; sleep 1; done',
    'w() { nc -z mq 5672 && return; sleep 1; w; }; w',
    'n=0; while [ $n -lt 9 ]; do rabbitmqctl status && break; n=$((n+1)); sleep 1; done',
    'set -e; wait-for-it mq:5672; rabbitmqctl list_users | grep -q u && exit 0',
  ])
    assert.equal(warningsOf(script), '', script)
})

test('a SCRAM password that a script may take away is not accepted', (t) => {
  const k = kafka({ KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092' })
  const set = (password) => `kafka-configs --alter --user u --add-config SCRAM-SHA-256=[password=${password}]`
  const remove = 'kafka-configs --alter --user u --delete-config SCRAM-SHA-256'
  for (const [script, password] of [
    [`${set('a')} && exit 0; ${set('b')}`],
    [`${set('a')}; ${remove}`],
    [`U=other; trap 'kafka-configs --alter --user $$U --delete-config SCRAM-SHA-256' EXIT; ${set('a')}`, 'a'],
    [`trap end EXIT; end() { ${remove}; }; ${set('a')}`],
    [`${set('a')}; ${remove.replace('kafka-configs', '$(which kafka-configs)')}`],
    [`${set('a')}; ${set('b').replace(' u ', ' $(whoami) ')}`],
    [`${set('a')}; kafka-configs --alter --user u --add-config-file new`],
    [`${set('a')}; kafka-configs --alter --user u --delete-config $(mechanism)`],
    [`trap 'exit 1' TERM; ${set('a')}; kafka-configs --alter --user u --add-config producer_byte_rate=$(rate)`, 'a'],
    [`${set('a')}; is-prod && rpk security user delete u`],
    [`${remove}; ${set('a')}; ${set('b')}`, 'b'],
    ['rpk security user create u -p a || rpk security user update u --new-password a', 'a'],
  ]) {
    const { users, warnings } = withServices(t, { k, init: { image: 'tools', command: ['sh', '-c', script] } })
    assert.deepEqual([users?.u, /password of the user u/.test(warnings.join())], [password, !password], script)
  }
  const ofImage = {
    KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-256',
    KAFKA_CLIENT_USERS: 'u',
    KAFKA_CLIENT_PASSWORDS: 'old',
  }
  for (const [env, script] of /** @type {const} */ ([
    [{ RP_BOOTSTRAP_USER: 'u:old' }, 'rpk security user delete u'],
    [ofImage, remove],
    [{}, `${set('old')}; ${remove} --add-config SCRAM-SHA-512=[password=b]`],
  ])) {
    const k = kafka({ KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092', ...env })
    const { users, warnings } = withServices(t, { k, init: { image: 'tools', command: ['sh', '-c', script] } })
    assert.doesNotMatch(JSON.stringify({ users }), /old/, script)
    assert.match(warnings.join(), /password of the user u/, script)
  }
})

test('a password that a script may change closes the ports, unless it stays the same', (t) => {
  const doubtsOf = (script) => withScript(t, script).queueServices[0].doubts.length
  const ensure = (user) => `rabbitmqctl add_user ${user} p || rabbitmqctl change_password ${user} p`
  assert.deepEqual(
    [ensure('u'), ensure('guest'), 'is-prod && rabbitmqadmin import /in/users.json'].map(doubtsOf),
    [0, 1, 1],
  )
  for (const probe of [
    'curl -fu u:p mq:15672/api/overview',
    'curl -f -H "Authorization: Basic dTpw" mq:15672/api/overview',
    'rabbitmqadmin -u u -p p show overview',
    'rabbitmqadmin --username=u list vhosts',
    'mkdir /once',
    'is-dev && echo; [ $? = 0 ]',
    'ok=0; rabbitmqctl status && ok=1; [ $ok = 1 ]',
    'sh -ec "is-dev; true"',
    'bash -c "</dev/tcp/mq/5672"',
  ])
    assert.equal(doubtsOf(`${probe} && exit 0; rabbitmqctl delete_user guest`), 1, probe)
  assert.equal(doubtsOf("trap 'rabbitmqctl delete_user guest' EXIT"), 1)
  assert.equal(doubtsOf('curl -sXDELETE mq:15672/api/users/guest'), 1)
  assert.equal(doubtsOf('curl -X DELETE mq:15672/api/permissions/%2F/guest'), 1)
  assert.equal(doubtsOf('wget --method=DELETE mq:15672/api/permissions/%2F/guest'), 1)
  assert.equal(doubtsOf('curl -X PUT -d @all.json mq:15672/api/permissions/shop/guest'), 0)
  const anew = 'rabbitmqctl delete_user guest; rabbitmqctl add_user guest p'
  assert.deepEqual(opensAfter(t, `${anew}; is-prod && rabbitmqctl delete_user guest`), [false, false])
  assert.equal(doubtsOf(`until { ${anew}; }; do sleep 1; done`), 0)
  assert.equal(doubtsOf('echo skipped && exit 0; rabbitmqctl delete_user guest'), 0)
  assert.equal(doubtsOf('CTL=$(which rabbitmqctl); $CTL delete_user guest'), 1)
  assert.equal(withScript(t, 'su rabbitmq -c "rabbitmqctl delete_user guest"').queueServices[0].admitsGuest, false)
  assert.match(withScript(t, 'sh /in/gone.sh').warnings.join(), /gone.sh of init, which is missing/)
})

test('a shovel that names its own service is local, also after --user has replaced its login', (t) => {
  const names = { hostname: 'host', container_name: '${UNSET}box', networks: { n: { aliases: ['Alias'] } } }
  const mq = { ...names, environment: { RABBITMQ_DEFAULT_USER: 'app', RABBITMQ_DEFAULT_PASS: 'p' } }
  for (const [uri, expected = uri, hasUsers = false] of /** @type {[string, string?, boolean?][]} */ ([
    ['amqp://app:p@mq:5672/v', 'amqp://app:p@localhost/v'],
    ...['host', 'box', 'alias:5672'].map((host) => [`amqp://${host}`, 'amqp://localhost']),
    ['amqp://mq:5673'],
    ['amqp://elsewhere'],
    ['amqp://app:p@mq/v', 'amqp:///v', true],
  ])) {
    const script = `rabbitmqctl set_parameter shovel s '${JSON.stringify({ 'src-uri': uri, 'dest-uri': [uri] })}'`
    const { lists, warnings } = withScript(t, script, mq, { hasUsers })
    assert.deepEqual(
      [lists.at(-1).parameters[0].value, warnings],
      [{ 'src-uri': expected, 'dest-uri': [expected] }, []],
    )
    assert.equal(JSON.stringify(lists).includes('"app"'), !hasUsers)
  }
})

test('the hints at the end of the start are true for the ports and topics', () => {
  const addresses = Object.assign(['b:1'], { listeners: {}, protocols: /** @type {const} */ ({ A: 'PLAINTEXT' }) })
  const closed = { 'auto.create.topics.enable': 'false' }
  const compacted = { topic: 'users', configEntries: [{ name: 'cleanup.policy', value: 'compact' }] }
  assert.match(kafkaHint(addresses, {}, []), /produce .* --topic greetings\n/)
  assert.match(kafkaHint(addresses, closed, [compacted, { topic: 'orders' }]), /produce .* --topic orders\n/)
  assert.equal(kafkaHint(addresses, closed, [compacted]), '')
  assert.match(securityHint([{ tls: true, clientCertificate: true }]), /need TLS and a client certificate/)
  const secure = { tls: true, users: true }
  assert.deepEqual(
    [[{}], [secure], [{}, secure]].map((ports) => securityHint(ports).split(':')[0]),
    ['', 'Clients need TLS and a login', 'Some ports need TLS or a login'],
  )
})
