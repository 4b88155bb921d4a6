// Opens a setup in Free play. Before that, it says what is different there, or why the setup can't run.
import { html } from 'lit'
import { addTexts, reasonOf, t } from '../../i18n/index.js'
import { openDialog } from '../../kit/dialog.js'
import { navigate, route } from '../../kit/router.js'
import { packed } from '../../lab/address.js'
import { session } from '../../lab/free-play.js'
import { SOURCES_AT, scriptOf } from '../../setups/lab-script.js'
import { LabNotBuiltError } from '../../lab/engine.js'
import { loadingNote } from './words.js'

await Promise.all([addTexts('lab-setup'), addTexts('queues-lab')])

const NOTES_MAX = 20

/**
 * Resolves with true once Free play is shown.
 * @param {import('../../setups/scenario.js').Scenario} scenario
 */
export async function openInLab(scenario) {
  /** @type {import('lit').TemplateResult | undefined} */
  let body
  const dialog = openDialog({ title: () => t('labSetup.title'), body: () => body ?? loadingNote(session) })
  const unwatch = session.watch(() => dialog.update())
  const prepare = async () => {
    await session.workingEngine().loadRules()
    const { script, notes, hasHandlers } = scriptOf(scenario)
    // Without a source, the reader needs the picture's button for one.
    const isMap = route().name === 'map' && !notes.includes(t('labSetup.noSource'))
    const address = `#/lab?${isMap ? 'map=1&' : ''}script=${packed(await validated(script))}`
    const warning = hasHandlers ? html`<p class="note warn">${notes.shift()} ${t('labSetup.follow')}</p>` : ''
    body = html`${warning}
      <p>${t('labSetup.lead')}</p>
      ${notes.slice(0, NOTES_MAX).map((note) => html`<p class="note">${note}</p>`)}
      ${notes.length > NOTES_MAX ? html`<p>${t('lab.compare.more', { count: notes.length - NOTES_MAX })}</p>` : ''}
      <div class="row end">
        <button type="button" class="primary" data-do="run-in-lab" @click=${() => dialog.close(address)}>
          ${hasHandlers ? t('labSetup.anyway') : t('lab.clock.play')}
        </button>
      </div>`
  }
  prepare()
    .catch((error) => {
      body = html`<p role="alert">
        ${error instanceof LabNotBuiltError ? t('lab.notBuilt') : t('labSetup.refused', { reason: error.message })}
      </p>`
    })
    .then(() => {
      unwatch()
      dialog.update()
      ;[...dialog.element.querySelectorAll('button')].at(-1)?.focus()
    })
  const address = await dialog.closed
  if (address) navigate(address)
  return Boolean(address)
}

/**
 * Plays all commands, since only the engine judges configs and selectors. Returns the script as the engine writes it.
 * @param {import('../../lab/types.js').Script} given
 */
async function validated(given) {
  if (!given.commands.length) throw new Error(t('labSetup.empty'))
  const engine = session.workingEngine()
  const run = await engine.open(JSON.stringify({ ...given, until: SOURCES_AT })).catch((error) => {
    const [place, index] = /^commands\[(\d+)\]\.?/.exec(error.message) ?? []
    const command = given.commands[Number(index)]
    throw place
      ? new Error(`${command.client ?? command.queue ?? command[command.do]}, ${error.message.slice(place.length)}`)
      : error
  })
  /** @type {Partial<import('../../lab/types.js').RunSnapshot>} */
  const { script, story } = await engine.call(run, { script: { script: {} }, story: { story: { last: 400 } } })
  await engine.close(run)
  const refusal = story?.find(({ kind }) => kind === 'refused')
  if (refusal) throw new Error(reasonOf(refusal))
  return script
}
