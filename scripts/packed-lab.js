// The package's ui/lab/lab.js. The package stores the Lab's wasm gzipped, because most of its users never open the Lab.
/** @type {unknown} */
export let LabRun
/** @type {unknown} */
export let playLesson

const GZIP_MAGIC = 0x1f

export default async function init() {
  const url = new URL('lab_bg.wasm.gz', import.meta.url)
  const [lab, response] = await Promise.all([import(new URL('glue.js', url).href), fetch(url)])
  if (!response.ok) throw new Error(`${url} could not be loaded: HTTP ${response.status}`)
  try {
    let bytes = await response.arrayBuffer()
    // Some servers send a .gz file with Content-Encoding, and then the browser has decompressed it.
    if (new Uint8Array(bytes)[0] === GZIP_MAGIC)
      bytes = await new Response(new Response(bytes).body?.pipeThrough(new DecompressionStream('gzip'))).arrayBuffer()
    ;({ LabRun, playLesson } = lab)
    return await lab.default({ module_or_path: bytes })
  } catch (cause) {
    // The browser's errors name no file, and Chromium's for broken gzip data is "Failed to fetch".
    throw new Error(`${url} could not be loaded as gzipped WebAssembly (${cause})`, { cause })
  }
}
