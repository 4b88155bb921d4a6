// Fills the page's forms.

/** @typedef {import('playwright-core').Page} Page */

/**
 * Sets the fields of a form, and unfolds those that are folded.
 * @param {Page} page
 * @param {string} form
 * @param {Record<string, string | boolean>} values
 */
export async function fill(page, form, values) {
  for (const [name, value] of Object.entries(values)) {
    const field = page.locator(`${form} [name=${name}]`)
    const { tag, isFolded } = await field.evaluate((one) => ({
      tag: one.localName,
      isFolded: Boolean(one.closest('details:not([open])')),
    }))
    if (isFolded) await page.click(`${form} details:has([name=${name}]) > summary`)
    if (typeof value === 'boolean') await field.setChecked(value)
    else await (tag === 'select' ? field.selectOption(value) : field.fill(value))
  }
}

/**
 * Fills the open dialog, and presses its last button.
 * @param {Page} page
 * @param {Record<string, string | boolean>} values
 */
export async function submit(page, values = {}) {
  await fill(page, 'dialog', values)
  await page.click('dialog .row.end > :last-child')
  await page.waitForSelector('dialog', { state: 'detached' })
}
