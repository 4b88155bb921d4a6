// The names of the things in the picture, and their colours.
import { html } from 'lit'
import { t } from '../../i18n/index.js'

/** The number of colours for partitions (picture.css). */
export const LANES = 6

/**
 * The class with a partition's colour.
 * @param {number | null} partition
 */
export const laneClass = (partition) => (partition === null ? '' : `lane-${partition % LANES}`)

/** @param {import('../../lab/types.js').Node} node */
export const nodeName = (node) => (typeof node === 'number' ? t('picture.broker', { id: node }) : node)

/**
 * orders-0
 * @param {{ topic: string, partition: number }} place
 */
export const partitionName = ({ topic, partition }) => `${topic}-${partition}`

/**
 * A name of nothing but spaces would be drawn as no name.
 * @param {string} name
 */
export const visible = (name) => (name && !name.trim() ? `“${name.replace(/\s/g, '␣')}”` : name)

/**
 * A name that wraps after its dots and other separators before it wraps within a word.
 * @param {string} name
 */
export const wrapped = (name) =>
  visible(name)
    .split(/(?<=[._/:])(?=[^._/:])/)
    .map((part, at) => (at ? html`<wbr />${part}` : part))
