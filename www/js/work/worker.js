// Runs a generator or a group member in its own thread. It receives `{ type: 'start', role, spec, port }`, later
// `stop` and `pace`, for a generator `partitions`, and for a member `stick`, `resume` and `reject`. It sends `started`,
// `figures`, `receipts`, `failed`, `ended`, and the messages of member.js.
import { clientOf } from '../../sdk/index.js'
import { plain } from './figures.js'
import { Generator } from './generator.js'
import { Member } from './member.js'
import { flush } from './outgoing.js'
import { ShareMember } from './share-member.js'

/** @param {any} message */
function tell(message) {
  flush()
  self.postMessage(message)
}

/** @type {any} */
let work
/** The numbers of partitions that a generator's topic has had, the latest first. @type {number[]} */
const sizes = []

self.onmessage = async ({ data }) => {
  try {
    switch (data.type) {
      case 'start': {
        const client = await clientOf(data.port)
        if (data.role === 'generator') work = new Generator(client, data.spec, tell, sizes)
        else work = new (data.spec.kind === 'share' ? ShareMember : Member)(client, data.spec, tell)
        tell({ type: 'started' })
        await work.start()
        break
      }
      case 'stop':
        // A worker that is still loading has nothing to finish.
        if (work) await work.stop()
        else tell({ type: 'ended' })
        break
      case 'pace':
        work?.pace(data.perSecond)
        break
      case 'partitions':
        sizes.unshift(data.count)
        break
      case 'reject':
        work?.reject()
        break
      case 'stick':
        work?.stick()
        break
      case 'resume':
        work?.resume()
        break
    }
  } catch (error) {
    tell({ type: 'failed', error: plain(error) })
  }
}
