// A broker's worker. Its first message opens the broker; each later one is a call of the broker's host.

/** @param {object} message */
const post = (message) => self.postMessage(message)

self.onmessage = async ({ data: [glueUrl, module, config] }) => {
  try {
    const { default: init, BrokerHost } = await import(glueUrl)
    await init({ module_or_path: module })
    const host = await BrokerHost.open(config, post)
    self.onmessage = ({ data: [method, ...args] }) => host[method](...args)
    post({ type: 'ready' })
  } catch (error) {
    post({ type: 'crashed', reason: String(error) })
  }
}

// A message that arrives before its handler is set would be lost.
post({ type: 'loaded' })
