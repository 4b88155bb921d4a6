/**
 * Importing this entry defines `<tabmq-lab>` and `<tabmq-cluster>`. See docs/browser/devtools.md.
 * @module tabmq/elements
 */
import type { Cluster } from './index.js'

interface ClusterProperty {
  /** The app's cluster, to show in place of the demo. The element is empty while this is set to null or undefined. */
  cluster?: Cluster | null | undefined
}

declare global {
  interface HTMLElementTagNameMap {
    /** A lesson, or the Lab. Attributes: `lesson`, `step`, `lang`, `src`. */
    'tabmq-lab': HTMLElement
    /** A live cluster. Attributes: `view`, `lang`, `src`. */
    'tabmq-cluster': HTMLElement & ClusterProperty
  }
}

/** The props of a plain HTML element. They are looked up instead of imported, because React may not be installed. */
type Props<Elements> = Elements['section' & keyof Elements] & { src?: string | undefined }

// @ts-ignore React may be installed without its types.
declare module 'react' {
  namespace JSX {
    interface IntrinsicElements {
      'tabmq-lab': Props<IntrinsicElements> & { lesson?: string | undefined; step?: number | string | undefined }
      'tabmq-cluster': Props<IntrinsicElements> & ClusterProperty & { view?: string | undefined }
    }
  }
}

export {}
