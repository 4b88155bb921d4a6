// The editor: CodeMirror, loaded when it is first shown. It is in a shadow root, where its styles can be a style sheet
// object. In the page it would add a <style>, which the CSP forbids. Until it has loaded, or if it can't be loaded, a
// plain text field replaces it.
//
//   html`<tabmq-editor label=${t('code.editor')} .value=${code} .wrong=${line} @input=${…} @run=${…}></tabmq-editor>`
import { html } from 'lit'
import { View } from '../../kit/view.js'

/** @typedef {import('../../kit/field.js').Entered} Entered */

/** The colours are those of the page, because a shadow root inherits custom properties. */
const LOOK = {
  '&': {
    backgroundColor: 'var(--sunken)',
    color: 'var(--ink)',
    fontSize: 'var(--small)',
    borderRadius: 'var(--radius-small)',
    border: '1px solid var(--line)',
    height: 'var(--editor-height, auto)',
  },
  '&.cm-focused': { outline: '2px solid var(--accent)', outlineOffset: '1px' },
  '.cm-content': { fontFamily: 'var(--mono)', padding: '10px 0', minHeight: '18rem', caretColor: 'var(--ink)' },
  '.cm-gutters': { backgroundColor: 'var(--sunken)', color: 'var(--soft)', border: '0' },
  '.cm-activeLine, .cm-activeLineGutter': { backgroundColor: 'color-mix(in srgb, var(--accent) 8%, transparent)' },
  '.cm-scroller': { overflow: 'auto', maxHeight: 'var(--editor-height, 70vh)' },
  '&.cm-focused .cm-selectionBackground, .cm-selectionBackground': {
    backgroundColor: 'color-mix(in srgb, var(--accent) 28%, transparent)',
  },
  '&.cm-focused .cm-cursor': { borderLeftColor: 'var(--ink)' },
  '.cm-wrong': { backgroundColor: 'var(--bad-soft)', boxShadow: 'inset 3px 0 var(--bad)' },
}

class Editor extends View {
  static properties = { label: {}, value: { attribute: false }, wrong: { attribute: false } }
  /** @type {any} */ #view = null
  /** @type {any} */ #mirror = null
  /** @type {any} */ #mark = null

  constructor() {
    super()
    this.label = ''
    this.value = ''
    /** The line that failed, from 1. @type {number | null} */ this.wrong = null
  }

  /**
   * The position of the first syntax error, from 1. Null if there is none, or if it is unknown.
   * @returns {{ line: number, column: number } | null}
   */
  syntaxError() {
    if (!this.#view) return null
    const { state } = this.#view
    /** @type {{ line: number, column: number } | null} */
    let found = null
    this.#mirror.syntaxTree(state).iterate({
      enter: (/** @type {import('@lezer/common').SyntaxNodeRef} */ node) => {
        if (!node.type.isError || found !== null) return
        const line = state.doc.lineAt(node.from)
        found = { line: line.number, column: node.from - line.from + 1 }
      },
    })
    return found
  }

  /** @param {number} line from 1 */
  goTo(line) {
    if (!this.#view) return
    const { doc } = this.#view.state
    this.#view.dispatch({ selection: { anchor: doc.line(Math.min(line, doc.lines)).from }, scrollIntoView: true })
    this.#view.focus()
  }

  render() {
    return html`${
        this.#view
          ? ''
          : html`<textarea
              class="mono plain"
              rows="18"
              spellcheck="false"
              aria-label=${this.label}
              .value=${this.value}
              @input=${(/** @type {Entered} */ event) => {
                event.stopPropagation()
                this.#typed(event.target.value)
              }}
            ></textarea>`
      }
      <div class="mirror"></div>`
  }

  async firstUpdated() {
    const mirror = await import('./codemirror.js')
    const { Decoration, EditorState, EditorView, HighlightStyle, StateEffect, StateField, tags } = mirror
    this.#mirror = mirror
    this.#mark = StateEffect.define()
    const marked = StateField.define({
      create: () => Decoration.none,
      update: (marks, transaction) => {
        const given = transaction.effects.find((effect) => effect.is(this.#mark))
        if (given)
          return given.value === null || given.value > transaction.state.doc.lines
            ? Decoration.none
            : Decoration.set([
                Decoration.line({ class: 'cm-wrong' }).range(transaction.state.doc.line(given.value).from),
              ])
        return transaction.docChanged ? Decoration.none : marks
      },
      provide: (field) => EditorView.decorations.from(field),
    })
    const style = HighlightStyle.define([
      { tag: [tags.keyword, tags.operatorKeyword, tags.controlKeyword, tags.modifier], color: 'var(--series-4)' },
      { tag: [tags.string, tags.special(tags.string), tags.regexp], color: 'var(--good)' },
      { tag: [tags.number, tags.bool, tags.null], color: 'var(--warn)' },
      { tag: [tags.comment], color: 'var(--soft)', fontStyle: 'italic' },
      { tag: [tags.function(tags.variableName), tags.function(tags.propertyName)], color: 'var(--accent)' },
    ])
    const root = /** @type {HTMLElement} */ (this.querySelector('.mirror')).attachShadow({ mode: 'open' })
    this.#view = new EditorView({
      root,
      parent: root,
      state: EditorState.create({
        doc: this.value,
        extensions: [
          mirror.lineNumbers(),
          mirror.history(),
          mirror.drawSelection(),
          mirror.highlightActiveLine(),
          mirror.indentOnInput(),
          mirror.bracketMatching(),
          mirror.javascript(),
          mirror.syntaxHighlighting(style),
          marked,
          EditorView.lineWrapping,
          EditorView.theme(LOOK),
          // Tab leaves the editor, like every other field.
          mirror.keymap.of([
            {
              key: 'Mod-Enter',
              run: () => {
                this.dispatchEvent(new CustomEvent('run'))
                return true
              },
            },
            ...mirror.defaultKeymap,
            ...mirror.historyKeymap,
          ]),
          EditorView.contentAttributes.of({ tabindex: '0', 'aria-label': this.label, 'data-editor': 'code' }),
          EditorView.updateListener.of((update) => {
            if (update.docChanged) this.#typed(update.state.doc.toString())
          }),
        ],
      }),
    })
    this.requestUpdate()
  }

  /** @param {Map<string, unknown>} changed */
  updated(changed) {
    if (!this.#view) return
    const text = this.#view.state.doc.toString()
    if (changed.has('value') && this.value !== text)
      this.#view.dispatch({ changes: { from: 0, to: text.length, insert: this.value } })
    if (changed.has('wrong')) this.#view.dispatch({ effects: this.#mark.of(this.wrong) })
  }

  /** @param {string} text */
  #typed(text) {
    if (text === this.value) return
    this.value = text
    this.dispatchEvent(new CustomEvent('typed', { detail: text }))
  }
}
customElements.define('tabmq-editor', Editor)
