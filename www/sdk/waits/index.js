// `waitFor` and `drained`. Their one rule: a wait is right, or it says what it could not see.
//
// shared-polls.js polls the brokers and the queue server for their progress (progress.d.ts). ready.js and drained.js
// check each answer, and put what they find into three lists (findings.js). waits.js then decides whether the wait goes
// on.
export { Waits } from './waits.js'
