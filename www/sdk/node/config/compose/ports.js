// The `ports` of a service.
import { PORT_MAX } from '../../../base/index.js'
import { isMapping, scalarOf } from './yaml.js'

const PORTS_MAX = 100_000

/**
 * The TCP ports, each with its port on this machine: 0 for a free one.
 * @param {unknown[]} entries in the short or the long syntax
 * @param {number} replica from 0. Of a range on the host, each replica takes the next port
 * @returns {{ published: Map<number, number[]>, addresses: Map<number, string[]>, wrong: number }} published: by the
 *   container's port. addresses: of each of those ports, with '' for all. wrong: how many entries can't be read
 */
export function publishedPorts(entries, replica) {
  /** @type {Map<number, number[]>} */
  const published = new Map()
  /** @type {Map<number, string[]>} */
  const addresses = new Map()
  let wrong = 0
  let count = 0
  for (const entry of entries) {
    const { address, host, container, protocol } = isMapping(entry)
      ? parseLongSyntax(entry)
      : parseShortSyntax(scalarOf(entry))
    if (protocol && protocol.toLowerCase() !== 'tcp') continue
    const inside = rangeOf(container)
    const outside = rangeOf(host || '0')
    if (!inside?.first || !outside || (inside.size > 1 && outside.first > 0 && outside.size !== inside.size)) {
      wrong++
      continue
    }
    if ((count += inside.size) > PORTS_MAX) throw new Error(`it publishes more than ${PORTS_MAX} ports`)
    for (let at = 0; at < inside.size; at++) {
      const step = inside.size === 1 ? replica : at
      const isFree = outside.first === 0 || step >= outside.size || (inside.size > 1 && replica > 0)
      published.getOrInsert(inside.first + at, []).push(isFree ? 0 : outside.first + step)
      addresses.getOrInsert(inside.first + at, []).push(address.replace(/^\[|]$/g, ''))
    }
  }
  return { published, addresses, wrong }
}

/** @param {import('./yaml.js').Mapping} entry */
const parseLongSyntax = ({ host_ip: address, published, target, protocol }) => ({
  address: scalarOf(address),
  host: scalarOf(published),
  container: scalarOf(target),
  protocol: scalarOf(protocol),
})

/** @param {string} entry [[ADDRESS:]HOST:]CONTAINER[/PROTOCOL] */
function parseShortSyntax(entry) {
  const [ports, protocol] = entry.trim().split('/')
  const [container, host = '', ...address] = ports.split(':').reverse()
  return { address: address.reverse().join(':'), host, container, protocol }
}

/** @param {string} text PORT or FIRST-LAST */
function rangeOf(text) {
  const [, first, last = first] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text.trim()) ?? []
  const size = Number(last) - Number(first) + 1
  return size > 0 && Number(last) <= PORT_MAX ? { first: Number(first), size } : undefined
}
