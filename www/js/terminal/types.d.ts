import type { Io } from '../../sdk/tools.js'
import type { Found } from './shell/files.js'
import type { Scope } from './shell/scope.js'
import type { Input } from './shell/streams.js'

/** An argument of a command, after the shell has expanded its word. */
export interface Field {
  value: string
  /** The whole word, as it was typed. */
  text: string
  /** A variable of the word that has no value, such as `$TOPIC`. */
  unset?: string
  /** The word has expanded to nothing, so bash would drop it. */
  isVoid?: boolean
}

/** A promise holds the command back. */
export type Output = (text: string) => void | Promise<void>

/** What a command runs with. */
export interface Context {
  scope: Scope
  stdin: Input
  stdout: Output
  stderr: Output
  /** Whether a person reads stdout. */
  isTerminal: boolean
  /** Aborted by Ctrl-C, by `timeout`, and when the reader of stdout has ended. */
  signal: AbortSignal
  /** Prints a sentence of the terminal itself, which no pipe or redirection gets. */
  remark(sentence: string): void | Promise<void>
  /** Runs a simple command, and returns its exit code. */
  run(fields: Field[], context: Context): number | Promise<number>
  /** Looks an absolute path up in the brokers' log folders. It rejects if such a folder lacks it. */
  findStored(path: string, context: Context): Promise<Found | undefined>
  /** How many scripts and compound commands are around this one. */
  depth: number
  /** How many loops of the same shell are around this command. */
  loops?: number
  /** A failure is expected here, so `set -e` ignores it. */
  isCondition?: boolean
  isBackground?: boolean
  /** The name after `docker exec`. */
  container?: string
}

/** One of the shell's own commands. It returns its exit code, or nothing for 0. */
export type Builtin = (args: string[], context: Context) => number | void | Promise<number | void>

/** What a program may know of the shell. */
export interface ShellView {
  cwd: string
  /** Makes a path absolute. */
  resolve(path: string): string
  container?: string
  /** The broker that the container's name means. */
  broker?: number
  shows?(deed: Deed): void
}

/** A command that loads on demand. It resolves with its exit code, or with nothing for 0. */
export type Program = (args: string[], io: Io, shell: ShellView) => Promise<number | void>

export interface ToolAction {
  kind: 'tool'
  tool: keyof typeof import('../../sdk/tools/arguments/flags.js').TOOLS
  /** The name by which the user has called it. */
  name: string
  args: string[]
}

export interface BrokersAction {
  kind: 'brokers'
  verb: 'stop' | 'kill' | 'start' | 'restart' | 'list' | 'status'
  /** Of containers, services or config files. Null means all brokers. */
  names: string[] | null
  /** The flags of a list. */
  args?: string[]
}

/** What a command does in the terminal. */
export type Action =
  | ToolAction
  | BrokersAction
  | { kind: 'program'; name: string; args: string[] }
  | { kind: 'builtin'; name: string; args: string[] }
  | { kind: 'remark'; sentence: string }

/** A command without the programs that only run it somewhere else. */
export interface Unwrapped {
  fields: Field[]
  container?: string
  /** From `docker exec -w`. */
  cwd?: string
  /** Such as `A=b`, from `docker exec -e` or `env`. */
  assignments: string[]
}

/** What a command does that the picture should show. `look` only turns it to a topic. */
export interface Deed {
  kind: 'look' | 'topic' | 'config' | 'produce' | 'consume' | 'leaders' | 'replicas' | 'queues'
  /** Of the topic, or of the virtual host. */
  name: string
  /** It changes when the command ends. */
  isRunning: boolean
  /** Of `queues`: makes the whole sentence from the one about the virtual host's present state. */
  says?(state: string): string
}

/** A part of a pasted text. */
export type Step =
  | {
      script: string
      /** The pasted lines that it reads. With `goesOn`, typed lines follow them. */
      input?: { lines: string[]; goesOn: boolean }
    }
  | { sentence: string; exitCode: number }
