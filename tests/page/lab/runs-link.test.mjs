// The Lab's address has all of its runs.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pack, unpack } from '../../../www/js/formats/packed-text.js'
import { wording } from '../../support/playground/catalogues.mjs'
import { lab } from '../../support/playground/lab-wasm.mjs'
import { becomes, says, visit } from '../../support/page.mjs'
import { open, reaches } from './tools.mjs'

test('two runs in the Lab', async (t) => {
  const page = await open(t, '#/lab?t=3000')
  const runs = () =>
    page.locator('[data-run]').evaluateAll((all) => all.map((one) => `${one.dataset.run} ${one.ariaPressed}`).join())
  await reaches(page, 3000)
  await page.click('[data-do=fork]')
  await becomes(runs, 'A false,B true')
  await page.getByRole('button', { name: 'Kill' }).first().click()
  await page.click('[data-panel=compare]')
  await page.waitForSelector('[data-compare=commands] tbody tr')
  const differences = await page.innerText('[data-compare=commands]')
  await page.click('[data-do=link]')
  const link = await page.inputValue('[name=link]')
  await page.keyboard.press('Escape')
  const linked = unpack(new URLSearchParams(link.split('#/lab?')[1]).get('script'), 1e6).text

  await t.test('are both there after a reload, and in the link, with their comparison', async () => {
    const other = await page.context().newPage()
    await Promise.all([page.reload(), other.goto(link)])
    for (const one of [page, other]) assert.equal(await one.innerText('[data-compare=commands]'), differences)
    assert.equal(await runs(), 'A false,B true')
    await other.close()
  })

  await t.test('come back with Back after one was closed', async () => {
    await page.click('[data-do=close]')
    await becomes(runs, '')
    await page.goBack()
    await becomes(runs, 'A false,B true')
    await says(page, '[data-compare=commands] tbody', /\S/)
  })

  await t.test('are no script, so that a tabmq that knows only one run refuses them', () => {
    assert.throws(() => new lab.LabRun(linked), /unknown field/)
  })

  await t.test('stay as they are if a link is wrong', async () => {
    const { runs: both } = JSON.parse(linked)
    for (const [change, said] of /** @type {[object, RegExp][]} */ ([
      [{ version: 2 }, wording('en', 'lab.link.later')],
      [{ runs: [both[0], both[0]] }, wording('en', 'lab.link.damaged')],
      [{ runs: [both[0], { name: 'C', script: { version: 1, commands: [{ do: 'fly' }] } }] }, /fly/],
      [{ runs: [null] }, wording('en', 'lab.link.damaged')],
    ])) {
      await visit(page, `#/lab?script=${pack(JSON.stringify({ ...JSON.parse(linked), ...change }))}`)
      await says(page, '.lab-error', said)
      assert.equal(await runs(), 'A false,B true')
    }
  })
})

test('on a phone, the clock is on the first screen', async (t) => {
  const page = await open(t, '#/lab?t=3000')
  await page.setViewportSize({ width: 390, height: 660 })
  await reaches(page, 3000)
  const { y, height } = await page.locator('tabmq-clock').boundingBox()
  assert.ok(y + height < 500)
})
