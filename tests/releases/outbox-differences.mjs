// Where tables and outboxes behave otherwise than in the release that has written their sample, on purpose.

const MINE = { edit: 1 }

/**
 * What this build must find, given what 0.9.0 has found.
 * @param released a PLACE.expected.json
 * @param {string} place
 */
export function sinceJournal(released, place) {
  const expected = structuredClone(released)
  const { todos, scores } = expected.outboxes
  const retry = (outbox, key) => {
    const { error: _, ...record } = outbox.failed.find((one) => one.key === key)
    outbox.retried[key] = [{ ...record, tries: 0 }]
    delete outbox.notRetried[key]
  }

  for (const answer of ['server', 'server delete']) {
    // A later row of the server destroyed a failed change. Now the user decides.
    retry(todos, `${answer} over failed`)
    // The table kept the server's earlier row, although the server had accepted the change.
    for (const state of ['failed', 'waiting']) expected.rowsAfterwards.todos[`${answer} over ${state}`] = MINE
  }
  if (place !== 'snapshot') return expected

  // A failed change was also sent again, without a retry.
  delete todos.sent['failed behind waiting']
  todos.counts.waiting--
  // In a compacted table, a change that an accepted one had replaced counted as failed, and none could be retried.
  scores.failed = scores.failed.filter(({ key }) => key !== 'replaced')
  scores.counts.failed--
  delete scores.notRetried.replaced
  retry(scores, 'failed')
  return expected
}
