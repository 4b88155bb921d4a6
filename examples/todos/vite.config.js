import { VitePWA } from 'vite-plugin-pwa'
import { createApi } from './api.js'

/** Lets the page load offline. */
const pwa = VitePWA({
  workbox: { globPatterns: ['**/*.{js,css,html,wasm}'], maximumFileSizeToCacheInBytes: 10_000_000 },
  manifest: false,
})

function addApi({ middlewares }) {
  const api = createApi('todos.json')
  middlewares.use((request, response, next) => (request.url.startsWith('/api/') ? api(request, response) : next()))
}

export default { plugins: [pwa, { name: 'todos', configureServer: addApi, configurePreviewServer: addApi }] }
