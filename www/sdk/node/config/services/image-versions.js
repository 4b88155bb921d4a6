// The version of RabbitMQ or Kafka that an image's tag names. A team's own image may have any numbering, so only known
// images count.
import { kafkaSeriesOf, rabbitmqSeriesOf } from '../../../base/index.js'

/**
 * @typedef {object} NamedVersion
 * @property {string} image the image, as the file names it, without a digest
 * @property {string} [version] the version of the broker itself, such as '3' or '3.5'. Undefined if the image does not
 *   tell it
 */

/** The numbers with which a tag begins, as in 3.13-alpine or 7.5.0.arm64. */
const LEADING_VERSION = /^\d+(?:\.\d+){0,3}(?=$|[-_]|\.[a-z])/

/** The series that have had an official image. Images that others build on it keep its tags. */
const RABBITMQ_SERIES = /^(3(\.([4-9]|1[0-3])(\.|$)|$)|4)/

/** The images whose tags begin with Kafka's own version. */
const WITH_KAFKAS_NUMBERS = /(^|\/)((apache|bitnami\w*|ubuntu)\/kafka(-native)?|fast-data-dev)$/
const CONFLUENT_IMAGE = /(^|\/)(cp-(enterprise-)?kafka|cp-server|confluent-local)$/

/**
 * The series of Kafka in the first releases of Confluent Platform.
 * @type {Record<string, string | undefined>}
 */
const EARLY_CONFLUENT = { 3: '0', 4: '1' }

/**
 * @param {string} reference such as docker.io/library/rabbitmq:3-management
 * @returns {NamedVersion}
 */
export function rabbitmqVersionIn(reference) {
  const { image, name, tag } = partsOf(reference)
  const version = LEADING_VERSION.exec(tag)?.[0] ?? ''

  const isKnown = /(^|\/)rabbitmq$/.test(name) || /-management\b/.test(tag)
  return { image, version: isKnown && RABBITMQ_SERIES.test(version) && rabbitmqSeriesOf(version) ? version : undefined }
}

/**
 * @param {string} reference such as confluentinc/cp-kafka:7.5.0
 * @returns {NamedVersion}
 */
export function kafkaVersionIn(reference) {
  const { image, name, tag } = partsOf(reference)
  const version = kafkaVersionOfTag(name, tag)
  return { image, version: kafkaSeriesOf(version) && version }
}

/**
 * @param {string} name
 * @param {string} tag
 */
function kafkaVersionOfTag(name, tag) {
  const leading = LEADING_VERSION.exec(tag)?.[0]

  if (WITH_KAFKAS_NUMBERS.test(name)) return leading
  if (CONFLUENT_IMAGE.test(name)) return leading && kafkaInConfluent(leading)
  // Its tags begin with Scala's version, as in 2.13-2.8.1, except for the oldest ones.
  if (/(^|\/)wurstmeister\/kafka$/.test(name))
    return /^2\.1[1-3]-([\d.]+)$/.exec(tag)?.[1] ?? /^[01]\.[\d.]+/.exec(tag)?.[0]
  // As in 0.39.0-kafka-3.6.1.
  if (/(^|\/)strimzi\/kafka$/.test(name)) return /-kafka-(\d+(?:\.\d+)+)/.exec(tag)?.[1]
  return undefined
}

/**
 * The version of Kafka in a version of Confluent Platform.
 * @param {string} version
 */
function kafkaInConfluent(version) {
  const [major, minor] = version.split('.')
  /**
   * @param {number} kafkaMajor
   * @param {number} firstMinor Kafka's minor version in the first release of this major version
   */
  const series = (kafkaMajor, firstMinor) =>
    minor === undefined ? `${kafkaMajor}` : `${kafkaMajor}.${firstMinor + Number(minor)}`

  if (major === '5') return series(2, 0)
  if (major === '6') return series(2, 6)
  if (major === '7') return series(3, 0)
  if (major === '8') return series(4, 0)
  return EARLY_CONFLUENT[major]
}

/** @param {string} reference */
function partsOf(reference) {
  const [image] = reference.split('@')
  // A registry's port comes before a slash, and a tag has none.
  const [, name, tag = ''] = /^(.*?)(?::([^/:]*))?$/s.exec(image.toLowerCase()) ?? []
  return { image, name, tag }
}
