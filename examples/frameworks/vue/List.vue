<script setup>
import { onUnmounted, ref, shallowRef } from 'vue'

const { shop } = defineProps(['shop'])
const typed = ref('')
const list = shallowRef()
onUnmounted(shop.items.subscribe((snapshot) => (list.value = snapshot)))

function submit() {
  shop.add(typed.value)
  typed.value = ''
}
</script>

<template>
  <p v-if="list.error" role="alert">{{ list.error.message }}</p>
  <p v-else-if="!list.isReady">Loading…</p>
  <template v-else>
    <form @submit.prevent="submit"><input v-model="typed" aria-label="Item" required /> <button>Add</button></form>
    <ul>
      <li v-for="[name, { isBought }] of list.rows" :key="name">
        <label>
          <input type="checkbox" :checked="isBought" @change="shop.put(name, { isBought: !isBought })" /> {{ name }}
        </label>
        <button @click="shop.remove(name)">Remove</button>
      </li>
    </ul>
  </template>
</template>
