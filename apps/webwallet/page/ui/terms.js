// The terms of a permission. What the vault enforces always stands apart from what is only promised.
import { daysOf, frequencyOf } from '../../../../registry/client/js/index.js'
import { shapes } from '../../../../registry/client/js/shapes.js'
import { h } from './dom.js'
import { icon } from './icons.js'
import { badge, card, facts, note, points, section } from './parts.js'
import { t } from './text.js'
import { days, kindName, purposeName, recordsIn, rewardText } from './words.js'

/** @import { Permission } from '../../../../registry/client/js/permission.js' */
/** @import { Child } from './dom.js' */
/** @import { IconName } from './icons.js' */

/**
 * @typedef {object} Context
 * @property {string} company its name
 * @property {Child} howLong the duration, as it is displayed
 * @property {Record<string, { special?: boolean }>} classes the vocabulary's classes of data
 * @property {boolean} [ended] the permission allows nothing any more
 */

/**
 * @typedef {object} Term
 * @property {IconName} icon
 * @property {string} label
 * @property {Child} value
 * @property {boolean} [main] of an enforced term: whether it stands above the buttons. All promises do
 * @property {boolean} [unlimited] the vault enforces nothing here
 */

/**
 * A link to another site, whose text names that site.
 * @param {string} key
 * @param {string} href
 */
const externalLink = (key, href) =>
  h('a', { href, target: '_blank', rel: 'noopener noreferrer' }, t(key, { site: new URL(href).host }))

/**
 * The names of classes of data. Especially sensitive ones get a badge.
 * @param {string[]} iris
 * @param {Context['classes']} classes
 */
function classNames(iris, classes) {
  return iris.map((iri, i) => [
    i > 0 && ', ',
    kindName(iri),
    classes[iri]?.special && [' ', badge(t('kind.special'), 'warning')],
  ])
}

/**
 * Which data a permission covers: whole classes of data, or only records of some shapes (types).
 * @param {Permission} permission
 * @param {Context} context
 */
function dataOf(permission, { classes, ended }) {
  const canRead = !ended && permission.actions.includes('read')
  if (!permission.shapes) return [classNames(permission.class, classes), canRead && note(t('terms.later'))]

  // With shapes, the classes say in which folders the records may lie. A shape's own class is not worth listing.
  const implied = permission.shapes.map((name) => shapes[name]?.class).filter((iri) => !classes[iri]?.special)
  const otherClasses = permission.class.filter((iri) => !implied.includes(iri))

  return [
    h('div', null, recordsIn(permission)),
    note(canRead && [t('terms.later'), ' '], t('terms.shapes.only')),
    otherClasses.length > 0 && [note(t('terms.shapes.in')), classNames(otherClasses, classes)],
  ]
}

/**
 * The terms that the vault enforces: which data, for how long, and how often.
 * @param {Permission} permission
 * @param {Context} context
 * @returns {Term[]}
 */
function enforcedTerms(permission, context) {
  /** @type {Term} */
  const duration = { icon: 'clock', label: t('terms.long'), value: context.howLong, main: true }
  if (permission.actions.length === 0) return [duration]

  const actions = permission.actions
    .filter((action) => action !== 'subscribe')
    .toSorted()
    .join('+')
  const data = dataOf(permission, context)
  if (context.ended) return [{ icon: 'folder', label: t(`terms.ended.${actions}`), value: data }, duration]

  const limit = frequencyOf(permission.frequency)
  const frequency = [
    limit ? t('terms.often.limit', { count: limit.times, days: days(limit.days) }) : t('terms.often.any'),
    permission.actions.includes('subscribe') && h('div', null, t('terms.subscribe')),
  ]

  return [
    { icon: 'folder', label: t(`terms.${actions}`), value: data, main: true },
    duration,
    { icon: 'eye', label: t('terms.often'), value: frequency, unlimited: !limit },
  ]
}

/** A warning in the place of a promise that the company has not made. */
const noPromise = () => h('span', { class: 'unsaid warning' }, icon('warning'), t('terms.unsaid'))

/**
 * The terms that the company only promises: purpose, any reward, retention, and passing the data on.
 * @param {Permission} permission
 * @returns {Term[]}
 */
function promisedTerms(permission) {
  const retention = permission.retention
    ? t('terms.keep.days', { days: days(daysOf(permission.retention)) })
    : noPromise()
  const onward = permission.onward ? t(`terms.onward.${permission.onward}`) : noPromise()

  /** @type {Term[]} */
  const all = [
    { icon: 'info', label: t('terms.purpose'), value: purposeName(permission.purpose) },
    { icon: 'good', label: t('terms.reward'), value: rewardText(permission) },
    { icon: 'trash', label: t('terms.keep'), value: retention },
    { icon: 'leave', label: t('terms.onward'), value: onward },
  ]
  return all.filter(({ value }) => value)
}

/** @param {Term[]} items */
function withIcons(items) {
  return points(
    items.map(({ icon: name, label, value }) => [
      name,
      [h('div', { class: 'note' }, label), h('div', { class: 'value' }, value)],
    ]),
  )
}

/**
 * The link to the company's own terms, and the warning that no vault enforces a promise.
 * @param {Permission} permission
 */
const promiseNotes = (permission) => [
  permission.terms && h('p', null, externalLink('terms.link', permission.terms.uri)),
  note(t('terms.promised.note')),
]

/** @param {Term[]} items */
const limitsAmong = (items) => items.filter(({ unlimited }) => !unlimited)

/**
 * The section for what the vault does not limit, if there is any.
 * @param {Term[]} items
 */
function unlimitedSections(items) {
  const open = items.filter(({ unlimited }) => unlimited)
  return open.length > 0 ? [section(t('terms.unlimited'), card(withIcons(open)))] : []
}

/**
 * All terms.
 * @param {Permission} permission
 * @param {Context} context
 */
export function terms(permission, context) {
  const title = t(context.ended ? 'terms.ended' : 'terms.enforced')
  const enforced = enforcedTerms(permission, context)
  const vaultSections = [section(title, card(withIcons(limitsAmong(enforced)))), ...unlimitedSections(enforced)]
  // A published folder has no purpose and no promises, only a licence.
  if (!permission.purpose) {
    return [
      ...vaultSections,
      note(t('publish.copies'), ' ', permission.terms && externalLink('terms.licence', permission.terms.uri)),
    ]
  }

  const promises = card(withIcons(promisedTerms(permission)), promiseNotes(permission))
  return [...vaultSections, section(t('terms.promised', { company: context.company }), promises)]
}

/**
 * Which data, for how long, and all that the company promises, in little room.
 * @param {Permission} permission
 * @param {Context} context
 */
export function mainTerms(permission, context) {
  /**
   * @param {string} title
   * @param {Term[]} items
   * @returns {HTMLElement}
   */
  const group = (title, items) => section(title, facts(items.map(({ label, value }) => [label, value])))

  const enforced = enforcedTerms(permission, context).filter(({ main }) => main)
  return [
    group(t('terms.enforced'), enforced),
    group(t('terms.promised', { company: context.company }), promisedTerms(permission)),
  ]
}

/**
 * What mainTerms leaves out.
 * @param {Permission} permission
 * @param {Context} context
 */
export function furtherTerms(permission, context) {
  const enforced = enforcedTerms(permission, context).filter(({ main }) => !main)
  const limits = limitsAmong(enforced)
  return [
    promiseNotes(permission),
    limits.length > 0 && section(t('terms.enforced.more'), card(withIcons(limits))),
    ...unlimitedSections(enforced),
  ]
}
