// examples/photos, built against the packed package and served by its own preview server.
import assert from 'node:assert/strict'
import { cp } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { read, samplesOf } from '../../support/project/markdown.mjs'
import { fromRoot, openChromium, resultFile, temporaryProfile, until } from '../../support/browser.mjs'
import { becomes } from '../../support/page.mjs'
import { holdFileReads, reloadIsQuestioned } from './pending-adds.mjs'
import { bundlers, makeApp, run, startServer } from './tools.mjs'

/** @typedef {import('playwright-core').Page} Page */

const VITE = 'vite/bin/vite.js'

/**
 * Runs in the page. The amount of red identifies the picture.
 * @param {number} number
 */
function draw(number) {
  const canvas = Object.assign(document.createElement('canvas'), { width: 1280, height: 960 })
  const pen = canvas.getContext('2d')
  pen.fillStyle = `rgb(${number * 25} 150 160)`
  pen.fillRect(0, 0, 1280, 960)
  Object.assign(pen, { fillStyle: 'white', font: '500px sans-serif' }).fillText(String(number), 490, 660)
  return canvas.toDataURL().split(',')[1]
}

/**
 * Runs in the page. It reads the last pixel, which a truncated or damaged JPEG gets wrong.
 * @param {string} url
 */
async function identify(url) {
  const picture = await createImageBitmap(await (await fetch(url)).blob())
  const pen = new OffscreenCanvas(1, 1).getContext('2d')
  pen.drawImage(picture, 1 - picture.width, 1 - picture.height)
  const [red, green] = pen.getImageData(0, 0, 1, 1).data
  return [Math.round(red / 25), Math.round(green / 10) * 10, picture.width, picture.height]
}

/**
 * Waits until the files are stored.
 * @param {Page} page
 * @param {Buffer[]} files
 */
async function choose(page, files) {
  const input = page.locator('#pictures:enabled')
  await input.setInputFiles(files.map((buffer, at) => ({ name: `${at}.png`, mimeType: 'image/png', buffer })))
  await input.waitFor()
}

/**
 * @param {Page} page the only open one
 * @param {boolean} isOffline
 */
async function setOffline(page, isOffline) {
  await page.context().setOffline(isOffline)
  await page.evaluate(
    (type) => dispatchEvent(new Event((localStorage.network = type))),
    isOffline ? 'offline' : 'online',
  )
}

/**
 * @param {Page} page
 * @param {string} name
 * @param {number} failed
 */
const isIdle = (page, name, failed) =>
  becomes(() => page.textContent(`#${name} output`), `0 waiting, 0 running, ${failed} failed`)

/**
 * @param {Page} page
 * @param {number[]} numbers
 */
const picturesOf = (page, numbers) =>
  Promise.all(numbers.map(async (number) => Buffer.from(await page.evaluate(draw, number), 'base64')))

/**
 * Builds the app, and starts its server.
 * @param {import('node:test').TestContext} t
 */
async function startApp(t) {
  const cwd = await makeApp(t, folder)
  await cp(fromRoot('examples/photos'), cwd, { recursive: true, filter: (path) => basename(path) !== 'node_modules' })
  const { code, output } = await run(process.execPath, [join(folder, 'node_modules', VITE), 'build'], { cwd })
  assert.equal(code, 0, output)
  const url = await startServer(t, [VITE, 'preview', '--host=127.0.0.1'], { cwd, folder })
  return { url, uploaded: async () => (await fetch(`${url}photos`)).json() }
}

const { folder, missing } = await bundlers()
const OPTIONS = { timeout: 900_000, skip: missing }

