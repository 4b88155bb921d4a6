// The terminal's panel, as a learner uses it.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CHARS_MAX, LINES_MAX, LINE_CHARS_MAX, Scrollback } from '../../../www/js/views/terminal/scrollback.js'
import { openChromium, startSite } from '../../support/browser.mjs'
import { read } from '../../support/project/markdown.mjs'
import { VIEWS, becomes, goTo, openPage, picture, says, violations } from '../../support/page.mjs'

const SERVER = '--bootstrap-server localhost:9092'
const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true }

/**
 * @param {import('playwright-core').Page} page
 * @param {number} number
 */
function terminalOf(page, number) {
  const region = page.getByRole('region', { name: `Terminal ${number}` })
  const box = region.getByRole('textbox', { name: 'Command' })
  const button = (name) => region.getByRole('button', { name, exact: true })
  const lines = (kind) => region.getByRole('log').locator(`[data-line=${kind}]`).allTextContents()
  const isIdle = () => button('Run').waitFor()
  const enter = async (text) => {
    await box.fill(text)
    await box.press('Enter')
  }
  const run = async (text) => {
    await enter(text)
    await isIdle()
  }
  return { region, box, button, lines, isIdle, enter, run }
}

async function openTerminal(t, { view = 'play', options = {} } = {}) {
  const page = await openPage(await openChromium(t, { options }), await startSite(t), { view })
  await page.getByRole('button', { name: 'Terminal' }).click()
  await page.getByRole('log').waitFor()
  return { page, first: terminalOf(page, 1), second: terminalOf(page, 2) }
}

test("the README's commands send a message and read it", async (t) => {
  const { first } = await openTerminal(t)
  const commands = read('README.md').match(/(?<=^ {4}).*kafka-.*/gm)
  await first.enter(commands.join('\n'))
  await becomes(async () => (await first.lines('stdout')).at(-1), 'hello')
})

test("the manual's producer and consumer run in two terminals, beside their picture", async (t) => {
  const { page, first, second } = await openTerminal(t, { options: { viewport: { width: 1280, height: 720 } } })
  const [create, consume, produce] = read('docs/start/terminal.md').match(/(?<=^ {4})bin\/.*/gm)
  await page.waitForSelector('[name=command]:focus')
  await first.run(`kafka-topics --create --topic earlier ${SERVER}`)
  await page.keyboard.insertText(`${create}\n${consume}\n`)
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: 'New terminal' }).click()
  await second.enter(produce)
  // Typed before the producer is ready.
  await second.enter('hello')
  await becomes(async () => (await first.lines('stdout')).at(-1), 'hello')
  await says(page, '.pic-middle', /hello/)
  await says(page, '.pic-groups', /readers/)
  await says(page, '.pic-producers .pic-client', /producer/)
  const [drawn, panel] = await Promise.all(
    ['.pic', 'tabmq-terminal-panel'].map((one) => page.locator(one).boundingBox()),
  )
  assert.ok(drawn.x + drawn.width <= panel.x, 'the panel covers nothing of the picture')
  assert.deepEqual(await violations(page), [])
  await picture(page, 'terminal.png')

  await t.test('they go on in other views, and while the panel is away', async () => {
    await goTo(page, 'groups')
    await second.enter('<b>still</b> \u001b[31mtext')
    await becomes(async () => (await first.lines('stdout')).at(-1), '<b>still</b> \\x1b[31mtext')
    assert.equal((await second.lines('typed')).at(-1), '> <b>still</b> ␛[31mtext')
    await page.getByRole('button', { name: 'Hide' }).click()
    await page.waitForSelector('[data-do=terminal][aria-expanded=false]:focus')
    await page.evaluate(() =>
      globalThis.tabmq.kafka.producer().send({ topic: 'greetings', messages: [{ value: 'meanwhile' }] }),
    )
    await goTo(page, 'learn')
    await page.getByRole('button', { name: 'Terminal' }).click()
    await page.waitForSelector('main > tabmq-play')
    await becomes(async () => (await first.lines('stdout')).at(-1), 'meanwhile')
  })

  await t.test('Ctrl-D sends the last line, and ends the producer', async () => {
    await second.box.fill('last')
    await second.box.press('Control+d')
    await second.isIdle()
    await becomes(async () => (await first.lines('stdout')).at(-1), 'last')
  })

  await t.test('Ctrl-C copies a selection, and otherwise stops the command, and gives back what waited', async () => {
    await first.box.fill('copied')
    await first.box.press('Control+a')
    await first.box.press('Control+c')
    await second.box.press('Control+v')
    assert.equal(await second.box.inputValue(), 'copied')
    assert.deepEqual(await first.lines('note'), [])

    await first.enter('tabmq topics')
    await first.region.getByText('waiting for the running command').waitFor()
    await first.box.press('Control+c')
    await first.isIdle()
    assert.equal(await first.box.inputValue(), 'tabmq topics')
  })

  await t.test("a group's lag is in sight, also with long names", async () => {
    const group = '--group my-first-application'
    await first.run(`kafka-consumer-groups --reset-offsets ${group} --topic greetings --to-earliest --execute`)
    await first.run(`kafka-consumer-groups --describe ${group}`)
    await becomes(
      async () => /^my-first-application greetings {7}1 {10}0 /.test((await first.lines('stdout')).at(-1)),
      true,
    )
    const lag = await first.region.getByText('LAG', { exact: true }).boundingBox()
    assert.ok(lag.x + lag.width <= 1280, `it ends at ${lag.x + lag.width} px`)
    await picture(page, 'terminal-lag.png')
  })

  await t.test('closing a terminal stops its command', async () => {
    const members = () =>
      page.evaluate(async () => (await globalThis.tabmq.admin.describeGroups(['readers'])).groups[0].members.length)
    await second.enter(consume)
    await becomes(members, 1)
    await second.button('Close terminal 2').click()
    await becomes(members, 0)
  })
})

