import { useSyncExternalStore } from 'react'

const STATUS = { synced: 'Saved', waiting: 'Waiting', failed: 'Failed' }

/** Keys sort by the time of their creation, and those of two devices differ. */
const newKey = () => `${Date.now()}-${crypto.randomUUID()}`

/** A table's rows as `[key, row]`, oldest first, or null while it loads. */
function useRows(table) {
  const { rows, isReady } = useSyncExternalStore(table.subscribe, table.getSnapshot)
  return isReady ? [...rows].sort(([a], [b]) => (a < b ? -1 : 1)) : null
}

function Add({ label, onAdd }) {
  return (
    <form action={(form) => void onAdd(form.get('title'))}>
      <input name="title" aria-label={label} placeholder={label} required />
      <button>Add</button>
    </form>
  )
}

function Controls({ table, id, shown, canDelete = true }) {
  const status = table.status(id)
  function rename() {
    const title = prompt('Title', shown.title)
    // Another tab may have deleted the row meanwhile.
    if (title) table.update(id, (row = shown) => ({ ...row, title }))
  }
  return (
    <>
      <small className={status}>{STATUS[status]}</small>
      <button onClick={rename}>Rename</button>
      <button onClick={() => table.delete(id)} disabled={!canDelete}>
        Delete
      </button>
    </>
  )
}

function Todo({ todos, id, todo }) {
  const tick = () => todos.update(id, (row = todo) => ({ ...row, isDone: !todo.isDone }))
  return (
    <li className="line">
      <label>
        <input type="checkbox" checked={todo.isDone} onChange={tick} /> {todo.title}
      </label>
      <Controls table={todos} id={id} shown={todo} />
    </li>
  )
}

export default function Lists({ lists, todos }) {
  const listRows = useRows(lists)
  const todoRows = useRows(todos)
  const error = lists.error ?? todos.error
  if (error) return <p role="alert">{error.message}</p>
  if (!listRows || !todoRows) return <p>Loading…</p>

  const byList = Map.groupBy(todoRows, ([, todo]) => todo.list)
  return (
    <>
      {listRows.map(([list, row]) => (
        <section key={list} aria-label={row.title}>
          <header className="line">
            <h2>{row.title}</h2>
            <Controls table={lists} id={list} shown={row} canDelete={!byList.has(list)} />
          </header>
          <ul>
            {byList.get(list)?.map(([id, todo]) => (
              <Todo key={id} todos={todos} id={id} todo={todo} />
            ))}
          </ul>
          <Add label="New item" onAdd={(title) => todos.put(newKey(), { title, list, isDone: false })} />
        </section>
      ))}
      <Add label="New list" onAdd={(title) => lists.put(newKey(), { title })} />
    </>
  )
}
