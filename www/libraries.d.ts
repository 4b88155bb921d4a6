// Types of libraries that come without any: what the page's tests use of them.

declare module 'papaparse' {
  const Papa: { unparse(rows: unknown[][], config?: object): string }
  export default Papa
}

// Built by scripts/bundle-embed.mjs. `Parts` in sdk/embed/types.d.ts has their types.
declare module 'part:*'
