// Where tabmq differs from the answers of Apache Kafka 4.4.0, and why.

/** @import { Answer } from './stage.mjs' */

const ODD_ACL = String.raw`(the (type|operation|pattern|permission) (Any|Match)|\w+ 0):`
const NEIGHBOUR =
  '{resourceType=2 resourceName=own patternType=3 principal=User:ann host=* operation=3 permissionType=3}'

/**
 * A pattern is matched with `request: Kafka's answer`.
 * @type {{ reason: string, answers: [kafka: RegExp, tabmq: string][] }[]}
 */
const DIFFERENCES = [
  {
    reason: 'For these values Kafka closes the connection or fails with -1. tabmq treats them like other unknown ones.',
    answers: [
      [RegExp(`^CreateAcls 3 with ${ODD_ACL}`), '{results=[{} {errorCode=InvalidRequest}]}'],
      [RegExp(`^DeleteAcls 3 of all, after ${ODD_ACL}`), `{filterResults=[{matchingAcls=[${NEIGHBOUR}]}]}`],
      [/^DeleteAcls 3 of \w+ 0:/, '{filterResults=[{errorCode=InvalidRequest}]}'],
      [/^DescribeAcls 3 of \w+ 0:/, '{}'],
    ],
  },
  {
    reason: 'A number with a leading zero is octal to some programs, so tabmq refuses such a range.',
    answers: [
      [/^CreateAcls 3 with the host 010\./, '{results=[{} {errorCode=InvalidRequest}]}'],
      [/^DeleteAcls 3 of all, after the host 010\./, `{filterResults=[{matchingAcls=[${NEIGHBOUR}]}]}`],
    ],
  },
  {
    reason: 'If no partition needs an election, Kafka still lists each topic, without partitions.',
    answers: [[/^ElectLeaders 2 of all: \{replicaElectionResults=/, '{}']],
  },
  {
    reason:
      "Kafka keeps min.insync.replicas among the brokers' defaults for KIP-966, and refuses to replace them without it.",
    answers: [[/^AlterConfigs 2 of the brokers' defaults: .*InvalidConfig/, '{responses=[{resourceType=4}]}']],
  },
]

/**
 * What tabmq must answer instead.
 * @param {Answer} kafka
 * @returns {Answer}
 */
export function inTabmq(kafka) {
  const line = `${kafka.what}: ${kafka.answer}`
  const different = DIFFERENCES.flatMap(({ answers }) => answers).find(([pattern]) => pattern.test(line))
  return different ? { ...kafka, answer: different[1] } : kafka
}
