// What a request asks for and a grant gives (FORMAT.md, "The permission").
import { day, demand, demandOnly, isDigest, isLabel, isSet, matches, quote, Refusal } from './form.js'

/**
 * @typedef {{kind: 'money', amount: string, currency: string, per: string} | {kind: 'discount', percent: number}} Consideration
 *
 * @typedef {object} Permission The gate enforces actions, class, shapes, since and frequency. The rest is the company's
 *   signed promise.
 * @property {('read' | 'append' | 'subscribe')[]} actions empty for links alone
 * @property {string[]} class likewise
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

/** The parts of a name such as purchase/2026-03.amazon.ndjson or name/current.ndjson, for any shape.
 * @param {string} name @returns {{shape: string, month?: string, source?: string} | undefined} */
export function readFileName(name) {
  const [, shape, month, source] = /^([^/]+)\/(?:current|([^.]+)\.([a-z0-9-]+))\.ndjson$/.exec(name) ?? []
  if (!isLabel(shape)) return undefined
  return month === undefined ? { shape } : isMonth(month) ? { shape, month, source } : undefined
}

/** Whether a permission shows the file with this name. Without shapes it shows all.
 * @param {Pick<Permission, 'shapes' | 'since'>} permission @param {string} name */
export function shows({ shapes, since = '' }, name) {
  if (!shapes) return true
  const file = readFileName(name)
  return file !== undefined && shapes.includes(file.shape) && (file.month ?? since) >= since
}

/** The number in a text such as P90D, or 0 if it is no such text. @param {unknown} text */
export function daysOf(text) {
  const days = matches(/^P[1-9]\d{0,4}D$/)(text) ? Number(String(text).slice(1, -1)) : 0
  return days <= 36500 ? days : 0
}

/** The numbers in a text such as 4/P30D, or undefined if it is no such text. @param {unknown} text */
export function frequencyOf(text) {
  const [, times, per] = (typeof text === 'string' && text.match(/^([1-9]\d{0,2}|1000)\/(P\d+D)$/)) || []
  return daysOf(per) ? { times: Number(times), days: daysOf(per) } : undefined
}

/** Whether a strand with these classes may be granted: it has at least one, and the permission has them all.
 * @param {{class: string[]}} permission @param {string[]} [classes] */
export const covers = (permission, classes = []) => classes.length > 0 && classes.every((c) => permission.class.includes(c))

/** Parses an address that a person may be sent to. It refuses what browsers and other parsers read differently.
 * @param {unknown} text @param {string} what */
