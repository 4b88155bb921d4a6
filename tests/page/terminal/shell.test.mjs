// The terminal's shell, without a page.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { setLanguage } from '../../../www/js/i18n/index.js'
import { brokerIdOf, isSurelyBroker, namesPart } from '../../../www/js/terminal/broker-names.js'
import { isIncomplete } from '../../../www/js/terminal/index.js'
import { actionOfCommand } from '../../../www/js/terminal/names.js'
import { stepsOfPaste } from '../../../www/js/terminal/paste.js'
import { BUILTINS } from '../../../www/js/terminal/shell/builtins.js'
import { runScript } from '../../../www/js/terminal/shell/evaluate.js'
import { remove } from '../../../www/js/terminal/shell/files.js'
import { Scope } from '../../../www/js/terminal/shell/scope.js'
import { Input } from '../../../www/js/terminal/shell/streams.js'

await setLanguage('en')

/**
 * Resolves with what a script prints. A command that needs the page prints its arguments.
 * @param {string} script
 * @param {AbortSignal} [signal]
 * @param {import('../../../www/js/terminal/types.js').Output} [reader] gets each piece of the output
 */
async function outputOf(script, signal = new AbortController().signal, reader = () => {}) {
  remove('/')
  let out = ''
  await runScript(script, {
    ...{ scope: new Scope(), stdin: new Input(''), signal, isTerminal: true, depth: 0 },
    stdout(text) {
      out += text
      return reader(text)
    },
    stderr() {},
    remark() {},
    findStored: async () => undefined,
    // As in the page, a command that need not wait returns no promise.
    run(fields, context) {
      const code = runAction(actionOfCommand(fields), context)
      return code instanceof Promise ? code.then((code) => code || 0) : code || 0
    },
  })
  return out
}

/**
 * @param {import('../../../www/js/terminal/types.js').Action} action
 * @param {import('../../../www/js/terminal/types.js').Context} context
 */
function runAction(action, context) {
  if (action.kind === 'builtin') return BUILTINS[action.name](action.args, context)
  if (action.kind === 'remark') return context.stdout(`${action.sentence}\n`)
  return context.stdout(`${action.kind === 'brokers' ? `${action.verb} ${action.names}` : action.args.join('|')}\n`)
}

/** @param {string} text */
function firstScriptOf(text) {
  const [step] = stepsOfPaste(text)
  assert.ok('script' in step, text)
  return step
}

test('scripts print what they do in bash', async () => {
  const [, ...entries] = readFileSync(new URL('scripts.txt', import.meta.url), 'utf8').split('\n\n')
  for (const entry of entries) {
    const [script, ...lines] = entry.trimEnd().split('\n> ')
    assert.equal(await outputOf(script), lines.map((line) => `${line.replace('¶', '')}\n`).join(''), script)
  }
})

test("a tool gets its variables, and any server's may be unknown", async () => {
  const cases = {
    'T="a b"; K="docker exec k kafka-topics.sh"; $K --topic "$T" $(true)': '--topic|a b',
    "alias kt='$KAFKA_HOME/bin/kafka-topics.sh --list'\nkt --topic a": '--list|--topic|a',
    'kafka-topics --bootstrap-server $S --list': '--bootstrap-server|localhost|--list',
    'docker exec $C bash -c "kafka-topics --zookeeper=$(minikube ip):2181"': '--zookeeper=localhost:2181',
  }
  for (const [script, wanted] of Object.entries(cases)) assert.equal(await outputOf(script), `${wanted}\n`, script)
})

test('commands for containers and services name their brokers', async () => {
  const cases = {
    'sudo docker container stop -t 5 kafka-2 kafka-3': 'stop kafka-2,kafka-3',
    'docker kill -s SIGTERM kafka2': 'stop kafka2',
    'docker-compose -f a.yml kill broker-1': 'kill broker-1',
    'docker compose restart': 'restart null',
    'docker compose -f lab/docker-compose.yaml stop': 'stop null',
    'docker compose up -d kafka-2': 'start kafka-2',
    'systemctl stop kafka@2.service': 'stop kafka@2.service',
    'service kafka-3 start': 'start kafka-3',
    'nohup bin/kafka-server-start.sh -daemon config/server-2.properties': 'start server-2.properties',
    'docker exec kafka-3 kafka-server-stop.sh': 'stop kafka-3',
    'kafka-server-stop.sh --node-id=2': 'stop 2',
    'bin\\windows\\kafka-server-start.bat .\\config\\server-2.properties': 'start server-2.properties',
    'docker compose -f zk-single-kafka-multiple.yml stop': 'stop null',
    'docker run -d --name redpanda-2 redpandadata/redpanda redpanda start': 'start redpanda-2',
  }
  for (const [script, wanted] of Object.entries(cases)) assert.equal(await outputOf(script), `${wanted}\n`, script)
})

