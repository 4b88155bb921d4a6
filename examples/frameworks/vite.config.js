import { svelte } from '@sveltejs/vite-plugin-svelte'
import react from '@vitejs/plugin-react'
import vue from '@vitejs/plugin-vue'

const input = ['index.html', 'react/index.html', 'vue/index.html', 'svelte/index.html']

export default { plugins: [react(), vue(), svelte()], build: { rolldownOptions: { input } } }
