// Validates a permission, which a request asks for and a grant gives (apps/FORMAT.md, "The permission").
import { day, ensure, ensureKnownMembers, isDigest, isLabel, isUniqueList, matches, quote, Refusal } from './form.js'

/**
 * @typedef {{kind: 'money', amount: string, currency: string, per: string}
 *   | {kind: 'discount', percent: number}} Consideration
 *
 * @typedef {object} Permission The gate enforces actions, class, shapes, since and frequency. The rest is the company's
 *   signed promise.
 * @property {('read' | 'append' | 'subscribe')[]} actions empty if only identity links are shared
 * @property {string[]} class the categories of data; empty if actions is
 * @property {string[]} [shapes] if set, only the files with records of these shapes
 * @property {string} [since] with shapes: the first month, such as 2026-01
 * @property {string} [purpose] none in an open grant
 * @property {string} [frequency] such as 4/P30D
 * @property {string} [retention] such as P90D
 * @property {'none' | 'processors'} [onward]
 * @property {{uri: string, s256?: string}} [terms]
 * @property {Consideration} [consideration]
 *
 * @typedef {Pick<import('./index.js').ShownRecord, 'id' | 'organisation' | 'accreditedUses'>
 *   & {record?: import('./index.js').Organisation}} Party An organisation, as a verifying resolver shows it.
 */

export const maxLifeDays = 397
export const promises = ['purpose', 'frequency', 'retention', 'onward', 'consideration']
export const permissionMembers = ['actions', 'class', 'shapes', 'since', 'terms', ...promises]

