// A broker's worker whose storage has the fault that the page names on the channel `storage-fault`.
import '/sdk/worker.js'

const faults = new BroadcastChannel('storage-fault')
const channel = new BroadcastChannel('storage-reports')
let fault
faults.onmessage = ({ data }) => {
  fault = data
  channel.postMessage('set')
}

const handles = Object(FileSystemFileHandle.prototype)
const { createSyncAccessHandle } = handles
handles.createSyncAccessHandle = function () {
  if (fault === 'files hang') {
    channel.postMessage('hangs')
    return new Promise(() => {})
  }
  const opened = createSyncAccessHandle.call(this)
  return fault === 'garbage is collected' ? afterCollection(new WeakRef(this), opened) : opened
}

/** A WeakRef keeps its target until the task ends. */
async function afterCollection(handle, opened) {
  await new Promise((resolve) => setTimeout(resolve))
  globalThis.gc()
  channel.postMessage(handle.deref() ? 'kept' : 'collected')
  return opened
}

for (const method of ['get', 'getAll', 'getAllRecords', 'openCursor']) {
  const original = IDBObjectStore.prototype[method]
  IDBObjectStore.prototype[method] = function (...given) {
    const request = original.apply(this, given)
    if (fault === 'values fail')
      request.addEventListener('success', () => {
        const value = new DOMException('Failed to read large IndexedDB value', 'UnknownError')
        Object.defineProperty(request, 'error', { value })
        this.transaction.onerror(Object.defineProperty(new Event('error'), 'target', { value: request }))
      })
    return request
  }
}

const { open } = IDBFactory.prototype
IDBFactory.prototype.open = function (name, version) {
  if (name.endsWith('/probe')) channel.postMessage('probes')
  return open.call(this, name, version)
}
