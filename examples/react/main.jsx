import { useSyncExternalStore } from 'react'
import { createRoot } from 'react-dom/client'
import { items, put, remove } from './list.js'

function List() {
  const { rows, isReady, error } = useSyncExternalStore(items.subscribe, items.getSnapshot)
  if (error) return <p role="alert">{error.message}</p>
  if (!isReady) return <p>Loading…</p>
  return (
    <>
      <form action={(form) => put(form.get('name'), { isBought: false })}>
        <input name="name" aria-label="Item" required /> <button>Add</button>
      </form>
      <ul>
        {[...rows].map(([name, { isBought }]) => (
          <li key={name}>
            <label>
              <input type="checkbox" checked={isBought} onChange={() => put(name, { isBought: !isBought })} /> {name}
            </label>
            <button onClick={() => remove(name)}>Remove</button>
          </li>
        ))}
      </ul>
    </>
  )
}

createRoot(document.querySelector('main')).render(<List />)
