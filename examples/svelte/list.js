// A shopping list that all tabs share, and that a reload keeps. Each item is a key of the topic.
import { createCluster } from 'tabmq'

const topic = 'shopping'
const kafka = (await createCluster({ name: 'list' })).kafka()
await kafka.admin().ensureTopics({ topics: [{ topic, configEntries: [{ name: 'cleanup.policy', value: 'compact' }] }] })
const producer = kafka.producer()

export const items = kafka.table({ topic, decode: 'json' })
export const put = (key, item) => producer.send({ topic, messages: [{ key, value: JSON.stringify(item) }] })
export const remove = (key) => producer.send({ topic, messages: [{ key, value: null }] })
