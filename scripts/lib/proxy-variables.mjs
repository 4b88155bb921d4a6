// Adjusts the proxy variables for the programs that the scripts start, each of which reads them by its own rules.

const PROXIES = ['https_proxy', 'HTTPS_PROXY', 'http_proxy', 'HTTP_PROXY', 'all_proxy', 'ALL_PROXY']
const LOOPBACK = ['localhost', '127.0.0.1', '::1']

/**
 * curl and Cargo take `proxy:8080` for an HTTP proxy, while npm refuses it.
 * @param {string} proxy
 */
export const withScheme = (proxy) => (proxy.includes('://') ? proxy : `http://${proxy}`)

/** @param {string} [list] a value of NO_PROXY */
export function withLoopback(list = '') {
  const hosts = list.split(/[,\s]+/).filter(Boolean)
  // Several programs know the asterisk only as the whole list.
  return hosts.includes('*') ? '*' : [...new Set([...hosts, ...LOOPBACK])].join(',')
}

/**
 * Gives each proxy a scheme, and keeps requests for this machine away from it. Otherwise wasm-bindgen's test runner,
 * Python and curl would ask the proxy for a browser's driver or a test's server.
 * @param {NodeJS.ProcessEnv} env
 */
export function adjustProxyVariables(env) {
  const names = PROXIES.filter((name) => env[name]?.trim())
  // Python ignores the proxy in the settings of Windows and macOS as soon as NO_PROXY is set.
  if (names.length === 0) return

  for (const name of names) env[name] = withScheme(String(env[name]).trim())

  // Programs differ in which of the two they prefer.
  const { no_proxy: lower, NO_PROXY: upper } = env
  env.no_proxy = withLoopback(lower || upper)
  env.NO_PROXY = withLoopback(upper || lower)
}
