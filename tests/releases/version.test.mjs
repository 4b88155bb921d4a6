// Tabs refuse each other by this number, so it must change with every release.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { PACKAGE_VERSION } from '../../www/sdk/base/versions.js'

test("tabs tell each other the package's version", async () => {
  const { version } = JSON.parse(await readFile(new URL('../../www/sdk/package.json', import.meta.url), 'utf8'))
  assert.equal(PACKAGE_VERSION, version, 'set PACKAGE_VERSION in www/sdk/base/versions.js')
})
