// Runs a program that Share has saved, with unmodified clients, against a cluster in this process.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { amqplibProgram } from '../../../www/js/views/share/programs/amqplib.js'
import { kafkajsProgram } from '../../../www/js/views/share/programs/kafkajs.js'
import { stompjsProgram } from '../../../www/js/views/share/programs/stompjs.js'
import { resultFile } from '../browser.mjs'
import { defer, open, until } from '../node.mjs'
import { goTo } from '../page.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

/** @param {import('../../../www/js/setups/scenario.js').Scenario} scenario */
export function programOf(scenario) {
  if (scenario.broker === 'kafka') return kafkajsProgram(scenario)
  return scenario.broker === 'rabbitmq' ? amqplibProgram(scenario.rabbitmq[0]) : stompjsProgram(scenario.activemq[0])
}

/**
 * A broker with ports for all three clients.
 * @param {TestContext} t
 */
export async function startBroker(t) {
  const cluster = await open(t, { brokers: 1, config: { 'group.initial.rebalance.delay.ms': 0 } })
  const addresses = await cluster.listen({
    amqpPort: 0,
    stompWsPort: 0,
    managementPort: 0,
  })
  const { amqpUrl, stompWsUrl, managementUrl } = addresses
  /**
   * @param {string} method
   * @param {string} path after `/api/`
   * @param {object} [body]
   */
  async function api(method, path, body) {
    const headers = { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' }
    const response = await fetch(`${new URL(managementUrl).origin}/api/${path}`, {
      method,
      headers,
      body: JSON.stringify(body),
    })
    const text = await response.text()
    assert.ok(response.ok, `${method} ${path}: ${text}`)
    return text && JSON.parse(text)
  }
  /**
   * Adds a virtual host, and resolves with its address.
   * @param {string} name
   */
  async function addVhost(name) {
    await api('PUT', `vhosts/${name}`, {})
    await api('PUT', `permissions/${name}/guest`, { configure: '.*', write: '.*', read: '.*' })
    return new URL(`/${name}`, amqpUrl).href
  }
  const env = { KAFKA_BROKERS: addresses.join(), AMQP_URL: amqpUrl, STOMP_URL: stompWsUrl }
  return { cluster, env, api, addVhost }
}

/**
 * @param {TestContext} t
 * @param {string} source
 * @param {{ KAFKA_BROKERS: string, AMQP_URL: string, STOMP_URL: string }} env all of them, so that it uses no default
 *   address
 */
export async function runProgram(t, source, env) {
  assert.ok(env.KAFKA_BROKERS && env.AMQP_URL && env.STOMP_URL)
  // Inside the repository, where it finds the clients.
  const file = await resultFile(`program-${randomUUID()}.mjs`)
  await writeFile(file, source)
  const child = spawn(process.execPath, [file], { env: { ...process.env, ...env } })
  const closed = once(child, 'close')
  const printed = { out: '', err: '' }
  child.stdout.setEncoding('utf8').on('data', (text) => (printed.out += text))
  child.stderr.setEncoding('utf8').on('data', (text) => (printed.err += text))
  const kill = () => (child.kill('SIGKILL'), closed)
  defer(t, () => kill().then(() => rm(file)))
  return {
    printed,
    kill,
    /**
     * Waits until it has printed each of these.
     * @param {(string | RegExp)[]} texts
     */
    prints: (...texts) =>
      until(
        () => `the program prints ${texts.join(', ')}; it printed:\n${printed.out}${printed.err}`,
        () => {
          assert.equal(child.exitCode, null, printed.err)
          return texts.every((text) => (typeof text === 'string' ? printed.out.includes(text) : text.test(printed.out)))
        },
      ),
  }
}

/**
 * The text of the file that a button of the open dialog saves.
 * @param {import('playwright-core').Page} page
 * @param {string} button
 */
export async function savedBy(page, button) {
  const [download] = await Promise.all([page.waitForEvent('download'), page.click(`[data-do=${button}]`)])
  return readFile(await download.path(), 'utf8')
}

/**
 * Opens Share, and leaves it open.
 * @param {import('playwright-core').Page} page
 */
export async function linkMadeIn(page) {
  await goTo(page, 'share')
  await page.click('dialog [data-do=link]')
  return page.inputValue('dialog [name=link]')
}

/**
 * Waits until the setup of the page's link has been built.
 * @param {import('playwright-core').Page} page
 */
export async function linkIsOpen(page) {
  await page.waitForURL((url) => /^link-/.test(url.searchParams.get('name')) && !url.hash.includes('scenario='))
  await page.waitForSelector('[data-note=link-cluster]')
}
