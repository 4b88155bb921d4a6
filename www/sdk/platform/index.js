// Access to what the browser or Node provides: the wasm module, workers and timers.
export { importAmqp } from './amqp-import.js'
export {
  canLosePorts,
  checkPlatform,
  closedHere,
  closingForMany,
  compile,
  defaultMemoryBytes,
  hangUp,
  isPersisted,
  isPrerendered,
  listSourceQueues,
  listen,
  nextTask,
  onFreeze,
  onPageCache,
  openFolder,
  openPath,
  persist,
  persistQuietly,
  planRabbitmq,
  prepared,
  readFolder,
  readSockets,
  serveUi,
  sortConfigs,
  stayAlive,
  storageEstimate,
  storageRule,
  tcp,
  temporaryFolder,
  untilShown,
  webSocket,
  whileOpen,
} from './browser.js'
export { workerText } from './embedded.js'
export { WASM_NAME } from './file-names.js'
export { wasmFile } from './file-urls.js'
export { JobFiles, PIECE_BYTES, jobFilesDatabase, randomText } from './job-files.js'
export { LostFileError, checkFiles, tokenOf } from './checksum.js'
export { moduleAt } from './modules.js'
export { importRegistry } from './registry-import.js'
export { asking, endWith, sleep, within } from './waiting.js'
export { needsModule, openModule, useModule, wasmUrlOf } from './wasm.js'
export { WorkerPool } from './worker-pool.js'
export { connectHub, hubFor, refusesBlobs, trusted } from './workers.js'
