// `npx tabmq groups`, modelled on Kafka's ConsumerGroupCommand.
import { throwIfDenied } from './denials.js'
import { escaped, tableOf } from './output.js'
import { Properties } from './properties.js'
import { RESET_FLAGS, committedOf, resetterOf } from './reset-offsets.js'
import { actionOf, oneOf } from './usage.js'

/**
 * @typedef {import('./usage.js').ValuesOf<typeof import('./flags.js').GROUPS>} Values
 * @typedef {import('../index.js').GroupDescription} Group
 */

/**
 * @param {Values} values
 * @param {import('./io.js').Io} io
 */
export async function groups(values, io) {
  const groupFlags = ['group', 'all-groups']
  const action = actionOf(values, {
    list: ['state', 'all-groups'],
    describe: [...groupFlags, 'offsets', 'members', 'state', 'verbose'],
    delete: groupFlags,
    'reset-offsets': [...groupFlags, ...RESET_FLAGS],
  })
  if (action !== 'list') oneOf(values, groupFlags)
  oneOf(values, ['offsets', 'members', 'state'], 'offsets')
  if (values.verbose && !values.members) io.warn('--verbose has no effect without --members')
  const reset = action === 'reset-offsets' && resetterOf(values, io)

  const admin = (await io.host.connect(io, values, new Properties(values, io))).admin({ signal: io.signal })
  const existing = (await admin.listGroups()).groups
    .flatMap(({ groupId, protocolType }) => (['consumer', ''].includes(protocolType) ? groupId : []))
    .sort()
  const names = [...new Set(values.group ?? existing)]
  if (action === 'list' && !values.state) return io.report(values, names, names.map(escaped))

  const missing = names.find((name) => !existing.includes(name))
  if (missing && !reset) {
    await throwIfDenied(admin.describeGroups([missing]))
    throw new Error(`Consumer group '${missing}' does not exist.`)
  }
  const { groups: descriptions } = await admin.describeGroups(names.filter((name) => existing.includes(name)))
  if (action === 'list' || action === 'describe') return describe(admin, descriptions, values, io)

  const active = descriptions.find(({ members }) => members.length > 0)
  if (active)
    throw new Error(`Consumer group '${active.groupId}' has members, so nothing was changed. Stop them first.`)
  if (reset) return reset(admin, names)
  await admin.deleteGroups(names)
  const quoted = names.map((name) => `'${escaped(name)}'`).join(', ')
  return io.report(values, names, [`Deletion of requested consumer groups (${quoted}) was successful.`])
}

/**
 * @param {import('./topics.js').Admin} admin
 * @param {Group[]} descriptions
 * @param {Values} values
 * @param {import('./io.js').Io} io
 */
async function describe(admin, descriptions, values, io) {
  const states = descriptions.map(({ groupId, protocol, state, members }) => ({
    group: groupId,
    assignmentStrategy: protocol,
    state,
    memberCount: members.length,
  }))
  if (!values.describe) return io.report(values, states, tableOf(['group', 'state'], states))
  for (const { group, memberCount } of states)
    if (memberCount === 0 && !values.json) io.tell(`\nConsumer group '${escaped(group)}' has no active members.`)
  if (values.state)
    return io.report(values, states, ['', ...tableOf(['group', 'assignmentStrategy', 'state', 'memberCount'], states)])

  if (values.members) {
    const members = descriptions.flatMap(membersOf)
    const rows = members.map((member) => ({
      ...member,
      assignment: Object.entries(member.assignment)
        .map((pair) => pair.join(':'))
        .join(';'),
    }))
    /** @type {(keyof typeof rows[0])[]} */
    const columns = ['group', 'consumerId', 'host', 'clientId', 'partitionCount']
    if (values.verbose) columns.push('assignment')
    return io.report(values, members, ['', ...tableOf(columns, rows)])
  }
  const rows = []
  for (const group of descriptions) rows.push(...(await offsetsOf(admin, group)))

  const table = tableOf(
    ['group', 'topic', 'partition', 'currentOffset', 'logEndOffset', 'lag', 'consumerId', 'host', 'clientId'],
    rows,
  )
  return io.report(values, rows, ['', ...table])
}

/** @param {Group} group */
const membersOf = ({ groupId, members }) =>
  members.map(({ memberId, clientHost, clientId, assignment }) => ({
    group: groupId,
    consumerId: memberId,
    host: clientHost,
    clientId,
    partitionCount: Object.values(assignment).flat().length,
    assignment,
  }))

/**
 * A row for each partition that has an offset or a member.
 * @param {import('./topics.js').Admin} admin
 * @param {Group} group
 */
async function offsetsOf(admin, group) {
  const committed = await committedOf(admin, group.groupId)
  const owners = membersOf(group).flatMap((member) =>
    Object.entries(member.assignment).map(([topic, partitions]) => ({ ...member, topic, partitions })),
  )
  const wanted = new Set([...committed.keys(), ...owners.map(({ topic }) => topic)])
  const { topics } = await admin.describeTopics()
  const rows = []
  for (const { name: topic, partitions } of topics.filter(({ name }) => wanted.has(name))) {
    // A request for a partition without a leader would wait for one.
    const ends = await admin.listOffsets({
      topic,
      partitions: partitions.flatMap((one) => (one.leader < 0 ? [] : one.partitionId)),
    })
    for (const partition of partitions.keys()) {
      const owner = owners.find((one) => one.topic === topic && one.partitions.includes(partition))
      const currentOffset = committed.get(topic)?.get(partition) ?? null
      if (currentOffset === null && !owner) continue
      const end = ends.find((one) => one.partition === partition)
      const logEndOffset = end ? Number(end.offset) : null
      const lag = currentOffset === null || logEndOffset === null ? null : logEndOffset - currentOffset
      const { consumerId = null, host = null, clientId = null } = owner ?? {}
      rows.push({
        group: group.groupId,
        topic,
        partition,
        currentOffset,
        logEndOffset,
        lag,
        consumerId,
        host,
        clientId,
      })
    }
  }
  return rows
}
