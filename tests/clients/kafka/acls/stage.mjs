// What a scenario works with: a cluster whose super user `admin` gives rights to `ann`, and the answers that she gets.
import { defer, until } from '../../../support/node.mjs'
import { ANY_ACL, NOTHING, acls } from './rights.mjs'
import { shown } from './shown.mjs'
import { Client } from '../../../support/kafka/wire/client.mjs'

/** @import { Value } from '../../../support/kafka/wire/codec.mjs' */

/**
 * @typedef {object} Answer
 * @property {string} what the request's API, version and purpose
 * @property {string} rights
 * @property {string} answer
 * @property {Value} [request]
 * @property {Value} [response]
 *
 * @typedef {object} How
 * @property {Client} [by] the default is ann
 * @property {string[]} [omit] fields of the response that say nothing here
 * @property {(response: Value) => unknown} [when] repeats the request until this holds
 */

export const USERS = { admin: 'admin-secret', root: 'root-secret', ann: 'ann-secret', bob: 'bob-secret' }
const UNKNOWN_ID = '7'.repeat(32)
const ACL_FIELDS = Object.keys(ANY_ACL)
const PASSING = /=(CoordinatorLoadInProgress|CoordinatorNotAvailable|NotCoordinator|ConcurrentTransactions)\b/

/**
 * The ACLs in a response to DescribeAcls.
 * @param {{ resources: { acls: object[] }[] }} response
 */
const described = ({ resources }) =>
  resources.flatMap((resource) => resource.acls.map((acl) => ({ ...resource, ...acl })))

export class Stage {
  /** @type {Answer[]} */
  answers = []
  #rights = NOTHING
  #topicNames = new Map([[UNKNOWN_ID, 'unknown']])

  /**
   * @param {import('node:test').TestContext} t
   * @param {{ open: string, sasl: string }} listeners the addresses of PLAINTEXT and SASL_PLAINTEXT
   */
  constructor(t, { open, sasl }) {
    const login = (/** @type {keyof typeof USERS} */ user) => new Client(sasl, { user, password: USERS[user] })
    this.test = t
    this.sasl = sasl
    this.admin = login('admin')
    this.root = login('root')
    this.ann = login('ann')
    this.bob = login('bob')
    this.anonymous = new Client(open)
    for (const client of [this.admin, this.root, this.ann, this.bob, this.anonymous]) defer(t, () => client.close())
  }

  /**
   * Sends a request, and notes the answer.
   * @param {string} what begins with the API and the version, as in 'Fetch 12'
   * @param {Value} request
   * @param {How} [how]
   */
  async ask(what, request, how = {}) {
    const { response, answer } = await this.#settled(what, request, how)
    this.answers.push({ what, rights: this.#rights, answer, request, response })
    return response
  }

  /**
   * Notes what a scenario has found out by other means.
   * @param {string} what
   * @param {string} answer
   */
  note(what, answer) {
    this.answers.push({ what, rights: this.#rights, answer })
  }

  /**
   * Sends a request as the super user, until it has no error.
   * @param {string} what
   * @param {Value} request
   * @param {How['when']} [when]
   */
  async prepare(what, request, when = () => true) {
    const isFine = (/** @type {Value} */ response) => !/errorCode=/i.test(this.#shown(what, response)) && when(response)
    return (await this.#settled(what, request, { by: this.admin, when: isFine })).response
  }

  /**
   * Replaces all ACLs.
   * @param {string} rights see rights.mjs
   */
  async grant(rights) {
    const creations = acls(rights)
    await this.prepare('DeleteAcls 3', { filters: [ANY_ACL] })
    if (creations.length > 0) await this.prepare('CreateAcls 3', { creations })
    await this.hasAcls(creations)
    this.#rights = rights
  }

  /**
   * Waits until the broker has exactly these ACLs. Kafka's controller answers before that.
   * @param {Value[]} wanted
   */
  async hasAcls(wanted) {
    const texts = (/** @type {Value[]} */ all) => String(all.map((one) => JSON.stringify(one, ACL_FIELDS)).sort())
    await this.prepare('DescribeAcls 3', ANY_ACL, (response) => texts(described(response)) === texts(wanted))
  }

  /**
   * Waits until the broker knows of all changes to the metadata. It learns of them in their order, so this changes a
   * quota that binds nobody, and waits for that. It does so twice, because Kafka may apply the first change in one
   * step with earlier ACLs, and before them.
   */
  async caughtUp() {
    const entity = [{ entityType: 'client-id', entityName: 'nobody' }]
    for (const value of [1, 2]) {
      await this.prepare('AlterClientQuotas 1', { entries: [{ entity, ops: [{ key: 'producer_byte_rate', value }] }] })
      await this.prepare('DescribeClientQuotas 1', {}, ({ entries }) => entries[0]?.values[0].value === value)
    }
  }

  /**
   * Runs the same requests with each set of rights.
   * @param {string[]} sets
   * @param {(round: number) => Promise<unknown>} requests
   */
  async withEach(sets, requests) {
    for (const [round, rights] of sets.entries()) {
      await this.grant(rights)
      await requests(round)
    }
  }

  /**
   * Creates topics of one partition, and waits for their leader.
   * @param {string[]} names
   */
  async createTopics(...names) {
    const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }))
    const created = await this.prepare('CreateTopics 7', { topics })
    for (const { name, topicId } of created.topics) this.#topicNames.set(topicId, name)
    const partitions = [{ timestamp: -1 }]
    await this.prepare('ListOffsets 7', { replicaId: -1, topics: names.map((name) => ({ name, partitions })) })
  }

  /**
   * The id of the latest topic with this name, or an unknown one.
   * @param {string} name
   */
  idOf(name) {
    return [...this.#topicNames].findLast(([, known]) => known === name)?.[0] ?? UNKNOWN_ID
  }

  /**
   * @param {string} what
   * @param {Value} response
   * @param {string[]} omit
   */
  #shown(what, response, omit = []) {
    return shown(what.split(' ')[0], response, this.#topicNames, omit)
  }

  /**
   * @param {string} what
   * @param {Value} request
   * @param {How} how
   */
  async #settled(what, request, { by = this.ann, omit, when = () => true }) {
    let answer = ''
    return until(
      () => `${what} gets the awaited answer, and not ${answer}`,
      async () => {
        const response = await by.ask(what, request)
        answer = this.#shown(what, response, omit)
        return !PASSING.test(answer) && when(response) ? { response, answer } : null
      },
    )
  }
}
