// The commands that start the apps in apps/. Each installs its libraries when it is first needed.
import { execFile, spawnSync } from 'node:child_process'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { locked } from '../../../scripts/lib/files.mjs'
import { BRIEFLY, jarsOf, lacksJava } from '../../support/queues/activemq.mjs'
import { fromRoot } from '../../support/root.mjs'

const PYTHON_PACKAGES = ['aiokafka==0.15.0', 'celery==5.7.0', 'confluent-kafka==2.17.0', 'pika==1.5.2']
const NPM_PACKAGES = [
  '@nestjs/common@12',
  '@nestjs/core@12',
  '@nestjs/microservices@12',
  'amqp-connection-manager@5',
  'amqplib@2',
  'reflect-metadata@0.2',
  'rxjs@7',
]

const APPS = fromRoot('tests/clients/frameworks/apps')
const INSTALLS = resolve(fromRoot(''), process.env.CARGO_TARGET_DIR ?? 'target', 'frameworks')

const run = promisify(execFile)

/**
 * @typedef {object} Program
 * @property {string | false} skip the reason, if this machine can't run it
 * @property {() => Promise<{ command: string[], env?: Record<string, string> }>} prepare
 */

/**
 * Tests run side by side, so those of one program share its preparation.
 * @template T
 * @param {() => Promise<T>} prepare
 */
function shared(prepare) {
  /** @type {Promise<T> | undefined} */
  let prepared
  return () => (prepared ??= prepare())
}

/**
 * Returns a folder with the packages, which is kept until their list changes.
 * @param {string} name
 * @param {string[]} packages
 * @param {(folder: string) => Promise<unknown>} install
 */
async function folderWith(name, packages, install) {
  const folder = join(INSTALLS, name)
  const stamp = join(folder, 'installed')

  // Another test file may need the same folder at the same time.
  await locked(folder, async () => {
    if ((await readFile(stamp, 'utf8').catch(() => '')) === packages.join(' ')) return
    await rm(folder, { recursive: true, force: true })
    await mkdir(folder, { recursive: true })
    await install(folder)
    await writeFile(stamp, packages.join(' '))
  })
  return folder
}

const lacksPython = spawnSync('python3', ['-c', 'import ensurepip']).status !== 0 && 'needs Python with venv'

const virtualEnvironment = shared(() =>
  folderWith('python', PYTHON_PACKAGES, async (folder) => {
    await run('python3', ['-m', 'venv', folder])
    await run(join(folder, 'bin/pip'), ['install', '--quiet', ...PYTHON_PACKAGES])
  }),
)

/**
 * @param {string} file
 * @returns {Program}
 */
const python = (file) => ({
  skip: lacksPython,
  prepare: async () => ({ command: [join(await virtualEnvironment(), 'bin/python'), '-B', join(APPS, file)] }),
})

/**
 * @param {string} file
 * @param {string} profile of pom.xml
 * @returns {Program}
 */
const spring = (file, profile) => ({
  skip: lacksJava(),
  prepare: shared(async () => {
    const jars = await jarsOf(profile, join(APPS, 'pom.xml'))
    return { command: ['java', ...BRIEFLY, '-cp', jars, join(APPS, file)] }
  }),
})

export const SPRING_KAFKA = spring('shop/SpringKafka.java', 'starter-kafka')
export const SPRING_JMS = spring('shop/SpringJms.java', 'starter-activemq')
export const CONFLUENT_KAFKA = python('with_confluent_kafka.py')
export const AIOKAFKA = python('with_aiokafka.py')
export const PIKA = python('with_pika.py')
export const CELERY = python('with_celery.py')

/** @type {Program} */
export const SARAMA = {
  skip: spawnSync('go', ['version']).status !== 0 && 'needs Go',
  prepare: shared(async () => {
    const executable = join(INSTALLS, 'sarama')
    await run('go', ['build', '-C', join(APPS, 'sarama'), '-buildvcs=false', '-o', executable])
    return { command: [executable] }
  }),
}

/** @type {Program} */
export const NESTJS = {
  skip: false,
  prepare: shared(async () => {
    const folder = await folderWith('nestjs', NPM_PACKAGES, (prefix) =>
      run('npm', ['install', '--prefix', prefix, '--no-audit', '--no-fund', '--ignore-scripts', ...NPM_PACKAGES]),
    )
    return { command: [process.execPath, join(APPS, 'nestjs.cjs')], env: { NODE_PATH: join(folder, 'node_modules') } }
  }),
}
