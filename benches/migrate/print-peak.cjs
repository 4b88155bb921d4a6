// For `node --require`: prints the peak resident memory of the process in KiB when it exits.
const { existsSync, readFileSync, writeSync } = require('node:fs')

const STATUS = '/proc/self/status'

if (require('node:worker_threads').isMainThread)
  process.on('exit', () => {
    // On Linux, maxRSS can be that of the parent process.
    const own = existsSync(STATUS) && /^VmHWM:\s*(\d+)/m.exec(readFileSync(STATUS, 'utf8'))?.[1]
    writeSync(1, `peak ${own || process.resourceUsage().maxRSS}\n`)
  })
