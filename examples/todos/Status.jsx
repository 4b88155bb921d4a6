import { useEffect, useState, useSyncExternalStore } from 'react'
import { logIn } from './session.js'

const changes = (count) => (count === 1 ? '1 change' : `${count} changes`)

function problemOf(error) {
  if (error?.status === 401) return 'Please log in again.'
  if (error?.status >= 500) return "The server can't be reached."
  // A refused change is listed with its reason.
  if (error && error.name !== 'RejectError') return `Can't sync (${error.message}).`
}

function summaryOf({ waiting, failed, error }) {
  const parts = [
    problemOf(error),
    waiting > 0 && `${changes(waiting)} to send.`,
    failed > 0 && `The server has refused ${changes(failed)}.`,
  ]
  return parts.filter(Boolean).join(' ') || 'The server has all changes.'
}

const textOf = (row) => `${row.title}${row.isDone ? ' (done)' : ''}`

/** In a failed change, `value` is the user's row and `base` is the server's. */
function Failed({ outbox, change: { id, value, base, error } }) {
  return (
    <li>
      <strong>{error.body?.message ?? error.message}</strong>
      <p className="line">
        <span>Mine: {value ? textOf(value.json()) : <i>deleted</i>}</span>
        <button onClick={() => outbox.retry(id)}>Keep mine</button>
      </p>
      <p className="line">
        <span>Theirs: {base ? `${textOf(base.json())}, by ${base.json().changedBy}` : <i>not on the server</i>}</span>
        <button onClick={() => outbox.cancel(id)}>Take theirs</button>
      </p>
    </li>
  )
}

export default function Status({ user, outbox }) {
  const state = useSyncExternalStore(outbox.subscribe, outbox.getSnapshot)
  const [failed, setFailed] = useState([])
  useEffect(() => {
    let isCurrent = true
    outbox.failed().then((changes) => isCurrent && setFailed(changes))
    return () => void (isCurrent = false)
  }, [outbox, state])

  return (
    <>
      <p className="line">
        <span role="status" className={problemOf(state.error) && 'failed'}>
          {summaryOf(state)}
        </span>
        {state.error?.status === 401 ? (
          <button onClick={() => logIn(user).then(outbox.tryNow)}>Log in</button>
        ) : (
          <button onClick={outbox.tryNow}>Sync now</button>
        )}
      </p>
      <ul aria-label="Failed changes" className="failures">
        {failed.map((change) => (
          <Failed key={change.id} outbox={outbox} change={change} />
        ))}
      </ul>
    </>
  )
}