test('help, the history, clear, unfinished commands and "Copy as…"', async (t) => {
  const { page, first } = await openTerminal(t, { view: 'topics' })
  await first.run('help')
  assert.deepEqual(await violations(page), [])
  const example = first.region.getByRole('listitem').first()
  const command = (await example.textContent()).trim()
  await example.getByRole('button').click()
  await becomes(() => first.lines('command'), ['$ help', `$ ${command}`])
  await first.isIdle()

  await first.box.fill('draft')
  const after = async (key) => first.box.press(key).then(() => first.box.inputValue())
  for (const wanted of [command, 'help', 'help']) assert.equal(await after('ArrowUp'), wanted)
  for (const wanted of [command, 'draft', 'draft']) assert.equal(await after('ArrowDown'), wanted)

  await first.run('clear')
  await first.enter('kafka-topics.sh --create \\')
  assert.deepEqual(await first.lines('command'), [])
  await page.keyboard.type(`--topic pears ${SERVER}`)
  await page.keyboard.press('Enter')
  await page.getByRole('link', { name: 'pears' }).click()

  await page.getByRole('button', { name: 'Hide' }).click()
  await page.locator('tabmq-topic').getByRole('button', { name: 'Delete', exact: true }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Copy as…' }).click()
  // Of the dialog's commands, the terminal has only Kafka's script.
  await page.getByRole('button', { name: 'Run in the terminal' }).click()
  await becomes(
    () => page.evaluate(() => globalThis.tabmq.admin.listTopics().then((all) => all.includes('pears'))),
    false,
  )
  assert.equal(await page.getByRole('dialog').count(), 0)
  assert.match((await first.lines('command')).at(-1), /kafka-topics\.sh.*--delete/s)

  await first.isIdle()
  await first.enter('x'.repeat(1_000_001))
  await first.region.getByText('up to 1,000,000 characters').waitFor()
  assert.equal((await first.box.inputValue()).length, 1_000_001)
})

test('output and labels stay in sight, also when the window narrows', async (t) => {
  const { page, first } = await openTerminal(t, { options: { viewport: { width: 1280, height: 720 } } })
  const log = first.region.getByRole('log')
  const hiddenWidth = () => log.evaluate((log) => log.scrollWidth - log.clientWidth)

  await t.test("the key's label fits its box", async () => {
    const fits = () =>
      page.$eval('.play-form [name=key]', (input) => {
        Object.assign(input, { value: input.getAttribute('placeholder') })
        return input.scrollWidth <= input.clientWidth
      })
    for (const width of [1600, 1440, 1280]) {
      await page.setViewportSize({ width, height: 720 })
      await becomes(fits, true)
    }
  })

  await t.test('a long line wraps, and a table keeps its lines', async () => {
    await first.run(`$ echo ${'word '.repeat(100)}`)
    assert.match((await first.lines('command'))[0], /^\$ echo /)
    assert.equal(await hiddenWidth(), 0)
    await first.run('kafka-topics --create --topic wide --partitions 20')
    await says(page, '[data-sentence]', /Topic wide has 20 partitions, with 3 copies/)
    await first.run('kafka-topics --describe --topic wide')
    const heightOf = async (text) => (await log.getByText(text).boundingBox()).height
    assert.equal(await heightOf(/PartitionCount: 20/), await heightOf('Created topic wide.'))
    assert.ok((await hiddenWidth()) > 0)
  })

  await t.test("rabbitmqctl's values stand under their headings", async () => {
    await first.run('echo a | tabmq queues --send tasks --create')
    await first.run('rabbitmqctl list_bindings')
    const leftOf = async (text) => (await log.getByText(text, { exact: true }).last().boundingBox()).x
    assert.equal(await leftOf('queue'), await leftOf('destination_kind'))
    assert.equal(await leftOf('[]'), await leftOf('arguments'))
    const heightOf = async (text) => (await log.getByText(text).last().boundingBox()).height
    assert.equal(await heightOf('destination_kind'), await heightOf('Created topic wide.'))
    await picture(page, 'terminal-list.png')
  })

  await t.test('the newest line stays, unless the user has scrolled away', async () => {
    const isAtEnd = () => log.evaluate((log) => log.scrollHeight - log.scrollTop - log.clientHeight < 2)
    const frames = () => page.evaluate(() => new Promise((r) => requestAnimationFrame(() => requestAnimationFrame(r))))
    await page.setViewportSize(PHONE.viewport)
    await becomes(isAtEnd, true)
    await frames()
    await log.evaluate((log) => log.scrollTo(0, 0))
    await frames()
    await page.setViewportSize({ width: 1280, height: 720 })
    await frames()
    assert.equal(await isAtEnd(), false)
  })
})

test('it says what an open quote, and the lines behind an unconfirmed one, wait for', async (t) => {
  const { page, first } = await openTerminal(t)
  const status = () => first.region.locator('[role=status]').textContent()
  for (const giveUp of [
    () => first.box.press('Control+c'),
    () => first.box.clear(),
    () => first.button('Stop').click(),
  ]) {
    await first.enter("echo it's | kafka-console-producer --topic a")
    await first.region.getByText('such as a closing quote').waitFor()
    await giveUp()
    await becomes(status, '')
  }

  await first.enter('kafka-console-producer --topic a --property parse.key=true --property key.separator=:')
  await first.button('Send the line').waitFor()
  await first.run('a:1\nnokey\nb:2\nc:3')
  assert.equal(await first.box.inputValue(), 'b:2\nc:3')
  await first.run('clear')

  await first.enter('kafka-console-producer --topic a')
  await first.button('Send the line').waitFor()
  for (const id of [1, 2, 3]) await page.getByRole('button', { name: `Kill broker ${id}` }).click()
  await first.enter('one')
  await first.enter('two')
  await first.region.getByText('when the line before it is confirmed').waitFor()
  for (const id of [1, 2, 3]) await page.getByRole('button', { name: `Start broker ${id}` }).click()
  await becomes(() => first.lines('typed'), ['> one', '> two'])
  await becomes(status, '')
})

test('the picture and its sentence follow a command, and the focus stays in the terminal', async (t) => {
  const { page, first } = await openTerminal(t)
  const sentence = (wanted) => says(page, 'main', wanted)
  await first.run('rabbitmqadmin declare queue name=jobs')
  await sentence(/declared the queue jobs\. The virtual host \/ now has 1 queue, with 0 waiting messages/)
  await page.keyboard.type('rabbitmqadmin publish routing_key=jobs payload=one\n')
  await sentence(/has routed your message\..* with 1 waiting message\./)
  for (const [text, wanted] of Object.entries({
    'rabbitmqadmin get queue=jobs': /read 1 message from jobs with requeue/,
    'rabbitmqctl purge_queue jobs; rabbitmqadmin publish routing_key=none payload=two': /found no queue/,
    'rabbitmqctl add_vhost shop; rabbitmqadmin -V shop declare exchange name=x': /exchange x\..* choose shop/,
    'rabbitmqctl delete_queue jobs': /deleted the queue jobs\..* has 0 queues/,
  })) {
    await first.run(text)
    await sentence(wanted)
  }

  await first.enter('kafka-console-producer --topic notes\none')
  await sentence(/producer sends each line to notes/)
  await page.keyboard.press('Control+c')
  await sentence(/producer has ended/)
  await first.run('kafka-topics --alter --topic notes --partitions 4')
  await sentence(/Topic notes has 4 partitions/)
})

test('each view fits beside the panel', async (t) => {
  const { page } = await openTerminal(t, { options: { viewport: { width: 1280, height: 720 } } })
  for (const view of VIEWS) {
    await goTo(page, view)
    assert.equal(await page.$eval('main', (main) => main.scrollWidth - main.clientWidth), 0, view)
    if (view === 'code') assert.ok((await page.locator('.code-editor').boundingBox()).width > 300)
  }
})

test('on a phone, buttons do what the keys do, below the picture', async (t) => {
  const { page, first, second } = await openTerminal(t, { options: PHONE })
  const produce = `kafka-console-producer.sh --topic notes ${SERVER}`
  await first.box.fill(produce)
  await first.button('Run').tap()
  await first.box.fill('one')
  await first.button('Send the line').tap()
  await page.getByRole('button', { name: 'New terminal' }).tap()
  await second.enter(`kafka-console-consumer.sh --topic notes --from-beginning ${SERVER}`)
  await becomes(() => second.lines('stdout'), ['one'])
  assert.deepEqual(await violations(page), [])
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390)
  const [sentence, panel] = await Promise.all(
    ['.play-sentence', 'tabmq-terminal-panel'].map((one) => page.locator(one).boundingBox()),
  )
  assert.ok(sentence.y + sentence.height <= panel.y + 1 && panel.y > 844 / 2)
  await picture(page, 'terminal-phone.png')

  await second.button('Stop').tap()
  await second.isIdle()
  await first.button('End the input (Ctrl-D)').tap()
  await first.button('Previous command').tap()
  await first.button('Previous command').tap()
  assert.equal(await first.box.inputValue(), produce)
})

