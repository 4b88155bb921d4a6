// The versions of RabbitMQ and Kafka that tabmq can follow. Each named version gets the rules of the closest one.

/**
 * A release series of RabbitMQ whose rules tabmq has.
 * @typedef {'3.13' | '4.0' | '4.2'} RabbitmqSeries
 */
/**
 * A release series of Kafka whose rules tabmq has.
 * @typedef {'3.9' | '4.4'} KafkaSeries
 */
/** @typedef {import('./options.js').Rule<string | number | undefined>} VersionRule */

export const DEFAULT_RABBITMQ_SERIES = '4.2'
export const DEFAULT_KAFKA_SERIES = '4.4'

/**
 * A version as text. A number with a fraction is refused, because 4.0 and 4 are the same number.
 * @param {unknown} version
 */
const textOf = (version) => (typeof version === 'string' || Number.isInteger(version) ? String(version) : '')

/**
 * The series that tabmq follows for a version such as '3' or '3.12.14', or undefined if it knows none.
 * @param {unknown} version
 * @returns {RabbitmqSeries | undefined}
 */
export function rabbitmqSeriesOf(version) {
  const [, major, minor] = /^([34])(?:\.(\d+)(?:\.\d+)?)?$/.exec(textOf(version)) ?? []
  if (major === undefined) return undefined
  if (major === '3') return '3.13'
  return minor === '0' ? '4.0' : DEFAULT_RABBITMQ_SERIES
}

/**
 * The series that tabmq follows for a version such as '3' or '2.8.1', or undefined if it knows none.
 * @param {unknown} version
 * @returns {KafkaSeries | undefined}
 */
export function kafkaSeriesOf(version) {
  const [, major] = /^([0-4])(?:\.\d+){0,3}$/.exec(textOf(version)) ?? []
  if (major === undefined) return undefined
  return major === '4' ? DEFAULT_KAFKA_SERIES : '3.9'
}

/** @type {VersionRule} */
export const rabbitmqVersion = {
  check: (version) => version === undefined || rabbitmqSeriesOf(version) !== undefined,
  want: "a version of RabbitMQ 3 or 4, such as '3' or '3.13.7'",
}

/** @type {VersionRule} */
export const kafkaVersion = {
  check: (version) => version === undefined || kafkaSeriesOf(version) !== undefined,
  want: "a version of Apache Kafka up to 4, such as '3' or '3.9.1'",
}
