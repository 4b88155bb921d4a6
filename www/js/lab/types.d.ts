// What the Lab's engine takes and answers (lab/src/calls.rs). Times are in ms since the start of the run.

/** docs/LAB.md lists the commands. */
export type Command = { do: string; at?: number; [field: string]: any }
export type Script = {
  version: number
  seed?: number
  cluster?: any
  commands: Command[]
  until?: number
  digest?: string
}

/** A broker's id, or a client's name. */
export type Node = number | string
export type Process = 'starting' | 'failed' | 'running' | 'frozen' | 'stopping' | 'stopped' | 'crashed' | 'removed'
export type Fate = 'waiting' | 'acked' | 'unconfirmed' | 'failed' | 'lost' | 'missing'
export type Place = { topic: string; partition: number; offset: number }

/** One thing that happened. lab/src/fact.rs has the fields of each kind. */
export interface Fact {
  id: number
  at: number
  kind: string
  node: Node
  /** The records concerned: their ids, their numbers, and the partition of the first. */
  records: number[]
  numbers: number[]
  lane: number | null
  [field: string]: any
}

export interface Clock {
  now: number
  /** How far the run was played. */
  horizon: number
  /** Why the run can't go on. */
  limit: 'time' | 'records' | 'facts' | null
  digest: string
  events: number
  facts: number
}

export interface Scene {
  /** Of the live cluster, whose records have offsets but no numbers. */
  isLive?: boolean
  brokers: Broker[]
  /** Only directions with a fault. */
  links: { from: number; to: number; cut: boolean; held: boolean; delayMs: number; lossPercent: number }[]
  partitions: Partition[]
  clients: Client[]
  /** By group. */
  lags?: Record<string, number>
}

export type Broker = { id: number; state: Process; isVoter: boolean; isController: boolean }

export interface Partition {
  topic: string
  partition: number
  leader: number | null
  leaderEpoch: number
  isr: number[]
  elr: number[]
  highWatermark: number
  /** The first offset that is drawn. */
  first: number
  /** By group. */
  committed: Record<string, number>
  replicas: Replica[]
}

export type Replica = { broker: number; start: number; end: number; segments: number[]; cells: Cell[] }

/** A record in a replica, or the marker of a transaction. */
export interface Cell {
  offset: number
  state: 'committed' | 'pending' | 'open' | 'aborted' | 'stale' | 'lost' | 'commit' | 'abort'
  record?: number
  number?: number
  key?: string | null
  content?: 'plain' | 'poison' | 'tombstone'
}

export interface Client {
  /** Stands for the name in selections and flights, where names are not unique. */
  id?: string
  remark?: string
  /** Only its name and group are known. */
  isForeign?: boolean
  name: string
  topic: string
  /** Null for a producer. */
  group: string | null
  state: Process
  paceMs: number
  /** Records sent or processed. */
  done: number
  /** How many records a producer sends; null for no end. */
  count?: number | null
  partitions: number[]
  /** The number of the record that a consumer processes. */
  working: number | null
  /** The error because of which a producer tries again. */
  hindrance: string | null
  acks?: number
  fates?: Partial<Record<Fate, number>>
}

export type Count = { value: number; offsets: string }
export interface LedgerRow {
  name: string
  figures: [string, Count][]
  /** Of a group: the last records that it has processed, in order. */
  order?: { number: number; key: string | null; lane: number | null }[]
}
export type Ledger = Record<'producers' | 'topics' | 'groups', LedgerRow[]>

/** What is at one offset of a leader's log. */
export type Logged = {
  partition: string
  offset: number
  producer: string | null
  number: number
  isAborted: boolean
  processed: number
}

export interface Explanation {
  fact: Fact
  causes: { link: 'because' | 'lastHeard' | 'fault'; fact: Fact }[]
  effects: Fact[]
  frame?: { fields: string; bytes: string; request: Fact; response: Fact | null; awaited: Fact | null }
}

export interface Trace {
  /** Null before the record is sent. */
  record: {
    producer: string | null
    number: number
    key: string | null
    hash: number | null
    place: Place | null
    fate: Fate
  } | null
  facts: Fact[]
}

/** What the reader has clicked. */
export type Selection =
  | { kind: 'fact' | 'record' | 'broker'; id: number }
  | { kind: 'client'; name: string }
  | { kind: 'partition'; topic: string; partition: number }

/** A run's state at the clock's time. The session fetches an optional part only while the page shows it. */
export interface Sight {
  clock: Clock
  scene: Scene
  /** The last frames with records. */
  flights: Fact[]
  script: Script
  marks: Fact[]
  story?: Fact[]
  traffic?: Fact[]
  ledger?: Ledger
  logs?: Logged[]
  explanation?: Explanation | null
  trace?: Trace
}

/** By language. */
export type Text = Record<string, string>

export interface Lesson {
  version: number
  title: Text
  summary: Text
  question: Text
  reason: Text
  seed?: number
  cluster?: any
  steps: { text: Text; action?: Text; show?: string; about?: string[]; ms: number; commands?: Command[] }[]
  answers: { text: Text; check: string }[]
  runs: { label: Text; answer: number; verdict: Text }[]
  goals: { text: Text; run?: number; step: number; check: string }[]
  figures?: string[]
}

/** What one run of a lesson has shown (lab/src/lesson.rs). */
export type Outcome = {
  script: Script
  digest: string
  answers: number[]
  goals: number[][]
  figures: Record<string, Count>
}
