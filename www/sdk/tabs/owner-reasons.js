// What has happened to the tab that ran the brokers. Tabs tell each other the word, and events have it as `reason`.
import { because, coded } from '../base/index.js'

const REASONS = [
  coded('ownerClosed', 'closed'),
  coded('ownerGone', 'gone'),
  coded('ownerSilent', 'silent'),
  coded('ownerTakenOver', 'taken over'),
  coded('ownerHandedOver', 'handed over'),
  coded('ownerReplaced', 'replaced'),
  coded('ownerFenced', 'fenced'),
  coded('ownerOutdated', 'outdated'),
  coded('ownerFailed', 'failed'),
  coded('ownerDestroyed', 'destroyed'),
  coded('ownerStorageDeleted', 'storage deleted'),
]

/**
 * The fields of an event for one of the words.
 * @param {string} word
 */
export const ownerReason = (word) => because(REASONS.find(({ text }) => text === word) ?? word)
