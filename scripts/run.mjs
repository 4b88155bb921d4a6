// `npm start`: builds the page with the profile `quick`, and serves it while the other parts, the tarball and the docs
// follow.
import { join } from 'node:path'
import { Failure, ROOT, say } from './lib/env.mjs'
import { buildPart, followWithDocs, followWithParts } from './lib/follow.mjs'
import { main } from './lib/processes.mjs'
import { checkNodeAndRust } from './lib/rust.mjs'
import { serveAtPort } from './serve.mjs'

await main(async () => {
  checkNodeAndRust()
  const site = join(ROOT, 'dist')
  let unavailable = 'tabmq is being built; the terminal shows how far it is.\n'
  // Listens first, so that a taken port is reported before minutes of building.
  const { url } = await serveAtPort('npm start', { mounts: { '/': site }, unavailable: () => unavailable })

  say('building the page (the first time takes a few minutes)')
  if (!(await buildPart(site, 'page'))) throw new Failure()
  unavailable = ''
  const address = `tabmq is at ${url} (Ctrl+C stops it)`
  console.log(address)

  if ((await followWithParts(site)) && !(await buildPart(site, 'pack')))
    say('dist/tabmq.tgz could not be packed, for the reason above')
  await followWithDocs(site)
  // The compiler's lines have pushed it out of sight.
  console.log(address)
})
