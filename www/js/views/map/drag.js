// Dragging from a card to another one, or to free space. A finger starts on the handle, so that the page still scrolls.

/** A press becomes a drag after so many px. */
const THRESHOLD_PX = 8

/** @param {Element | null | undefined} card */
const idOf = (card) => card?.getAttribute('data-node') ?? ''

/**
 * @param {PointerEvent} press on the canvas
 * @param {(from: string, to: string) => boolean} canDrop
 * @param {(from: string, to: string) => void} drop `to` is '' for free space
 */
export function drag(press, canDrop, drop) {
  const canvas = /** @type {HTMLElement} */ (press.currentTarget)
  const target = /** @type {HTMLElement} */ (press.target)
  const card = target.closest('.map-card')
  const handle = card?.querySelector('.map-handle')
  if (!handle || press.button || !press.isPrimary || (press.pointerType !== 'mouse' && target !== handle)) return
  const listening = new AbortController()
  const options = { signal: listening.signal }
  /**
   * Null where nothing can be dropped.
   * @type {string | null}
   */
  let to = null

  /** @param {PointerEvent} event */
  const moved = ({ x, y, pointerId }) => {
    if (pointerId !== press.pointerId) return
    if (!canvas.hasAttribute('data-dragging') && Math.hypot(x - press.x, y - press.y) < THRESHOLD_PX) return
    // The click after the drag then goes to the canvas, and not to the card.
    canvas.setPointerCapture(pointerId)
    const below = document.elementFromPoint(x, y)
    const over = idOf(below?.closest('.map-card'))
    to = canvas.contains(below) && (!over || canDrop(idOf(card), over)) ? over : null
    canvas.setAttribute('data-dragging', to === '' ? 'new' : '')
    for (const one of canvas.querySelectorAll('.map-card'))
      if (one !== card)
        one.setAttribute('data-target', idOf(one) === to ? 'here' : String(canDrop(idOf(card), idOf(one))))
    const { left, top, width, height } = handle.getBoundingClientRect()
    canvas.querySelector('.map-drag path')?.setAttribute('d', `M${left + width / 2} ${top + height / 2}L${x} ${y}`)
    canvas.querySelector('.map-drag text')?.setAttribute('transform', `translate(${x} ${y - 16})`)
  }
  const end = () => {
    listening.abort()
    canvas.removeAttribute('data-dragging')
    for (const one of canvas.querySelectorAll('[data-target]')) one.removeAttribute('data-target')
  }
  const released = () => {
    end()
    if (to !== null) drop(idOf(card), to)
  }
  document.addEventListener('pointermove', moved, options)
  document.addEventListener('pointerup', released, options)
  document.addEventListener('pointercancel', end, options)
  document.addEventListener('keydown', ({ key }) => key === 'Escape' && end(), options)
}
