// The script of a broker's thread in Node.
import { beforeMessage } from './runtime/thread.js'
import '../worker.js'
import { totalmem } from 'node:os'
import { BrokerFiles } from './folder/broker-files.js'
import { openFilesMax } from './folder/file-limit.js'
import { OverlayFiles } from './folder/overlay-files.js'

/** A broker's wasm has 4 GiB, of which requests and its state need a part. */
const MEMORY_BYTES_MAX = 3 * 2 ** 30
/** The share of the machine's or container's memory that the records of all brokers may take. */
const MEMORY_SHARE = 0.6

/** @type {BrokerFiles | undefined} */ let files

// Adds Node's storages to the config, before worker.js gets it.
beforeMessage((data) => {
  if (data.type !== 'open') return
  const { config } = data
  files?.close()
  const Files = config.folder?.base ? OverlayFiles : BrokerFiles
  config.files = files = config.folder && new Files(config.folder, openFilesMax(config.brokers))
  // For a migration, a broker that was stopped must not become leader: it may lack records with acks=1.
  config.prefersLongestLog = Files === OverlayFiles
  const machineBytes = Math.min(totalmem(), process.constrainedMemory?.() || Infinity)
  config.memoryBytes ??= Math.min(MEMORY_BYTES_MAX, (MEMORY_SHARE * machineBytes) / config.brokers)
})
