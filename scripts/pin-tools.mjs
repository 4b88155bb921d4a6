// Downloads the tools' files for every system, and pins their checksums: node scripts/pin-tools.mjs [archives] [wheels]
// A pinned checksum never changes, and those of other versions are dropped. The archives come from GitHub, and ruff's
// wheels from PyPI.
import { readFile, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { checksumOf, readChecksums, writeChecksums } from './lib/checksums.mjs'
import { download } from './lib/download.mjs'
import { Failure, say } from './lib/env.mjs'
import { temporaryFolder } from './lib/files.mjs'
import { main, runQuietly } from './lib/processes.mjs'
import { RELEASES } from './lib/releases.mjs'

const SYSTEMS = ['linux', 'darwin', 'win32'].flatMap((platform) => ['x64', 'arm64'].map((arch) => ({ platform, arch })))
const ARCHIVES = new Set(Object.values(RELEASES).flatMap(({ archive }) => SYSTEMS.map(archive)))

const WHEEL_PLATFORMS = [
  'manylinux2014_x86_64',
  'manylinux2014_aarch64',
  'musllinux_1_2_x86_64',
  'musllinux_1_2_aarch64',
  'macosx_11_0_x86_64',
  'macosx_11_0_arm64',
  'win_amd64',
  'win_arm64',
]

/** @param {Map<string, string>} checksums */
async function pinArchives(checksums) {
  for (const url of ARCHIVES) {
    if (checksums.has(url)) continue
    try {
      checksums.set(url, checksumOf(await download(url)))
    } catch (error) {
      say(error.message)
      process.exitCode = 1
    }
  }
}

/** @param {Map<string, string>} checksums */
async function pinWheels(checksums) {
  const folder = await temporaryFolder()
  const pip = ['python3', '-m', 'pip', 'download', '--only-binary=:all:', '--no-deps', '--dest', folder]
  for (const platform of WHEEL_PLATFORMS)
    await runQuietly([...pip, `--platform=${platform}`, `ruff==${RELEASES.ruff.version}`], { what: 'fetching ruff' })

  for (const name of await readdir(folder))
    if (!checksums.has(name)) checksums.set(name, checksumOf(await readFile(join(folder, name))))
}

/** @type {Record<string, typeof pinArchives>} */
const KINDS = { archives: pinArchives, wheels: pinWheels }

await main(async () => {
  const kinds = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(KINDS)
  if (!kinds.every((kind) => Object.hasOwn(KINDS, kind)))
    throw new Failure('usage: node scripts/pin-tools.mjs [archives] [wheels]')

  const checksums = await readChecksums()
  for (const file of checksums.keys())
    if (!ARCHIVES.has(file) && !file.startsWith(`ruff-${RELEASES.ruff.version}-`)) checksums.delete(file)

  for (const kind of kinds) {
    await KINDS[kind](checksums)
    await writeChecksums(checksums)
  }
})
