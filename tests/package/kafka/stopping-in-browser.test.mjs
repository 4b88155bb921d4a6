// A handler that awaits the end of its own consumer or cluster. tests/package/kafka/stopping.test.mjs has more cases.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BROWSERS, runPage } from '../../support/every-browser.mjs'
import { startSite } from '../../support/browser.mjs'

for (const [name, open] of Object.entries(BROWSERS)) {
  test(
    `in ${name} a handler's record is committed, whether the handler or the program stops the consumer`,
    { timeout: 180_000, tags: name === 'Chromium' ? [] : ['tools'] },
    async (t) => {
      const site = await startSite(t)
      const browser = await open(t)
      if (!browser) return
      const work = { module: 'kafka/stopping', call: 'inPage', options: { isV8: name === 'Chromium' } }
      const { inside, outside, afterClose } = await runPage(browser, site.url, work)
      assert.deepEqual([inside, outside, afterClose], [['0,1,2,stopped,committed 3'], ['0,committed 1'], '3'])
      assert.deepEqual(await runPage(browser, site.url, { ...work, call: 'inShareGroup' }), ['1', '1', '1'])
    },
  )
}
