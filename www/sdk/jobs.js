// tabmq/jobs: background jobs on the queue server. Importing this file does nothing else.
import { openQueues } from './amqp.js'
import { Jobs } from './jobs/index.js'

/**
 * @param {unknown} source
 * @param {unknown} name
 * @param {unknown} [defaults]
 */
export const openJobs = (source, name, defaults = {}) => Jobs.open(source, name, defaults, openQueues)
