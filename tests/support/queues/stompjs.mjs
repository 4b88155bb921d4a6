// What the tests of the doors for ActiveMQ's clients share.
import { Client } from '@stomp/stompjs'
import WebSocket from 'ws'
import { startSite } from '../browser.mjs'
import { defer, fromRoot } from '../node.mjs'
import { connect } from '../pages/queues/stompjs.js'

/** @typedef {import('node:test').TestContext} TestContext */

export const ONE_BROKER = { brokers: 1, config: {} }

/**
 * The test site, with @stomp/stompjs.
 * @param {TestContext} t
 */
export const startStompSite = (t) => startSite(t, { '/stompjs/': fromRoot('node_modules/@stomp/stompjs/esm6') })

/**
 * stompjs until the end of the test.
 * @param {TestContext} t
 * @param {import('@stomp/stompjs').StompConfig} config
 */
export async function stompjs(t, config) {
  const stomp = await connect(Client, config)
  defer(t, () => stomp.client.deactivate({ force: true }))
  return stomp
}

/**
 * The HTTP status with which a WebSocket is answered.
 * @param {string} url
 * @param {object} [headers]
 * @returns {Promise<number>}
 */
export const statusOf = (url, headers = {}) =>
  new Promise((resolve, reject) => {
    const socket = new WebSocket(url, { headers: { ...headers } }).on('error', reject)
    const answered = (/** @type {number} */ status) => (resolve(status), socket.terminate())
    socket.on('open', () => answered(101)).on('unexpected-response', (_, { statusCode }) => answered(statusCode))
  })
