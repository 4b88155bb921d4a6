// The presets whose handlers send later do what their hints say, on each broker.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../../support/browser.mjs'
import { becomes, openPage, picture, ready, says, switchTo } from '../../../support/page.mjs'
import { withOneBroker } from '../../one-broker.mjs'
import { services, stateOf } from '../../../support/playground/services.mjs'

const PATIENT = { timeoutMs: 60_000 }

for (const broker of ['kafka', 'rabbitmq', 'activemq'])
  test(
    `on ${broker}, late payments are refunded, and retries let later messages pass`,
    { timeout: 180_000 },
    async (t) => {
      const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'map' })
      await switchTo(page, broker)
      // On RabbitMQ, the virtual host is named after the source.
      const [shop, billing] = ['shop', 'billing'].map((name) =>
        services(page, broker, broker === 'rabbitmq' ? name : undefined),
      )
      async function start(id, lastService) {
        await page.click('tabmq-map:not([hidden]) [data-do=presets]')
        await page.click(`[data-preset=${id}]`)
        await page.waitForSelector(`[data-node="service:${lastService}"]`)
      }
      const sent = async (system, name) => (await system.status(name)).outputs.map(({ total }) => total)

      await start('deadline', 'desk')
      const outcomes = async () => Object.entries(await stateOf(shop, 'desk'))
      await until('a piano is cancelled', async () => (await sent(shop, 'desk'))[2], PATIENT)
      for (const [order, outcome] of await outcomes())
        assert.equal(outcome, Number(order) % 3 ? 'confirmed' : 'cancelled', order)
      await shop.stop('payment')
      const isMissed = ([order, outcome]) => Number(order) % 3 && outcome === 'cancelled'
      await until('another order is cancelled', async () => (await outcomes()).some(isMissed), PATIENT)
      await shop.start('payment')
      await until('it is refunded', async () => (await sent(shop, 'desk'))[3], PATIENT)
      await picture(page, `preset-deadline-${broker}.png`)

      // An order whose number had been used before would get no outcome.
      const isSettled = async () => (await shop.counts()).waiting === 0
      await shop.stop('shop')
      await until('all orders have an outcome', isSettled, PATIENT)
      const decided = (await outcomes()).length
      await page.reload()
      await ready(page)
      await shop.put({ ...(await shop.get('shop')), running: true })
      await until('the shop sends', async () => (await sent(shop, 'shop'))[0], PATIENT)
      await shop.stop('shop')
      const [more] = await sent(shop, 'shop')
      await becomes(async () => (await outcomes()).length, decided + more)
      // The counts lag behind the services, so they may not have these orders yet.
      await until('they are completed', async () => (await shop.counts()).completed >= more, PATIENT)
      await until('their deadlines have passed', isSettled, PATIENT)

      // The payment comes first, so that it is in time on a computer of any speed.
      const before = await sent(shop, 'desk')
      const sentBefore = (await shop.counts()).sent
      for (const [place, text] of [
        ['paid', '{"amount":900}'],
        ['orders', '{"item":"piano"}'],
      ]) {
        await page.click(`.map-card[data-node$="${place}"] .map-face`)
        await page.fill('.map-send [name=key]', 'mine')
        await page.fill('.map-send [name=message]', text)
        await page.keyboard.press('Enter')
        await says(page, '.map-step', /with key mine/)
        await page.click('.map-walk .quiet')
      }
      await until('both are completed', async () => (await shop.counts()).completed === sentBefore + 2, PATIENT)
      const added = (await sent(shop, 'desk')).map((total, at) => total - before[at])
      assert.deepEqual(added, [1, 1, 0, 0], 'a deadline and a confirmation, but no cancellation or refund')

      await start('backoff', 'courier')
      await until('a webhook is given up', async () => (await sent(billing, 'courier'))[2], PATIENT)
      const [, delivered] = await sent(billing, 'courier')
      assert.ok(delivered >= 4, `only ${delivered} were delivered meanwhile`)
      assert.deepEqual(
        (await billing.status('courier')).delays.map(({ ms }) => ms),
        [1000, 2000, 4000],
      )
      assert.equal((await billing.counts()).lost, 0)
      await says(page, '[data-count=reordered]', /[1-9]/)
      await picture(page, `preset-backoff-${broker}.png`)
    },
  )
