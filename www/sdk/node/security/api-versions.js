// ApiVersions on a port: the broker's list, with the APIs that the port answers.
import { API, ERROR, Reader, VERSIONS, Writer } from './wire.js'

const FLEXIBLE_VERSION = 3

/** A request in version 0 without a client id, for which a broker does nothing but answer. */
export const emptyRequest = () => new Writer(false).int(2, API.apiVersions).int(2, 0).int(4, 0).int(2, -1).frame()

/** @param {Buffer} response a frame */
export const isRefusal = (response) => response.readInt16BE(8) !== ERROR.none

/** The response to a client. @param {Buffer} request the client's frame @param {Buffer} response the broker's */
export function withPortApis(request, response) {
  const isFlexible = request.readInt16BE(6) >= FLEXIBLE_VERSION
  const from = new Reader(response.subarray(8), isFlexible)
  const to = new Writer(isFlexible).int(4, request.readInt32BE(8))
  if (!isRefusal(response)) {
    to.int(2, from.int(2))
    const listed = from.structures(() => [from.int(2), from.int(2), from.int(2)])
    const apis = [...listed.filter(([key]) => !VERSIONS.has(key)), ...[...VERSIONS].map(([key, v]) => [key, 0, v.last])]
    apis.sort(([one], [other]) => one - other)
    to.array(apis, ([key, first, last]) => to.int(2, key).int(2, first).int(2, last).tags())
  }
  return to.raw(from.rest()).frame()
}

/** A response with an error and no APIs. @param {Buffer} request @param {number} code */
export function refusalOf(request, code) {
  const version = request.readInt16BE(6)
  const to = new Writer(version >= FLEXIBLE_VERSION).int(4, request.readInt32BE(8)).int(2, code)
  to.array([], () => to)
  // The throttle time.
  if (version >= 1) to.int(4, 0)
  return to.tags().frame()
}
