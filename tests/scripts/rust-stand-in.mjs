// Stands in for cargo, rustc and wasm-bindgen under Wine, and copies what Linux has built. wine.test.mjs writes its
// settings.
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'

const { dist, libraries, metadata, versions } = JSON.parse(readFileSync('../rust.json', 'utf8'))
const program = basename(process.argv[1], '.exe')
const args = process.argv.slice(2)
const valueOf = (flag) => args.find((arg) => arg.startsWith(`${flag}=`)).slice(flag.length + 1)

if (args[0] === '--version') console.log(`${program} ${versions[program]}`)
else if (program === 'rustc') console.log(libraries)
else if (args[0] === 'metadata') console.log(JSON.stringify(metadata))
else if (program === 'wasm-bindgen') {
  const out = valueOf('--out-dir')
  const name = valueOf('--out-name')
  // The real one needs cargo's file too.
  readFileSync(args.at(-1))
  mkdirSync(out, { recursive: true })
  for (const ending of ['.js', '.d.ts', '_bg.wasm', '_bg.wasm.d.ts'])
    copyFileSync(join(dist, name === 'lab' ? 'lab' : 'sdk', name + ending), join(out, name + ending))
} else if (process.env.TABMQ_NEVER_DONE) {
  console.log('Compiling for ever')
  setInterval(() => {}, 1000)
} else {
  const folder = 'target/wasm32-unknown-unknown/quick'
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, `${args[args.indexOf('-p') + 1].replaceAll('-', '_')}.wasm`), '')
}
