import { fileURLToPath } from 'node:url'

// Needed only because this example imports files from its parent folder.
export default { turbopack: { root: fileURLToPath(new URL('..', import.meta.url)) } }
