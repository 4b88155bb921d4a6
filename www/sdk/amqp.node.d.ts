// In Node, 'tabmq/amqp' has the same exports as in a browser.
export * from './amqp.js'
