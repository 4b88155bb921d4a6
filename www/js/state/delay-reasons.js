// Explains why a request to the cluster has not completed yet, as far as the page knows it.
import { app } from '../app.js'
import { t } from '../i18n/index.js'
import { causeOf } from './delay.js'
import { queueServerStatus } from './queue-server.js'

/** @typedef {import('./delay.js').Delay} Delay */

/**
 * Says in a sentence why a source can't report.
 * @param {import('./sources.js').Silence} silence
 */
export const silenceInWords = ({ why, params }) => t(`silent.${why}`, params)

/** What delays every change of topics, groups and configs; '' if nothing does. */
export function controllerDelayReason() {
  const silence = app.store?.sources.controller()
  return silence ? silenceInWords(silence) : ''
}

/** What delays a request to the queue server, in words that need no knowledge of Kafka; '' if nothing does. */
export function queueDelayReason() {
  const silence = app.store.sources.owner()
  if (silence) return silenceInWords(silence)
  return queueServerStatus.lacksBrokers ? t('storedInKafka.short') : ''
}

/**
 * What a producer waits for, in a beginner's words; '' if it is not known.
 * @param {Delay | null} delay
 */
export function delayInWords(delay) {
  if (!delay) return controllerDelayReason()
  const { cause, needsController } = causeOf(app.store, delay)
  return `${cause ? t(`delay.${cause.why}`, cause.params) : ''} ${needsController ? controllerDelayReason() : ''}`.trim()
}

/**
 * Like `delayInWords`, after the partition's name and Kafka's error.
 * @param {Delay | null} delay
 */
export function produceDelayReason(delay) {
  if (!delay) return controllerDelayReason()
  const { topic, partition, error } = delay
  const place = partition === null ? topic : `${topic}-${partition}`
  return `${place}: ${error ? `${error}. ` : ''}${delayInWords(delay) || (error ? '' : t('delay.topic'))}`.trim()
}
