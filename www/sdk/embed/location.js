// `location` and `history` for a page that has no URL. They never touch the browser's history.

/**
 * @param {URL} url the page's address, which is updated in place
 * @param {{ hashChanged: () => void, reload: () => void }} listeners
 * @returns {Pick<import('./types.js').Placement, 'location' | 'history'>}
 */
export function memoryLocation(url, { hashChanged, reload }) {
  /** @param {string | URL} target */
  function replace(target) {
    const { search, hash } = url
    url.href = new URL(target, url).href
    history.state = null
    if (url.search !== search) reload()
    else if (url.hash !== hash) hashChanged()
  }
  /** @type {History['replaceState']} */
  function replaceState(state, _title, target) {
    history.state = state
    url.href = new URL(target ?? url, url).href
  }
  const history = { state: /** @type {unknown} */ (null), replaceState, pushState: replaceState }
  return { location: Object.assign(url, { assign: replace, replace, reload }), history }
}
