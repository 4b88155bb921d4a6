// The parts of CodeMirror that editor.js uses. They are a chunk of their own, so that the view does not wait for them.
export { defaultKeymap, history, historyKeymap } from '@codemirror/commands'
export { javascript } from '@codemirror/lang-javascript'
export { HighlightStyle, bracketMatching, indentOnInput, syntaxHighlighting, syntaxTree } from '@codemirror/language'
export { EditorState, StateEffect, StateField } from '@codemirror/state'
export { Decoration, EditorView, drawSelection, highlightActiveLine, keymap, lineNumbers } from '@codemirror/view'
export { tags } from '@lezer/highlight'
