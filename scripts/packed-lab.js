// Replaces the Lab's glue in the package's worker, which gets the wasm in its first message.
import glue from 'part:glue'

export { LabRun, playLesson } from 'part:glue'

export default async function init() {
  const wasm = await new Promise((resolve) => {
    /** @param {MessageEvent<ArrayBuffer>} event */
    const receive = (event) => {
      event.stopImmediatePropagation()
      resolve(event.data)
    }
    addEventListener('message', receive, { once: true })
  })
  return glue({ module_or_path: wasm })
}
