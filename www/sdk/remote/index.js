// Kafka clusters that tabmq does not run, and the mirror between two clusters.
export { RecordCopier, retentionOf } from './copier/index.js'
export { mirror } from './mirror.js'
export { connectKafka } from './remote-kafka.js'
export { ESSENTIAL, effectiveConfigs } from './mirrored-configs.js'
export { REFUSALS, acceptedForm, entriesOf, negotiate, refusalOf, topicSpecOf } from './topic-policy.js'
export { USE_SASL, USE_TLS } from './connection-probe.js'
