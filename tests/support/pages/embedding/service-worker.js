// A service worker that tries to have a cluster.
import { createCluster } from '/sdk/index.js'

self.addEventListener('message', ({ source }) => {
  createCluster({ name: 'in-a-service-worker' }).then(
    () => source.postMessage('opened'),
    ({ name, message }) => source.postMessage({ name, message }),
  )
})
