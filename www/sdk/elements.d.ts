// Importing 'tabmq/elements' defines two elements. LAB.md has their attributes.
declare global {
  interface HTMLElementTagNameMap {
    /** A lesson, or the Lab. Attributes: `lesson`, `step`, `lang`, `src`. */
    'tabmq-lab': HTMLElement
    /** A live cluster in memory. Attributes: `view`, `lang`, `src`. */
    'tabmq-cluster': HTMLElement
  }
}

export {}
