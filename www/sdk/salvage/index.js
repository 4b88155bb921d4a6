// Saves what is readable of a cluster that does not open.
export { salvage } from './salvage.js'
