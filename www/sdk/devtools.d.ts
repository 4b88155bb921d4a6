/**
 * A panel that shows your app's cluster. See docs/browser/devtools.md.
 * @module tabmq/devtools
 */
import type { Cluster } from './index.js'

export interface DevtoolsOptions {
  /** An element for the panel to fill. By default, the panel is docked at the bottom of the window. */
  target?: Element | undefined
  /** The first view, such as `'groups'` or `'records?topic=orders'`. Default: Traffic of the protocol in use. */
  view?: string | undefined
  /** If false, the docked panel starts as a button, and loads on the first click. Default: true. */
  open?: boolean | undefined
  /** Default: the nearest `lang` attribute. */
  lang?: 'en' | 'ko' | undefined
}

export interface Devtools {
  /** Removes the panel, and stops the clients that were started in it. The cluster stays open. */
  unmount(this: void): void
}

/** Opens a panel that shows the cluster until it is closed. Does nothing on a server. */
export function mountDevtools(cluster: Cluster, options?: DevtoolsOptions): Devtools
