// In Node, 'tabmq/registry' has the same exports as in a browser.
export * from './registry.js'
