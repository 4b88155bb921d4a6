// Logins and credentials byte by byte, also in the wrong order. Each conversation ends with a Metadata request, which
// shows whether the connection is served.
import {
  METADATA,
  Raw,
  VERSIONS,
  alter,
  authenticate,
  describe,
  handshake,
  int,
  request,
  sized,
} from '../../../support/kafka/raw-kafka.mjs'

const PLAIN = handshake('PLAIN')
const SCRAM = handshake('SCRAM-SHA-256')
const RIGHT = '\0alice\0alice-secret'
const NONCE = 'r=abcdefgh'

/** @type {Record<string, Buffer[]>} */
const WITH_USERS = {
  'no login': [],
  'only ApiVersions': [VERSIONS],
  'ApiVersions twice': [VERSIONS, VERSIONS],
  'ApiVersions of the future, then a login': [request(18, 99, '\0'), VERSIONS, PLAIN, authenticate(RIGHT)],
  'a negative length': [PLAIN, int(4, -1)],
  'credentials without a login': [alter({ upsertions: [{ name: 'mallory' }] })],
  'no handshake': [authenticate(RIGHT)],
  'two handshakes': [PLAIN, PLAIN],
  'ApiVersions after the handshake': [PLAIN, VERSIONS],
  'Metadata after the handshake': [PLAIN, request(3, 1, int(4, 1), sized(2, 'orders'))],
  'credentials after the handshake': [PLAIN, alter({ upsertions: [{ name: 'mallory' }] })],
  'a token of the future': [PLAIN, authenticate(RIGHT, 3)],
  'an unknown mechanism': [handshake('GSSAPI')],
  'a handshake of the future': [handshake('PLAIN', 2)],
  'a cut handshake': [request(17, 1, int(2, 50))],
  'a frame above the limit': [int(4, 512 * 1024 + 1)],
  'an empty frame': [int(4, 0)],
  'PLAIN in version 0': [PLAIN, authenticate(RIGHT, 0)],
  'PLAIN in version 1': [VERSIONS, PLAIN, authenticate(RIGHT), VERSIONS],
  'PLAIN in version 2': [PLAIN, authenticate(RIGHT, 2)],
  'PLAIN without headers': [handshake('PLAIN', 0), sized(4, RIGHT)],
  'a wrong password without headers': [handshake('PLAIN', 0), sized(4, '\0alice\0wrong')],
  'a wrong password': [PLAIN, authenticate('\0alice\0wrong', 2)],
  'a very long password': [PLAIN, authenticate(`\0alice\0${'x'.repeat(500_000)}`)],
  'an unknown user': [PLAIN, authenticate('\0nobody\0alice-secret')],
  'no user': [PLAIN, authenticate('\0\0alice-secret')],
  'no password': [PLAIN, authenticate('\0alice\0')],
  'two fields': [PLAIN, authenticate('alice\0alice-secret')],
  'five fields': [PLAIN, authenticate(`${RIGHT}\0\0`)],
  "the user's own identity": [PLAIN, authenticate(`alice${RIGHT}`)],
  'another identity': [PLAIN, authenticate(`bob${RIGHT}`)],
  'a second login': [PLAIN, authenticate(RIGHT), PLAIN, authenticate(RIGHT)],
  'SCRAM with an unknown user': [SCRAM, authenticate(`n,,n=nobody,${NONCE}`)],
  'SCRAM with another identity': [SCRAM, authenticate(`n,a=bob,n=alice,${NONCE}`)],
  'SCRAM with a delegation token': [SCRAM, authenticate(`n,,n=alice,${NONCE},tokenauth=true`)],
  'SCRAM with a wrong escape': [SCRAM, authenticate(`n,,n=al=ice,${NONCE}`)],
  'SCRAM with channel binding': [SCRAM, authenticate(`y,,n=alice,${NONCE}`)],
  'SCRAM with a message of PLAIN': [SCRAM, authenticate(RIGHT)],
  'SCRAM with a wrong nonce': [SCRAM, authenticate(`n,,n=alice,${NONCE}`), authenticate(`c=biws,${NONCE},p=AAAA`)],
}

/** @type {Record<string, Buffer[]>} */
const WITHOUT_USERS = {
  'a login without users': [VERSIONS, PLAIN, authenticate(RIGHT), handshake('PLAIN', 0), authenticate(RIGHT, 2)],
  'describe nobody': [describe('nobody'), describe('nobody', 'nobody')],
  'delete nobody': [alter({ deletions: [{ name: 'nobody' }] })],
  'create a user': [alter({ upsertions: [{ name: 'raw', iterations: 16384 }] }), alter({})],
  'no name': [alter({ upsertions: [{ name: '' }] }), alter({ deletions: [{ name: '' }] })],
  'no such SCRAM': [alter({ upsertions: [{ name: 'raw', type: 3 }] })],
  'wrong iterations': [4095, 16385].map((iterations) => alter({ upsertions: [{ name: 'raw', iterations }] })),
  'one user twice': [alter({ upsertions: [1, 2].map((type) => ({ name: 'raw', type })) })],
  'delete and create': [alter({ deletions: [{ name: 'raw' }], upsertions: [{ name: 'raw', type: 2 }] })],
  'a cut request': [request(51, 0, '\0', int(1, 9))],
}

/**
 * The bytes of a response, without what is random or differs by design.
 * @param {Buffer} asked
 * @param {Buffer} frame
 */
function shown(asked, frame) {
  if (asked === METADATA) return 'served'
  const key = asked.readInt16BE(4)
  if (key === 18 && frame.readInt16BE(4) === 0) {
    const at = (/** @type {number} */ offset) => frame.readInt16BE(offset)
    const apis = Array.from({ length: frame.readInt32BE(6) }, (_, index) => 10 + 6 * index)
    const own = apis.filter((api) => [17, 36, 50, 51].includes(at(api)))
    return own.map((api) => `${at(api)}=${at(api + 2)}-${at(api + 4)}`).join(',')
  }
  if (key === 18) return `error ${frame.readInt16BE(4)}`
  const text = frame.toString('latin1')
  if (key === 17) return `error ${frame.readInt16BE(4)} [${(text.match(/[A-Z][A-Z0-9-]+/g) ?? []).sort()}]`
  const iterations = /r=abcdefgh.+,s=.+,(i=\d+)/.exec(text)?.[1]
  return iterations ?? `"${text.replace(/[^ -~]/g, (byte) => `<${byte.charCodeAt(0)}>`)}"`
}

/**
 * @param {string} address
 * @param {Buffer[]} frames
 */
async function converse(address, frames) {
  const client = new Raw(address)
  const answers = []
  for (const asked of [...frames, METADATA]) {
    const frame = await client.ask(asked)
    answers.push(frame ? shown(asked, frame) : 'closed')
    if (!frame) break
  }
  await client.close()
  return answers.join('; ')
}

/** @param {import('./programs.mjs').Listeners} listeners */
export async function conversations({ open, sasl }) {
  const lines = await Promise.all(
    Object.entries(WITH_USERS).map(async ([what, frames]) => `${what}: ${await converse(sasl, frames)}`),
  )
  for (const [what, frames] of Object.entries(WITHOUT_USERS)) lines.push(`${what}: ${await converse(open, frames)}`)
  return `${lines.join('\n')}\n`
}
