import fs from 'node:fs'
import { patiently } from './patiently.js'

/**
 * @param {string} from
 * @param {string} to
 */
export const rename = (from, to) => patiently(() => fs.renameSync(from, to))
