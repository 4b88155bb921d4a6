// The name and state at the top of a card or a lane.
import { html, nothing } from 'lit'

/**
 * In the Lab it is a button that selects its subject. Play keeps its controls few, so there it is a text unless Play
 * asks.
 * @param {import('./picture.js').Drawing} drawing
 * @param {import('../../lab/types.js').Selection} selection
 * @param {string | number | null} node at which lines and chips end; null for a lane, which the Tab key skips
 * @param {unknown} content
 */
export function head({ scene, parts, picks }, selection, node, content) {
  if (scene.isLive && !parts.isPickable?.(selection))
    return html`<div class="pic-head" data-node=${node ?? nothing}>${content}</div>`

  return html`<button
    type="button"
    class="pic-head"
    data-node=${node ?? nothing}
    tabindex=${node === null ? -1 : nothing}
    @click=${picks(selection)}
  >
    ${content}
  </button>`
}
