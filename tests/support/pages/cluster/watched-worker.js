// A broker's worker that reports calls of `commit()` before the browser has begun the transaction.
import './watched-commits.js'
import '/sdk/worker.js'
