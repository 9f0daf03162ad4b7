// Folders, permissions and amounts in everyday words.
import { daysOf } from '../../../../../registry/client/js/index.js'
import { shapes } from '../../../../../registry/client/js/shapes.js'
import { isCoalitionEnd, linkStrandId } from '../model/permissions.js'
import { badge } from './parts.js'
import { date, dateTime, hasText, locale, t } from './text.js'

/** @import { Permission } from '../../../../../registry/client/js/permission.js' */
/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

/** @param {string} kind @param {string} iri */
function term(kind, iri) {
  const name = iri.slice(iri.indexOf('#') + 1)
  return hasText(`${kind}.${name}`) ? t(`${kind}.${name}`) : name.replace(/(?<=[a-z])(?=[A-Z])/g, ' ')
}

/** @param {string} iri */
export const kindName = (iri) => term('kind', iri)

/** @param {string} [iri] */
export const purposeName = (iri = '') => term('purpose', iri)

/** @param {string[]} names */
export const listOf = (names) => new Intl.ListFormat(locale()).format(names)

/** Parts of one line. @param {unknown[]} parts */
export const dotted = (...parts) => parts.filter(Boolean).join(' · ')

/** The shape for which the wallet has made a strand, if it has. @param {string} id of the strand */
export const shapeOf = (id) => /^records-(name|email|address|purchase|transaction|listening|viewing)(-\d+)?$/.exec(id)?.[1]

/** @param {string} id of a strand */
export function folderName(id) {
  if (id === linkStrandId) return t('links.title')
  const shape = shapeOf(id)
  if (shape) return t(`shapes.${shape}`) + id.replace(/^\D+$|\D+-/, ' ').trimEnd()
  const name = String(id).replace(/^./, (c) => c.toUpperCase()).replaceAll('-', ' ')
  const [, topic, end] = /^(.+) ([a-z2-7]{6})$/.exec(name) ?? []
  return end && isCoalitionEnd(end) ? t('folder.answer', { topic }) : name
}

/** The name of a file. A gate names what a company adds by the time and some random letters. @param {string} name */
export function fileName(name) {
  const time = Date.parse(name.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)-[a-z2-7]{10}(\.\w+)?$|^.*$/s, '$1-$2-$3:$4:$5'))
  return time ? t('file.added', { time: new Date(time) }) : name
}

/** What she has typed, as the id of a strand or as a tag. @param {string} text */
export const labelOf = (text) =>
  text.normalize('NFKD').toLowerCase().replaceAll('ß', 'ss').replace(/\p{M}|['’]/gu, '').replace(/[^a-z0-9]+/g, '-')
    .replace(/^-/, '').slice(0, 32).replace(/-$/, '')

/** The name of the folder at a place, also of a past one.
 * @param {Session} session @param {string} provider @param {string} path */
export function folderAt(session, provider, path) {
  const found = session.known.find(({ strand }) => strand.provider === provider && strand.path === path)
  return found ? folderName(found.strand.id) : t('folder.unknown')
}

/** @param {string} kind of an identity link */
export const linkName = (kind) => t(`link.asked.${kind}`)

/** "January 2026". @param {string} month such as 2026-01 */
export const monthName = (month) =>
  new Date(`${month}-15T12:00`).toLocaleDateString(locale(), { month: 'long', year: 'numeric' })

/** A request may name a shape of a later release. @param {string} shape */
export const shapeName = (shape) => (hasText(`shapes.${shape}`) ? t(`shapes.${shape}`) : t('terms.shape.unknown', { shape }))

/** The records of a permission with shapes: "Purchases since January 2026". @param {Pick<Permission, 'shapes' | 'since'>} p */
export function recordsIn({ shapes: names = [], since }) {
  const [dated, others] = [true, false].map((wanted) => names.filter((name) => (shapes[name]?.dated ?? true) === wanted))
  const records = listOf(dated.map(shapeName))
  const span = since ? t('terms.shapes.since', { records, month: monthName(since) }) : t('terms.shapes.all', { records })
  return listOf([...others.map(shapeName), ...(dated.length > 0 ? [span] : [])])
}

/** The records or folders of a grant, and its identity links.
 * @param {Session} session @param {Pick<Permit, 'content' | 'shown'>} grant */
export const sharedIn = (session, { content, shown = [] }) => listOf([
  ...(content.shapes ? [recordsIn(content)] : content.paths.map((path) => folderAt(session, content.aud, path))),
  ...shown.map(({ kind }) => linkName(kind)),
])

/** @param {number} bytes */
export function size(bytes) {
  const step = Math.min(3, Math.max(1, Math.floor(Math.log10(bytes || 1) / 3)))
  const unit = ['', 'kilobyte', 'megabyte', 'gigabyte'][step]
  return (Math.ceil((10 * bytes) / 1000 ** step) / 10).toLocaleString(locale(), { style: 'unit', unit })
}

/** @param {number} count */
export const days = (count) => t('days', { count })

/** @param {string} amount a decimal number @param {string} currency */
const money = (amount, currency) =>
  new Intl.NumberFormat(locale(), { style: 'currency', currency, maximumFractionDigits: 4 }).format(Number(amount))

/** What earned returns, in words. Parts of a cent are shown only of less than a cent.
 * @param {{ sums: Map<string, bigint>, partial: boolean }} earnings */
export function amounts({ sums, partial }) {
  const text = [...sums].map(([currency, n]) => money(`${n < 100n ? n : n - (n % 100n)}e-4`, currency)).join(' + ')
  return partial ? t('owed.atLeast', { amount: text }) : text
}

/** What she gets for a permission. @param {Permission} permission */
export function reward({ consideration: c }) {
  if (!c) return t('reward.none')
  if (c.kind === 'discount') return t('reward.discount', { percent: c.percent })
  return t(daysOf(c.per) ? 'reward.days' : `reward.${c.per}`, { amount: money(c.amount, c.currency), count: daysOf(c.per) })
}

/** The licences that she can choose, by the names of their texts. */
export const licences = {
  by: 'https://creativecommons.org/licenses/by/4.0/',
  nc: 'https://creativecommons.org/licenses/by-nc/4.0/',
  zero: 'https://creativecommons.org/publicdomain/zero/1.0/',
}

/** @param {string} id of a grantee @param {string} name as nameOf gives it */
export const companyName = (id, name) =>
  id === 'anyone' ? t('grant.anyone') : name.startsWith('did:') ? t('grant.nameless', { id: name.slice(-6) }) : name

/** @param {Permit} grant */
export const granteeName = ({ content, company }) => companyName(content.grantee.id, company)

/** @param {Permit} grant */
export function statusBadge({ status, ended, superseded }) {
  if (ended && superseded) return badge(t('status.superseded'), 'plain')
  if (ended || status === 'live') return badge(t(`status.${status}`), ended ? 'plain' : 'good')
  return badge(t(['paused', 'disputed', 'unconfirmed'].includes(status) ? 'status.check' : 'status.blocked'), 'warning')
}

/** A grant in the review. A successor's time is that of a renewal or a move. @param {Permit} grant @param {string} data */
export const reviewed = (grant, data) => t(grant.content.replaces ? 'review.renewed' : 'review.detail',
  { data, given: dateTime(grant.content.iat * 1000), until: ending(grant) })

/** When a grant ends, or has ended. @param {Permit} grant */
export const ending = ({ content, end, ended }) =>
  t(ended ? 'grant.ended' : 'grant.until', { date: date(Math.min((ended && end?.iat) || Infinity, content.exp) * 1000) })
