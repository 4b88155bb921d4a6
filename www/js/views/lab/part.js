// The base class of everything that is drawn from a Lab's session.
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import { provideQueuePart } from '../../lab/queue-part.js'

useStyles('./lab.css', import.meta.url)
provideQueuePart(() => import('./queues/index.js'))

/** A view that draws a Lab's session. */
export class Part extends View {
  /**
   * Set before the element is on the page.
   * @type {import('../../lab/session.js').Session}
   */
  session

  connectedCallback() {
    super.connectedCallback()
    this.own(this.session.watch(() => this.requestUpdate()))
  }
}
