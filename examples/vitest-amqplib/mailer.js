// A small service: sends each mail of a queue. A mail that has failed three times goes to the queue `undeliverable`.
import amqplib from 'amqplib'

/**
 * @param {string} url
 * @param {(mail: { to: string }) => Promise<void>} send
 */
export async function startMailer(url, send) {
  const connection = await amqplib.connect(url)
  const channel = await connection.createChannel()
  await channel.assertQueue('undeliverable')
  await channel.assertQueue('mails', {
    deadLetterExchange: '',
    deadLetterRoutingKey: 'undeliverable',
    // The limit counts redeliveries.
    arguments: { 'x-queue-type': 'quorum', 'x-delivery-limit': 2 },
  })
  await channel.prefetch(1)
  await channel.consume('mails', async (message) => {
    try {
      await send(JSON.parse(message.content.toString()))
      channel.ack(message)
    } catch {
      channel.reject(message, true)
    }
  })
  return { stop: () => connection.close() }
}
