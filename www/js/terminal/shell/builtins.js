// The shell's own commands, by name.
import * as control from './control.js'
import { cat, cut, head, sort, tail, tee, tr, uniq, wc } from './filters.js'
import { cd, cp, du, ls, mkdir, mv, pwd, rm, touch } from './folders.js'
import { grep, sed } from './patterns.js'
import { date, echo, printf, seq, uuidgen } from './texts.js'

const { alias, bash, read, set, sleep, source, test, timeout, unset, watch, xargs } = control

/** @type {Record<string, import('../types.js').Builtin>} */
export const BUILTINS = {
  ...{ date, echo, printf, seq, uuidgen },
  ...{ cat, cut, grep, head, sed, sort, tail, tee, tr, uniq, wc },
  ...{ cd, cp, du, ls, mkdir, mv, pwd, rm, touch },
  ...{ alias, bash, read, set, sleep, source, test, timeout, unset, watch, xargs },
  '[': control.bracket,
  '.': source,
  ':': () => 0,
  true: () => 0,
  false: () => 1,
  // Any file can be run, and nothing runs in the background.
  chmod: () => 0,
  wait: () => 0,
  export: control.exportVariables,
  break: control.jump('break'),
  continue: control.jump('continue'),
  exit: control.exit,
  egrep: (args, context) => grep(['-E', ...args], context),
  ll: (args, context) => ls(['-l', ...args], context),
  hostname: (_, { stdout, container = 'localhost' }) => stdout(`${container}\n`),
}
