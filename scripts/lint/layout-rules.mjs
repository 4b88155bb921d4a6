// ESLint rules for the layout that Prettier leaves alone: comments, and several things on one line.

/** @import { Rule } from 'eslint' */

/** Prettier's `printWidth`. */
const WIDTH = 120

/** A JSDoc tag. The names of packages, such as `@stomp/stompjs`, are none. */
const TAG = /(?<=^|\s)@[a-z]+(?![\w/-])/g

/** What a line break would spoil: a row of a table, a URL, or an indented example. */
const UNBREAKABLE = /^\s*(\/\/|\*)( \||.*https?:\/\/\S+$| {3})/

/** @type {Rule.RuleModule} */
const commentWidth = {
  create: ({ sourceCode, report }) => ({
    Program() {
      for (const { loc } of sourceCode.getAllComments()) {
        if (!loc) continue

        for (let line = loc.start.line; line <= loc.end.line; line++) {
          const text = sourceCode.lines[line - 1]
          const isCommentLine = /^\s*(\/\/|\/?\*)/.test(text)
          if (isCommentLine && [...text].length > WIDTH && !UNBREAKABLE.test(text))
            report({ loc: { line, column: WIDTH }, message: `Wrap this comment at ${WIDTH} columns.` })
        }
      }
    },
  }),
}

/** @type {Rule.RuleModule} */
const oneTagPerLine = {
  create: ({ sourceCode, report }) => ({
    Program() {
      for (const { type, value, loc } of sourceCode.getAllComments()) {
        if (type !== 'Block' || !value.startsWith('*') || !loc) continue

        for (const [index, text] of value.split('\n').entries()) {
          const words = text.replace(/`.*?`/g, '').replace(/^\s*\*\s*/, '')
          if ([...words.matchAll(TAG)].some((tag) => tag.index > 0))
            report({ loc: { line: loc.start.line + index, column: 0 }, message: 'Begin a line for each JSDoc tag.' })
        }
      }
    },
  }),
}

/** @type {Rule.RuleModule} */
const oneDeclarationPerLine = {
  create: ({ sourceCode, report }) => ({
    /** @param {Rule.Node} node */
    'VariableDeclarator[id.type="ArrayPattern"][init.type="ArrayExpression"]'(node) {
      const isSpread = sourceCode.getTokens(node).some(({ value }) => value === '...')
      if (!isSpread) report({ node, message: 'Declare each of these by itself.' })
    },

    /** @param {Rule.Node} node */
    'PropertyDefinition, VariableDeclaration'(node) {
      const comment = sourceCode.getCommentsBefore(node).at(-1)
      if (comment && comment.loc?.end.line === node.loc?.start.line)
        report({ node, message: 'Put the comment above the declaration.' })
    },
  }),
}

export default {
  rules: {
    'comment-width': commentWidth,
    'one-declaration-per-line': oneDeclarationPerLine,
    'one-tag-per-line': oneTagPerLine,
  },
}
