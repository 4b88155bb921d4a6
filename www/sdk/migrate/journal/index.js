// The step of a migration that moves the queues' journal to the Kafka target.
export { mayBeServed } from './memory.js'
export { planJournal } from './plan.js'
export { hidesJournal } from './topic.js'
