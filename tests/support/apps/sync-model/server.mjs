// The server that both devices share: rows with versions, answers that are repeated by id, and a feed or a listing.

/**
 * @typedef {object} Row
 * @property {number} edit names the write, and is the row's ETag
 * @property {number} [version] set by the server
 * @property {number} [after] the edit of the row on which an update has run
 * @property {string} [folder] must exist
 * @property {number} [flaw] the status with which the server answers this row until it is mended
 *
 * @typedef {{ id: string, path: string, row: Row | null, base: Row | null }} Change its path is 'topic/key'
 * @typedef {{ row: Row | null, version: number, until: number, author?: string }} State a row and its lifetime
 */

const PAGE_ROWS = 2

export class Server {
  /** @type {Map<string, State[]>} */
  #histories = new Map()
  /** @type {Map<string, Row | null>} */
  #answers = new Map()
  version = 0
  /** How many changes have got their earlier answer again. */
  repeats = 0
  isMended = false

  /** @param {{ hasFeed: boolean, checksVersions: boolean, goneStatus: number }} kind */
  constructor(kind) {
    this.kind = kind
  }

  /** @param {string} path */
  history(path) {
    if (!this.#histories.has(path)) this.#histories.set(path, [{ row: null, version: 0, until: Infinity }])
    return /** @type {State[]} */ (this.#histories.get(path))
  }

  /** @param {string} path */
  #present(path) {
    return /** @type {State} */ (this.history(path).at(-1))
  }

  /** @param {string} path */
  row(path) {
    return this.#present(path).row
  }

  /**
   * @param {string} path
   * @param {Row | null} row
   * @param {string} author
   */
  set(path, row, author) {
    const version = (this.#present(path).until = ++this.version)
    this.history(path).push({ row: row && { ...row, version }, version, until: Infinity, author })
  }

  /**
   * Applies all of the changes or none.
   * @param {Change[]} changes
   * @param {string} author
   * @returns {{ status: number, rows?: (Row | null)[] }}
   */
  apply(changes, author) {
    const fresh = changes.filter(({ id }) => !this.#answers.has(id))
    /** @type {Map<string, Row | null>} */
    const draft = new Map()
    for (const change of fresh) {
      const status = this.#objection(change, (path) => (draft.has(path) ? draft.get(path) : this.row(path)))
      if (status) return { status }
      draft.set(change.path, change.row)
    }
    for (const { id, path, row } of fresh) {
      this.set(path, row, author)
      this.#answers.set(id, this.row(path))
    }
    this.repeats += changes.length - fresh.length
    return { status: 200, rows: changes.map(({ id }) => this.#answers.get(id) ?? null) }
  }

  /**
   * @param {Change} change
   * @param {(path: string) => Row | null | undefined} rowAt
   */
  #objection({ path, row, base }, rowAt) {
    const present = rowAt(path)
    const tag = this.kind.checksVersions ? 'version' : 'edit'
    if (row?.flaw && !this.isMended) return row.flaw
    if (base && !present) return this.kind.goneStatus
    if (present?.[tag] !== base?.[tag]) return 412
    if (row?.folder && !rowAt(row.folder) && !this.isMended) return 409
    return undefined
  }

  /**
   * What `pull` returns, and the highest version that it can show.
   * @param {number} [cursor]
   */
  page(cursor = 0) {
    const all = [...this.#histories.keys()]
      .map((path) => ({ path, ...this.#present(path) }))
      .filter(({ row, version }) => (this.kind.hasFeed ? version > cursor : row))
      .sort((a, b) => a.version - b.version)
    const more = this.kind.hasFeed && all.length > PAGE_ROWS
    const version = more ? all[PAGE_ROWS - 1].version : this.version
    const rows = all
      .filter((state) => state.version <= version)
      .map(({ path, row }) => ({ topic: path.split('/')[0], key: path.split('/')[1], value: row }))
    return { page: this.kind.hasFeed ? { rows, cursor: version, more } : { rows }, version }
  }
}
