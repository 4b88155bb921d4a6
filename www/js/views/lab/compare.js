// The differences between two runs at the same time: in their commands, their figures, and at each offset.
import { html } from 'lit'
import { number, t } from '../../i18n/index.js'
import { commandWords, figureName, seconds } from './words.js'

/**
 * @typedef {import('../../lab/session.js').Run} Run
 * @typedef {import('../../lab/types.js').RunSnapshot} RunSnapshot
 * @typedef {(snapshot: RunSnapshot) => [string, string][]} Rows a name and a value for each row
 */

const ROWS_MAX = 100

/** @type {Record<string, Rows>} */
const PARTS = {
  commands: ({ script }) =>
    script.commands.map((command) => [`${seconds(command.at ?? 0)} ${commandWords(command)}`, '✓']),
  figures: ({ ledger }) =>
    [ledger?.producers, ledger?.groups, ledger?.publishers, ledger?.queues, ledger?.workers]
      .flatMap((rows) => rows ?? [])
      .flatMap(({ name, figures }) =>
        figures.map(
          ([figure, { value }]) => /** @type {[string, string]} */ ([figureName(`${figure}:${name}`), number(value)]),
        ),
      ),
  offsets: ({ logs = [] }) =>
    logs.map(({ partition, offset, producer, number, isAborted, processed }) => [
      t('lab.compare.place', { partition, offset }),
      `${producer ?? ''} #${number}, ${isAborted ? t('picture.cell.aborted') : t('lab.compare.processed', { count: processed })}`,
    ]),
}

/** @param {Run[]} runs two */
export function comparison(runs) {
  return Object.entries(PARTS).map(([part, rowsOf]) => {
    const [a, b] = runs.map(({ snapshot }) => new Map(rowsOf(snapshot)))
    const names = [...new Set([...a.keys(), ...b.keys()])].filter((name) => a.get(name) !== b.get(name))
    return html`<table class="lab-table" data-compare=${part}>
      <thead>
        <tr>
          <th scope="col">${t(`lab.compare.${part}`, { count: names.length })}</th>
          ${runs.map(({ name }) => html`<th scope="col">${t('lab.run', { name })}</th>`)}
        </tr>
      </thead>
      <tbody>
        ${names.slice(0, ROWS_MAX).map(
          (name) =>
            html`<tr>
              <td>${name}</td>
              <td>${a.get(name) ?? '–'}</td>
              <td>${b.get(name) ?? '–'}</td>
            </tr>`,
        )}
        ${
          names.length > ROWS_MAX
            ? html`<tr>
                <td colspan="3">${t('lab.compare.more', { count: names.length - ROWS_MAX })}</td>
              </tr>`
            : ''
        }
      </tbody>
    </table>`
  })
}
