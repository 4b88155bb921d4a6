// Reads what the Dockerfile of a `build:` service says about its container. Nothing in it is run.
import { basename, join, posix } from 'node:path'
import { isFolder, namesIn } from '../text-files.js'
import { splitWords } from './shell-syntax.js'

/**
 * @typedef {Object} BuildStage one stage of a Dockerfile
 * @property {string} image its base image
 * @property {Map<string, string>} env
 * @property {import('./mounts.js').Mount[]} mounts
 * @property {string[]} runs the scripts of RUN
 * @property {string} [workdir]
 * @property {string[]} [entrypoint]
 * @property {string[]} [command]
 */

/** Longer words and values are not expanded, so that variables can't multiply each other. */
const EXPANDED_MAX = 1000

const STAGES_MAX = 100

/**
 * @param {string} text
 * @param {string} context the folder of the build
 * @param {Map<string, string>} args
 * @param {string} target the stage, or '' for the last
 * @returns {BuildStage}
 */
export function readDockerfile(text, context, args, target) {
  /** @type {BuildStage} */
  let stage = { image: '', env: new Map(), mounts: [], runs: [] }
  /** @type {Map<string, BuildStage>} */
  const stages = new Map()
  const buildArgs = new Map(args)
  let stageCount = 0
  const expanded = (/** @type {string} */ word) =>
    word.replace(/\$(?:(\w+)|\{(\w+)(?::-([^${}]*))?\})/g, (_, bare, name = bare, otherwise = '') =>
      word.length > EXPANDED_MAX
        ? ''
        : (stage.env.get(name) || buildArgs.get(name) || otherwise).slice(0, EXPANDED_MAX),
    )

  const lines = text.replace(/^[ \t]*#.*\n/gm, '').replace(/\\[ \t]*\n/g, ' ')
  const INSTRUCTION = /^[ \t]*(\w+)[ \t](.*?(?<!<)<<-?["']?([A-Za-z_]\w*).*\n([^]*?)(?:^\t*\3$|(?![^]))|.*)/gm
  for (const [, word, argumentText, , content] of `${lines}\n`.matchAll(INSTRUCTION)) {
    const rest = argumentText.trim().split('\n')[0]
    const instruction = word.toUpperCase()
    const list = jsonList(rest)
    if (instruction === 'CMD') stage.command = list ?? ['sh', '-c', rest]
    else if (instruction === 'ENTRYPOINT') stage.entrypoint = list ?? ['sh', '-c', rest]
    else if (instruction === 'RUN') stage.runs.push(rest.startsWith('<<') ? (content ?? '') : argumentText)
    if (!['FROM', 'ARG', 'ENV', 'WORKDIR', 'COPY', 'ADD'].includes(instruction)) continue

    const words = (list ?? splitWords(rest)).filter((one) => !one.startsWith('--')).map(expanded)
    const [first = ''] = words
    const { workdir = '/' } = stage
    if (instruction === 'FROM') {
      if (++stageCount > STAGES_MAX) throw new Error(`its Dockerfile has more than ${STAGES_MAX} stages`)
      stage = structuredClone(stages.get(first)) ?? { image: first, env: new Map(), mounts: [], runs: [] }
      if (words[2]) stages.set(words[2], stage)
    } else if (instruction === 'ARG') {
      for (const [name, value] of pairsIn(words)) buildArgs.getOrInsert(name, value)
    } else if (instruction === 'ENV') {
      const pairs = first.includes('=') ? pairsIn(words) : [[first, words.slice(1).join(' ')]]
      for (const [name, value] of pairs) stage.env.set(name, value)
    } else if (instruction === 'WORKDIR') stage.workdir = posix.resolve(workdir, first)
    else if (content !== undefined) stage.mounts.push({ target: posix.resolve(workdir, words.at(-1) ?? ''), content })
    else if (!rest.includes('--from='))
      for (const mount of mountsOfCopy(words, context, workdir)) stage.mounts.push(mount)
  }
  return stages.get(target) ?? stage
}

/** @param {string[]} words */
const pairsIn = (words) => words.map((word) => /^([^=]+)=(.*)$/s.exec(word)?.slice(1)).filter((pair) => !!pair)

/**
 * @param {string} text
 * @returns {string[] | undefined}
 */
function jsonList(text) {
  try {
    return text.startsWith('[') ? JSON.parse(text).map(String) : undefined
  } catch {
    return undefined
  }
}

/**
 * Expands a `*` in a file's name.
 * @param {string} context
 * @param {string} path
 */
function matching(context, path) {
  const [head, tail] = posix.basename(path).split('*')
  if (tail === undefined) return [path]
  const names = namesIn(join(context, posix.dirname(path))).filter(
    (name) => name.startsWith(head) && name.endsWith(tail),
  )
  return names.map((name) => posix.join(posix.dirname(path), name))
}

/**
 * @param {string[]} words the words of COPY or ADD
 * @param {string} context
 * @param {string} workdir
 */
function mountsOfCopy(words, context, workdir) {
  const destination = words.at(-1) ?? ''
  const target = posix.resolve(workdir, destination)
  return words
    .slice(0, -1)
    .flatMap((path) => matching(context, path))
    .flatMap((path) => {
      const source = join(context, path)
      // A copied folder adds to what is there, so each of its entries is a mount.
      if (isFolder(source))
        return namesIn(source).map((name) => ({ source: join(source, name), target: posix.join(target, name) }))
      // The image is not at hand, so only the name shows that a destination such as /etc/rabbitmq is a folder.
      const isIntoFolder = /[/.]$/.test(destination) || (!posix.extname(target) && Boolean(posix.extname(path)))
      return [{ source, target: isIntoFolder ? posix.join(target, basename(path)) : target }]
    })
}
