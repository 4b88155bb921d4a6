<script>
  import { onMount } from 'svelte'
  import { withCluster } from '../cluster.js'
  import { openShop } from '../shop.js'
  import List from './List.svelte'

  let shop = $state()
  let error = $state()
  const messages = $state([])
  const onMessage = (text) => messages.push(text)

  onMount(() =>
    withCluster(
      async (cluster, signal) => (shop = await openShop(cluster, signal, onMessage)),
      (cause) => (error = cause),
    ),
  )
</script>

{#if error}
  <p role="alert">{error.message}</p>
{:else if shop}
  <List {...shop} />
{:else}
  <p>Loading…</p>
{/if}
<pre role="log">{messages.join('\n')}</pre>