test('every picture arrives intact, despite reloads and closed tabs offline', OPTIONS, async (t) => {
  const [settings] = /workbox: .*/.exec(samplesOf('docs/browser/tabs.md').at(-1))
  assert.ok(read('examples/photos/vite.config.js').includes(settings), 'the manual has the settings of the example')
  const { url, uploaded } = await startApp(t)
  const { context, open } = await openChromium(t, { profile: await temporaryProfile(t) })
  // After a reload, Chromium's emulation can block requests and yet report that the page is online.
  await context.addInitScript(() =>
    Object.defineProperty(navigator, 'onLine', { get: () => localStorage.network !== 'offline' }),
  )
  const first = await open(url)
  const numbers = [1, 2, 3, 4, 5, 6, 7, 8, 9]
  const pictures = await picturesOf(first, numbers)
  await choose(first, pictures.slice(0, 1))
  await first.locator('#album img').waitFor()
  await first.evaluate(async () => void (await navigator.serviceWorker.ready))

  await setOffline(first, true)
  await choose(first, pictures.slice(1, 4))
  await first.reload()
  await choose(first, [Buffer.from('not a picture')])
  const second = await open(url)
  await choose(second, pictures.slice(4, 7))
  await first.close()
  await choose(second, pictures.slice(7))
  await isIdle(second, 'resizes', 1)
  await second.getByText('paused while offline').waitFor()
  await becomes(
    () => second.locator('#uploads img').evaluateAll((all) => all.map((one) => Object(one).naturalWidth)),
    Array(8).fill(1024),
  )
  await second.locator('#uploads li').last().getByRole('button', { name: 'Cancel' }).click()
  await becomes(() => second.locator('#uploads li').count(), 7)
  numbers.pop()
  assert.equal((await uploaded()).length, 1)
  assert.match(await second.textContent('#uploads output'), /, 0 failed/)

  // The last tab closes in the middle of three uploads.
  await second.evaluate(() => void (XMLHttpRequest.prototype.send = () => {}))
  await setOffline(second, false)
  await until('the uploads run', async () => /3 running, 0 failed/.test(await second.textContent('#uploads output')))
  await second.close()
  const third = await open(url)
  await isIdle(third, 'uploads', 0)
  const arrived = await Promise.all((await uploaded()).map((photo) => third.evaluate(identify, photo)))
  assert.deepEqual(
    arrived.sort(),
    numbers.map((number) => [number, 150, 1024, 768]),
  )
  await becomes(() => third.locator('#album img').count(), numbers.length)
  await third.getByText('Failed: This file is not a picture').waitFor()
  await third.screenshot({ path: await resultFile('photos.png'), fullPage: true })
  await third.getByRole('button', { name: 'Cancel' }).click()
  await isIdle(third, 'resizes', 0)
})

test('a busy server pauses the uploads of all tabs, until the user tries again', OPTIONS, async (t) => {
  const { url, uploaded } = await startApp(t)
  const { context, open } = await openChromium(t)
  const first = await open(url)
  const pictures = await picturesOf(first, [1, 2, 3, 4, 5])
  await choose(first, pictures.slice(0, 1))
  await first.locator('#album img').waitFor()
  let attempts = 0
  context.on('request', (request) => request.method() === 'PUT' && attempts++)

  await first.getByLabel('503').check()
  await choose(first, pictures.slice(1, 2))
  await first.getByText('The server is busy. Uploads are paused until').waitFor()
  const second = await open(url)
  await second.getByText('The server is busy.').waitFor()
  await choose(second, pictures.slice(2, 4))
  await becomes(() => second.textContent('#uploads output'), '3 waiting, 0 running, 0 failed')
  await becomes(() => second.locator('#uploads li').count(), 3)
  await isIdle(second, 'resizes', 0)
  assert.equal(attempts, 1)
  await second.screenshot({ path: await resultFile('photos-paused.png'), fullPage: true })

  // From now on, only the responses to the uploads can tell a tab about new photos.
  await first.evaluate(() => void (globalThis.fetch = () => new Promise(() => {})))
  await second.getByLabel('503').uncheck()
  await second.getByRole('button', { name: 'Try again now' }).click()
  await becomes(() => first.locator('#album img').count(), 4)

  await first.getByRole('button', { name: 'Pause' }).click()
  await second.getByText('You have paused the uploads.').waitFor()
  await choose(second, pictures.slice(4))
  await becomes(() => second.textContent('#uploads output'), '1 waiting, 0 running, 0 failed')
  assert.equal((await uploaded()).length, 4)
  await second.getByRole('button', { name: 'Resume' }).click()
  await becomes(() => first.locator('#album img').count(), 5)
  assert.equal(attempts, 5)
})

test('an upload that is redirected to a page of JSON is not done', OPTIONS, async (t) => {
  const { url, uploaded } = await startApp(t)
  const { open } = await openChromium(t, { options: { serviceWorkers: 'block' } })
  const page = await open(url)
  await page.route('**/photos/*', (route) => route.fulfill({ status: 303, headers: { location: '/photos' } }))
  await choose(page, await picturesOf(page, [1]))
  await page.getByText(/Will try again: .*redirect/).waitFor()
  await page.unrouteAll()
  await page.locator('#album img').waitFor()
  assert.equal((await uploaded()).length, 1)
})

test('pictures that are being saved are shown, and leaving the page asks first', OPTIONS, async (t) => {
  const { url } = await startApp(t)
  const { open } = await openChromium(t)
  const page = await open(url)
  await page.locator('#pictures:enabled').waitFor()

  const release = await holdFileReads(page)
  const saved = choose(page, await picturesOf(page, [1, 2]))
  await page.getByText('Saving 1 of 2. Keep this page open.').waitFor()
  await page.screenshot({ path: await resultFile('photos-saving.png') })
  assert.equal(await reloadIsQuestioned(page), true)

  await release()
  await saved
  assert.equal(await page.textContent('#saving'), '')
  assert.equal(await reloadIsQuestioned(page), false)
  await becomes(() => page.locator('#album img').count(), 2)
})
