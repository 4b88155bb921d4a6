// The base class of everything that is drawn from a Lab's session.
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'

useStyles('./lab.css', import.meta.url)

export class Part extends View {
  /** Set before the element is on the page. @type {import('../../lab/session.js').Session} */
  session

  connectedCallback() {
    super.connectedCallback()
    this.own(this.session.watch(() => this.requestUpdate()))
  }
}
