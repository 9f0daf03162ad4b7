// The terms of a permission. What the vault enforces always stands apart from what is only promised.
import { daysOf, frequencyOf } from '../../../../../registry/client/js/index.js'
import { shapes } from '../../../../../registry/client/js/shapes.js'
import { h } from './dom.js'
import { icon } from './icons.js'
import { badge, card, facts, note, points, section } from './parts.js'
import { t } from './text.js'
import { days, kindName, purposeName, recordsIn, reward } from './words.js'

/** @import { Permission } from '../../../../../registry/client/js/permission.js' */
/** @import { Child } from './dom.js' */
/** @import { IconName } from './icons.js' */

/**
 * @typedef {object} Context
 * @property {string} company its name
 * @property {Child} howLong the duration, as it is displayed
 * @property {Record<string, { special?: boolean }>} classes the vocabulary's classes of data
 */

/**
 * @typedef {object} Term
 * @property {IconName} icon
 * @property {string} label
 * @property {Child} value
 * @property {boolean} [main] whether the holder must see it before approving
 */

/**
 * A link to another site, whose text names that site.
 * @param {string} key
 * @param {string} href
 */
const outside = (key, href) =>
  h('a', { href, target: '_blank', rel: 'noopener noreferrer' }, t(key, { site: new URL(href).host }))

/**
 * The names of classes of data. Especially sensitive ones get a badge.
 * @param {string[]} iris
 * @param {Context['classes']} classes
 */
function classNames(iris, classes) {
return iris.map((iri, i) => [i > 0 && ', ', kindName(iri), classes[iri]?.special && [' ', badge(t('kind.special'), 'warning')]])
}

/**
 * Which data a permission covers: whole classes of data, or only records of some shapes (types).
 * @param {Permission} p
 * @param {Context['classes']} classes
 */
function dataOf(p, classes) {
const canRead = p.actions.includes('read')
if (!p.shapes) return [classNames(p.class, classes), canRead && note(t('terms.later'))]

// With shapes, the classes say in which folders the records may lie. A shape's own class is not worth listing.
  const implied = p.shapes.map((name) => shapes[name]?.class).filter((iri) => !classes[iri]?.special)
  const beyond = p.class.filter((iri) => !implied.includes(iri))
  return [
    h('div', null, recordsIn(p)),
note(canRead && [t('terms.later'), ' '], t('terms.shapes.only')),
beyond.length > 0 && [note(t('terms.shapes.in')), classNames(beyond, classes)]]
}

/**
 * @param {Permission} p
 * @param {Context} context
 * @returns {Term[]}
 */
function enforced(p, { howLong, classes }) {
  /** @type {Term} */
  const long = { icon: 'clock', label: t('terms.long'), value: howLong, main: true }
  if (p.actions.length === 0) return [long]

  const actions = p.actions.filter((action) => action !== 'subscribe').toSorted().join('+')
  const limit = frequencyOf(p.frequency)
  const often = [
    limit ? t('terms.often.limit', { count: limit.times, days: days(limit.days) }) : t('terms.often.any'),
    p.actions.includes('subscribe') && h('div', null, t('terms.subscribe')),
  ]
  return [
    { icon: 'folder', label: t(`terms.${actions}`), value: dataOf(p, classes), main: true },
    long,
    { icon: 'eye', label: t('terms.often'), value: often },
  ]
}

/** A warning in the place of a promise that the company has not made. */
const unsaid = () => h('span', { class: 'unsaid warning' }, icon('warning'), t('terms.unsaid'))

/**
 * @param {Permission} p
 * @returns {Term[]}
 */
function promised(p) {
  const keep = p.retention ? t('terms.keep.days', { days: days(daysOf(p.retention)) }) : unsaid()
  return [
    { icon: 'info', label: t('terms.purpose'), value: purposeName(p.purpose), main: true },
    { icon: 'good', label: t('terms.reward'), value: reward(p) },
    { icon: 'trash', label: t('terms.keep'), value: keep },
    { icon: 'leave', label: t('terms.onward'), value: p.onward ? t(`terms.onward.${p.onward}`) : unsaid(), main: true },
  ]
}

/** @param {Term[]} some */
function withIcons(some) {
  return points(some.map(({ icon: name, label, value }) =>
  [name, [h('div', { class: 'note' }, label), h('div', { class: 'value' }, value)]]))
}

/**
 * @param {Permission} p
 * @param {Term[]} some
 */
const promisesCard = (p, some) =>
  card(withIcons(some), p.terms && h('p', null, outside('terms.link', p.terms.uri)), note(t('terms.promised.note')))

/**
 * All terms.
 * @param {Permission} p
 * @param {Context} context
 */
export function terms(p, context) {
  const first = section(t('terms.enforced'), card(withIcons(enforced(p, context))))
  if (!p.purpose) return [first, note(t('publish.copies'), ' ', p.terms && outside('terms.licence', p.terms.uri))]
  return [first, section(t('terms.promised', { company: context.company }), promisesCard(p, promised(p)))]
}

/**
 * Which data, for how long, for what, and who else gets it, in little room.
 * @param {Permission} p
 * @param {Context} context
 */
export function mainTerms(p, context) {
  /**
   * @param {string} title
   * @param {Term[]} all
   * @returns {HTMLElement}
   */
  const group = (title, all) => section(title, facts(all.filter(({ main }) => main).map(({ label, value }) => [label, value])))
  return [
    group(t('terms.enforced'), enforced(p, context)),
    group(t('terms.promised', { company: context.company }), promised(p)),
  ]
}

/**
 * What mainTerms leaves out.
 * @param {Permission} p
 * @param {Context} context
 */
export function furtherTerms(p, context) {
  const limits = enforced(p, context).filter(({ main }) => !main)
  const promises = promised(p).filter(({ main }) => !main)
  return [
    limits.length > 0 && section(t('terms.enforced.more'), card(withIcons(limits))),
    section(t('terms.promised.more'), promisesCard(p, promises)),
  ]
}
