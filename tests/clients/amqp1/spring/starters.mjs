// Runs an application for each of Spring Boot's starters for AMQP 1.0, and checks what it prints.
import assert from 'node:assert/strict'
import { fileURLToPath } from 'node:url'
import { BRIEFLY, java } from '../../../support/queues/activemq.mjs'

const beside = (name) => fileURLToPath(new URL(name, import.meta.url))

/**
 * @param {string} profile
 * @param {string} file
 * @param {string} prefix of the starter's properties
 * @param {string} url
 */
async function printed(profile, file, prefix, url, ...more) {
  const { hostname, port } = new URL(url)
  const args = [`--${prefix}.host=${hostname}`, `--${prefix}.port=${port}`, ...more]
  const program = await java(profile, beside(file), args, BRIEFLY, beside('pom.xml'))
  return (await program.output()).match(/(?<=^> ).*/gm)
}

export const STARTER_QUEUES = ['spring-inbox', 'spring-orders', 'spring-requests', 'spring-replies']

/**
 * spring-boot-starter-amqp, which suits any broker and declares nothing.
 * @param {string} url
 * @param {string} prefix of a queue's address
 */
export async function checkStarter(url, prefix) {
  assert.deepEqual(await printed('starter-amqp', 'shop/Generic.java', 'spring.amqp', url, `--queues=${prefix}`), [
    'sent: true',
    'received: hello',
    'listener: 300 orders in order',
    'reply: PING',
  ])
}

/**
 * spring-boot-starter-amqp-rabbitmq.
 * @param {string} url
 */
export async function checkRabbitStarter(url) {
  assert.deepEqual(await printed('starter-amqp-rabbitmq', 'shop/Rabbit.java', 'spring.amqp.rabbitmq', url), [
    'routed: true',
    'listener: book',
    'dead letter: forged',
    'reply: PING',
  ])
}
