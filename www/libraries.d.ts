// Types of libraries that come without any: what the page uses of them.

declare module 'papaparse' {
  /** Options and results of https://www.papaparse.com/docs. */
  interface Config {
    preview?: number
    skipEmptyLines?: 'greedy'
    delimiter?: string
    newline?: string
  }
  interface Found {
    data: string[][]
    meta: { delimiter: string; linebreak: string }
  }
  function parse(input: string, config: Config): Found
  /** Rows as CSV; the tests use it. */
  function unparse(rows: unknown[][], config?: object): string
  const Papa: { parse: typeof parse; unparse: typeof unparse }
  export default Papa
}
