// `npx tabmq salvage`: writes what is readable in a data folder into a snapshot.
import fs from 'node:fs'
import { dirname, join, sep } from 'node:path'
import { parseArgs } from 'node:util'
import { refuse } from './arguments.js'

const HELP = `Writes everything that is readable in a data folder into a snapshot, and lists what is missing. The folder is not changed.

    npx tabmq salvage DIR OUT.zip

    DIR                the --data-dir of a cluster that does not run
    OUT.zip            a new file outside DIR
    --help             prints this

The exit status is 0 if nothing is missing, and 3 if the snapshot was written but may lack something.
`
const INCOMPLETE = 3

/** @param {string[]} args */
export async function run(args) {
  const [dataDir, out] = pathsOf(args)
  const report = await save(dataDir, out).catch((error) => refuse(error.message, 1))
  console.log(`saved ${out} (topics: ${report.topics}, records: ${report.records}, groups: ${report.groups})`)
  for (const { topic, partition, from, to } of report.missing) {
    const offsets = to === null ? `from ${from} on` : `${from} to ${Number(to) - 1}`
    console.log(`missing: topic ${topic}, partition ${partition}, offsets ${offsets}`)
  }
  for (const { text } of report.warnings) console.log(`warning: ${text}`)
  console.log(report.complete ? 'Nothing is missing.' : 'The snapshot may be incomplete. Keep the data folder.')
  // With fewer brokers, the topics would get fewer replicas.
  const brokers = fs.readdirSync(dataDir).filter((name) => /^broker-\d+$/.test(name)).length
  console.log(
    `Load it into a new folder:\n    npx tabmq ${brokers > 1 ? `--brokers ${brokers} ` : ''}--data-dir NEW_DIR --load ${out}`,
  )
  process.exitCode = report.complete ? 0 : INCOMPLETE
}

/** @param {string[]} args */
function pathsOf(args) {
  try {
    const { values, positionals } = parseArgs({
      args,
      allowPositionals: true,
      options: { help: { type: 'boolean', short: 'h' } },
    })
    if (values.help) {
      process.stdout.write(HELP)
      process.exit()
    }
    const [dataDir, out, more] = positionals
    if (!dataDir || !out || more !== undefined) throw new Error('Name a data folder and a new .zip file')
    const [inside, folder] = [dirname(out), dataDir].map((path) => join(fs.realpathSync(path), sep))
    if (inside.startsWith(folder)) throw new Error(`${out} is inside the data folder, which must stay unchanged`)
    if (fs.existsSync(out)) throw new Error(`${out} exists already`)
    return positionals
  } catch (error) {
    return refuse(`${error.message.split(/\.\s/)[0]}. See npx tabmq salvage --help`, 2)
  }
}

/** The file gets its name only when it is whole. @param {string} dataDir @param {string} out */
async function save(dataDir, out) {
  const { salvage } = await import('../index.js')
  const partial = `${out}.${process.pid}.partial`
  const file = fs.openSync(partial, 'wx')
  process.on('exit', () => fs.rmSync(partial, { force: true }))
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => refuse('Interrupted. Nothing was saved.', 1))
  const report = await salvage({ dataDir, write: (bytes) => fs.writeFileSync(file, bytes) })
  fs.fsyncSync(file)
  fs.closeSync(file)
  fs.renameSync(partial, out)
  return report
}
