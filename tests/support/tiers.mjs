// Which command runs a test. `make test` runs each `test` of the files in tests/quick.txt, and `make test-more` the rest.
// scripts/run-tests.mjs reads what a file imports from here. `node --test FILE` runs all tests of a file.
import { test as register } from 'node:test'

/** @param {string} tier */
const inTier = (tier) => ((process.env.TABMQ_TIER ?? tier).split(',').includes(tier) ? register : omit)
const omit = /** @type {typeof register} */ (async () => {})

/** For `make test`, if the file is listed: it has the quick build, Node and Chromium, and about ten seconds for a test. */
export const test = inTier('quick')

/** For `make test-more`: slow tests, and those that need the release build, another browser or another language. */
export const testMore = inTier('more')

/** For a file that a step of scripts/test.sh names. */
export const testByName = inTier('by name')

/** For a loop over the browsers: Chromium's round is for `make test`. @param {string} browser */
export const testIn = (browser) => (browser === 'Chromium' ? test : testMore)
