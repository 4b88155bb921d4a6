// The view Network for a Kafka cluster that tabmq does not run: its brokers, its quorum, and the changes that the page
// saw.
import { html } from 'lit'
import { View } from '../../kit/view.js'
import { app } from '../../app.js'
import { bytes, t } from '../../i18n/index.js'
import { lastKnown } from '../last-known.js'
import '../../kit/table.js'
import '../timeline.js'

/** @typedef {ReturnType<typeof brokersNow>[number]} Row */

const latest = () => /** @type {import('../../source/kafka.js').KafkaSource} */ (app.source).latest

/** The view of an external Kafka cluster's brokers and quorum. */
class KafkaCluster extends View {
  static slices = ['brokers', 'topics', 'page']

  render() {
    const { clusterId, quorum } = latest() ?? {}
    const voters = quorum?.voters.map(({ replicaId }) => replicaId).join(', ')
    return html`<div class="head">
        <h1>${t('network.title')}</h1>
        <p class="lead">
          ${t('kafka.id', { id: clusterId })}
          ${quorum ? t('kafka.quorum', { id: String(quorum.leaderId), epoch: quorum.leaderEpoch, voters }) : ''}
          ${lastKnown(app.store.sources.owner())}
        </p>
      </div>
      <section class="panel">
        <h2>${t('kafka.brokers')}</h2>
        <tabmq-table
          .label=${t('kafka.brokers')}
          .rows=${brokersNow()}
          .key=${(/** @type {Row} */ { id }) => id}
          .columns=${columns()}
        ></tabmq-table>
      </section>
      <section class="panel">
        <h2>${t('timeline.title')}</h2>
        <p class="hint">${t('kafka.asks')}</p>
        <tabmq-timeline .shown=${40}></tabmq-timeline>
      </section>`
  }
}
customElements.define('tabmq-kafka-cluster', KafkaCluster)

function brokersNow() {
  const count = (/** @type {{ partitions: number[] }[]} */ topics) =>
    topics.flatMap(({ partitions }) => partitions).length
  return app.store.brokers().map(({ id }) => {
    const listed = latest()?.brokers.find(({ nodeId }) => nodeId === id)
    const { leads, follows, outOfSync } = app.store.duties(id)
    const address = listed ? `${listed.host}:${listed.port}` : ''
    return {
      id,
      address,
      leads: count(leads),
      follows: count(follows),
      outOfSync,
      bytes: app.store.model.storageBytes(id),
    }
  })
}

/** @returns {import('../../kit/table.js').Column<Row>[]} */
const columns = () => [
  {
    id: 'id',
    label: t('topics.broker'),
    value: ({ id }) => id,
    cell: ({ id }) => t('broker.name', { id: String(id) }),
  },
  {
    id: 'address',
    label: t('kafka.address'),
    value: ({ address }) => address,
    cell: ({ address }) => address || html`<b class="bad">${t('kafka.unlisted')}</b>`,
  },
  { id: 'leads', label: t('broker.leadsTitle'), value: ({ leads }) => leads, number: true },
  { id: 'follows', label: t('broker.followsTitle'), value: ({ follows }) => follows, number: true },
  { id: 'outOfSync', label: t('kafka.outOfSync'), value: ({ outOfSync }) => outOfSync, number: true },
  {
    id: 'bytes',
    label: t('broker.stores'),
    value: (row) => row.bytes,
    number: true,
    cell: (row) => (row.address ? bytes(row.bytes) : '–'),
  },
]
