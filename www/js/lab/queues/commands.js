// The commands about queues that forms offer, in the shape of ../commands.js.

export const SUBJECTS = {
  queues: 'exchange queue bind unbind publisher worker crashQueueServer freezeQueueServer startQueueServer',
  jms: 'sender receiver',
}