test("another service's number is no broker's", () => {
  for (const name of [
    ...['kafka2', 'kafka-2', 'broker-2', 'broker2', 'myproject-kafka-2', 'myproject_kafka2_1', 'shop-kafka2-1'],
    ...['shop-kafka-broker-2', 'kafka-cluster-broker-2-1', 'kafka@2.service'],
    'kafka-connect-broker-2',
    'server-2.properties',
    'node2',
    'kafka-node-2',
    'kraft-2',
  ])
    assert.equal(brokerIdOf(name), 2, name)
  for (const name of [
    'mysql-server-2',
    'redis-node-2',
    'mqtt-broker-2',
    'kafka-connect-node-2',
    'zookeeper-2',
    'kafka-mysql-server-1',
    'kafka-api-server-1',
    'nats-broker-1',
    'rabbitmq-message-broker-1',
    'celery-broker-1',
    'kafka-celery-broker-1',
    'docker-node-1',
  ])
    assert.equal(brokerIdOf(name), undefined, name)
})

test("only a name that is known to be Kafka's may stop the only broker, or all", () => {
  for (const name of ['kafka', 'broker', 'shop-kafka', 'kafka-server', 'confluent-kafka.service'])
    assert.equal(isSurelyBroker(name), true, name)
  for (const name of ['celery-broker', 'kafka-init', 'kafka-postgres']) assert.equal(isSurelyBroker(name), false, name)

  for (const name of ['docker-compose-cluster', 'compose.kraft', 'kafka-3-brokers', 'zk-multiple-kafka-single'])
    assert.equal(namesPart(`${name}.yml`), false, name)
  for (const name of [
    ...['docker-compose-redis-cluster', 'mysql-cluster', 'nats-broker', 'zookeeper-cluster'],
    ...['kafka-monitoring', 'kafka-ui', 'kafka-cluster-2', 'broker2'],
  ])
    assert.equal(namesPart(`${name}.yml`), true, name)
})

test('a path for Windows keeps its backslashes', async () => {
  const files = String.raw`C:\tmp\kafka-logs\a-0\00.log,C:\tmp\kafka-logs\a-1\00.log`
  assert.equal(await outputOf(`kafka-dump-log --files ${files}`), `--files|${files}\n`)
  assert.equal(await outputOf(String.raw`echo a > C:\b\c.txt; cd /b; cat .\c.txt ..\b\c.txt /b/c.txt`), 'a\na\na\n')
  assert.equal(await outputOf(String.raw`echo my\.topic a\b a\.json`), 'my.topic ab a.json\n')
})

test('the prompts of macOS, fish and zsh are dropped', () => {
  for (const prompt of [
    'a1@Mac-2 kafka_2.12-2.5.0 %',
    'cas@cas ~>',
    '➜  kafka',
    '➜  shop git:(main) ✗',
    '(base) a@b:~$',
  ])
    assert.equal(firstScriptOf(`${prompt} bin/kafka-topics.sh --list`).script, 'bin/kafka-topics.sh --list', prompt)
})

test('a script may have the line breaks of Windows', async () => {
  assert.equal(await outputOf(String.raw`printf 'T=a\r\nkafka-topics --topic $T\r\n' > s; bash s`), '--topic|a\n')
})

test("a check of Docker's version is skipped", async () => {
  for (const script of ['docker --version', 'docker compose version', 'docker-compose -v'])
    assert.match(await outputOf(script), /skip this step/, script)
})

