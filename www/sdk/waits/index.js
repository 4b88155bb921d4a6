// `cluster.waitFor` resolves when consumers are ready to receive, and `cluster.drained` when they have finished their
// work. Both follow one rule: the result is correct, or it says what the wait could not see.
//
// shared-polls.js polls the brokers and the queue server for their progress (progress.d.ts). ready.js and drained.js
// check each response, and sort what they find into three lists (findings.js). waits.js then decides whether the wait
// goes on.
export { Waits } from './waits.js'
