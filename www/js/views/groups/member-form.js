// The form that starts members of a group, each in its own thread.
import { html } from 'lit'
import { View } from '../../kit/view.js'
import { Form, field, needed, wholeNumber } from '../../kit/field.js'
import { copyAs } from '../../kit/parts.js'
import { app } from '../../app.js'
import { navigate } from '../../kit/router.js'
import { t } from '../../i18n/index.js'
import { lagOf } from '../../state/lag.js'
import { DEFAULTS, list, nameFor, start } from '../../work/members.js'
import { commandsOf } from '../../commands/index.js'

const MEMBERS_MAX = 8
/** The longest name of a new group, as of a topic. Kafka takes 32,767 bytes, which no view can show. */
const NAME_MAX = 249

/** @typedef {import('./words.js').Kind} Kind */
/** The assignors of each kind; the coordinator of a share group has only one. @type {Record<Kind, string[]>} */
const ASSIGNORS = { classic: ['range', 'roundrobin'], consumer: ['uniform', 'range'], share: [] }
const KINDS = /** @type {Kind[]} */ (Object.keys(ASSIGNORS))

class MemberForm extends View {
  static slices = ['topics', 'page']
  static properties = { group: {}, kind: {} }
  /** The kind for which the assignor was chosen. @type {string} */ #assignorOf = DEFAULTS.kind
  #proposed = ''

