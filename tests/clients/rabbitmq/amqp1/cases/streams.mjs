// Offsets and filters of streams.
import { anyRefusal } from '../../../amqp1/program.mjs'
import { bodyOf, described, int, long, symbol, types, ulong } from '../../../../support/queues/amqp1/values.mjs'
import { LONG_AGO } from '../../../amqp1/samples.mjs'

const named = (name, value) => ({ [name]: described(name, value) })
const from = (value) => named('rabbitmq:stream-offset-spec', value)
const byProperties = (values, descriptor = undefined) => ({
  p: described(descriptor ?? 0x173, types.wrap_symbolic_map(values)),
})
const byApplication = (values, descriptor = undefined) => ({ a: described(descriptor ?? 0x174, values) })
const bySql = (text, descriptor = undefined) => ({ 'sql-filter': described(descriptor ?? 0x120, text) })

const ORDERS = [
  { properties: { subject: 'order.new', messageId: ulong(1) }, application: { region: 'emea', n: int(1), ok: true } },
  {
    header: { priority: 9 },
    properties: { subject: 'order.paid', groupId: 'g' },
    application: { region: 'apac', n: long(20) },
  },
  { properties: { subject: 'refund.new', createdAt: LONG_AGO }, application: { n: types.Double(2.5), 'a b': "it's" } },
  {},
]

/** Writes the messages, each in a chunk of its own, with its offset as its body. */
async function filled({ peer, queue }, messages) {
  const address = await queue('s', 'stream')
  const link = await peer.sender(address)
  for (const [at, message] of messages.entries()) await link.send({ ...message, data: `${at}` })
  // RabbitMQ's readers learn of a commit after its writer.
  await (await peer.receiver({ address, filter: from('first') })).take(messages.length)
  return address
}

/** Logs the names of the filters that are in effect, and the offsets that each row reads. */
async function table({ peer, log }, address, rows) {
  for (const [label, filter] of Object.entries(rows)) {
    const link = await peer.receiver({ address, filter })
    if (link.refusal) log(`${label}: ${anyRefusal(link.refusal)}`)
    if (link.refusal) continue
    const echoed = (link.terminus.filter ?? []).filter((_, at) => at % 2 === 0).map(String)
    const ignored = Object.keys(filter).filter((name) => !echoed.includes(name))
    log(
      `${label}: [${(await link.drain()).map(bodyOf).join(' ')}]${ignored.length ? ` without echoing ${ignored}` : ''}`,
    )
    await link.detach()
  }
}

const fromFirst = (rows) =>
  Object.fromEntries(Object.entries(rows).map(([label, filter]) => [label, { ...from('first'), ...filter }]))

export default {
  async 'stream offsets'(tools) {
    const address = await filled(tools, [{}, {}, {}])
    await table(tools, address, {
      none: {},
      first: from('first'),
      'first as a symbol': from(symbol('first')),
      last: from('last'),
      next: from('next'),
      'ulong 1': from(ulong(1)),
      'long 2': from(long(2)),
      'beyond the end': from(ulong(99)),
      'a timestamp': from(new Date(LONG_AGO)),
      'an interval': from('1h'),
      nonsense: from('nonsense'),
      'under another name': { own: described('rabbitmq:stream-offset-spec', 'first') },
      'without a descriptor': { 'rabbitmq:stream-offset-spec': 'first' },
      'an unknown filter': { ...from('first'), ...named('other', 'x') },
    })
  },

  async 'credit and outcomes on a stream'(tools) {
    const { peer, fill, log, bodies, messages } = tools
    const address = await filled(tools, [{}, {}, {}])
    const link = await peer.receiver({ address, filter: from('first') })
    link.settle(messages('credit 1', await link.take()), 'released')
    const { count, credit } = await link.ask(5, { drain: true })
    log(`drain 5: count ${count - link.reply.initialCount}, credit ${credit}`)
    link.settle(bodies('before it', link.deliveries.splice(0)))
    link.flow(1)
    await fill(peer, address, 'new')
    bodies('waiting', await link.take(1, 0))
    const settled = await peer.receiver({ address, filter: from('first') }, { sendMode: 1 })
    log(`a settled link: ${settled.refusal ?? (await settled.take())[0].settled}`)
  },

  async 'stream filter values'(tools) {
    const values = ['red', 'green', undefined, 'red']
    const address = await filled(
      tools,
      values.map((value) => (value ? { annotations: { 'x-stream-filter-value': value } } : {})),
    )
    const only = (value) => named('rabbitmq:stream-filter', value)
    const rows = {
      red: only('red'),
      'a list': only(['green', 'blue']),
      'and those without': { ...only('green'), ...named('rabbitmq:stream-match-unfiltered', true) },
    }
    await table(tools, address, fromFirst(rows))
  },

  async 'filters on properties'(tools) {
    const rows = {
      subject: byProperties({ subject: 'order.new' }),
      'a symbolic descriptor': byProperties({ subject: 'order.new' }, 'amqp:properties-filter'),
      prefix: byProperties({ subject: '&p:order' }),
      suffix: byProperties({ subject: '&s:.new' }),
      'two fields': byProperties({ subject: '&p:order', 'group-id': 'g' }),
      'message-id': byProperties({ 'message-id': ulong(1) }),
      'creation-time': byProperties({ 'creation-time': new Date(LONG_AGO) }),
      'an unknown field': byProperties({ other: 'x' }),
      'a wrong type': byProperties({ subject: int(1) }),
      region: byApplication({ region: 'emea' }),
      'region, symbolic': byApplication({ region: '&s:ac' }, 'amqp:application-properties-filter'),
      'another integer type': byApplication({ n: int(20) }),
      boolean: byApplication({ ok: true }),
      null: byApplication({ region: null }),
      both: { ...byProperties({ subject: '&s:new' }), ...byApplication({ region: '&p:e' }) },
    }
    await table(tools, await filled(tools, ORDERS), fromFirst(rows))
    tools.log('on a classic queue:')
    await tools.fill(tools.peer, await tools.queue('q'), 'a')
    await table(tools, '/queues/q', { subject: rows.subject, sql: bySql('n = 1'), offset: from('next') })
  },

  async 'SQL filters'(tools) {
    const TEXTS = `region = 'emea'; region != 'emea'; region <> "emea"; NOT region = 'emea'; region IS NULL; a.region IS NOT NULL
      region IN ('emea', 'apac'); region NOT IN ('emea'); region > 'b'; n > 2; n = 1.0; n * 2 + 1 = 6; n % 2 = 0; n / 8 = 2; n / 0 = 1
      -n < -2; n = '1'; n BETWEEN 1 AND 3; ok; ok = TRUE OR n = 20; ok AND n = 1; ok and n = 1; p.subject LIKE 'order.%'
      properties.subject NOT LIKE '%.ne_'; p.subject LIKE 'order!.%' ESCAPE '!'; p.group_id = 'g'; p.message_id = 1
      h.priority > 4; header.priority = 4; p.creation_time < UTC(); [a b] = 'it''s'; TRUE; p.other = 1; h.ttl > 1; n =`
    const rows = Object.fromEntries(TEXTS.split(/; |\n\s*/).map((text) => [text, bySql(text)]))
    rows['a symbolic descriptor'] = bySql('n = 1', 'amqp:sql-filter')
    rows['with a filter on properties'] = { ...bySql('n = 1'), ...byProperties({ subject: 'order.paid' }) }
    await table(tools, await filled(tools, ORDERS), fromFirst(rows))
  },
}
