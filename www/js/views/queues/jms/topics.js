// Inspect for ActiveMQ: the topics and their subscriptions. `#/subscriptions/NAME` is the page of a subscription.
import { Destinations } from './destinations.js'

/** The view of ActiveMQ's topics and subscriptions. */
class Topics extends Destinations {
  /** @type {Destinations['kind']} */
  kind = 'topic'
}
customElements.define('tabmq-jms-topics', Topics)
