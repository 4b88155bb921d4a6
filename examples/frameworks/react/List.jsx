import { useSyncExternalStore } from 'react'

export default function List({ shop: { items, add, put, remove } }) {
  const { rows, isReady, error } = useSyncExternalStore(items.subscribe, items.getSnapshot)
  if (error) return <p role="alert">{error.message}</p>
  if (!isReady) return <p>Loading…</p>
  return (
    <>
      <form action={(form) => add(form.get('name'))}>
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
