// The receipts of all the holder's vaults, newest first. Each is checked before it is shown, a page at a time.
//
// A receipt is a vault's signed record of an event under a grant, such as an access.
import { Chains, isAccess, owed, readReceipt } from '../../../../registry/client/js/index.js'
import { atEachVault, gateOf, isSignedBy, nameOf, wasSignedBy } from './parties.js'

/** @import { Receipt, ReceiptContent } from '../../../../registry/client/js/receipts.js' */
/** @import { Unreached } from './parties.js' */
/** @import { VerifiedGrant } from './permissions.js' */
/** @import { Session } from './session.js' */

/** @typedef {Pick<ReceiptContent, 'iss' | 'grant' | 'event' | 'iat' | 'path' | 'file'>} Entry */
/**
 * @typedef {{ kind: 'forged' | 'void' | 'missing' | 'forked' | 'after-end', provider: string, grant?: string }} Fault
 */

/** How many receipts are verified automatically. More would keep a phone busy for long. */
export const autoCheckLimit = 5000

const clockSkewSeconds = 60

/** The receipts of one vault. */
class Source {
  /** @type {Receipt[]} checked, and not yet in the ledger */
  waiting = []
  /** @type {Fault[]} */
  faults = []
  done = false
  #chains = new Chains()

  /**
   * @param {Session} session
   * @param {string} provider
   * @param {AsyncGenerator<{ receipt: string }[], void>} pages
   */
  constructor(session, provider, pages) {
    this.session = session
    this.provider = provider
    this.pages = pages
  }

  /** Fetches and verifies the next page. */
  async read() {
    const { provider } = this
    const { value: lines } = await this.pages.next()
    if (!lines) {
      this.done = true
      this.faults.push(...this.#chains.finish().map((fault) => ({ ...fault, provider })))
      return
    }

    const results = await Promise.all(lines.map((line) => this.#verify(line.receipt)))
    for (const { receipt, isValid } of results) {
      if (!receipt) {
        this.faults.push({ kind: 'forged', provider })
        continue
      }

      const fault = this.#chains.add(receipt) // also if its key was not valid, so that the chain has no gap
      if (!isValid) {
        this.faults.push({ kind: 'void', provider })
        continue
      }

      if (fault) this.faults.push({ ...fault, provider })
      this.waiting.push(receipt)
    }
  }

  /**
   * Returns the receipt if the provider has signed it, and whether the key was valid at that time.
   * @param {string} text
   */
  async #verify(text) {
    const receipt = await readReceipt(text).catch(() => undefined)
    if (!receipt) return { isValid: false }
    if (await isSignedBy(this.session, this.provider, receipt)) return { receipt, isValid: true }
    if (await wasSignedBy(this.session, this.provider, receipt)) return { receipt, isValid: false }
    return { isValid: false }
  }

  get needsPage() {
    return !this.done && this.waiting.length === 0
  }

  /** The time of the next waiting receipt, or -1. */
  get nextTime() {
    return this.waiting[0]?.content.iat ?? -1
  }
}

/** Merges the receipts of all vaults into one list. */
export class Ledger {
  /** @type {Entry[]} newest first. No unchecked receipt is newer than the last of them */
  entries = []
  /** @type {Map<string, number>} by grant, among the entries */
  accesses = new Map()
  /** @type {Unreached[]} vaults whose receipts are missing, in whole or in part */
  unreached = []
  /** @type {Source[]} */
  #sources = []
  #session
  #onReceipt
  #reading = Promise.resolve()

  /**
   * Reads the newest receipts.
   * @param {Session} session
   * @param {(receipt: Receipt) => void} [onReceipt] gets the signed receipt of each entry; the ledger does not keep it
   */
  static async open(session, onReceipt) {
    const ledger = new Ledger(session, onReceipt)
    const { results, unreached, former } = await atEachVault(session, async (provider) => {
      const gate = await gateOf(session, provider)
      const source = new Source(session, provider, gate.receipts())
      await source.read()
      return source
    })

    ledger.#sources = results
    ledger.unreached = [...unreached, ...former]
    await ledger.more()
    return ledger
  }

  /**
   * @param {Session} session
   * @param {(receipt: Receipt) => void} [onReceipt]
   */
  constructor(session, onReceipt) {
    this.#session = session
    this.#onReceipt = onReceipt
    this.opened = session.now()
  }

  /** Whether all receipts that came are among the entries. */
  get done() {
    return this.#sources.every((source) => source.done && source.waiting.length === 0)
  }

  get faults() {
    return this.#sources.flatMap((source) => source.faults)
  }

  /**
   * Whether the entries have all receipts since a time, in seconds.
   * @param {number} time
   */
  reaches(time) {
    if (this.unreached.length > 0) return false
    const oldest = this.entries.at(-1)?.iat ?? Infinity
    return this.done || oldest < time
  }

  /** Adds a page or so of older entries. */
  more() {
    this.#reading = this.#reading.then(() => this.#merge())
    return this.#reading
  }

  /**
   * Reads on until there are so many entries, or all.
   * @param {number} count
   * @param {AbortSignal} signal
   * @param {() => unknown} [progress]
   */
  async readTo(count, signal, progress) {
    while (!this.done && this.entries.length < count && !signal.aborted) {
      await this.more()
      await progress?.()
    }
  }

  async #merge() {
    for (const source of this.#sources.filter(({ needsPage }) => needsPage)) {
      try {
        await source.read()
      } catch (error) {
        source.done = true
        this.unreached.push({ provider: source.provider, name: await nameOf(this.#session, source.provider), error })
      }
    }

    // It stops when a source runs out, since that source's next page may have the next receipt.
    while (!this.done && !this.#sources.some(({ needsPage }) => needsPage)) {
      const newest = this.#sources.reduce((a, b) => (b.nextTime > a.nextTime ? b : a))
      const receipt = /** @type {Receipt} */ (newest.waiting.shift())
      const { iss, grant, event, iat, path, file } = receipt.content
      this.entries.push({ iss, grant, event, iat, path, file })
      if (isAccess(event)) this.accesses.set(grant, (this.accesses.get(grant) ?? 0) + 1)
      this.#onReceipt?.(receipt)
    }
  }
}

/**
 * Whether a grant pays for each access, so that its earnings depend on the receipts.
 * @param {VerifiedGrant} grant
 */
export const paysForAccess = ({ content }) =>
  content.consideration?.kind === 'money' && content.consideration.per === 'access'

/**
 * What grants have earned so far, by currency, in ten-thousandths. With partial, some accesses are not counted yet.
 * @param {VerifiedGrant[]} grants
 * @param {number} now
 * @param {Ledger} [ledger]
 */
export function earned(grants, now, ledger) {
  /** @type {Map<string, bigint>} */
  const sums = new Map()
  for (const { name, content, end } of grants) {
    if (content.consideration?.kind !== 'money') continue
    const { currency } = content.consideration
    const until = Math.min(now, end?.iat ?? now)
    const accesses = ledger?.accesses.get(name) ?? 0
    sums.set(currency, (sums.get(currency) ?? 0n) + owed(content, { until, accesses }))
  }

  const partial = grants.some((grant) => paysForAccess(grant) && !ledger?.reaches(grant.content.iat - clockSkewSeconds))
  return { sums, partial }
}