test("a paste with only root's prompts says why it runs nothing", () => {
  assert.match(JSON.stringify(stepsOfPaste('# bin/kafka-topics.sh --list')), /# begins a comment/)
  assert.deepEqual(stepsOfPaste('# Create a topic'), [])
})

test('a refusal ends its list, and so does each limit', async () => {
  const cases = {
    'kcat -L || echo hidden': /doesn’t have kcat\. Use kafka-console-producer/,
    'until nc -z localhost 9092; do :; done': /doesn’t have nc/,
    'while true; do echo a; done | jq .': /doesn’t have jq\. Leave it out/,
    'docker run -d --name gen cnfldemos/kafka-connect-datagen': /doesn’t have docker run .* add a producer/,
    'docker compose stop $BROKER': /\$BROKER has no value/,
    'docker compose -f docker-compose-connect.yml stop': /unclear which brokers/,
    'docker compose -f docker-compose-mysql.yml stop': /unclear which brokers/,
    'docker compose -f docker-compose.monitoring.yml stop': /unclear which brokers/,
    'docker compose -f kafka-2.yml restart': /unclear which brokers/,
    'docker run redpandadata/redpanda rpk topic create a': /doesn’t have docker run/,
    'tar -czf backup.tgz /tmp/kafka-logs': /doesn’t have tar/,
    'docker kill -s HUP kafka-1': /doesn’t support HUP/,
    'kafka-topics --delete --topic a$N': /\$N has no value\. Set it first, with N=/,
    'kafka-topics --topic [topic name]': /Replace \[topic name\] /,
    'kafka-topics --topic={토픽 이름}': /Replace \{토픽 이름\} /,
    'kafka-topics --topic <토픽>': /Replace <토픽> /,
    'kafka-topics --topic “a”': /curly quotes/,
    'f() { :; }': /doesn’t support function/,
    'echo ${A%b}': /doesn’t support \$\{A%b\}/,
    'head -c 1': /head doesn’t support -c/,
    'echo {1..1000000000}': /at most 100,000 words/,
    'echo {1..999}{1..999}{1..999}': /at most (100,000 words|1,000,000 char)/,
    'echo $(seq 1000000000)': /at most 1,000,000 characters/,
    'A=a; while :; do A=$A$A; done': /at most 1,000,000 characters/,
    'seq 1000000000 > f': /10,000,000 characters in all/,
    'for i in {0..1000}; do touch f$i; done': /at most 1,000 files/,
    'for i in {0..1000}; do export V$i=1; done': /at most 1,000 variables/,
    'seq 1000000000 | sort': /at most 100,000 lines/,
    'seq -s, 1000000000 | wc -l': /at most 10,000,000 characters/,
    'echo ". f" > f; . f': /nested at most 50/,
    'echo "bash f | bash f" > f; bash f': /at most 100 commands/,
  }
  for (const [script, message] of Object.entries(cases)) await assert.rejects(outputOf(script), { message }, script)
})

test('a timer can interrupt any loop', async () => {
  const loops = ['while :; do :; done', 'for ((;;)); do ((1)); done', 'seq 1000000000000 | wc -l', 'x=$(sleep 1000)']
  loops.push('seq 1000000000000 | while read x; do [ $x ]; done', 'while :; do echo a; done | grep -c b')
  for (const script of [...loops, 'while :; do echo a; done | sleep 1000', 'watch true', 'timeout 99 sleep 99']) {
    const interrupt = new AbortController()
    setTimeout(() => interrupt.abort(), 30)
    await assert.rejects(outputOf(script, interrupt.signal), { name: 'AbortError' }, script)
  }
})

/** @this {MessagePort} */
function drop() {
  this.close()
}

test('a timer can interrupt a loop if the browser drops its messages', async (t) => {
  const posts = t.mock.method(MessagePort.prototype, 'postMessage', drop)
  const interrupt = new AbortController()
  const running = outputOf('while :; do echo a; done | cat', interrupt.signal, () => {
    // A second message shows that the shell has not waited for the first.
    if (posts.mock.callCount() > 1) setTimeout(() => interrupt.abort())
  })
  await assert.rejects(running, { name: 'AbortError' })
})

test('a busy script leaves another its share of the time', async (t) => {
  // This makes it certain that no message comes between the two scripts' timers.
  t.mock.method(MessagePort.prototype, 'postMessage', drop)
  const interrupt = new AbortController()
  let turns = 0
  const busy = outputOf('while :; do echo; done', interrupt.signal, () => void turns++)
  // Each change of the count shows that the busy script has had a turn in between.
  const counts = new Set()
  await outputOf('for i in {1..300}; do echo $(echo $i); done', undefined, () => void counts.add(turns))
  interrupt.abort()
  await assert.rejects(busy, { name: 'AbortError' })
  assert.ok(counts.size < 150, `${counts.size} turns`)
})

test("a pipe's reader gets a loop's lines together, and in order", async () => {
  const lines = await outputOf('seq 2000')
  for (const script of [
    'for i in {1..2000}; do echo "$i"; done',
    'seq 2000 | while read x; do [ $x ] && printf "%d\\n" $x; done',
    'for ((i = 0; i < 2000; )); do echo $((++i)); done',
  ]) {
    let count = 0
    assert.equal(await outputOf(`${script} | cat`, undefined, () => void count++), lines, script)
    assert.ok(count < 1000, `${script}: ${count} pieces`)
  }
})

test("a pipe's reader gets a line while its writer waits", async () => {
  const interrupt = new AbortController()
  const running = outputOf('{ echo a; sleep 1000; } | cat', interrupt.signal, (text) => interrupt.abort(text))
  await assert.rejects(running, (reason) => reason === 'a\n')
})

test('a reader that takes nothing holds a loop back', async () => {
  const writer = 'L=$(printf %1023s); for i in {1..1000}; do echo "$L"; echo $i > count; done'
  const reader = '{ until [ -f count ] && [ $(cat count) -ge 63 ]; do :; done; sleep 0.02; cat count; wc -l; }'
  assert.equal(await outputOf(`{ ${writer}; } | ${reader}`), '63\n1000\n')
})

test('deep nesting does not overflow the stack', async () => {
  const ones = '+1'.repeat(40)
  assert.equal(await outputOf(`echo $((0${ones.repeat(500)}))`), '20000\n')
  assert.equal(await outputOf(`echo ${'$(('.repeat(200)}0${`${ones}))`.repeat(200)}`), '8000\n')
  const script = `echo 'echo ${'${A:-'.repeat(200)}$(. f)${'}'.repeat(200)}' > f; . f`
  await assert.rejects(outputOf(script), { message: /nested at most 50/ })
})

