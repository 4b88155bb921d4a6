// What there is to know of message queues, in order. The texts are in the catalogues: `note.<id>.title`, `.text` and,
// for a statement with an experiment, `.seen`; `.now` if a book of a few years ago says something else.
import * as experiments from './experiments.js'

/**
 * @typedef {import('./experiments.js').Found} Found
 * @typedef {{ id: string, lesson: string, isNew?: boolean, experiment?: (signal: AbortSignal) => Promise<Found> }} Statement isNew: has
 *   `.now`
 */

/** @type {{ name: string, statements: Statement[] }[]} */
export const CHAPTERS = [
  {
    name: 'queue',
    statements: [
      { id: 'decoupled', lesson: 'decoupling', experiment: experiments.decoupled },
      { id: 'shared', lesson: 'idle-consumer', experiment: experiments.shared },
      { id: 'again', lesson: 'poison', isNew: true, experiment: experiments.again },
    ],
  },
  {
    name: 'records',
    statements: [
      { id: 'offsets', lesson: 'replay', experiment: experiments.offsets },
      { id: 'immutable', lesson: 'two-groups', experiment: experiments.immutable },
      { id: 'retention', lesson: 'retention', isNew: true, experiment: experiments.retention },
      { id: 'keys', lesson: 'keys', experiment: experiments.keys },
      { id: 'keyless', lesson: 'no-key', isNew: true, experiment: experiments.keyless },
      { id: 'order', lesson: 'global-order', experiment: experiments.order },
      { id: 'batches', lesson: 'linger', experiment: experiments.batches },
    ],
  },
  {
    name: 'servers',
    statements: [
      { id: 'replicas', lesson: 'acks-all', experiment: experiments.replicas },
      { id: 'acks', lesson: 'acks-1', isNew: true, experiment: experiments.acks },
      { id: 'election', lesson: 'unclean-election', experiment: experiments.election },
      { id: 'quorum', lesson: 'split', isNew: true, experiment: experiments.quorum },
      { id: 'bootstrap', lesson: 'bootstrap', isNew: true, experiment: experiments.bootstrap },
      { id: 'growth', lesson: 'more-partitions', experiment: experiments.growth },
    ],
  },
  {
    name: 'choice',
    statements: [
      { id: 'others', lesson: 'poison' },
      { id: 'never', lesson: 'side-effect' },
    ],
  },
]
