// The tests that kafka-python and franz-go have for themselves, against `npx tabmq`, a tab behind `npx tabmq attach`,
// and Apache Kafka. The suites come from PyPI and from the Go module proxy. docs/dev/testing.md must name each test
// that fails, or whose outcomes differ. The logs go to test-results/.
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { fromRoot, openChromium, resultFile, startSite } from '../../../support/browser.mjs'
import { run } from '../../../support/system/run.mjs'
import { startKafka } from '../../../support/kafka/apache.mjs'
import { gateway, tabmq, until } from '../../../support/node.mjs'

const KAFKA_PYTHON = '3.0.13'
const FRANZ_GO = 'v1.22.6'
const FOLDER = fromRoot(`target/suites-${KAFKA_PYTHON}-${FRANZ_GO}`)

/**
 * The package on PyPI lacks this module. For a broker that runs already, the suite needs nothing of it but two names.
 */
const SERVICE = 'from unittest.mock import Mock\\nExternalService = SpawnedService = lambda *given: Mock()\\n'

/** `configs`: what the suite expects of a broker. `line` finds the outcome of each test. */
const SUITES = [
  {
    name: 'kafka-python',
    install: `python3 -m venv venv
      venv/bin/pip install -q pytest pytest-mock pytest-timeout lz4 python-snappy zstandard crc32c xxhash
      venv/bin/pip download -q --no-deps --no-binary kafka-python kafka-python==${KAFKA_PYTHON}
      tar -xzf kafka_python-*.tar.gz --strip-components=1
      touch test/__init__.py
      printf '${SERVICE}' >test/service.py`,
    // The tests of TLS and SASL start brokers of their own.
    command: `KAFKA_ROOT=. KAFKA_VERSION=4.3.0 KAFKA_URI=kafka://$BROKER venv/bin/python -m pytest -v --tb=native --show-capture=no \
      --log-level=WARNING --timeout=120 --timeout-method=signal test/integration/test_{admin,consumer,producer}_integration.py`,
    configs: [
      'num.partitions=4',
      'group.initial.rebalance.delay.ms=0',
      'group.min.session.timeout.ms=1000',
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found=true',
    ],
    line: /^test\S+::(?<name>\S+) (?<outcome>PASS|FAIL|SKIP|ERROR)/gm,
  },
  {
    name: 'franz-go',
    install: `echo 'module suite' >go.mod
      go get -t github.com/twmb/franz-go/pkg/kgo@${FRANZ_GO}
      go test -c -o kgo.test github.com/twmb/franz-go/pkg/kgo`,
    // One test reads the client's source.
    command: `suite=$PWD/kgo.test
      cd "$(go list -f '{{.Dir}}' github.com/twmb/franz-go/pkg/kgo)"
      KGO_SEEDS=$BROKER KGO_TEST_RF=1 KGO_TEST_RECORDS=5000 KGO_LOG_LEVEL=none \
      "$suite" -test.v -test.parallel 4 -test.timeout 10m`,
    configs: ['group.share.delivery.count.limit=10', 'group.initial.rebalance.delay.ms=0'],
    line: /^--- (?<outcome>PASS|FAIL|SKIP): (?<name>\S+)/gm,
  },
  {
    name: 'other-clients',
    install: 'python3 -m venv venv && venv/bin/pip install -q confluent-kafka',
    command: '../../../tests/clients/kafka/beside-kafka/round-trips.sh',
    configs: ['group.initial.rebalance.delay.ms=0'],
    line: /^(?<outcome>PASS|FAIL) (?<name>\S+)/gm,
  },
]

/** @type {Record<string, (t: import('node:test').TestContext, configs: string[]) => Promise<string>>} */
const BROKERS = {
  tabmq(t, configs) {
    const { printed } = tabmq(t, '--port', '0', ...configs.flatMap((config) => ['--config', config]))
    return until('tabmq is ready', () => /^broker 1 is at (\S+)/m.exec(printed.out)?.[1])
  },
  async attach(t, configs) {
    const site = await startSite(t)
    const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
    const { url } = await gateway(t, 'attach', '--port', '0')
    return page.evaluate(
      async ({ url, config }) => {
        const { createCluster } = await import('/sdk/index.js')
        return (await (await createCluster({ config })).attach(url))[0]
      },
      { url: url(), config: Object.fromEntries(configs.map((config) => config.split('='))) },
    )
  },
  kafka: (t, configs) => startKafka(t, { configs }),
}

for (const { name, install, command, configs, line } of SUITES)
  test(`the tests of ${name} end as with Apache Kafka, or docs/dev/testing.md says why not`, async (t) => {
    const cwd = join(FOLDER, name)
    if (!existsSync(join(cwd, 'ready'))) {
      await mkdir(cwd, { recursive: true })
      const { code, output } = await run('bash', ['-ec', `${install}\ntouch ready`], { cwd })
      assert.equal(code, 0, output)
    }
    const outcomes = await Promise.all(
      Object.entries(BROKERS).map(async ([broker, start]) => {
        const address = await start(t, configs)
        assert.ok(address, 'Apache Kafka needs Java and Maven')
        const log = await resultFile(`${name}-${broker}.log`)
        await run('bash', ['-c', `${command} >"$LOG" 2>&1`], { cwd, env: { BROKER: address, LOG: log } })
        const found = [...(await readFile(log, 'utf8')).matchAll(line)].map(({ groups }) => groups)
        const counts = {}
        for (const { outcome } of found) counts[outcome] = (counts[outcome] ?? 0) + 1
        t.diagnostic(`${broker}: ${JSON.stringify(counts)}`)
        assert.ok(counts.PASS, `no test has passed: see ${log}`)
        return new Map(found.map(({ name, outcome }) => [name, outcome]))
      }),
    )
    const names = new Set(outcomes.flatMap((ofBroker) => [...ofBroker.keys()]))
    const rows = [...names].map((name) => [name, ...outcomes.map((ofBroker) => ofBroker.get(name) ?? 'not run')])
    const table = [['test', ...Object.keys(BROKERS)], ...rows]
    await writeFile(await resultFile(`${name}.tsv`), table.map((row) => `${row.join('\t')}\n`).join(''))
    const reasons = await readFile(fromRoot('docs/dev/testing.md'), 'utf8')
    const isFine = (/** @type {string[]} */ all) => ['PASS', 'SKIP'].some((fine) => all.every((one) => one === fine))
    assert.deepEqual(
      rows.filter(([name, ...all]) => !isFine(all) && !reasons.includes(`| \`${name}\``)),
      [],
    )
  })
