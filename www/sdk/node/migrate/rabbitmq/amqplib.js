// The part of the npm package amqplib that this package uses. It is bundled by itself (scripts/bundle-sdk.mjs).
export { connect } from 'amqplib'
