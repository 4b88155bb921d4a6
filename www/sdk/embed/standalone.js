// The script of the package's ui/index.html.
import { runPage } from './host.js'
import { ALL_PARTS } from './parts.js'

const { signal } = new AbortController()
runPage(ALL_PARTS, { window, location, history, signal, mode: 'standalone' }).catch((error) => {
  document.body.textContent = `tabmq could not be loaded: ${error.message}`
  document.body.dataset.failed = error.name
})
