// The version of the messages between tabs (tabs/presence.js), and between a page and its workers (messages.d.ts).
// After a site's update, an open tab or a cached script may still be of the previous release.
import { coded } from './coded.js'

/**
 * Raise it when a message changes so that the other side would misread it. A tab or script that sends none counts as
 * another version.
 */
export const MESSAGES_VERSION = 1

/** Like `MESSAGES_VERSION`, for the messages between the queue server's host and its worker, and for `queueLink`. */
export const QUEUES_VERSION = 3

/**
 * The version of the jobs' protocol, as in src/queues/server/jobs/frame.rs. A queue server refuses the jobs of any
 * other version, so tabs tell each other theirs. Tabs of tabmq 0.5.0 and 0.6.0 don't send one.
 */
export const JOBS_VERSION = 3

/** The version of a broker's IndexedDB database, as in src/hosts/web/indexed_db/migrations.rs. */
export const DATABASE_VERSION = 9

/** Tabs share a cluster only if this is equal: each must also be able to open the data when the owner ends. */
export const TAB_VERSION = `${MESSAGES_VERSION}.${DATABASE_VERSION}`

/** Why this tab can't join an owner of another version. */
export const RELOAD_OTHER = 'that tab has another version of tabmq: reload the other tab'
/** The message that the owner sends to a tab of another version, which shows it as it is. */
export const RELOAD_BOTH = 'that tab has another version of tabmq: reload this tab, or else reload the other tab'

/**
 * Why a worker can't use the wasm module that the page has given it.
 * @param {string} script
 */
export const otherScript = (script) =>
  coded(
    'otherScript',
    '{script} has another version of tabmq than the page: use the files of one version, and reload the page',
    { script },
  )
