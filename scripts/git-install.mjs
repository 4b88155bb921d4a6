// npm's `prepare` script. For `npm install git+…`, npm clones the repository into a folder of its cache, runs this
// script there, and installs what that folder's package.json then lists. So this builds the package and puts it at the
// top of that clone, which gives the same files as the tarball.
import { basename, join } from 'node:path'
import { ROOT } from './lib/env.mjs'
import { remove } from './lib/files.mjs'
import { main, run } from './lib/processes.mjs'

async function prepare() {
  const parts = ['page', 'queues', 'lab', 'registry', 'pack']
  // npm makes a new clone for each install, so a subfolder in a shared Cargo folder would be neither used again nor
  // deleted.
  const target = process.env.TABMQ_TARGET_DIR || process.env.CARGO_TARGET_DIR || 'target'
  const env = { TABMQ_NPM_READY: '1', TABMQ_TARGET_DIR: target }
  await run(['node', 'scripts/build.mjs', 'release', 'dist', ...parts], { env })
  for (const name of ['docs', 'examples']) await remove(join(ROOT, name))
  const { extract } = await import('tar')
  await extract({ file: join(ROOT, 'dist/tabmq.tgz'), cwd: ROOT, strip: 1, strict: true, preserveOwner: false })
}

// npm also runs `prepare` for `npm install` in a contributor's checkout, which must stay as it is.
if (process.env._PACOTE_NO_PREPARE_ && basename(ROOT).startsWith('git-clone')) await main(prepare)
