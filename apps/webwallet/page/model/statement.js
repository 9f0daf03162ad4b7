// Computes what each company owes the holder, from grants and verified receipts. `dcann owed` prints the same lines.
//
// A receipt is a vault's signed record of an event under a grant, such as an access. A grant's `consideration` is what
// the company promises in return.
import { isAccess, owed } from '../../../../registry/client/js/index.js'
import { offerIdOf } from '../../../../registry/client/js/offer.js'
import { csvLine } from './export.js'
import { allGrants, day, describeGrants } from './permissions.js'
import { Ledger } from './receipts.js'

/** @import { Draft } from '../../../../registry/client/js/grants.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Use what is known of a grant that promises money or a discount
 * @property {string} name
 * @property {Draft} content
 * @property {string} company its name in the registry
 * @property {number} [end] when a receipt has ended it, in seconds
 * @property {number} accesses
 * @property {boolean} complete whether all its receipts were checked, and none is wrong or missing
 *
 * @typedef {Use & { until: number, days: number, owed: bigint }} Line owed is in ten-thousandths
 */

/**
 * @param {string} a
 * @param {string} b
 */
function compare(a, b) {
  if (a === b) return 0
  return a < b ? -1 : 1
}

/**
 * @param {Line} a
 * @param {Line} b
 */
function byCompanyAndTime(a, b) {
  return (
    compare(a.company, b.company) ||
    compare(a.content.grantee.id, b.content.grantee.id) ||
    a.content.iat - b.content.iat ||
    compare(a.name, b.name)
  )
}

/**
 * One line for each grant, by company and time. A successor is not complete without the line of the grant that it
 * replaces.
 * @param {Use[]} uses
 * @param {number} now
 * @returns {Line[]}
 */
export function linesOf(uses, now) {
  const listed = new Set(uses.map(({ name }) => name))
  const lines = uses.map((use) => {
    const { iat, exp, replaces } = use.content
    const until = Math.max(iat, Math.min(now, exp, use.end ?? now))
    return {
      ...use,
      until,
      days: Math.floor((until - iat) / day),
      owed: owed(use.content, { until, accesses: use.accesses }),
      complete: use.complete && (!replaces || listed.has(replaces)),
    }
  })
  return lines.sort(byCompanyAndTime)
}

/**
 * Sums the money of some lines by currency. `partial` is set if a line is incomplete.
 * @param {Line[]} lines
 */
export function totalOf(lines) {
  /** @type {Map<string, bigint>} */
  const sums = new Map()
  for (const { content, owed } of lines) {
    if (content.consideration?.kind !== 'money') continue
    const { currency } = content.consideration
    sums.set(currency, (sums.get(currency) ?? 0n) + owed)
  }
  return { sums, partial: lines.some((line) => !line.complete) }
}

const columns = [
  'company',
  'company_id',
  'grant',
  'offer',
  'from',
  'until',
  'days',
  'accesses',
  'amount',
  'currency',
  'per',
  'discount_percent',
  'owed',
  'receipts',
]

/** @param {number} seconds */
const formatDate = (seconds) => new Date(seconds * 1000).toISOString().slice(0, 10)

/**
 * Formats an amount with two to four decimals.
 * @param {bigint} amount in ten-thousandths
 */
function formatAmount(amount) {
  const decimals = String(amount % 10000n).padStart(4, '0')
  return `${amount / 10000n}.${decimals.replace(/00?$/, '')}`
}

/**
 * The cells of a line, by column.
 * @param {Line} line
 * @returns {Record<string, unknown>}
 */
function rowOf(line) {
  const { grantee, iat, consideration } = line.content
  const row = {
    company: line.company,
    company_id: grantee.id,
    grant: line.name,
    offer: offerIdOf(line.content),
    from: formatDate(iat),
    until: formatDate(line.until),
    days: line.days,
    accesses: line.accesses,
    receipts: line.complete ? 'complete' : 'incomplete',
  }

  if (consideration?.kind !== 'money') return { ...row, discount_percent: consideration?.percent }

  const { amount, currency, per } = consideration
  return { ...row, amount, currency, per, owed: formatAmount(line.owed) }
}

/**
 * The statement as CSV. It is the same in every language, so that it can be sent to a company.
 * @param {Line[]} lines
 */
export function csvOf(lines) {
  const byteOrderMark = '\ufeff'
  const rows = lines.map(rowOf).map((row) => columns.map((column) => String(row[column] ?? '')))
  return byteOrderMark + [columns, ...rows].map(csvLine).join('')
}

/**
 * Verifies the receipts of all grants that promise money or a discount, and returns their lines.
 * @param {Session} session
 * @param {AbortSignal} signal
 * @param {(receipts: number) => void} progress
 */
export async function statementOf(session, signal, progress) {
  const { grants: all, unreached: present, former } = await allGrants(session)
  const unreached = [...present, ...former] // earnings at a former vault are still owed
  const grants = all.filter((grant) => grant.content.consideration)
  await describeGrants(session, grants)
  if (grants.length === 0) return { lines: [], unreached }

  /**
   * @type {Map<string, { provider: string, granted: boolean, accesses: Set<string> }>} a receipt sent twice counts once
   */
  const usage = new Map(
    grants.map(({ name, content }) => [name, { provider: content.aud, granted: false, accesses: new Set() }]),
  )
  const ledger = await Ledger.open(session, ({ name, content: { iss, grant, event } }) => {
    const use = usage.get(grant)
    if (use?.provider !== iss) return
    if (isAccess(event)) use.accesses.add(name)
    if (event === 'granted') use.granted = true
  })

  await ledger.readTo(Infinity, signal, () => progress(ledger.entries.length))

  const unreliable = new Set([...ledger.faults, ...ledger.unreached].map(({ provider }) => provider))
  // A grant's receipts are complete if they reach back to the "granted" receipt, and its vault has shown no fault.
  const uses = grants.map(({ name, content, company, end }) => ({
    name,
    content,
    company,
    end: end?.iat,
    accesses: usage.get(name)?.accesses.size ?? 0,
    complete: Boolean(usage.get(name)?.granted) && !unreliable.has(content.aud),
  }))
  return { lines: linesOf(uses, session.now()), unreached }
}
