// A log in SQLite's own wasm build, on OPFS through its VFS `opfs-sahpool`, with default pragmas. Needs a worker.
import load from '/benches/stores/node_modules/@sqlite.org/sqlite-wasm/dist/index.mjs'

const loaded = load().then((sqlite) => sqlite.installOpfsSAHPoolVfs({}))

/** @returns {Promise<import('./workload.js').Store>} */
export async function openSqlite() {
  const pool = await loaded
  const database = new pool.OpfsSAHPoolDb('/log.db')
  database.exec('CREATE TABLE log(id INTEGER PRIMARY KEY, value BLOB NOT NULL)')
  const insert = database.prepare('INSERT INTO log(value) VALUES (?)')
  return {
    write(values) {
      // A single statement is a transaction by itself.
      if (values.length > 1) database.exec('BEGIN IMMEDIATE')
      for (const value of values) {
        insert.bindAsBlob(1, value).step()
        insert.reset()
      }
      if (values.length > 1) database.exec('COMMIT')
    },
    async readAll() {
      const select = database.prepare('SELECT value FROM log ORDER BY id')
      const values = []
      while (select.step()) values.push(select.getBlob(0))
      select.finalize()
      return values
    },
    destroy() {
      insert.finalize()
      database.close()
      return pool.wipeFiles()
    },
  }
}