  constructor() {
    super()
    /** The group's name; '' if the user enters one. */
    this.group = ''
    /** The kind of the group; '' for a new group. @type {Kind | ''} */
    this.kind = ''
    const { kind, assignor, commit } = DEFAULTS
    const numbers = Object.fromEntries(
      /** @type {const} */ (['sessionTimeout', 'maxPollInterval', 'commitInterval']).map((name) => [
        name,
        String(DEFAULTS[name]),
      ]),
    )
    this.form = new Form(
      this,
      {
        group: DEFAULTS.group,
        topics: '',
        members: '1',
        perSecond: '',
        fromBeginning: true,
        kind,
        assignor,
        commit,
        ...numbers,
      },
      {
        group: (text) =>
          this.group ? '' : text.length > NAME_MAX ? t('form.long', { max: NAME_MAX }) : needed()(text, {}),
        topics: (text) => this.#wrongTopics(text),
        members: wholeNumber(1, MEMBERS_MAX),
        perSecond: (text) => (String(text).trim() === '' ? '' : wholeNumber(1, 1_000_000)(text, {})),
        sessionTimeout: (text, { kind }) => (kind === 'classic' ? wholeNumber(1, 1_800_000)(text, {}) : ''),
        maxPollInterval: (text, { kind }) => (kind === 'share' ? '' : wholeNumber(1, 86_400_000)(text, {})),
        commitInterval: (text, { kind, commit }) =>
          kind !== 'share' && commit === 'auto' ? wholeNumber(1, 3_600_000)(text, {}) : '',
      },
    )
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('kind') && this.kind) this.form.values.kind = this.kind
    if (!changed.has('group') || !this.group) return
    // Further members usually have the same settings as the existing ones.
    const like = list().findLast(({ spec }) => spec.group === this.group)?.spec
    const topics = like?.topics ?? [...new Set(lagOf(this.group).places.map(({ topic }) => topic))]
    Object.assign(this.form.values, { topics: topics.join(', '), members: '1' })
    if (!like) return
    const { kind, assignor, commit, sessionTimeout, maxPollInterval, commitInterval, fromBeginning } = like
    this.#assignorOf = kind
    Object.assign(this.form.values, {
      kind,
      assignor,
      commit,
      fromBeginning,
      sessionTimeout: String(sessionTimeout),
      maxPollInterval: String(maxPollInterval),
      commitInterval: String(commitInterval),
    })
  }

  render() {
    const { form } = this
    const topics = app.store.userTopics()
    // The field follows the page's topic until the user changes it.
    if (!this.group && form.values.topics === this.#proposed)
      form.values.topics = this.#proposed = topics.find((topic) => topic === app.store.selectedTopic) ?? topics[0] ?? ''
    const { kind } = form.values
    const shares = kind === 'share'
    const assignors = ASSIGNORS[/** @type {Kind} */ (kind)]
    // Each kind has its own default.
    if (kind !== this.#assignorOf) form.values.assignor = assignors[0] ?? ''
    this.#assignorOf = kind
    // A classic group and a consumer group become each other (KIP-848); a share group stays one.
    const kinds = this.kind ? KINDS.filter((one) => (one === 'share') === (this.kind === 'share')) : KINDS
    return html`<form
        novalidate
        class="stacked"
        data-form="members"
        @submit=${(/** @type {SubmitEvent} */ event) => form.submit(event, (values) => this.#start(values))}
      >
        <div class="row">
          ${field(form, 'topics', { label: t('groups.topics'), width: 18, list: topics, hint: topics.length > 1 ? t('groups.topicsHint') : '' })}
          ${this.group ? '' : field(form, 'group', { label: t('groups.group'), width: 14, list: [...app.store.model.groups.keys()] })}
          ${field(form, 'members', { label: t('groups.consumers'), type: 'number', width: 4 })}
          ${field(form, 'perSecond', { label: t('groups.pace'), type: 'number', width: 9, placeholder: t('groups.pace.full') })}
          ${kinds.length > 1 ? field(form, 'kind', { label: t('groups.kind'), type: 'select', options: kinds.map((value) => ({ value, label: t(`groups.kind.${value}`) })) }) : ''}
        </div>
        <details>
          <summary>${t(shares ? 'groups.moreShare' : 'groups.more')}</summary>
          <div class="row">
            ${assignors.length ? field(form, 'assignor', { label: t('groups.assignor'), type: 'select', options: assignors }) : ''}
            ${shares ? '' : field(form, 'commit', { label: t('groups.commit'), type: 'select', options: ['auto', 'manual', 'none'].map((value) => ({ value, label: t(`groups.commit.${value}`) })) })}
            ${kind === 'classic' ? field(form, 'sessionTimeout', { label: 'session.timeout.ms', type: 'number', width: 8 }) : ''}
            ${shares ? '' : field(form, 'maxPollInterval', { label: 'max.poll.interval.ms', type: 'number', width: 9 })}
            ${shares ? '' : field(form, 'commitInterval', { label: 'auto.commit.interval.ms', type: 'number', width: 8, disabled: form.values.commit !== 'auto' })}
            ${field(form, 'fromBeginning', { label: t(shares ? 'groups.fromBeginningNew' : 'groups.fromBeginning'), type: 'checkbox' })}
          </div>
        </details>
        <div class="row">
          <button class="primary" ?disabled=${form.busy}>${this.group ? t('groups.add') : t('groups.start')}</button
          >${copyAs(commandsOf([{ what: 'join', given: [this.#spec(form.values)] }]))}
        </div>
      </form>
      ${form.note('members')}`
  }

  /** @param {string} text */
  #wrongTopics(text) {
    const names = split(text)
    if (names.length === 0) return t('form.needed')
    const unknown = names.find((name) => !app.store.model.topics.has(name))
    return unknown ? t('groups.noTopic', { topic: unknown }) : ''
  }

  /**
   * @returns {Partial<import('../../work/members.js').MemberSpec> & { group: string, topics: string[] }}
   * @param {Record<string, any>} values
   */
  #spec(values) {
    const { kind, assignor, commit, fromBeginning } = values
    const numbers = Object.fromEntries(
      ['sessionTimeout', 'maxPollInterval', 'commitInterval', 'perSecond'].map((name) => [name, Number(values[name])]),
    )
    return /** @type {any} */ ({
      ...numbers,
      group: this.group || values.group.trim(),
      topics: split(values.topics),
      kind,
      assignor,
      commit,
      fromBeginning,
    })
  }

  /** @param {Record<string, any>} values */
  #start(values) {
    const spec = this.#spec(values)
    for (let number = 0; number < Number(values.members); number++)
      start({ ...spec, clientId: nameFor(spec.group, spec.group.slice(0, 40)) })
    if (!this.group) navigate(`#/groups/${encodeURIComponent(spec.group)}`)
  }
}
customElements.define('tabmq-member-form', MemberForm)

const split = (/** @type {string} */ text) => [
  ...new Set(
    String(text)
      .split(/[\s,]+/)
      .filter(Boolean),
  ),
]
