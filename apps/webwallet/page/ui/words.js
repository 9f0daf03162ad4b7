// Folders, permissions and amounts in everyday words.
import { daysOf } from '../../../../registry/client/js/index.js'
import { shapes } from '../../../../registry/client/js/shapes.js'
import { isCoalitionSuffix, linkStrandId } from '../model/permissions.js'
import { badge } from './parts.js'
import { date, dateTime, hasText, locale, t } from './text.js'

/** @import { Permission } from '../../../../registry/client/js/permission.js' */
/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

/**
 * The translation of a vocabulary term, or else its camel-case name split into words.
 * @param {string} kind
 * @param {string} iri
 */
function vocabularyName(kind, iri) {
  const name = iri.slice(iri.indexOf('#') + 1)
  return hasText(`${kind}.${name}`) ? t(`${kind}.${name}`) : name.replace(/(?<=[a-z])(?=[A-Z])/g, ' ')
}

/** @param {string} iri */
export const kindName = (iri) => vocabularyName('kind', iri)

/** @param {string} [iri] */
export const purposeName = (iri = '') => vocabularyName('purpose', iri)

/** @param {string[]} names */
export const listOf = (names) => new Intl.ListFormat(locale()).format(names)

/**
 * Joins the parts of a line, and leaves out empty ones.
 * @param {unknown[]} parts
 */
export const joinWithDots = (...parts) => parts.filter(Boolean).join(' · ')

/**
 * The type of records ("shape") that a folder ("strand") was made for, or undefined for an ordinary folder.
 * @param {string} id of the strand
 */
export const shapeOf = (id) =>
  /^records-(name|email|address|purchase|transaction|listening|viewing)(-\d+)?$/.exec(id)?.[1]

/** @param {string} id of a strand, which the wallet calls a folder */
export function folderName(id) {
  if (id === linkStrandId) return t('links.title')

  const shape = shapeOf(id)
  if (shape) {
    const number = /\d+$/.exec(id)?.[0]
    return number ? `${t(`shapes.${shape}`)} ${number}` : t(`shapes.${shape}`)
  }

  const name = String(id)
    .replace(/^./, (letter) => letter.toUpperCase())
    .replaceAll('-', ' ')
  // The folder for an answer to a coalition ends with the last characters of the coalition's id.
  const [, topic, suffix] = /^(.+) ([a-z2-7]{6})$/.exec(name) ?? []
  return suffix && isCoalitionSuffix(suffix) ? t('folder.answer', { topic }) : name
}

/** A vault names a file that a company adds by the time and ten random characters: 20260314T120000Z-abcdefghij.json. */
const addedFileName = /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)-[a-z2-7]{10}(\.\w+)?$/

/**
 * The name under which a file is displayed.
 * @param {string} name
 */
export function fileName(name) {
  if (!addedFileName.test(name)) return name
  const time = Date.parse(name.replace(addedFileName, '$1-$2-$3:$4:$5'))
  return time ? t('file.added', { time: new Date(time) }) : name
}

/**
 * Turns typed text into a folder id or a tag: up to 32 lower-case letters, digits and hyphens.
 * @param {string} text
 */
