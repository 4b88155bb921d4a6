// Runs ActiveMQ Classic on ports of its own, and Java programs with its client. Needs JDK 25 and Maven 3.10.
import { execFile, spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { homedir, tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from '../network/ports.mjs'
import { fromRoot } from '../root.mjs'

const FOLDER = fromRoot('tests/clients/activemq/java')
/** Each program runs only briefly, so optimizing its code would take longer than it saves. */
export const BRIEFLY = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']

/** The reason to skip a test that needs Java; false if it is there. */
export const lacksJava = () =>
  ['javac', 'mvn'].some((tool) => spawnSync('which', [tool]).status !== 0) && 'needs a JDK and Maven'

/**
 * The class path of a profile of pom.xml. The first call downloads its jars.
 * @param {string} profile
 */
export async function jarsOf(profile, pom = join(FOLDER, 'pom.xml')) {
  const digest = createHash('sha256')
    .update(await readFile(pom))
    .digest('hex')
  const cache = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'tabmq')
  const jars = join(cache, `activemq-${profile}-${digest.slice(0, 8)}`)
  if (!existsSync(join(jars, 'ready'))) {
    const copy = ['dependency:copy-dependencies', '-DincludeScope=runtime', `-DoutputDirectory=${jars}`]
    await promisify(execFile)('mvn', ['--batch-mode', '--quiet', '--file', pom, `-P${profile}`, ...copy])
    await writeFile(join(jars, 'ready'), '')
  }
  return join(jars, '*')
}

/**
 * Starts a program, by default of tests/clients/activemq/java.
 * @param {string} profile
 * @param {string} file
 * @param {string[]} args
 * @param {string[]} flags
 * @param {string} [pom]
 */
export async function java(profile, file, args, flags = BRIEFLY, pom) {
  const jars = await jarsOf(profile, pom)
  let source = resolve(FOLDER, file)
  if (profile === 'client-5') {
    // This release has JMS under its older name.
    const text = (await readFile(source, 'utf8')).replaceAll('jakarta.jms', 'javax.jms')
    await writeFile((source = join(dirname(jars), file)), text)
  }
  const child = spawn('java', [...flags, '-Dfile.encoding=UTF-8', '-cp', jars, source, ...args])
  const end = () => child.kill('SIGKILL')
  process.once('exit', end)
  const printed = { out: '', err: '' }
  child.stdout.setEncoding('utf8').on('data', (text) => (printed.out += text))
  child.stderr.setEncoding('utf8').on('data', (text) => (printed.err += text))
  const closed = once(child, 'close').finally(() => process.off('exit', end))
  /** Resolves with what it has printed, if it succeeds. */
  async function output() {
    const [code] = await closed
    if (code !== 0) throw new Error(`${file} has failed:\n${printed.out.slice(-2000)}\n${printed.err.slice(-4000)}`)
    return printed.out
  }
  return { child, printed, output, kill: () => (end(), closed) }
}

/**
 * The caller must call `close`.
 * @param {string[]} [flags] of Java
 */
export async function startActiveMq(flags) {
  const port = await freePorts(3)
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-activemq-'))
  async function start() {
    const broker = await java('broker', 'Broker.java', [`${port}`, `${port + 1}`, folder, `${port + 2}`], flags)
    const ready = new Promise((resolve) =>
      broker.child.stdout.on('data', () => /^ready$/m.test(broker.printed.out) && resolve(null)),
    )
    await Promise.race([ready, broker.output()])
    return broker
  }
  let broker = await start()
  return {
    stompUrl: `stomp://127.0.0.1:${port}`,
    openwireUrl: `tcp://127.0.0.1:${port + 1}`,
    activemqAmqpUrl: `amqp://127.0.0.1:${port + 2}`,
    /** It dispatches in threads of its own, so only time shows that nothing more comes. */
    settleMs: 300,
    /** Kills it, and starts it with its data. */
    async crash() {
      await broker.kill()
      broker = await start()
    },
    async close() {
      await broker.kill()
      await rm(folder, { recursive: true })
    },
  }
}
