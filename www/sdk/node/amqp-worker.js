// The script of the queue server's thread in Node.
import './thread.js'
import '../amqp-worker.js'
