/**
 * Lets unmodified amqplib run in a page. The bundler needs a plugin from `tabmq/amqp/plugin`.
 * @module tabmq/amqp/shims
 */

/**
 * Sends amqplib's new connections to these queues, whatever the host and port of their URL. Returns a function that
 * undoes it. For one connection alone, give `{ queues }` to amqplib's `connect` as its socket options.
 *
 * ```js
 * useQueues(await openQueues(cluster))
 * const connection = await amqplib.connect('amqp://localhost')
 * ```
 */
export function useQueues(queues: { connect(): MessagePort }): () => void

/**
 * Node's `Buffer`, from the npm package buffer. amqplib takes no other type for a body. Its type is that of
 * `@types/node`, if the project has it.
 */
export const Buffer: typeof globalThis extends { Buffer: infer Node }
  ? Node
  : { from(data: string | ArrayBuffer | ArrayLike<number>, encoding?: string): Uint8Array }
