// Is a site's lab/lab.js while the page is served and the Lab's wasm is still being built. status.txt beside it says
// `building` or `failed`, and is deleted once the real lab.js is there. It runs in the Lab's worker (www/js/lab/).
const POLL_MS = 500

/** @type {unknown} */
export let LabRun
/** @type {unknown} */
export let playLesson

async function buildStatus() {
  const response = await fetch(new URL('status.txt', import.meta.url), { cache: 'no-store' })
  return response.ok ? (await response.text()).trim() : 'built'
}

export default async function init() {
  let status = await buildStatus()
  if (status === 'building') postMessage({ build: status })
  while (status === 'building') {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS))
    status = await buildStatus()
  }
  // The page ends this worker.
  if (status === 'failed') await new Promise(() => postMessage({ build: status }))
  // The worker keeps this module under the name without a query.
  const lab = await import(`./lab.js?${Date.now()}`)
  const wasm = await lab.default()
  ;({ LabRun, playLesson } = lab)
  return wasm
}
