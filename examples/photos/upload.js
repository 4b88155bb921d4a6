/** Sends a file with XMLHttpRequest, because `fetch` reports no progress. Resolves with the request, whatever its status. */
export function upload(url, file, { signal, onProgress }) {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted()
    const request = new XMLHttpRequest()
    request.upload.onprogress = ({ loaded, total }) => onProgress(total ? loaded / total : 0)
    request.onload = () => resolve(request)
    request.onerror = () => reject(new Error('The server could not be reached.'))
    request.onabort = () => reject(signal.reason)
    signal.addEventListener('abort', () => request.abort())
    request.open('PUT', url)
    request.send(file)
  })
}
