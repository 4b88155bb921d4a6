// Replaces the Lab's glue in the package's worker. The wasm arrives in the first message, gzipped and in base64.
import glue from 'part:glue'

export { LabRun, playLesson } from 'part:glue'

export default async function init() {
  /** @type {string} */
  const text = await new Promise((resolve) => {
    /** @param {MessageEvent<string>} event */
    const receive = (event) => {
      event.stopImmediatePropagation()
      resolve(atob(event.data))
    }
    addEventListener('message', receive, { once: true })
  })
  const gzipped = new Uint8Array(text.length).map((_, at) => text.charCodeAt(at))
  const stream = new Response(gzipped).body?.pipeThrough(new DecompressionStream('gzip'))
  return glue({ module_or_path: await new Response(stream).arrayBuffer() })
}
