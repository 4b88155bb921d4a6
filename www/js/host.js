// The package's build of the page has no files of its own, and can run inside an app's page (sdk/embed/).

/** Null on the site. scripts/bundle-embed.mjs replaces this module. */
export const host = /** @type {import('../sdk/embed/types.js').Host | null} */ (null)
