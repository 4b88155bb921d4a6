// Messages whose types and encodings a broker could change.
import {
  UUID,
  described,
  encode,
  encodeMessage,
  int,
  long,
  sectionsOf,
  symbol,
  types,
  ulong,
  uuid,
} from '../../support/queues/amqp1/values.mjs'

export const LONG_AGO = 1_000_000_000_123

/** One value of each simple type. */
export const simpleValues = () => ({
  null: null,
  boolean: true,
  ubyte: types.Ubyte(200),
  ushort: types.Ushort(60_000),
  uint: types.Uint(7),
  ulong: ulong(8),
  byte: types.Byte(-1),
  short: types.Short(-2),
  int: int(-3),
  long: long(-4),
  float: types.Float(1.5),
  double: types.Double(2.5),
  timestamp: new Date(LONG_AGO),
  uuid: uuid(UUID),
  binary: Buffer.from([0, 255]),
  string: 'é한',
  symbol: symbol('s'),
})

export const PROPERTIES = {
  messageId: 'm',
  to: '/queues/somewhere',
  subject: 's',
  replyTo: '/queues/a%20b',
  correlationId: 'c',
  contentType: 'text/plain',
  contentEncoding: 'identity',
  createdAt: LONG_AGO,
  groupId: 'g',
  groupSequence: 3,
  replyToGroupId: 'r',
}

/** Bare messages, some with a footer. */
export const BARE = {
  typed: encodeMessage({
    properties: { ...PROPERTIES, messageId: uuid(UUID), correlationId: ulong(9) },
    application: simpleValues(),
    data: 'body',
    footer: { 'x-opt-sum': 5 },
  }),
  wide: encode(
    described(0x74, { z: types.Long(1), a: types.Str32('a') }),
    described(0x75, types.Vbin32(Buffer.from('b'))),
  ),
  parts: encodeMessage({ data: ['one', '', 'two'] }),
  empty: encodeMessage(''),
  value: encodeMessage({
    value: { list: [1, symbol('a')], own: described('my:type', 'x'), char: types.CharUTF32(0xd55c) },
  }),
  sequences: encode(described(0x76, [1, 'a']), described(0x76, [])),
}

/** Whether a delivery has exactly the bytes of this sample after its header and annotations. */
export function isIntact({ bytes }, name) {
  const sections = sectionsOf(bytes).filter(({ name }) => !/header|delivery|annotations/.test(name))
  return Buffer.concat(sections.map((section) => section.bytes)).equals(BARE[name])
}
