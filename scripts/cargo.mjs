// Runs Cargo with this clone's own folder, even if Cargo's settings name a shared one: node scripts/cargo.mjs
// ARGUMENT...
import { exitCodeOf, main } from './lib/processes.mjs'
import { useCargoFolders } from './lib/target.mjs'

await main(async () => {
  useCargoFolders()
  process.exitCode = (await exitCodeOf(['cargo', ...process.argv.slice(2)], { stdio: 'inherit' })) ?? 1
})
