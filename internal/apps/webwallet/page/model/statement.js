// What each company owes her, from her grants and their checked receipts. dcann owed gives the same lines.
import { isAccess, owed } from '../../../../../registry/client/js/index.js'
import { offerIdOf } from '../../../../../registry/client/js/offer.js'
import { csvLine } from './export.js'
import { allGrants, day, describe } from './permissions.js'
import { Ledger } from './receipts.js'

/** @import { Draft } from '../../../../../registry/client/js/grants.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Use what is known of a grant that promises her something
 * @property {string} name
 * @property {Draft} content
 * @property {string} company its name in the registry
 * @property {number} [end] when a receipt has ended it, in seconds
 * @property {number} accesses
 * @property {boolean} complete whether all its receipts were checked, and none is wrong or missing
 *
 * @typedef {Use & { until: number, days: number, owed: bigint }} Line owed is in ten-thousandths
 */

/** @type {(a: string, b: string) => number} */
const compare = (a, b) => (a === b ? 0 : a < b ? -1 : 1)

/** One line for each grant, by company and time. A successor is not complete without the line of the grant that it replaces.
 * @param {Use[]} uses @param {number} now @returns {Line[]} */
export function linesOf(uses, now) {
  const listed = new Set(uses.map(({ name }) => name))
  return uses.map((use) => {
    const { iat, exp, replaces } = use.content
    const until = Math.max(iat, Math.min(now, exp, use.end ?? now))
    return {
      ...use, until, days: Math.floor((until - iat) / day), owed: owed(use.content, { until, accesses: use.accesses }),
      complete: use.complete && (!replaces || listed.has(replaces)),
    }
  }).sort((a, b) => compare(a.company, b.company) || compare(a.content.grantee.id, b.content.grantee.id)
    || a.content.iat - b.content.iat || compare(a.name, b.name))
}

/** The money of some lines, by currency, as amounts takes it. @param {Line[]} lines */
export function totalOf(lines) {
  /** @type {Map<string, bigint>} */
  const sums = new Map()
  for (const { content: { consideration: c }, owed } of lines)
    if (c?.kind === 'money') sums.set(c.currency, (sums.get(c.currency) ?? 0n) + owed)
  return { sums, partial: lines.some((line) => !line.complete) }
}

const columns = ['company', 'company_id', 'grant', 'offer', 'from', 'until', 'days', 'accesses', 'amount', 'currency', 'per',
  'discount_percent', 'owed', 'receipts']

/** The table is the same in every language, so that she can send it to a company. @param {Line[]} lines */
export function csvOf(lines) {
  const date = (/** @type {number} */ time) => new Date(time * 1000).toISOString().slice(0, 10)
  const decimal = (/** @type {bigint} */ n) => `${n / 10000n}.${String(n % 10000n).padStart(4, '0').replace(/00?$/, '')}`
  return '\ufeff' + csvLine(columns) + lines.map(({ name, content, company, until, days, accesses, owed, complete }) => {
    const c = content.consideration
    const promise = c?.kind === 'money' ? [c.amount, c.currency, c.per, '', decimal(owed)] : ['', '', '', c?.percent, '']
    return csvLine([company, content.grantee.id, name, offerIdOf(content) ?? '', date(content.iat), date(until), days, accesses,
      ...promise, complete ? 'complete' : 'incomplete'].map(String))
  }).join('')
}

/**
 * Checks the receipts of all grants that promise her something, and returns their lines.
 * @param {Session} session
 * @param {AbortSignal} signal
 * @param {(receipts: number) => void} progress
 */
export async function statementOf(session, signal, progress) {
  const { grants: all, unreached: present, former } = await allGrants(session)
  const unreached = [...present, ...former] // what she earned at a vault that she has left is still owed
  const grants = await describe(session, all.filter((grant) => grant.content.consideration))
  if (grants.length === 0) return { lines: [], unreached }
  /** @type {Map<string, { provider: string, granted: boolean, accesses: Set<string> }>} a receipt sent twice counts once */
  const seen = new Map(grants.map(({ name, content }) => [name, { provider: content.aud, granted: false, accesses: new Set() }]))
  const ledger = await Ledger.open(session, ({ name, content: { iss, grant, event } }) => {
    const use = seen.get(grant)
    if (use?.provider !== iss) return
    if (isAccess(event)) use.accesses.add(name)
    use.granted ||= event === 'granted'
  })
  await ledger.readTo(Infinity, signal, () => progress(ledger.entries.length))
  const doubted = new Set([...ledger.faults, ...ledger.unreached].map(({ provider }) => provider))
  const uses = grants.map(({ name, content, company, end }) => ({
    name, content, company, end: end?.iat, accesses: seen.get(name)?.accesses.size ?? 0,
    complete: Boolean(seen.get(name)?.granted) && !doubted.has(content.aud),
  }))
  return { lines: linesOf(uses, session.now()), unreached }
}