test('a command waits for the rest of its text', () => {
  const open = ['a \\', 'a ^', 'a `', 'a "b', "a 'b\nc", 'echo a |', 'a &&', 'a <<EOF\nb', 'a\nb \\', 'echo "$(a']
  for (const text of [...open, 'for x in a b', 'if a; then\nb', 'while a; do if b; then c; fi', 'a | {', 'a=(b'])
    assert.equal(isIncomplete(text), true, text)
  const whole = ['', 'a \\\nb', "a '\\'", 'a \\\\', "a # it's", 'a <B>', 'a )', 'echo a >|', 'echo if for `a `']
  for (const text of [
    ...whole,
    'echo $((1 << 2))',
    'for a in do; do b done; done',
    "a <<'E'\n'\nE",
    'echo $# "$(a ")")"',
  ])
    assert.equal(isIncomplete(text), false, text)
})

test("a command ends a producer's pasted lines, and an ordinary word does not", () => {
  const linesBefore = (line) => firstScriptOf(`kafka-console-producer --topic a\none\n${line}\necho $T`).input.lines
  const commands = ['kafka-acls --list', 'rabbitmqadmin list queues', 'cat a.json', 'cat > a', 'sleep 5', 'ls', 'T=a']
  commands.push('JMX_PORT=9999 bin/kafka-server-start.sh a', 'time kafka-topics -h', '$K --list', 'kt --topic a')
  commands.push('pkill -f kafka', 'java -jar a.jar', 'service kafka-2 stop', 'ps aux | grep a', 'for i in 1 2')
  for (const line of [...commands, 'for i in 1 2; do echo; done', 'cd ..', 'seq 3 | cat', 'systemctl stop kafka-1'])
    assert.deepEqual(linesBefore(line), ['one'], line)
  const messages = [
    'https://a.org/docker',
    'kill time',
    'time flies',
    'java rocks',
    'hello --world',
    '{"run":"kafka-topics.sh --list a"}',
  ]
  for (const line of [
    ...messages,
    'cat',
    'cat food',
    'sleep well',
    'date',
    'for you in May',
    'if only',
    'k=v',
    'kafka-message 1',
  ])
    assert.deepEqual(linesBefore(line), ['one', line], line)
})

test("a web page's spaces and a server's placeholder are replaced, but not within quotes", () => {
  assert.equal(
    firstScriptOf('$\u00a0kafka-topics\u00a0--bootstrap-server {my ip}:9092\u200b "a\u00a0b"').script,
    'kafka-topics --bootstrap-server localhost "a\u00a0b"',
  )
})
