// `make compare`: the tests that clients have for themselves, and programs of frameworks, with RabbitMQ and with tabmq.
// The suites come from PyPI, npm, Maven and the Go module proxy. They expect RabbitMQ's usual ports, so each runs with
// its broker in a network namespace of its own, which needs Linux. Tests that dial any other address are left out. The
// logs go to test-results/.
import assert from 'node:assert/strict'
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { test } from 'node:test'
import { run } from '../../../support/system/run.mjs'
import { fromRoot, resultFile } from '../../../support/browser.mjs'
import './rabbit-hole.mjs'

const HERE = fromRoot('tests/clients/rabbitmq/suites')
// For its own style of tracebacks pytest parses the sources, which crashes Python 3.11 if a finalizer runs meanwhile.
const PYTEST = 'venv/bin/python -m pytest -v --tb=native -o log_cli=false --timeout=90 --durations=10'
const BY_PYTEST = /^(?<name>\S+::.+?) (?<outcome>PASS|FAIL|SKIP|ERROR)/gm
const BY_PROGRAM = /^(?<outcome>PASS|FAIL) (?<name>.+)/gm

/**
 * Unpacks a package's sources and installs it.
 * @param {string} name
 * @param {string} version
 * @param {string} more packages
 */
const fromPyPi = (name, version, more) => `python3 -m venv venv
  venv/bin/pip download -q --no-deps --no-binary ${name} ${name}==${version}
  tar -xzf ./*.tar.gz --strip-components=1
  venv/bin/pip install -q ${name}==${version} pytest-timeout ${more}`

/**
 * `copy` puts a file of this folder into the suite's. `line` finds the outcome of each test.
 * @type {Record<string, { install: string, copy?: string, command: string, line: RegExp }>}
 */
const SUITES = {
  'amqp091-go-1.17.0': {
    install: `echo 'module suite' >go.mod
      go get -t github.com/rabbitmq/amqp091-go@v1.17.0
      go test -c -tags integration -o suite.test github.com/rabbitmq/amqp091-go`,
    command: './suite.test -test.v -test.timeout 10m',
    line: /^--- (?<outcome>PASS|FAIL|SKIP): (?<name>\S+)/gm,
  },
  'aio-pika-10.2.11': {
    // A fixture traces each allocation of the client. On a busy machine, tests then miss their time limits with either
    // broker.
    install: `${fromPyPi('aio-pika', '10.2.11', 'aiomisc aiomisc-pytest shortuuid timeout-decorator')}
      sed -i 's/^@pytest.fixture(autouse=True)$/@pytest.fixture/' tests/conftest.py`,
    copy: 'tests/docker_client.py',
    // The two files that are left out need certificates, and restart their own containers. The tests of a leak and of
    // channels during a reconnect each fail in one run of four or five with either broker.
    command: `${PYTEST} tests --ignore tests/test_amqps.py --ignore tests/test_robust_recovery.py \
      -k 'not test_connection_refused and not test_leak_unclosed_channel and not test_create_channels_during_reconnect'`,
    line: BY_PYTEST,
  },
  'kombu-5.7.0': {
    install: fromPyPi('kombu', '5.7.0', 'pytest'),
    command: `${PYTEST} t/integration/test_py_amqp.py -k 'not test_failed_ and not Failover'`,
    line: BY_PYTEST,
  },
  'celery-5.7.0': {
    install: 'python3 -m venv venv && venv/bin/pip install -q celery==5.7.0 pytest pytest-timeout',
    copy: 'test_celery.py',
    command: `${PYTEST} test_celery.py`,
    line: BY_PYTEST,
  },
  'nestjs-12': {
    install: `echo '{}' >package.json
      npm install --silent @nestjs/{common,core,microservices}@12 amqplib amqp-connection-manager reflect-metadata rxjs`,
    copy: 'nestjs.cjs',
    command: 'node nestjs.cjs',
    line: BY_PROGRAM,
  },
  'spring-amqp-4.2': {
    install: `mvn --batch-mode --quiet --file ${HERE}/pom.xml dependency:copy-dependencies -DoutputDirectory="$PWD/jars"`,
    command: `java -cp 'jars/*' ${HERE}/Spring.java`,
    line: BY_PROGRAM,
  },
}

/**
 * The outcome of each test, and the seconds that all took.
 * @param {string} suite
 * @param {string} broker
 * @param {string} cwd
 */
async function outcomes(suite, broker, cwd) {
  const log = await resultFile(`${suite}-${broker}.log`)
  const begun = performance.now()
  const inside = 'ip link set lo up && exec "$@" >"$0" 2>&1'
  const program = [process.execPath, `${HERE}/beside.mjs`, broker, SUITES[suite].command]
  const { code, output } = await run('unshare', ['--map-root-user', '--net', 'sh', '-c', inside, log, ...program], {
    cwd,
  })
  assert.equal(code, 0, `${output}\nsee ${log}`)
  const found = [...(await readFile(log, 'utf8')).matchAll(SUITES[suite].line)]
  const seconds = Math.round((performance.now() - begun) / 1000)
  return { seconds, byName: new Map(found.map(({ groups }) => [groups.name, groups.outcome])) }
}

for (const [suite, { install, copy }] of Object.entries(SUITES))
  test(`${suite} ends as with RabbitMQ`, async (t) => {
    const cwd = fromRoot(`target/suites/${suite}`)
    if ((await readFile(`${cwd}/installed`, 'utf8').catch(() => '')) !== install) {
      await rm(cwd, { recursive: true, force: true })
      await mkdir(cwd, { recursive: true })
      const { code, output } = await run('bash', ['-ec', `${fromRoot('scripts/unix/rabbitmq.sh')}\n${install}`], {
        cwd,
      })
      assert.equal(code, 0, output)
      await writeFile(`${cwd}/installed`, install)
    }
    if (copy) await copyFile(`${HERE}/${basename(copy)}`, `${cwd}/${copy}`)
    const [theirs, ours] = await Promise.all(['rabbitmq', 'tabmq'].map((broker) => outcomes(suite, broker, cwd)))
    const rows = [...new Set([...theirs.byName.keys(), ...ours.byName.keys()])].map((name) => [
      name,
      theirs.byName.get(name),
      ours.byName.get(name),
    ])
    await writeFile(await resultFile(`${suite}.tsv`), rows.map((row) => `${row.join('\t')}\n`).join(''))
    const [passed, passedHere] = [1, 2].map((column) => rows.filter((row) => row[column] === 'PASS').length)
    t.diagnostic(
      `of ${rows.length} tests, ${passed} pass with RabbitMQ (${theirs.seconds} s) and ${passedHere} with tabmq (${ours.seconds} s)`,
    )
    assert.ok(passed > rows.length / 2, 'the suite does not run here')
    assert.deepEqual(
      rows.filter(([, rabbitmq, tabmq]) => rabbitmq !== tabmq && tabmq !== 'PASS'),
      [],
    )
  })
