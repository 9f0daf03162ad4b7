// A provider signs a receipt for each event of a grant, and each names the one before it
// (apps/FORMAT.md, "Receipt" and "Which keys count").
import {
  day,
  ensure,
  ensureKnownMembers,
  isDigest,
  isID,
  isName,
  isPath,
  isTime,
  quote,
  readStrictly,
  Refusal,
} from './form.js'
import { daysOf } from './permission.js'

/**
 * @import { SignedText } from './form.js'
 *
 * @typedef {object} ReceiptContent
 * @property {string} iss the provider
 * @property {string} grant its name
 * @property {number} seq
 * @property {string} [prev]
 * @property {'granted' | 'read' | 'appended' | 'revoked' | 'replaced' | 'restored'} event
 * @property {string} [path]
 * @property {string} [file]
 * @property {string} [s256]
 * @property {string} [provider]
 * @property {string} [successor]
 * @property {number} iat
 *
 * @typedef {SignedText & {content: ReceiptContent}} Receipt A parsed receipt. Its signature is not verified yet.
 * @typedef {{id: string, key: string, from?: number, until?: number, stolen?: boolean, retired?: number}} KeySpan
 *   A key of a resolver's keyring, with from and until in ms; or a key of a record, with retired in seconds.
 */

/** @type {Record<string, Record<string, (value: unknown) => boolean>>} The members that belong to each event. */
const events = {
  granted: {},
  read: { path: isPath },
  appended: { path: isPath, file: isPath, s256: isDigest },
  revoked: {},
  replaced: { provider: isID, successor: isName },
  restored: {},
}

/**
 * Whether an event ends a grant.
 * @param {string} event
 */
export const ends = (event) => event === 'revoked' || event === 'replaced'

/**
 * Whether an event is an access to a strand.
 * @param {string} event
 */
export const isAccess = (event) => event === 'read' || event === 'appended'

/**
 * Checks the size and form of a receipt. The reason of an error is invalid or too-large.
 * @param {string} text
 * @returns {Promise<Receipt>}
 */
export async function readReceipt(text) {
  const receipt = await readStrictly(text, 'dcann-receipt+jwt')
  const content = receipt.content
  const isKnownEvent = typeof content.event === 'string' && Object.hasOwn(events, content.event)
  ensure(isKnownEvent, `the receipt has the unknown event ${quote(content.event)}: upgrade this library`)

  const eventMembers = events[content.event]
  ensureKnownMembers(content, `a receipt of the event ${content.event}`, [
    'v',
    'iss',
    'grant',
    'seq',
    'prev',
    'event',
    'iat',
    ...Object.keys(eventMembers),
  ])
  for (const [member, isValid] of Object.entries(eventMembers)) {
    ensure(isValid(content[member]), `${member} ${quote(content[member])} has the wrong form`)
  }
  ensure(isName(content.grant) && isTime(content.iat), 'expected a grant ID, and a time')

  const isFirst = content.seq === 0 && content.prev === undefined
  const hasPrevious = Number.isSafeInteger(content.seq) && content.seq > 0 && isName(content.prev)
  ensure(
    content.event === 'granted' ? isFirst : hasPrevious,
    'expected seq 0 and no prev for the event granted, and the name of a receipt in prev for any other',
  )
  return receipt
}

const propagationDelay = 600_000 // ms that news of a retirement may take to reach a gate

/**
 * Throws a Refusal with the reason bad-signature, unless the provider has signed with a key that was valid then.
 * A record lacks the keys that were dropped, so pass the keyring for a receipt that may be older than a rotation.
 * @param {Receipt} receipt
 * @param {string} provider
 * @param {KeySpan[]} keyring
 */
export async function verifyReceipt(receipt, provider, keyring) {
  const { iss, seq, grant } = receipt.content
  if (iss === provider && (await isSignedInTime(receipt, keyring))) return
  throw new Refusal(
    'bad-signature',
    `receipt ${seq} of grant ${grant} is not signed with a key that ${provider} had in use then`,
  )
}

/**
 * Whether a text is signed with a key that was valid at its iat.
 * @param {SignedText & {content: {iat: number}}} text
 * @param {KeySpan[]} keyring
 */
export async function isSignedInTime(text, keyring) {
  for (const span of keyring) {
    if (span.id !== text.keyId || !isValidAt(span, text.content.iat)) continue
    if (await text.signedBy(span.key)) return true
  }
  return false
}

/**
 * @param {KeySpan} span
 * @param {number} iat in seconds
 */
function isValidAt({ from = 0, until = 0, stolen, retired = Infinity }, iat) {
  const time = iat * 1000
  const inUse = iat <= retired && time + propagationDelay >= from
  if (!inUse) return false
  if (stolen) return time < until
  return !until || time - propagationDelay <= until
}

/**
 * @typedef {object} Fault
 * @property {'missing' | 'forked' | 'after-end'} kind Receipts are left out; the provider has two histories of the
 *   grant; or it has allowed something after the grant's end. The last two are signed evidence against the provider.
 * @property {string} grant
 */

/** Checks that verified receipts follow each other, newest first. So each receipt is judged as soon as it is shown. */
export class Chains {
  /**
   * The oldest receipt so far of each grant.
   * @type {Map<string, {seq: number, prev?: string, name: string, event: string, used: boolean}>}
   */
  #oldest = new Map()

  /**
   * Takes the receipt that comes before all that were added, and returns what is wrong between them, if anything.
   * @param {Receipt} receipt
   * @returns {Fault | undefined}
   */
  add({ name, content: { grant, seq, prev, event } }) {
    const later = this.#oldest.get(grant)
    if (later?.name === name) return undefined

    // A restored gate repeats the receipt of an end. Anything else after an end is a use of the grant.
    const used = event === 'restored' ? Boolean(later?.used) : !ends(event)
    this.#oldest.set(grant, { seq, prev, name, event, used })

    if (!later) return undefined
    if (ends(event) && later.used) return { kind: 'after-end', grant }
    if (later.seq === 0) return undefined // the gate has lost the grant, and got it again

    const inSequence = later.event === 'restored' ? later.seq > seq : later.seq === seq + 1
    if (later.prev === name && inSequence) return undefined
    return { kind: later.seq > seq + 1 ? 'missing' : 'forked', grant }
  }

  /**
   * The chains that lack their beginning. Call it after the oldest receipt.
   * @returns {Fault[]}
   */
  finish() {
    return [...this.#oldest].filter(([, first]) => first.seq > 0).map(([grant]) => ({ kind: 'missing', grant }))
  }
}

/**
 * The money that a grant has earned so far, in ten-thousandths of its currency. An amount for some days counts for each
 * whole day. An amount that is due once counts for the first grant, and not for its successors.
 * @param {import('./grants.js').Draft} grant
 * @param {{until: number, accesses: number}} use until is now, or when the grant was ended, in seconds
 */
export function owed({ consideration, iat, exp, replaces }, { until, accesses }) {
  if (consideration?.kind !== 'money') return 0n

  const [whole, fraction = ''] = consideration.amount.split('.')
  const amount = BigInt(whole + fraction.padEnd(4, '0'))
  if (consideration.per === 'access') return amount * BigInt(accesses)
  if (consideration.per === 'once') return replaces ? 0n : amount

  const seconds = Math.max(0, Math.min(until, exp) - iat)
  const days = Math.floor(seconds / day)
  return (amount * BigInt(days)) / BigInt(daysOf(consideration.per))
}
