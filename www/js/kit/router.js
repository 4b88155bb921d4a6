// The part of the address after `#`: `#/topics/orders?partition=2` is the view `topics`, of `orders`, with a query.
import { isEmbedded, option } from '../app.js'
import { host } from '../host.js'

/** @typedef {{ name: string, param: string, query: URLSearchParams }} Route */

/** False inside an app, where no link can lead to this page. */
export const hasUrl = !host || host.mode === 'standalone'

/** The name of the first view. Who brings a real Kafka cluster or a run of the Lab wants to look at it first. */
export const home = () => (option('pipe') || option('source') === 'lab' ? 'network' : 'play')

/** A view's own path, for any path that leads to it. @param {string} path */
function ownPath(path) {
  const [name] = path.split('/')
  const rest = path.slice(name.length)
  if (name === '') return home()
  if (name === 'share' && /[?&]scenario=/.test(location.hash)) return 'play'
  if (name === 'lessons' && rest.length < 2) return 'learn'
  return path
}

/** The address as its view writes it. */
export const ownHash = () => location.hash.replace(/^#?\/?([^?]*)/, (_, path) => `#/${ownPath(path)}`)

/** @returns {Route} */
export function route() {
  const [path, ...query] = ownHash().slice(2).split('?')
  const [name, ...rest] = path.split('/')
  let param = rest.join('/')
  try {
    param = decodeURIComponent(param)
  } catch {
    // An invalid % stays as it is. The view then reports that the name does not exist.
  }
  return { name, param, query: new URLSearchParams(query.join('?')) }
}

/** The page's address with an option; null removes it. @param {string} name @param {string | null} value */
export function withOption(name, value) {
  const address = new URL(location.href)
  if (value === null) address.searchParams.delete(name)
  else address.searchParams.set(name, value)
  return address
}

/** @param {string} hash `#/topics/orders` */
export function navigate(hash) {
  if (isEmbedded()) location.replace(hash)
  else location.hash = hash
}

/** Loads the page with other options. @param {string | URL} address */
export const visit = (address) => location[isEmbedded() ? 'replace' : 'assign'](address)

/** Notes a view's state in the address. The Lab's run and time stay. @param {URLSearchParams} query */
export function replaceQuery(query) {
  const { name, query: before } = route()
  const kept = [...before].filter(([key]) => ['t', 'script'].includes(key))
  history.replaceState(history.state, '', `#/${name}?${new URLSearchParams([...query, ...kept])}`)
}
