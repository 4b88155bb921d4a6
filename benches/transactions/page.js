import { createCluster } from '/sdk/index.js'
import { compare } from './workload.js'

/** @param {import('./workload.js').Plan} plan */
export const inPage = (plan) => compare(createCluster, plan)
