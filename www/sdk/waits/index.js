// `cluster.waitFor` resolves when consumers are ready to receive, and `cluster.drained` when they have finished their
// work. Both follow one rule: a wait that doesn't know its result to be true rejects.
//
// shared-polls.js polls the brokers and the queue server for their progress (progress.d.ts). ready.js and drained.js
// check each response (findings.js), and waits.js decides whether the wait goes on.
export { Waits } from './waits.js'