export function webURL(text, what) {
  const plain = matches(/^(https:\/\/[a-z0-9[][\w.:[\]-]*|http:\/\/localhost(:\d+)?)([/?#][!#-;=?-[\]-~]*)?$/i)
  demand(
    typeof text === 'string' && text.length <= 512 && plain(text) && URL.canParse(text),
    `${what} ${quote(text)}: expected https://host/… in at most 512 ASCII characters, without a user name, spaces or quotes`,
  )
  return new URL(text)
}

/** Checks the form of a permission. Whether its terms are in the vocabulary shows in the accreditation, and at the gate.
 * @param {Record<string, any>} p @param {boolean} open */
export function checkPermission(p, open, linksAlone = false) {
  if (linksAlone) {
    demand(['actions', 'class', 'frequency'].every((m) => p[m] === undefined), 'links alone have no actions, class or frequency')
  } else {
    demand(isSet(p.actions, 3, matches(/^(read|append|subscribe)$/)),
      `actions ${quote(p.actions)}: expected read, append or subscribe`)
    demand(!p.actions.includes('subscribe') || p.actions.includes('read'), 'actions has subscribe: expected read too')
    demand(isSet(p.class, 16, matches(/^https:\/\/w3id\.org\/dpv\/pd#\w+$/)), 'class: expected 1 to 16 classes, none twice')
  }
  demand(p.shapes === undefined || (!linksAlone && isSet(p.shapes, 16, isLabel)), 'shapes: expected 1 to 16 names, none twice')
  demand([undefined, ''].includes(p.since) || (p.shapes && isMonth(p.since)), `since ${quote(p.since)}: expected YYYY-MM, only with shapes`)
  if (p.terms !== undefined) {
    demandOnly(p.terms, 'terms', ['uri', 's256'])
    webURL(p.terms.uri, 'terms.uri')
    demand(isDigest(p.terms.s256) || (open && p.terms.s256 === undefined), 'terms.s256: expected a SHA-256 in base64url')
  }
  if (open) {
    const bare = p.terms && p.actions.join() === 'read' && promises.every((member) => p[member] === undefined)
    return demand(bare, 'an open grant has the action read, classes, and a licence in terms, and promises nothing else')
  }
  demand(matches(/^https:\/\/w3id\.org\/dpv#\w+$/)(p.purpose), `purpose ${quote(p.purpose)}: expected one of the vocabulary`)
  demand(p.frequency === undefined || frequencyOf(p.frequency), `frequency ${quote(p.frequency)}: expected one such as 4/P30D`)
  demand(p.retention === undefined || daysOf(p.retention), `retention ${quote(p.retention)}: expected days such as P90D`)
  demand([undefined, 'none', 'processors'].includes(p.onward), `onward ${quote(p.onward)}: expected none or processors`)
  if (p.consideration !== undefined) checkConsideration(p.consideration)
}

/** @param {Record<string, any>} c */
function checkConsideration(c) {
  if (c?.kind === 'discount') {
    demandOnly(c, 'a discount', ['kind', 'percent'])
    return demand(Number.isInteger(c.percent) && c.percent >= 1 && c.percent <= 100, 'consideration.percent: expected 1 to 100')
  }
  demandOnly(c, 'consideration', ['kind', 'amount', 'currency', 'per'])
  demand(c.kind === 'money', `consideration.kind ${quote(c.kind)}: expected money or discount`)
  demand(
    matches(/^(0|[1-9]\d{0,8})(\.\d{1,4})?$/)(c.amount),
    `consideration.amount ${quote(c.amount)}: expected one such as "2.50"`,
  )
  demand(matches(/^[A-Z]{3}$/)(c.currency), `consideration.currency ${quote(c.currency)}: expected one such as "EUR"`)
  demand(
    c.per === 'once' || c.per === 'access' || daysOf(c.per),
    `consideration.per ${quote(c.per)}: expected once, access or days`,
  )
}

/** Whether an organisation is accredited now, with this role.
 * @param {Party} party @param {'provider' | 'recipient' | 'attestor'} role */
export const isActive = (party, role) => party.organisation?.status === 'active' && Boolean(party.record?.roles.includes(role))

/** Refuses a permission for so many seconds, unless it lies within one accredited use of an active recipient.
 * @param {Permission} p @param {number} life @param {Party} company */
export function checkAccredited(p, life, company) {
  if (!isActive(company, 'recipient'))
    throw new Refusal('grantee-inactive', `${company.id} is not an active, accredited recipient`)
  const uses = (company.accreditedUses ?? []).filter((use) =>
    use.purpose.includes(p.purpose ?? '') && p.class.every((c) => use.class.includes(c)))
  const exceeded = uses.map((use) => beyond(p, life, use.max))
  if (exceeded.includes('')) return
  const why = uses.length
    ? `is accredited for this use only with ${exceeded[0]}`
    : 'has no accredited use with this purpose and these classes'
  throw new Refusal('use-not-accredited', `${company.id} ${why}`)
}

/** Names the first bound that a permission exceeds, or returns ''.
 * @param {Permission} p @param {number} life @param {import('./index.js').Use['max']} max */
function beyond(p, life, max = {}) {
  if (max.life && life > daysOf(max.life) * day) return `a life of at most ${max.life}`
  if (max.retention && (!p.retention || daysOf(p.retention) > daysOf(max.retention)))
    return `a retention of at most ${max.retention}`
  // An average would not do: 48/P360D allows 48 accesses on one day, and 4/P30D does not.
  const [bound, asked] = [frequencyOf(max.frequency), frequencyOf(p.frequency)]
  if (bound && p.actions.length > 0 && (!asked || asked.times * Math.ceil(bound.days / asked.days) > bound.times))
    return `a frequency of at most ${max.frequency}`
  return ''
}
