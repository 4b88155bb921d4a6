// The part of the address after `#`: `#/topics/orders?partition=2` is the view `topics`, of `orders`, with a query.

/** @typedef {{ name: string, param: string, query: URLSearchParams }} Route */

/** @returns {Route} */
export function route() {
  const [path, query = ''] = location.hash.replace(/^#\/?/, '').split('?')
  const [name, ...rest] = path.split('/')
  let param = rest.join('/')
  try {
    param = decodeURIComponent(param)
  } catch {
    // An invalid % stays as it is. The view then reports that the name does not exist.
  }
  return { name, param, query: new URLSearchParams(query) }
}

/** @param {string} hash `#/topics/orders` */
export function navigate(hash) {
  location.hash = hash
}

/** Notes a view's state in the address. The Lab's run and time stay. @param {URLSearchParams} query */
export function replaceQuery(query) {
  const { name, query: before } = route()
  const kept = [...before].filter(([key]) => ['t', 'script'].includes(key))
  history.replaceState(history.state, '', `#/${name}?${new URLSearchParams([...query, ...kept])}`)
}
