// The topic that records go to: a name for it, and a link to its records.
import { html } from 'lit'

/**
 * Proposes a topic for a file: the words of its name that Kafka allows, without accents.
 * @param {string} name
 */
export function topicOf(name) {
  const plain = name
    .replace(/(?<=.)\.[^.]*$/, '')
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
  // Kafka's own topics begin with two underscores, and its tools take a leading dash for an option.
  return (
    plain
      .replace(/[^\w.-]+/g, '-')
      .replace(/-{2,}/g, '-')
      .replace(/^[._-]+|-$/g, '')
      .slice(0, 249) || 'file'
  )
}

/**
 * @param {{ topic: string, partition?: number, offset?: string }} place
 * @param {string} text
 */
export function recordsLink(place, text) {
  const query = new URLSearchParams(Object.entries(place).map(([name, value]) => [name, String(value)]))
  return html`<a href="#/records?${query}">${text}</a>`
}
