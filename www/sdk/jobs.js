// tabmq/jobs: background jobs on the queue server. Importing this file has no side effects.
import { openQueues } from './amqp.js'
import { Jobs } from './jobs/index.js'

/**
 * @param {unknown} source a cluster, or what `openQueues` or `clientOf` has returned
 * @param {unknown} name
 * @param {unknown} [defaults]
 */
export const openJobs = (source, name, defaults = {}) => Jobs.open(source, name, defaults, openQueues)
