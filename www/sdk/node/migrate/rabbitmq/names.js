// What a migration keeps in each virtual host of the target:
//
//   tabmq.migrate.progress   a queue of JSON records. A full one replaces all before it, and the others add to it. The
//                            running migration is its exclusive consumer, which is the lock, and holds them unacked.
//   tabmq.migrate.receipts   gets an empty transient message behind each copied one, so that its length tells the next run
//                            how many of the unconfirmed messages have arrived. It is deleted at the end.
//   tabmq.migrate            a fanout exchange for the messages that can't pass through their own. It is declared after the
//                            first record, so it also reveals that the records were lost.

export const EXCHANGE = 'tabmq.migrate'
export const RECORDS = 'tabmq.migrate.progress'
export const RECEIPTS = 'tabmq.migrate.receipts'
/** A routing key that no queue has. */
export const NOWHERE = 'tabmq.migrate.nowhere'
