// A lesson's file (docs/dev/lessons.md), and what the engine answers when it has played one (lab/src/lesson.rs).
import type { Command, Count, Script } from './types.js'

/** By language. */
export type Text = Record<string, string>

export type Layer =
  'offsets' | 'keys' | 'copies' | 'replicas' | 'watermark' | 'commits' | 'quorum' | 'acks' | 'segments'

/** A lesson as its file has it. */
export interface Lesson {
  version: number
  title: Text
  summary: Text
  question: Text
  reason: Text
  seed?: number
  cluster?: Record<string, unknown>
  layers?: Layer[]
  steps: Step[]
  answers: { text: Text; check: string }[]
  runs: { label: Text; answer: number; verdict: Text; advice?: Text }[]
  goals?: { text: Text; run?: number; step: number; check: string }[]
  figures?: string[]
  /** The rows of a table with a column for each run. */
  comparison?: Aspect[]
}

/** One row of the table that compares a lesson's runs. */
export interface Aspect {
  label: Text
  /** For each run: the setting behind its result. */
  settings?: Text[]
  /** A cell has the finding whose check holds. */
  findings: { text: Text; check: string }[]
}

/** One step of a lesson. */
export interface Step {
  text: Text
  action?: Text
  show?: string
  about?: string[]
  /** Shown from this step on. */
  layers?: Layer[]
  ms: number
  commands?: Command[]
}

/** What one run of a lesson has shown. */
export type Outcome = {
  script: Script
  digest: string
  answers: number[]
  goals: number[][]
  /** For each row of the comparison, the findings that hold. */
  findings: number[][]
  figures: Record<string, Count>
}
