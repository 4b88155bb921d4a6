import fs from 'node:fs'
import { retryWhileBusy } from './retry.js'

/**
 * @param {string} from
 * @param {string} to
 */
export const rename = (from, to) => retryWhileBusy(() => fs.renameSync(from, to))
