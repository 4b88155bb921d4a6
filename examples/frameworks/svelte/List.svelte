<script>
  const { items, add, put, remove } = $props()
  let typed = $state('')

  function submit(event) {
    event.preventDefault()
    add(typed)
    typed = ''
  }
</script>

{#if $items.error}
  <p role="alert">{$items.error.message}</p>
{:else if !$items.isReady}
  <p>Loading…</p>
{:else}
  <form onsubmit={submit}><input aria-label="Item" required bind:value={typed} /> <button>Add</button></form>
  <ul>
    {#each $items.rows as [name, { isBought }] (name)}
      <li>
        <label><input type="checkbox" checked={isBought} onchange={() => put(name, { isBought: !isBought })} /> {name}</label>
        <button onclick={() => remove(name)}>Remove</button>
      </li>
    {/each}
  </ul>
{/if}
