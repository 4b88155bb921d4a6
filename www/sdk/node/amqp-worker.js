// The script of the queue server's thread in Node.
import './runtime/thread.js'
import '../amqp-worker.js'
