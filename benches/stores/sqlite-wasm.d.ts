// What sqlite.js uses of @sqlite.org/sqlite-wasm, which is not installed when types are checked.

export interface Statement {
  bindAsBlob(parameter: number, value: Uint8Array): Statement
  step(): boolean
  reset(): Statement
  getBlob(column: number): Uint8Array
  finalize(): void
}

export interface Database {
  exec(sql: string): void
  prepare(sql: string): Statement
  close(): void
}

export default function load(): Promise<{
  installOpfsSAHPoolVfs(options: object): Promise<{
    OpfsSAHPoolDb: new (file: string) => Database
    wipeFiles(): Promise<void>
  }>
}>
