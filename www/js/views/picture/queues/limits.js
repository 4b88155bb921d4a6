// The limits of a queue, in words.
import { duration, t } from '../../../i18n/index.js'

/**
 * @param {import('./types.js').Queue} queue
 * @returns {string[]}
 */
export function limitsOf({ limits, arguments: given }) {
  if (!limits) return []
  const { message_ttl: ttl, expires, max_length, max_length_bytes: bytes, delivery_limit, max_priority } = limits
  return [
    ttl !== null && t('queues.limit.ttl', { time: duration(ttl) }),
    max_length !== null && t('queues.limit.length', { count: max_length }),
    bytes !== null && t('queues.limit.bytes', { size: { bytes } }),
    (max_length ?? bytes) !== null && limits.overflow?.startsWith('reject') && t('queues.limit.refuses'),
    typeof given['x-max-age'] === 'string' && t('queues.limit.age', { time: given['x-max-age'] }),
    expires !== null && t('queues.limit.expires', { time: duration(expires) }),
    delivery_limit !== null && t('queues.limit.redeliveries', { count: delivery_limit }),
    max_priority && t('queues.limit.priority', { max: max_priority }),
    limits.single_active_consumer && t('queues.limit.singleActive'),
  ].flatMap((text) => text || [])
}
