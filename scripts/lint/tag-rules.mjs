// Entries for no-restricted-syntax, which keep the tags of tests in the form that scripts/lib/schedule.mjs reads.
import { TIERS } from '../lib/schedule.mjs'

const NAMES = '/^(test|it|describe|suite)$/'
const TIER = `/^'(${TIERS.join('|')})'$/`

/** Also `t.test(…)` and `test.skip(…)`. */
const TEST = `CallExpression:matches([callee.name=${NAMES}], [callee.property.name='test'], [callee.object.name=${NAMES}])`
const OPTION = `${TEST} > ObjectExpression > Property`
const TAGS = `${OPTION}[key.name='tags']`
const NO_TIER = `:not(ConditionalExpression, [elements.length=0], [elements.length=1][elements.0.raw=${TIER}])`

export default [
  {
    selector: `${TEST} ${TAGS}, CallExpression[callee.property.name='test'] > ObjectExpression > [key.name='tags']`,
    message: 'only a top-level test may have a tag: no tier would select both this test and its parent',
  },
  {
    selector: [
      `${TAGS} > .value${NO_TIER}`,
      `${TAGS} ConditionalExpression > :matches(.consequent, .alternate)${NO_TIER}`,
      `${OPTION}[key.name='tag']`,
    ].join(),
    message: `write tags: ['TIER'], or a condition that chooses that or []. The tiers are ${TIERS.join(', ')}`,
  },
  {
    selector: `Property[key.name='tags']:has(ArrayExpression > [raw=${TIER}]):not(${TAGS})`,
    message:
      "the schedule takes this for a test's tag: write a tag in the call of test(), and name other data otherwise",
  },
]
