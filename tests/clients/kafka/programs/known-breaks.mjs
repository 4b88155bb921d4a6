// The rules that kafkajs 2.2.4 is known to break. Most depend on timing, so a seed that allows a break may not show it.

/**
 * @typedef {object} KnownBreak
 * @property {string} what completes the sentence "kafkajs …"
 * @property {import('./seeds.mjs').ProgramName[]} programs
 * @property {import('./trial.mjs').BreakKind[]} kinds how it shows
 * @property {(plan: never) => boolean} [when] the plans that allow it; by default all
 */

/** @typedef {import('./consumers/group.mjs').Plan} GroupPlan */

/**
 * @param {GroupPlan} plan
 * @param {GroupPlan['events'][number]['type'][]} types
 */
const hasEvent = (plan, ...types) => plan.events.some(({ type }) => types.includes(type))

/**
 * The first entry that fits a break is reported.
 * @type {KnownBreak[]}
 */
export const KNOWN_BREAKS = [
  {
    what: 'refuses to subscribe to a topic that is created later',
    programs: ['group'],
    kinds: ['error'],
    when: (/** @type {GroupPlan} */ plan) => plan.isLate,
  },
  {
    what: 'keeps its offsets in a topic that was created again, or stops reading it',
    programs: ['group'],
    kinds: ['commit', 'start', 'error', 'hang'],
    when: (/** @type {GroupPlan} */ plan) => hasEvent(plan, 'recreate'),
  },
  {
    what: 'commits the whole batch that a handler has left because the consumer stops',
    programs: ['group'],
    kinds: ['commit', 'start'],
    when: (/** @type {GroupPlan} */ plan) => plan.style === 'isRunning',
  },
  {
    what: 'crashes for good if the group refuses a commit of the handler',
    programs: ['group'],
    kinds: ['error'],
    when: (/** @type {GroupPlan} */ plan) => plan.style === 'commitOffsets',
  },
  {
    what: 'crashes or stalls if a handler is still running when its member has joined again',
    programs: ['group'],
    kinds: ['error', 'hang'],
    when: (/** @type {GroupPlan} */ plan) => plan.members > 1 || hasEvent(plan, 'join', 'grow', 'kill'),
  },
  {
    what: 'blocks its thread if it stops while a broker leaves or returns',
    programs: ['group', 'turns', 'retry', 'retention'],
    kinds: ['freeze'],
  },
  {
    what: 'starts at the end of each partition without a commit, whenever it joins or finds a new one',
    programs: ['group'],
    kinds: ['start', 'commit'],
    when: (/** @type {GroupPlan} */ plan) => !plan.fromBeginning,
  },
  {
    what: 'handles all that it has fetched from one partition before it turns to another',
    programs: ['turns'],
    kinds: ['turns'],
  },
  { what: 'stops all partitions during the pause before a retry', programs: ['retry'], kinds: ['hang'] },
  {
    what: 'skips to the end if the records at its commit are deleted',
    programs: ['retention'],
    kinds: ['start'],
    when: (/** @type {{ fromBeginning: boolean }} */ plan) => !plan.fromBeginning,
  },
  { what: 'does not log the offsets when it jumps over deleted records', programs: ['retention'], kinds: ['silence'] },
  {
    what: 'reorders sends that are made together, and repeats records when it retries',
    programs: ['neighbours', 'disconnect', 'burst', 'shrink', 'outage'],
    kinds: ['order'],
  },
  {
    what: 'does not say which records of a failed send are stored',
    programs: ['neighbours', 'shrink', 'outage'],
    kinds: ['partial'],
  },
  { what: 'drops records that a retry places on a broker that has answered', programs: ['shrink'], kinds: ['result'] },
  { what: 'does not wait for all sends in `disconnect`', programs: ['disconnect'], kinds: ['disconnect', 'result'] },
  {
    what: 'sends nothing to a topic while one partition has no leader',
    programs: ['outage'],
    kinds: ['hang', 'result'],
  },
]
