// The script of a broker's thread in Node.
import { beforeMessage } from './runtime/thread.js'
import '../worker.js'
import { BrokerFiles } from './folder/broker-files.js'
import { openFilesMax } from './folder/file-limit.js'
import { OverlayFiles } from './folder/overlay-files.js'
import { defaultMemoryBytes } from './memory.js'

/** @type {BrokerFiles | undefined} */
let files

// Adds Node's storages to the config, before worker.js gets it.
beforeMessage((data) => {
  if (data.type !== 'open') return
  const { config } = data
  files?.close()
  const Files = config.folder?.base ? OverlayFiles : BrokerFiles
  config.files = files = config.folder && new Files(config.folder, openFilesMax(config.brokers))
  // For a migration, a broker that was stopped must not become leader: it may lack records with acks=1.
  config.prefersLongestLog = Files === OverlayFiles
  config.memoryBytes ??= defaultMemoryBytes(config.brokers)
})
