// The Lab for free play: clock, messages, causes, traces, ledger, forks and files.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pack } from '../../../www/js/formats/packed-text.js'
import { MOTION, openChromium, startSite, until } from '../../support/browser.mjs'
import { nativeDigests, now, overflows, reaches, scrub } from './tools.mjs'
import { becomes, picture, saved, says, violations, visit } from '../../support/page.mjs'
import { wording } from '../../support/playground/catalogues.mjs'

const COMMANDS = [
  { do: 'topic', topic: 'orders' },
  { at: 100, do: 'producer', client: 'shop', topic: 'orders', everyMs: 400, count: 12, acks: 1 },
  { at: 100, do: 'consumer', client: 'ann', topic: 'orders', group: 'billing' },
  { at: 2000, do: 'holdReplication', broker: 1 },
]
const address = (time, script) => `#/lab?t=${time}&script=${pack(JSON.stringify({ version: 1, ...script }))}`
const digest = (page) => page.getAttribute('[data-digest]', 'data-digest')

async function openLab(t, lang, time, script) {
  const page = await (
    await openChromium(t, { options: MOTION })
  ).open(`${(await startSite(t)).url}/?lang=${lang}${address(time, script)}`)
  await reaches(page, time)
  return page
}

test('a loss in the Lab, from the kill to its cause', async (t) => {
  const lang = 'ko'
  const page = await openLab(t, lang, 2700, { commands: COMMANDS })
  const words = (...keys) => wording(lang, ...keys)

  await t.test('the ledger says that nothing is lost only until something is', async () => {
    assert.deepEqual(await page.evaluate(() => indexedDB.databases()), [], 'no live cluster was started')
    await page.click('[data-panel=ledger]')
    await says(page, '.ledger-verdict', words('lab.ledger.kept'))
    await page.click('[data-broker="1"] [data-quick=crash]')
    await page.waitForSelector('.pic-broker.crashed')
    await page.click('[data-do=until]')
    await page.selectOption('dialog [name=figure]', 'lost')
    await page.fill('dialog [name=value]', '0')
    await page.keyboard.press('Enter')
    await page.click('[data-panel=ledger]')
    await says(page, '.ledger-verdict.bad', /shop.*#6, #7/)
    assert.deepEqual(await page.locator('.pic-lost bdi').allTextContents(), ['#6', '#7'])
  })

  await t.test('its mark on the scrubber goes back to the kill', async () => {
    await page.click('.clock-scrubber .lost')
    await says(page, '[data-list=causes]', words('event.elected', 'event.fenced', 'lab.link.lastHeard', 'lab.do.crash'))
    await page.click('[data-lane="2/orders-0"] .pic-head')
    await page.click('[data-why=leader]')
    await says(page, '.bench-details h2', words('event.elected'))
    assert.deepEqual(await violations(page), [])
  })

  await t.test('Back undoes a jump, and a reload keeps the moment', async () => {
    const time = await now(page)
    const before = await digest(page)
    await scrub(page, 1500)
    assert.equal(await page.locator('.pic-broker.crashed').count(), 0)
    await page.goBack()
    await reaches(page, time)
    await page.reload()
    assert.deepEqual([await now(page), await digest(page)], [time, before])
  })

  await t.test('a record has its trace, and a frame its fields, bytes and wait', async () => {
    await scrub(page, 2200)
    await page.click('.leader [data-record="4"]')
    await says(
      page,
      'dialog [data-history]',
      words(
        'lab.fact.sent',
        'lab.fact.appended',
        'lab.frame.confirms',
        'lab.fact.committed',
        'lab.fact.delivered',
        'lab.fact.groupCommit',
      ),
    )
    await page.keyboard.press('Escape')
    await page.click('[data-panel=messages]')
    await page.waitForSelector('.diagram-arrow.lost')
    assert.deepEqual(await violations(page), [])
    await picture(page, `lab-${lang}.png`)
    await page.click('.diagram button:has(.response:has-text("Produce"):has-text("#5"))')
    await says(page, '[data-list=wait]', words('lab.stored.append'))
    await says(page, '.bench-details pre', /base_offset: 4/)
    await says(page, '.bench-details details + details pre', /^0000 00 00 00/)
    await says(page, '[data-list=effects]', words('lab.fact.acked'))
  })

  await t.test('keys step to the next decision and back, and play', async () => {
    await page.selectOption('[name=step]', 'brokerFenced')
    await page.focus('main')
    await page.keyboard.press('.')
    await says(page, 'tabmq-clock', words('event.fenced'))
    const fenced = await now(page)
    await page.keyboard.press(',')
    await says(page, 'tabmq-clock', words('lab.notice.step'))
    await page.keyboard.press(' ')
    await until('the clock runs', async () => (await now(page)) > fenced)
    await page.click('[data-layer=acks]')
    await page.click('[data-do=settle]')
    await says(page, '[data-node=shop]', /12.*12/)
  })

  await t.test('the exported run has the same digest without a browser', async () => {
    await scrub(page, 8000)
    assert.deepEqual(nativeDigests(await saved(page, '[data-do=export]')), [await digest(page)])
  })

  await t.test('without the held replication nothing is lost, and the runs differ by offset', async () => {
    await page.click('[data-panel=script]')
    await page.click('[data-command=holdReplication] [data-do=without]')
    await says(page, '[data-compare=offsets] tbody tr', /5 ?shop #8.*shop #6/)
    assert.deepEqual(
      await page
        .locator('tabmq-picture')
        .evaluateAll((all) => all.map((one) => one.querySelectorAll('[data-node=shop] .bad').length)),
      [1, 0],
    )
    assert.deepEqual(await violations(page), [])
    await page.click('[data-do=close]')
    await says(page, '.ledger-verdict.bad', /#6, #7/)
  })

  await t.test('a wrong command, link or file says what is wrong, and changes nothing', async () => {
    const before = await digest(page)
    await page.click('[data-quick=producer]')
    await page.fill('dialog [name=output]', 'new-topic')
    await page.fill('dialog [name=name]', 'shop')
    await page.keyboard.press('Enter')
    await says(page, 'dialog form', /shop은 이미 쓰고 있는 이름/)
    await page.keyboard.press('Escape')
    await visit(page, '#/lab?script=abc')
    await says(page, '.lab-error', words('lab.link.damaged'))
    await visit(page, address(1, { commands: [{ do: 'crash', broker: 0 }] }))
    await says(page, '.lab-error', /commands\[0\]\.broker: must be/)
    await page.setInputFiles('[name=run]', {
      name: 'run.json',
      mimeType: 'text/plain',
      buffer: Buffer.from('{"version": 6}'),
    })
    await says(page, '.lab-error', /a later tabmq/)
    assert.equal(await digest(page), before)
  })
})

test('the picture has room for nine brokers and twenty clients, each of which can be slowed and killed', async (t) => {
  const clients = Array.from({ length: 20 }, (_, n) => ({
    at: 100,
    client: `c${n}`,
    topic: 'orders',
    ...(n < 8 ? { do: 'producer' } : { do: 'consumer', group: `g${n % 2}` }),
  }))
  const page = await openLab(t, 'en', 2000, {
    cluster: { brokers: 9 },
    commands: [{ do: 'topic', topic: 'orders', partitions: 6 }, ...clients],
  })
  await page.click('[data-node=c19]')
  await page.click('text=4× slower')
  await says(page, '.bench-details', /needs 80 ms/)
  await page.click('[data-do=crashClient]')
  await says(page, '[data-node=c19]', /killed/)
  assert.equal(await page.locator('[data-node]').count(), 29)
  for (const width of [1920, 360]) {
    await page.setViewportSize({ width, height: 900 })
    await becomes(() => overflows(page), false)
  }
})

test('the clock steps to a frame and a storage completion, forks, and plays at its slowest and fastest', async (t) => {
  const page = await openLab(t, 'en', 1690, { commands: COMMANDS.slice(0, 3) })
  for (const [kind, said] of Object.entries({ frame: / sent | answered /, storage: / stored / })) {
    await page.selectOption('[name=step]', kind)
    await page.click('[data-do=step]')
    await says(page, 'tabmq-clock .fact-list', said)
  }
  await page.click('[data-do=fork]')
  await page.waitForSelector('[data-run=B][aria-pressed=true]')
  await page.click('[data-node=shop]')
  await page.click('[data-do=keepSending]')
  await says(page, 'tabmq-clock', wording('en', 'lab.notice.command'))

  const before = await now(page)
  await page.selectOption('[name=speed]', '0.001')
  await page.click('[data-do=play]')
  await reaches(page, before + 2)
  await page.selectOption('[name=speed]', 'Infinity')
  await until('a minute of the run has passed', async () => (await now(page)) > 60000)
  await scrub(page, 9000)
  await says(page, '[data-node=shop]', /23 sent/)
  await page.setViewportSize({ width: 1000, height: 720 })
  await page.click('[data-do=earlier]')
  await page.waitForSelector('[data-record="22"]', { state: 'detached' })
  await page.click('[data-run=A]')
  await says(page, '[data-node=shop]', /12 sent/)
})
