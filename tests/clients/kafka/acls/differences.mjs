// Where tabmq differs from the answers of Apache Kafka 4.4.0, and why.

/** @import { Answer } from './stage.mjs' */

const ODD_ACL = String.raw`(the (type|operation|pattern|permission) (Any|Match)|\w+ 0)$`
const NEIGHBOUR =
  '{resourceType=2 resourceName=own patternType=3 principal=User:ann host=* operation=3 permissionType=3}'

/** @type {{ reason: string, answers: [what: RegExp, tabmq: string][] }[]} */
const DIFFERENCES = [
  {
    reason: 'For these values Kafka closes the connection or fails with -1. tabmq treats them like other unknown ones.',
    answers: [
      [RegExp(`^CreateAcls 3 with ${ODD_ACL}`), '{results=[{} {errorCode=InvalidRequest}]}'],
      [RegExp(`^DeleteAcls 3 of all, after ${ODD_ACL}`), `{filterResults=[{matchingAcls=[${NEIGHBOUR}]}]}`],
      [/^DeleteAcls 3 of \w+ 0$/, '{filterResults=[{errorCode=InvalidRequest}]}'],
      [/^DescribeAcls 3 of \w+ 0$/, '{}'],
    ],
  },
]

/**
 * What tabmq must answer instead.
 * @param {Answer} kafka
 * @returns {Answer}
 */
export function inTabmq(kafka) {
  const different = DIFFERENCES.flatMap(({ answers }) => answers).find(([what]) => what.test(kafka.what))
  return different ? { ...kafka, answer: different[1] } : kafka
}
