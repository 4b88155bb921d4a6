// The proxy settings for downloads: the usual variables, or else npm's settings.
import { exitCodeOf } from './processes.mjs'
import { withLoopback, withScheme } from './proxy-variables.mjs'

/**
 * `npm config get` refuses to print a URL with a password, so this reads the variables that npm gives to its scripts.
 * @returns {Promise<Record<string, string | undefined>>} by names such as `https_proxy`; none if npm fails
 */
async function npmSettings() {
  let printed = ''
  await exitCodeOf(['npm', 'run', '--silent', '--no-update-notifier', 'env'], {
    stdio: ['ignore', 'pipe', 'ignore'],
    onOutput: (text) => (printed += text),
  }).catch(() => {})

  // npm puts an empty line between the items of a list.
  const lines = printed.replace(/\r?\n\r?\n/g, ',').matchAll(/^npm_config_(https_proxy|proxy|noproxy)=(.+)/gim)
  const settings = [...lines].map(([, name, value]) => [name.toLowerCase(), value])
  return Object.fromEntries(settings.filter(([, value]) => value !== 'false' && value !== 'null'))
}

/** The options of undici's `EnvHttpProxyAgent`, which reads the variables itself. */
export async function proxyOptions() {
  const { env } = process
  if (env.https_proxy || env.HTTPS_PROXY || env.http_proxy || env.HTTP_PROXY) return {}

  const { https_proxy, proxy, noproxy } = await npmSettings()
  const url = https_proxy ?? proxy
  if (!url) return {}
  const noProxy = withLoopback([env.no_proxy, env.NO_PROXY, noproxy].join())
  return { httpProxy: withScheme(url), httpsProxy: withScheme(url), noProxy }
}
