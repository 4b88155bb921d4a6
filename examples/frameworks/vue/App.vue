<script setup>
import { onMounted, onUnmounted, ref } from 'vue'
import { withCluster } from '../cluster.js'
import { openShop } from '../shop.js'
import List from './List.vue'

const shop = ref()
const error = ref()
const messages = ref([])
const onMessage = (text) => messages.value.push(text)

onMounted(() => {
  const stop = withCluster(
    async (cluster, signal) => (shop.value = await openShop(cluster, signal, onMessage)),
    (cause) => (error.value = cause),
  )
  onUnmounted(stop)
})
</script>

<template>
  <p v-if="error" role="alert">{{ error.message }}</p>
  <List v-else-if="shop" :shop />
  <p v-else>Loading…</p>
  <pre role="log">{{ messages.join('\n') }}</pre>
</template>
