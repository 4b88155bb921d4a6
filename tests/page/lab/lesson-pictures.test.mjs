// A lesson's picture shows every message that its texts can count, also on a phone.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LESSONS } from '../../../www/js/lab/course.js'
import { openChromium, startSite } from '../../support/browser.mjs'
import { lab } from '../../support/playground/lab-wasm.mjs'
import { becomes, visit } from '../../support/page.mjs'
import { endOf, lessonOf } from './tools.mjs'

/**
 * How many messages each card and each lane must have at a time, by the engine's own counts.
 * @returns {Record<string, number>}
 */
function countsAt(script, to) {
  const run = new lab.LabRun(JSON.stringify(script))
  const call = (what) => JSON.parse(run.call(JSON.stringify(what)))
  call({ seek: { to } })
  const { clients, queues } = call({ scene: { cells: 1, back: 0 } })
  const finishedBy = (name) =>
    call({ ledger: {} })
      .workers.find((worker) => worker.name === name)
      .figures.reduce((sum, [measure, { value }]) => sum + (measure.startsWith('finished') ? value : 0), 0)
  const records = call({ scene: { cells: 200, back: 0 } }).partitions.flatMap(({ topic, partition, replicas }) =>
    replicas.map(({ broker, cells }) => [`${broker}/${topic}-${partition}`, cells.length]),
  )
  const counts = Object.fromEntries([
    ...clients.filter(({ group }) => group !== null).map(({ name, done }) => [name, done]),
    ...(queues?.consumers ?? []).map(({ label, unacked }) => [label, finishedBy(label) + unacked]),
    ...(queues?.queues ?? []).map(({ ready }, at) => [`queue ${at}`, ready]),
    ...records,
  ])
  run.free()
  return counts
}

/** The messages that can be seen whole, on each card and in each lane, and the numbers of all. */
const drawn = (page) =>
  page.evaluate(() => {
    const seenIn = (list) => {
      const room = list.getBoundingClientRect()
      return [...list.querySelectorAll('li, .pic-cell')].filter((one) => {
        const { width, top, right, bottom } = one.getBoundingClientRect()
        return width > 0 && top >= room.top - 1 && right <= room.right + 1 && bottom <= room.bottom + 1
      })
    }
    const lists = [...document.querySelectorAll('.pic-received, .pic-cells')]
    const nameOf = (list) =>
      list.matches('.qp-ready')
        ? 'ready'
        : (list.closest('[data-lane]')?.dataset.lane ??
          list.closest('.pic-client').querySelector('b').textContent.trim())
    const messages = [...lists.flatMap(seenIn), ...document.querySelectorAll('.pic-lost .pic-cell, .lab-gone bdi')]
    return {
      counts: lists.map((list) => [nameOf(list), seenIn(list).length]),
      numbers: messages.map(({ textContent }) => Number(/[#!∅](\d+)/.exec(textContent)?.[1])),
    }
  })

/** The numbers of the messages in a text such as "#1, #5 to #7". */
const numbersIn = (text) =>
  [...text.matchAll(/#(\d+)(?: to #(\d+))?/g)].flatMap(([, first, last = first]) =>
    Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => Number(first) + index),
  )

/** What the picture lacks. A follower may have no lane, but each consumer has a card. */
async function missing(page, expected, named) {
  const { counts, numbers } = await drawn(page)
  const sumOf = (entries, pattern) => entries.reduce((sum, [name, count]) => sum + (pattern.test(name) ? count : 0), 0)
  const shown = Object.fromEntries(counts)
  const ready = sumOf(Object.entries(expected), /^queue /)
  return [
    ...Object.entries(expected)
      .filter(([name]) => !name.startsWith('queue ') && (name in shown || !name.includes('/')))
      .flatMap(([name, count]) => (shown[name] === count ? [] : `${name} has ${shown[name]} of ${count}`)),
    ...Object.keys(shown).flatMap((name) => (name === 'ready' || name in expected ? [] : `${name} is unknown`)),
    ...(sumOf(counts, /^ready$/) === ready ? [] : [`the queues lack some of ${ready}`]),
    ...named.filter((number) => !numbers.includes(number)).map((number) => `#${number}`),
  ]
}

test('at the result of each lesson and setting, the picture has every message', { timeout: 400_000 }, async (t) => {
  const browser = await openChromium(t)
  const page = await browser.open(`${(await startSite(t)).url}/?demo=off&storage=memory&lang=en#/learn`)
  for (const id of LESSONS) {
    const lesson = await lessonOf(id)
    const end = endOf(lesson)
    for (const [run, { script }] of JSON.parse(lab.playLesson(JSON.stringify(lesson))).entries()) {
      await visit(page, `#/lessons/${id}?step=${lesson.steps.length}&run=${run}&t=${end}`)
      await becomes(() => page.title(), `${lesson.title.en} · tabmq`)
      await page.waitForSelector(`.lesson[data-step="${lesson.steps.length}"][data-run="${run}"] [data-now="${end}"]`)
      const named = numbersIn(await page.innerText('.lesson-verdict'))
      assert.equal(named.length > 0, lesson.runs[run].verdict.en.includes('#'), `${id}, run ${run}`)
      const expected = countsAt(script, end)
      for (const width of [390, 1280]) {
        await page.setViewportSize({ width, height: 720 })
        const place = `${id}, run ${run}, ${width} px: `
        await becomes(async () => place + (await missing(page, expected, named)), place)
      }
    }
  }
})

test('outside a lesson, a card marks that it leaves older messages out', async (t) => {
  const browser = await openChromium(t)
  const page = await browser.open(`${(await startSite(t)).url}/?demo=off&storage=memory&lang=en#/lab?t=2000`)
  const card = page.locator('.pic-received').first()
  const mark = () => card.evaluate((list) => getComputedStyle(list, '::before').content)
  await card.locator('li').first().waitFor()
  assert.equal(await mark(), 'none')
  await visit(page, '#/lab?t=20000')
  await becomes(mark, '"…"')
})
