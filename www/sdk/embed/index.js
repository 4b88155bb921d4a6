// Runs the playground page inside an app's page, for the devtools and the custom elements.
export { createDock } from './dock.js'
export { PageFrame, pageUrl } from './frame.js'
export { checkCluster } from './lease.js'
export { ALL_PARTS, CORE_PARTS } from './parts.js'
