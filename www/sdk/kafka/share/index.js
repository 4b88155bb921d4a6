// The consumer of share groups (KIP-932).
export { ShareConsumer } from './share-consumer.js'
