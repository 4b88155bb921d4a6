// What is known of the page's Content-Security-Policy without a violation, which the browser logs and reports. A script
// can't read its page's headers, but a site that has a policy mostly sends it with the wasm, too.

/** @type {string[]} */
let headerPolicies = []

/** @param {Response} response */
export function notePolicy({ url, headers }) {
  if (!url.startsWith(`${globalThis.origin}/`)) return
  // A policy that forbids wasm can't be the page's.
  headerPolicies = (headers.get('content-security-policy') ?? '')
    .split(',')
    .filter((policy) => policy.includes('unsafe-eval'))
}

/** True if a known policy forbids workers from blobs. */
export function forbidsBlobs() {
  const tags = globalThis.document?.querySelectorAll('head meta[http-equiv="content-security-policy" i]') ?? []
  return [...headerPolicies, ...[...tags].map((tag) => tag.getAttribute('content') ?? '')].some((policy) => {
    const directives = policy.split(';').map((directive) => directive.trim().toLowerCase().split(/\s+/))
    const [sources] = ['worker-src', 'child-src', 'script-src', 'default-src'].flatMap((name) =>
      directives.filter(([first]) => first === name),
    )
    return sources && !sources.includes('blob:') && !sources.includes("'strict-dynamic'")
  })
}
