/**
 * Sends a file with XMLHttpRequest, because `fetch` reports no progress. Resolves with the request, whatever its
 * status.
 */
export function upload(url, file, { signal, onProgress }) {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted()
    const request = new XMLHttpRequest()
    const address = new Request(url).url
    request.upload.onprogress = ({ loaded, total }) => onProgress(total ? loaded / total : 0)
    // XMLHttpRequest follows redirects silently. Without `redirected`, a login page could count as a finished upload.
    request.onload = () => resolve(Object.assign(request, { redirected: request.responseURL !== address }))
    request.onerror = () => reject(new Error('The server could not be reached.'))
    request.onabort = () => reject(signal.reason)
    signal.addEventListener('abort', () => request.abort())
    request.open('PUT', address)
    request.send(file)
  })
}
