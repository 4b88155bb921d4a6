// Calls what the address names (`?module=cluster/chaos&call=chaos&options={"seed":1}`) and writes the result to the body, for
// drivers whose scripts can't access the page's modules (every-browser.mjs).
const asked = new URLSearchParams(location.search)
const onStep = (/** @type {string} */ what) => {
  document.body.dataset.step = what
}
let report
try {
  const module = await import(`/pages/${asked.get('module')}.js`)
  report = await module[asked.get('call')]({ ...JSON.parse(asked.get('options')), onStep })
} catch (error) {
  report = { failed: `${error}\n${error.stack ?? ''}` }
}
document.body.dataset.report = JSON.stringify(report)
