// The service worker of an app that opens without a network: it keeps the page, and the files of the package that
// docs/browser/tabs.md lists.
const FILES = [
  '/pages/blank.html',
  '/pages/embedding/embedded.js',
  '/sdk/index.js',
  '/sdk/tabmq_bg.wasm',
  '/sdk/hub.js',
]

self.addEventListener('install', (/** @type {any} */ event) => {
  event.waitUntil(caches.open('app').then((cache) => cache.addAll(FILES)))
})
self.addEventListener('fetch', (/** @type {any} */ event) => {
  event.respondWith(caches.match(event.request).then((kept) => kept ?? fetch(event.request)))
})
