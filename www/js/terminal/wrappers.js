// Finds a command behind the programs that only run it somewhere else, such as `sudo` and `docker exec`.

/** @import { Field, Unwrapped } from './types.js' */

/** The flags that have a value, of the programs that run a command. */
const WITH_VALUE = {
  sudo: /^(-[ug]|--user|--group)$/,
  npx: /^(-p|--package)$/,
  compose: /^(-[fp]|--file|--project-name|--project-directory|--profile|--env-file)$/,
  exec: /^(-[a-zA-Z]*[euw]|--env|--env-file|--user|--workdir|--index|--detach-keys)$/,
  kubectl: /^(-[nc]|--namespace|--container|--context)$/,
  // `docker run` has too many to list.
  run: /^(?!-[ditPT]+$|--(rm|detach|interactive|tty|init|privileged|no-deps|read-only|publish-all|service-ports)$)(-[a-zA-Z]+|--[\w-]+)$/,
}

/**
 * A command's name without its folder and its ending.
 * @param {Field} [field]
 */
export function nameOf(field) {
  // Bash drops the backslashes of a path for Windows.
  const path = field?.text.includes('\\') ? field.text.replace(/['"]/g, '') : (field?.value ?? '')
  return (path.split(/[\\/]/).at(-1) ?? '').replace(/\.(sh|bat|cmd|exe|py)$|(?<=^tabmq)@.*/, '')
}

/**
 * The fields from the first one that is neither a flag nor its value.
 * @param {Field[]} fields
 * @param {RegExp} [withValue]
 */
export function withoutFlags(fields, withValue) {
  let at = 0
  while (fields[at]?.value.startsWith('-')) at += withValue?.test(fields[at].value) ? 2 : 1
  return fields.slice(at)
}

/**
 * The values of a flag.
 * @param {string[]} args
 * @param {RegExp} flag
 */
export const valuesOf = (args, flag) =>
  args.flatMap((arg, at) => {
    const [, name, value] = /^(-[^=]+)(?:=(.*))?$/s.exec(arg) ?? []
    return name && flag.test(name) ? (value ?? args[at + 1] ?? []) : []
  })

/**
 * The parts of a command of Docker, Podman or Compose.
 * @param {Field[]} fields
 */
export function dockerOf([first, ...rest]) {
  const name = nameOf(first)
  if (!/^(docker|podman)(-compose)?$/.test(name)) return undefined
  const group = /^(compose|container)$/.exec(rest[0]?.value)?.[0]
  const [verb, ...args] = withoutFlags(rest.slice(group ? 1 : 0), WITH_VALUE.compose)
  const flags = rest.slice(0, rest.length - args.length).map(({ value }) => value)
  return { verb: verb?.value ?? '', flags, args, isCompose: group === 'compose' || name.endsWith('-compose') }
}

/**
 * The parts of the arguments of `docker exec` or `docker run`.
 * @param {'exec' | 'run'} verb
 * @param {Field[]} args
 */
export function containerOf(verb, args) {
  const [target, ...rest] = withoutFlags(args, WITH_VALUE[verb])
  const flags = args.slice(0, args.length - rest.length).map(({ value }) => value)
  // `$(docker ps -q)` lists all brokers, where the course has one.
  const command = rest.filter(({ text }) => text !== target.text || !/^(\$\(|`)/.test(text))
  return { name: command.length === rest.length ? target?.value : '', flags, command }
}

/**
 * @param {Field[]} fields
 * @returns {Unwrapped}
 */
export function unwrapped(fields) {
  /** @type {Unwrapped} */
  let found = { fields, assignments: [] }
  // Each step copies the fields.
  for (let step = 0, inner; step < 10 && (inner = innerOf(found.fields))?.fields.length; step++)
    found = { ...found, ...inner, assignments: found.assignments.concat(inner.assignments ?? []) }
  return found
}

/**
 * @param {Field[]} fields
 * @returns {Partial<Unwrapped> & { fields: Field[] } | undefined}
 */
function innerOf(fields) {
  const [first, ...rest] = fields
  const name = nameOf(first)
  if (name === 'sudo' || name === 'npx') return { fields: withoutFlags(rest, WITH_VALUE[name]) }
  if (/^(winpty|nohup|exec|time)$/.test(name)) return { fields: rest }
  if (/^python[\d.]*$/.test(name) && nameOf(rest[0]) === 'rabbitmqadmin') return { fields: rest }
  if (name === 'env') {
    const at = rest.findIndex(({ value }) => !/^\w+=/.test(value))
    return at < 0 ? undefined : { fields: rest.slice(at), assignments: rest.slice(0, at).map(({ value }) => value) }
  }
  if (name === 'kubectl') {
    const [verb, ...args] = withoutFlags(rest, WITH_VALUE.kubectl)
    const at = args.findIndex(({ value }) => value === '--')
    if (verb?.value !== 'exec' || at < 0) return undefined
    return { fields: args.slice(at + 1), container: withoutFlags(args, WITH_VALUE.kubectl)[0]?.value }
  }

  const { verb, args = [] } = dockerOf(fields) ?? {}
  if (verb !== 'exec' && verb !== 'run') return undefined
  const { name: container, flags, command } = containerOf(verb, args)
  const assignments = valuesOf(flags, /^(-[a-zA-Z]*e|--env)$/)
  const cwd = valuesOf(flags, /^(-[a-zA-Z]*w|--workdir)$/).at(-1)
  if (verb === 'exec') return { fields: command, container, assignments, cwd }
  const entrypoint = valuesOf(flags, /^--entrypoint$/).flatMap((value) => (value ? { value, text: value } : []))
  const whole = entrypoint.concat(command)
  // Flags are for the image's own program, and so is a plain word such as `redpanda start`.
  const isCommand =
    entrypoint.length > 0 || /^(kafka|rabbitmq|zookeeper|k(afka)?cat$|(ba|z|a)?sh$)/.test(nameOf(whole[0]))
  return isCommand ? { fields: whole, assignments, cwd } : undefined
}
