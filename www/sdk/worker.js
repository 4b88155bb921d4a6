// A broker's worker: loads the module the page compiled, opens the broker, announces it, and from then on passes
// messages to it. Messages sent before `ready` would be lost, so the page sends none.
import init, { BrokerHost, onGarbage, useFaults } from './tabmq.js'
import { PACKAGE_VERSION, TurnCounter, because, countGarbage, otherScript } from './base/index.js'
import {
  FaultSlots,
  PostedFaults,
  Reserve,
  answerPings,
  blockUntilThawed,
  brokerFaults,
  confirmHalt,
  otherPortsRead,
} from './broker/index.js'

const post = (/** @type {import('./messages.js').FromBroker} */ message) => {
  self.postMessage(message)
  if (halting && (message.type === 'stopped' || message.type === 'crashed')) confirmHalt(halting)
}
/** @type {Int32Array | undefined} */ let halting
/** @type {BroadcastChannel | undefined} */ let pulse
/** @type {PostedFaults | undefined} */ let faults
/** @type {string[]} */ let sparedClients = []
let host
const turns = new TurnCounter()

self.onmessage = async ({ data: message, ports }) => {
  /** @type {import('./messages.js').ToBroker} */ const data = message
  switch (data.type) {
    case 'open':
      try {
        if (data.version !== PACKAGE_VERSION) throw new Error(otherScript('worker.js').text)
        await init({ module_or_path: data.module })
        faults = new PostedFaults(post)
        const slots = data.config.faults ? new FaultSlots(data.config.faults) : faults
        useFaults(brokerFaults(slots, data.config.nodeId, (clientId) => sparedClients.includes(clientId)))
        const { database } = data.config
        if (database) onGarbage(countGarbage)
        const reserve = database ? new Reserve(database) : undefined
        host = await BrokerHost.open(data.config, post, reserve)
        // The first records would otherwise wait for the reserve.
        reserve?.admits(0).catch(() => {})
        if (data.pulse) pulse = answerPings(data.pulse)
        post({ type: 'ready', version: PACKAGE_VERSION })
      } catch (error) {
        const isOther = error instanceof WebAssembly.LinkError
        post({ type: 'failed', version: PACKAGE_VERSION, ...because(isOther ? otherScript('worker.js') : error) })
      }
      break
    case 'connectPeer':
      host.connectPeer(data.broker, ports[0])
      break
    case 'disconnectPeer':
      host.disconnectPeer(data.broker)
      break
    case 'connectClient':
      host.connectClient(ports[0], data.host, data.reached)
      break
    case 'addAcceptor':
      acceptFrom(ports[0])
      break
    case 'advertise':
      host.advertise(data.listener ?? 0, data.ports, data.hosts ?? [])
      break
    case 'setUsers':
      host.setUsers(data.users, data.saltKey)
      break
    case 'hideQueueTopics':
      host.hideQueueTopics(data.streams)
      break
    case 'holdClients':
      host.holdClients(data.except, data.isUnbounded ?? false)
      break
    case 'setEndedHosts':
      host.setEndedHosts(data.hosts)
      break
    case 'resetCredentials':
      ports[0].postMessage(host.resetCredentials())
      break
    case 'progress': {
      const progress = host.progress(data.probes, turns.add)
      ports[0].postMessage(progress && { ...progress, turns: turns.count })
      break
    }
    case 'nextTurn':
      turns.whenDue(data, () => ports[0].postMessage(null))
      break
    case 'listLogs':
      ports[0].postMessage(host.listLogs())
      break
    case 'trimLogs':
      host.trimLogs(data.starts, data.isReset, () => ports[0].postMessage(true))
      break
    case 'spareClients':
      sparedClients = data.clientIds
      break
    case 'disconnectHost':
      host.disconnectHost(data.host)
      break
    case 'setLink':
      host.setLink(data.broker, data.cut, data.delayMs, data.lossRatio)
      break
    case 'faults':
      faults?.handleMessage(data)
      break
    case 'freeze':
      host.wake()
      blockUntilThawed(data.state)
      break
    case 'shutDown':
      host.shutDown()
      break
    case 'halt':
      halting = data.state
      await otherPortsRead()
      host.halt()
      break
    case 'end':
      pulse?.close()
      host.end()
      host.free()
      host = undefined
      break
  }
}

/** @param {MessagePort} acceptor */
function acceptFrom(acceptor) {
  // This worker may run the broker again, with other acceptors.
  const own = host
  acceptor.onmessage = (
    /** @type {MessageEvent<import('./messages.js').ToAcceptor | import('./messages.js').AccessQuestion | null>} */ {
      data,
    },
  ) => {
    if (!data || host !== own) return
    if ('question' in data) {
      const { user, address, operation, resourceType, resourceName } = data.question
      return data.end.postMessage(host.isAllowed(user, address, operation, resourceType, resourceName))
    }
    const login = data.mayLogIn ? 'optional' : data.mustLogIn ? 'required' : undefined
    host.connectClient(data.end, data.host, data.reached, data.listener, login, data.user)
  }
}

// Confirms that the script was loaded, and so that this way of loading it works.
post({ type: 'loaded' })