test('a flood of output leaves the latest lines, and the page goes on drawing', async (t) => {
  const { page, first } = await openTerminal(t, { view: 'topics' })
  await page.evaluate(async () => {
    const { admin, kafka } = globalThis.tabmq
    await admin.createTopics({ topics: [{ topic: 'flood', numPartitions: 1, replicationFactor: 1 }] })
    const producer = kafka.producer()
    for (let from = 0; from < 100_000; from += 10_000)
      await producer.send({
        topic: 'flood',
        messages: Array.from({ length: 10_000 }, (_, index) => ({ value: `line ${from + index}` })),
      })
    const log = document.querySelector('[role=log]')
    new MutationObserver(() => {
      globalThis.wasDrawnMidway ||= /line \d/.test(log.textContent) && !log.textContent.includes('line 99999')
    }).observe(log, { childList: true })
  })
  await first.enter(`kafka-console-consumer.sh --topic flood --from-beginning ${SERVER}`)
  await first.region.getByText('line 99999').waitFor({ timeout: 90_000 })
  assert.equal((await first.lines('stdout')).length, LINES_MAX)
  assert.ok(await page.evaluate(() => globalThis.wasDrawnMidway), 'the log was drawn during the flood')
  await says(page, '[role=log] p', /^99,0\d\d earlier lines/)
  await first.button('Stop').click()
  await first.isIdle()
})

test('the scrollback joins the pieces of a line, and keeps to its limits', () => {
  const scrollback = new Scrollback()
  for (const piece of ['a', 'b\n\nc', '', '\n']) scrollback.write('stdout', piece)
  assert.deepEqual(
    scrollback.lines.map(({ text }) => text),
    ['ab', '', 'c'],
  )

  const long = 'x'.repeat(LINE_CHARS_MAX)
  for (let line = 0; line < 100; line++) for (const piece of [`${long}12`, '345\n']) scrollback.write('stdout', piece)
  assert.deepEqual(scrollback.lines, Array(CHARS_MAX / LINE_CHARS_MAX).fill({ kind: 'stdout', text: long, cut: 5 }))
  assert.equal(scrollback.dropped, 103 - scrollback.lines.length)
})
