// The parts that slim.js loads on demand.
export { migrate } from './migrate/index.js'
export { salvage } from './salvage/index.js'