export function slugOf(text) {
  return text
    .normalize('NFKD')
    .toLowerCase()
    .replaceAll('ß', 'ss')
    .replace(/\p{M}|['’]/gu, '')
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-/, '')
    .slice(0, 32)
    .replace(/-$/, '')
}

/**
 * The name of the folder that is, or once was, at this vault (provider) and path.
 * @param {Session} session
 * @param {string} provider
 * @param {string} path
 */
export function folderAt(session, provider, path) {
  const found = session.known.find(({ strand }) => strand.provider === provider && strand.path === path)
  return found ? folderName(found.strand.id) : t('folder.unknown')
}

/** @param {string} kind of an identity link */
export const linkName = (kind) => t(`link.asked.${kind}`)

/**
 * "January 2026".
 * @param {string} month such as 2026-01
 */
export const monthName = (month) =>
  new Date(`${month}-15T12:00`).toLocaleDateString(locale(), { month: 'long', year: 'numeric' })

/**
 * The name of a shape, with a fallback for those of later releases.
 * @param {string} shape
 */
export const shapeName = (shape) =>
  hasText(`shapes.${shape}`) ? t(`shapes.${shape}`) : t('terms.shape.unknown', { shape })

/**
 * The records that a permission with shapes covers: "Purchases since January 2026".
 * @param {Pick<Permission, 'shapes' | 'since'>} options
 */
export function recordsIn({ shapes: names = [], since }) {
  /** @param {string} name */
  const isDated = (name) => shapes[name]?.dated ?? true
  const dated = names.filter(isDated)
  const items = names.filter((name) => !isDated(name)).map(shapeName)
  if (dated.length > 0) {
    const records = listOf(dated.map(shapeName))
    items.push(
      since ? t('terms.shapes.since', { records, month: monthName(since) }) : t('terms.shapes.all', { records }),
    )
  }

  return listOf(items)
}

/**
 * The records or folders of a grant, and its identity links.
 * @param {Session} session
 * @param {Pick<VerifiedGrant, 'content' | 'shown'>} grant
 */
export function sharedIn(session, { content, shown = [] }) {
  return listOf([
    ...(content.shapes ? [recordsIn(content)] : content.paths.map((path) => folderAt(session, content.aud, path))),
    ...shown.map(({ kind }) => linkName(kind)),
  ])
}

/**
 * A size in kB, MB or GB, rounded up to one decimal.
 * @param {number} bytes
 */
export function sizeText(bytes) {
  const exponent = Math.min(3, Math.max(1, Math.floor(Math.log10(bytes || 1) / 3)))
  const unit = ['', 'kilobyte', 'megabyte', 'gigabyte'][exponent]
  const roundedUp = Math.ceil((10 * bytes) / 1000 ** exponent) / 10
  return roundedUp.toLocaleString(locale(), { style: 'unit', unit })
}

const daysPerYear = 365

/** @param {number} count of days */
const isWholeYears = (count) => count > 0 && count % daysPerYear === 0

/**
 * A number of days, or of years if it is a multiple of 365.
 * @param {number} count
 */
export const days = (count) => (isWholeYears(count) ? t('years', { count: count / daysPerYear }) : t('days', { count }))

/**
 * @param {string} amount a decimal number
 * @param {string} currency
 */
function money(amount, currency) {
  return new Intl.NumberFormat(locale(), { style: 'currency', currency, maximumFractionDigits: 4 }).format(
    Number(amount),
  )
}

/**
 * Earnings by currency, which are given in ten-thousandths. They are rounded down to cents, unless they are below one
 * cent.
 * @param {{ sums: Map<string, bigint>, partial: boolean }} earnings
 */
export function earningsText({ sums, partial }) {
  const cent = 100n
  const parts = [...sums].map(([currency, sum]) => {
    const rounded = sum < cent ? sum : sum - (sum % cent)
    return money(`${rounded}e-4`, currency)
  })
  const text = parts.join(' + ')
  return partial ? t('owed.atLeast', { amount: text }) : text
}

/**
 * What the holder gets for a permission, or an empty string if there is no payment or discount.
 * @param {Permission} permission
 */
export function rewardText({ consideration }) {
  if (!consideration) return ''
  if (consideration.kind === 'discount') return t('reward.discount', { percent: consideration.percent })

  const amount = money(consideration.amount, consideration.currency)
  const period = daysOf(consideration.per)
  if (!period) return t(`reward.${consideration.per}`, { amount })
  if (isWholeYears(period)) return t('reward.years', { amount, count: period / daysPerYear })
  return t('reward.days', { amount, count: period })
}

/** The licences that the holder can choose, by the names of their texts. */
export const licences = {
  by: 'https://creativecommons.org/licenses/by/4.0/',
  nc: 'https://creativecommons.org/licenses/by-nc/4.0/',
  zero: 'https://creativecommons.org/publicdomain/zero/1.0/',
}

/**
 * @param {string} id of a grantee
 * @param {string} name from the registry, or the DID if it has none
 */
export function companyName(id, name) {
  if (id === 'anyone') return t('grant.anyone')
  if (name.startsWith('did:')) return t('grant.nameless', { id: name.slice(-6) })
  return name
}

/** @param {VerifiedGrant} grant */
export const granteeName = ({ content, company }) => companyName(content.grantee.id, company)

/** @param {VerifiedGrant} grant */
export function statusBadge({ status, ended, superseded }) {
  if (ended && superseded) return badge(t('status.superseded'), 'plain')
  if (ended) return badge(t(`status.${status}`), 'plain')
  if (status === 'live') return badge(t('status.live'), 'good')
  const needsCheck = ['paused', 'disputed', 'unconfirmed'].includes(status)
  return badge(t(needsCheck ? 'status.check' : 'status.blocked'), 'warning')
}

/**
 * A grant's line on the review screen: its data, when it was given or last reissued, and its end.
 * @param {VerifiedGrant} grant
 * @param {string} data
 */
export function reviewed(grant, data) {
  return joinWithDots(data, givenText(grant), expiryText(grant))
}

/**
 * When a grant was given, which tells it from others with the same terms.
 * @param {VerifiedGrant} grant
 */
export function givenText({ content }) {
  return t(content.replaces ? 'grant.reissued' : 'grant.givenAt', { time: dateTime(content.iat * 1000) })
}

/**
 * When a grant ends, or has ended.
 * @param {VerifiedGrant} grant
 */
export const expiryText = (grant) => t(grant.ended ? 'grant.ended' : 'grant.until', { date: endDate(grant) })

/**
 * The day on which a grant has ended, or will expire.
 * @param {VerifiedGrant} grant
 */
export function endDate({ content, end, ended }) {
  const seconds = ended && end?.iat ? Math.min(end.iat, content.exp) : content.exp
  return date(seconds * 1000)
}
