// The examples in JavaScript, as their readers run them. Those in other languages are tested in example-fixtures/.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { installExample, run } from '../support/apps/examples.mjs'

// Examples with the same runner are neighbours.
for (const { name, passed } of [
  { name: 'vitest', passed: /Tests +1 passed/ },
  { name: 'nestjs', passed: /Tests +1 passed/ },
  { name: 'vitest-amqplib', passed: /Tests +1 passed/ },
  { name: 'vitest-browser', passed: /Tests +1 passed/ },
  { name: 'jest', passed: /Tests: +1 passed/ },
])
  test(`examples/${name} passes its test`, async (t) => {
    const example = await installExample(t, name)
    if (!example) return

    const { code, output } = await run(example, 'npm test')
    assert.equal(code, 0, output)
    assert.match(output, passed)
  })
