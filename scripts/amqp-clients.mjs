// The exports of vendor/amqp-clients.js (bundle-amqplib.mjs): the clients for AMQP and STOMP, unmodified, for the Code
// view.
export { default as amqplib } from 'amqplib'
export * as cloudamqp from '@cloudamqp/amqp-client/amqp-websocket-client'
export { default as rhea } from 'rhea'
export * as stompjs from '@stomp/stompjs'
export { Buffer, useQueues } from '../www/sdk/amqp/shims/index.js'
export { webSocketClass } from '../www/sdk/amqp/websocket.js'