export const isMonth = matches(/^\d{4}-(0[1-9]|1[0-2])$/)
const isDays = matches(/^P[1-9]\d{0,4}D$/)
const isAction = matches(/^(read|append|subscribe)$/)
const isClass = matches(/^https:\/\/w3id\.org\/dpv\/pd#\w+$/)
const isPurpose = matches(/^https:\/\/w3id\.org\/dpv#\w+$/)
const isAmount = matches(/^(0|[1-9]\d{0,8})(\.\d{1,4})?$/)
const isCurrency = matches(/^[A-Z]{3}$/)
const isPlainURL = matches(/^(https:\/\/[a-z0-9[][\w.:[\]-]*|http:\/\/localhost(:\d+)?)([/?#][!#-;=?-[\]-~]*)?$/i)

/**
 * The parts of a name such as purchase/2026-03.amazon.ndjson or name/current.ndjson, for any shape.
 * @param {string} name
 * @returns {{shape: string, month?: string, source?: string} | undefined}
 */
export function readFileName(name) {
  const [, shape, month, source] = /^([^/]+)\/(?:current|([^.]+)\.([a-z0-9-]+))\.ndjson$/.exec(name) ?? []
  if (!isLabel(shape)) return undefined
  if (month === undefined) return { shape }
  return isMonth(month) ? { shape, month, source } : undefined
}

/**
 * Whether a permission shows the file with this name. Without shapes it shows all.
 * @param {Pick<Permission, 'shapes' | 'since'>} permission
 * @param {string} name
 */
export function shows({ shapes, since = '' }, name) {
  if (!shapes) return true
  const file = readFileName(name)
  if (!file || !shapes.includes(file.shape)) return false
  return file.month === undefined || file.month >= since
}

/**
 * The number in a text such as P90D, or 0 if it is no such text.
 * @param {unknown} text
 */
export function daysOf(text) {
  if (!isDays(text)) return 0
  const days = Number(String(text).slice(1, -1))
  return days <= 36500 ? days : 0
}

/**
 * The numbers in a text such as 4/P30D, or undefined if it is no such text.
 * @param {unknown} text
 */
export function frequencyOf(text) {
  if (typeof text !== 'string') return undefined
  const [, times, period] = text.match(/^([1-9]\d{0,2}|1000)\/(P\d+D)$/) ?? []
  const days = daysOf(period)
  return days ? { times: Number(times), days } : undefined
}

/**
 * Whether a strand with these classes may be granted: it has at least one, and the permission has them all.
 * @param {{class: string[]}} permission
 * @param {string[]} [classes]
 */
export const covers = (permission, classes = []) =>
  classes.length > 0 && classes.every((name) => permission.class.includes(name))

/**
 * Parses an address that a person may be sent to. It refuses what browsers and other parsers read differently.
 * @param {unknown} text
 * @param {string} what
 */
export function webURL(text, what) {
  ensure(
    typeof text === 'string' && text.length <= 512 && isPlainURL(text) && URL.canParse(text),
    `${what} ${quote(text)}: expected https://host/… in at most 512 ASCII characters, without a user name, spaces or quotes`,
  )
  return new URL(text)
}

/**
 * Checks the form of a permission. The accreditation and the gate check its vocabulary.
 * @param {Record<string, any>} permission
 * @param {boolean} open whether it is for anyone
 * @param {boolean} [linksAlone] whether only identity links are shared
 */
export function checkPermission(permission, open, linksAlone = false) {
  checkAccess(permission, linksAlone)

  const { terms } = permission
  if (terms !== undefined) {
    ensureKnownMembers(terms, 'terms', ['uri', 's256'])
    webURL(terms.uri, 'terms.uri')
    ensure(isDigest(terms.s256) || (open && terms.s256 === undefined), 'terms.s256: expected a SHA-256 in base64url')
  }

  if (open) {
    const readOnly = permission.actions.join() === 'read'
    const noPromises = promises.every((member) => permission[member] === undefined)
    ensure(
      terms && readOnly && noPromises,
      'an open grant has the action read, classes, and a licence in terms, and promises nothing else',
    )
  } else {
    checkPromises(permission)
  }
}

/**
 * @param {Record<string, any>} permission
 * @param {boolean} linksAlone
 */
function checkAccess({ actions, class: classes, frequency, shapes, since }, linksAlone) {
  if (linksAlone) {
    ensure(
      actions === undefined && classes === undefined && frequency === undefined,
      'links alone have no actions, class or frequency',
    )
  } else {
    ensure(isUniqueList(actions, 3, isAction), `actions ${quote(actions)}: expected read, append or subscribe`)
    if (actions.includes('subscribe')) ensure(actions.includes('read'), 'actions has subscribe: expected read too')
    ensure(isUniqueList(classes, 16, isClass), 'class: expected 1 to 16 classes, none twice')
  }

  if (shapes !== undefined) {
    ensure(!linksAlone && isUniqueList(shapes, 16, isLabel), 'shapes: expected 1 to 16 names, none twice')
  }
  if (since !== undefined && since !== '') {
    ensure(shapes && isMonth(since), `since ${quote(since)}: expected YYYY-MM, only with shapes`)
  }
}

/** @param {Record<string, any>} permission */
function checkPromises({ purpose, frequency, retention, onward, consideration }) {
  ensure(isPurpose(purpose), `purpose ${quote(purpose)}: expected one of the vocabulary`)
  ensure(
    frequency === undefined || frequencyOf(frequency),
    `frequency ${quote(frequency)}: expected one such as 4/P30D`,
  )
  ensure(retention === undefined || daysOf(retention), `retention ${quote(retention)}: expected days such as P90D`)
  ensure([undefined, 'none', 'processors'].includes(onward), `onward ${quote(onward)}: expected none or processors`)
  if (consideration !== undefined) checkConsideration(consideration)
}

/** @param {Record<string, any>} consideration */
function checkConsideration(consideration) {
  if (consideration?.kind === 'discount') {
    ensureKnownMembers(consideration, 'a discount', ['kind', 'percent'])
    const { percent } = consideration
    ensure(Number.isInteger(percent) && percent >= 1 && percent <= 100, 'consideration.percent: expected 1 to 100')
    return
  }

  ensureKnownMembers(consideration, 'consideration', ['kind', 'amount', 'currency', 'per'])
  const { kind, amount, currency, per } = consideration
  ensure(kind === 'money', `consideration.kind ${quote(kind)}: expected money or discount`)
  ensure(isAmount(amount), `consideration.amount ${quote(amount)}: expected one such as "2.50"`)
  ensure(isCurrency(currency), `consideration.currency ${quote(currency)}: expected one such as "EUR"`)
  ensure(
    per === 'once' || per === 'access' || daysOf(per),
    `consideration.per ${quote(per)}: expected once, access or days`,
  )
}

/**
 * Whether an organisation is accredited now, with this role.
 * @param {Party} party
 * @param {'provider' | 'recipient' | 'attestor'} role
 */
export const isActive = (party, role) =>
  party.organisation?.status === 'active' && Boolean(party.record?.roles.includes(role))

/**
 * Refuses a permission unless it lies within one accredited use of an active recipient.
 * @param {Permission} permission
 * @param {number} life in seconds
 * @param {Party} company
 */
export function checkAccredited(permission, life, company) {
  if (!isActive(company, 'recipient')) {
    throw new Refusal('grantee-inactive', `${company.id} is not an active, accredited company`)
  }

  const uses = (company.accreditedUses ?? []).filter(
    (use) =>
      use.purpose.includes(permission.purpose ?? '') && permission.class.every((name) => use.class.includes(name)),
  )
  const exceeded = uses.map((use) => exceededBound(permission, life, use.max))
  if (exceeded.includes(undefined)) return // one use has no exceeded bound

  const why = uses.length
    ? `is accredited for this use only with ${exceeded[0]}`
    : `has no accredited use ${permission.purpose}:${permission.class.join('+')}`
  throw new Refusal('use-not-accredited', `${company.id} ${why}`)
}

/**
 * Names the first bound that a permission exceeds, if any.
 * @param {Permission} permission
 * @param {number} life
 * @param {import('./index.js').Use['max']} max
 */
function exceededBound(permission, life, max = {}) {
  if (max.life && life > daysOf(max.life) * day) return `a life of at most ${max.life}`
  if (max.retention && (!permission.retention || daysOf(permission.retention) > daysOf(max.retention))) {
    return `a retention of at most ${max.retention}`
  }

  const bound = frequencyOf(max.frequency)
  if (!bound || permission.actions.length === 0) return undefined

  // An average would not do: 48/P360D allows 48 accesses on one day, and 4/P30D does not.
  const asked = frequencyOf(permission.frequency)
  const peak = asked ? asked.times * Math.ceil(bound.days / asked.days) : Infinity
  return peak > bound.times ? `a frequency of at most ${max.frequency}` : undefined
}
