// rabbit-hole, the Go client of the management API under Terraform's provider and RabbitMQ's Kubernetes operators, runs
// its own tests with RabbitMQ and with tabmq. The module comes from the Go proxy. Its tests name RabbitMQ's usual ports
// and some made-up hosts, so a copy gets the ports of the broker that this file has started in their place.
import assert from 'node:assert/strict'
import { chmod, cp, mkdir, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { createCluster } from '../../../../dist/sdk/node.js'
import { run } from '../../../support/system/run.mjs'
import { fromRoot, resultFile } from '../../../support/browser.mjs'
import { startRabbitMq } from '../../../support/queues/rabbitmq.mjs'

const MODULE = 'github.com/michaelklishin/rabbit-hole/v3@v3.6.0'
const FOLDER = fromRoot('target/suites/rabbit-hole-3.6.0')

/**
 * The tests that pass only with RabbitMQ: why, how many, and their names.
 * @type {[string, number, RegExp][]}
 */
const DIFFERENCES = [
  [
    'tabmq has no federation',
    9,
    /federation|\/api\/parameters.* (creates the parameter|returns the list of parameters)/,
  ],
  ['tabmq has no operator policies', 6, /operator-policies/],
  ['tabmq has no limits for virtual hosts and users', 2, /-limits sets the limits/],
  ['tabmq has no AMQP 1.0', 1, /shovel using AMQP 1\.0/],
]

const PORTS_GO = `package rabbithole

import (
	"os"
	"strconv"
)

var managementURL, amqpAddress = os.Getenv("SUITE_MANAGEMENT_URL"), "127.0.0.1:" + os.Getenv("SUITE_AMQP_PORT")
var amqpPort, _ = strconv.Atoi(os.Getenv("SUITE_AMQP_PORT"))
`

/** @param {string} source a file of Go tests */
function withOwnPorts(source) {
  const changed = source
    .replaceAll('"http://127.0.0.1:15672"', 'managementURL')
    .replaceAll('@localhost:5672', '@" + amqpAddress + "')
    .replace(/(?<="amqp:\/\/)[\w.-]+(?=["/])/g, '" + amqpAddress + "')
    .replace('BeEquivalentTo(5672)', 'BeEquivalentTo(amqpPort)')
    .replace('PortListener(5672)', 'PortListener(uint(amqpPort))')
  const code = changed.replace(/^\s*(\/\/|Context\(|DocumentationUrl:).*/gm, '')
  assert.doesNotMatch(code, /5672|:\/\/\w|os\/exec/, 'a test still has an address of its own, or runs a program')
  return changed
}

async function install() {
  await mkdir(fromRoot('target/suites'), { recursive: true })
  const download = await run('go', ['mod', 'download', '-json', MODULE], { cwd: fromRoot('target/suites') })
  assert.equal(download.code, 0, download.output)
  const [, module] = /"Dir": "(.+)"/.exec(download.output) ?? []
  await rm(FOLDER, { recursive: true, force: true })
  await mkdir(FOLDER)
  for (const name of (await readdir(module)).filter((name) => /\.go$|^go\.(mod|sum)$/.test(name))) {
    await cp(`${module}/${name}`, `${FOLDER}/${name}`)
    await chmod(`${FOLDER}/${name}`, 0o644)
    // The unit tests only parse their addresses.
    if (name.endsWith('_test.go') && name !== 'unit_test.go')
      await writeFile(`${FOLDER}/${name}`, withOwnPorts(await readFile(`${FOLDER}/${name}`, 'utf8')))
  }
  await writeFile(`${FOLDER}/ports_test.go`, PORTS_GO)
  const { code, output } = await run('go', ['test', '-c', '-vet=off', '-o', 'suite.test'], { cwd: FOLDER })
  assert.equal(code, 0, output)
}

/**
 * What the suite's own script sets up with rabbitmqctl.
 * @param {string} url
 */
async function prepare(url) {
  const all = { configure: '.*', write: '.*', read: '.*' }
  for (const [path, body] of Object.entries({
    'users/policymaker': { password: 'policymaker', tags: 'policymaker' },
    'permissions/%2F/policymaker': all,
    'vhosts/rabbit%2Fhole': {},
    'permissions/rabbit%2Fhole/guest': all,
    'cluster-name': { name: 'rabbitmq@localhost' },
  })) {
    const headers = { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' }
    const response = await fetch(`${url}/api/${path}`, { method: 'PUT', headers, body: JSON.stringify(body) })
    assert.ok(response.ok, `${path}: ${await response.text()}`)
  }
}

/**
 * Whether each test has passed, by its name. Tests that skip themselves are left out.
 * @param {string} broker
 * @param {{ amqpUrl?: string, managementUrl?: string }} urls
 * @returns {Promise<Map<string, boolean>>}
 */
async function outcomes(broker, { amqpUrl = '', managementUrl = '' }) {
  await prepare(managementUrl)
  const report = await resultFile(`rabbit-hole-${broker}.json`)
  await rm(report, { force: true })
  const env = {
    SUITE_MANAGEMENT_URL: managementUrl,
    SUITE_AMQP_PORT: new URL(amqpUrl).port,
    GOMEGA_DEFAULT_EVENTUALLY_TIMEOUT: '5s',
    GOMEGA_DEFAULT_EVENTUALLY_POLLING_INTERVAL: '100ms',
  }
  await run('./suite.test', ['-ginkgo.seed=1', `-ginkgo.json-report=${report}`], { cwd: FOLDER, env })
  /** @type {{ LeafNodeType: string, ContainerHierarchyTexts: string[], LeafNodeText: string, State: string }[]} */
  const specs = JSON.parse(await readFile(report, 'utf8'))[0].SpecReports
  const found = new Map()
  for (const spec of specs.filter(({ LeafNodeType, State }) => LeafNodeType === 'It' && State !== 'skipped')) {
    let name = [...spec.ContainerHierarchyTexts, spec.LeafNodeText].join(' ')
    while (found.has(name)) name += ' (again)'
    found.set(name, spec.State === 'passed')
  }
  return found
}

test("rabbit-hole's tests end as with RabbitMQ, except for the listed differences", async (t) => {
  await install()
  process.env.MORE_PLUGINS = 'rabbitmq_federation,rabbitmq_federation_management'
  const rabbit = await startRabbitMq().finally(() => delete process.env.MORE_PLUGINS)
  t.after(() => rabbit.close())
  const cluster = await createCluster()
  t.after(() => cluster.close())
  const urls = await cluster.listen({ amqpPort: 0, managementPort: 0 })
  const [theirs, ours] = await Promise.all([outcomes('rabbitmq', rabbit), outcomes('tabmq', urls)])
  const [passed, passedHere] = [theirs, ours].map((all) => [...all.values()].filter(Boolean).length)
  t.diagnostic(`of ${theirs.size} tests, ${passed} pass with RabbitMQ and ${passedHere} with tabmq`)
  assert.ok(passed > theirs.size * 0.9, 'the suite does not run here')
  const failed = [...ours.keys()].filter((name) => !ours.get(name))
  assert.deepEqual(
    failed.filter((name) => theirs.get(name) && !DIFFERENCES.some(([, , names]) => names.test(name))),
    [],
  )
  for (const [why, count, names] of DIFFERENCES) assert.equal(failed.filter((it) => names.test(it)).length, count, why)
})
