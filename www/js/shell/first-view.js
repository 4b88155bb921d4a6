// The view at which the page opens, if its address leaves the choice to it.
import { option } from '../app.js'
import { host } from '../host.js'
import { home, route } from '../kit/router.js'
import { pathOf, playAddress } from './broker.js'
import { ENTRIES, ROUTES } from './routes.js'

/** Under this key of sessionStorage, the devtools keep their view for this cluster and this `view` option. */
const KEY = host?.mode === 'devtools' ? `tabmq.devtools.view ${host.lease?.cluster.name} ${location.hash}` : ''

/** @param {string} hash */
const replace = (hash) => history.replaceState(history.state, '', hash)

/** True if the page shows an app's cluster, and is to open on its traffic. */
export const opensOnTraffic = () => Boolean(option('join') || host?.lease) && /^#?\/?$/.test(location.hash)

/** Puts the Traffic of the broker that the app uses into the address. The cluster must be open. */
export async function goToTraffic() {
  const { brokerInUse, followApp } = await import('../views/traffic/first-view.js')
  const broker = await brokerInUse()
  // The user may have chosen a view meanwhile.
  if (!opensOnTraffic()) return
  replace(`#/${pathOf('traffic', broker)}`)
  followApp()
}

/** Called once, before the first view is shown. */
export function restoreView() {
  const { name } = route()
  const names = [...ROUTES.keys(), ...ENTRIES.filter((entry) => entry === 'share')]
  if (host && host.mode !== 'standalone' && !names.includes(name))
    console.warn(`tabmq: there is no view '${name}' here. The views are: ${names.join(', ')}.`)
  if (KEY) {
    // A view may have noted its state in the address since it was opened.
    addEventListener('pagehide', rememberView)
    const last = inSession(() => sessionStorage.getItem(KEY))
    if (last?.startsWith('#/')) replace(last)
  } else if (!location.hash && !opensOnTraffic() && home() === 'play') replace(playAddress())
}

export function rememberView() {
  if (KEY && !opensOnTraffic() && ROUTES.has(route().name)) inSession(() => sessionStorage.setItem(KEY, location.hash))
}

/**
 * An app's page may have no storage.
 * @template T
 * @param {() => T} use
 */
function inSession(use) {
  try {
    return use()
  } catch {
    return null
  }
}
