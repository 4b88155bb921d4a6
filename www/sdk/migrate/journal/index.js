// The step of a migration that moves the queues' journal to the Kafka target.
export { planJournal } from './plan.js'
export { hidesJournal } from './topic.js'
