// The receipts of all her vaults, newest first. Each is checked before it is shown, a page at a time.
import { Chains, isAccess, owed, readReceipt } from '../../../../../registry/client/js/index.js'
import { atEachVault, gateOf, isSignedBy, nameOf, wasSignedBy } from './parties.js'

/** @import { Receipt, ReceiptContent } from '../../../../../registry/client/js/receipts.js' */
/** @import { Unreached } from './parties.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session } from './session.js' */

/** @typedef {Pick<ReceiptContent, 'iss' | 'grant' | 'event' | 'iat' | 'path' | 'file'>} Entry */
/** @typedef {{ kind: 'forged' | 'void' | 'missing' | 'forked' | 'after-end', provider: string, grant?: string }} Fault */

/** So many receipts are checked without being asked. More would keep a phone busy for long. */
export const checkedUnasked = 5000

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

  async read() {
    const { session, provider } = this
    const { value: lines } = await this.pages.next()
    if (!lines) {
      this.done = true
      this.faults.push(...this.#chains.finish().map((fault) => ({ ...fault, provider })))
      return
    }
    const receipts = await Promise.all(lines.map(async (line) => {
      const receipt = await readReceipt(line.receipt).catch(() => undefined)
      if (receipt && (await isSignedBy(session, provider, receipt))) return { receipt, counts: true }
      return receipt && (await wasSignedBy(session, provider, receipt)) ? { receipt } : {}
    }))
    for (const { receipt, counts } of receipts) {
      const fault = receipt && this.#chains.add(receipt) // a void one still fills its place in the chain
      if (!counts) this.faults.push({ kind: receipt ? 'void' : 'forged', provider })
      else if (fault) this.faults.push({ ...fault, provider })
      if (receipt && counts) this.waiting.push(receipt)
    }
  }
}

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
  #each
  #reading = Promise.resolve()

  /**
   * Reads the newest receipts.
   * @param {Session} session
   * @param {(receipt: Receipt) => void} [each] gets the signed receipt of each entry; the ledger does not keep it
   */
  static async open(session, each) {
    const ledger = new Ledger(session, each)
    const { results, unreached, former } = await atEachVault(session, async (provider) => {
      const source = new Source(session, provider, (await gateOf(session, provider)).receipts())
      await source.read()
      return source
    })
    ledger.#sources = results
    ledger.unreached = [...unreached, ...former]
    await ledger.more()
    return ledger
  }

  /** @param {Session} session @param {(receipt: Receipt) => void} [each] */
  constructor(session, each) {
    this.#session = session
    this.#each = each
    this.opened = session.now()
  }

  /** Whether all receipts that came are among the entries. */
  get done() {
    return this.#sources.every((source) => source.done && source.waiting.length === 0)
  }

  get faults() {
    return this.#sources.flatMap((source) => source.faults)
  }

  /** Whether the entries have all receipts since a time, in seconds. @param {number} time */
  reaches(time) {
    return this.unreached.length === 0 && (this.done || (this.entries.at(-1)?.iat ?? Infinity) < time)
  }

  /** Adds a page or so of older entries. */
  more() {
    return (this.#reading = this.#reading.then(() => this.#merge()))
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
    const dry = (/** @type {Source} */ source) => !source.done && source.waiting.length === 0
    for (const source of this.#sources.filter(dry)) {
      try {
        await source.read()
      } catch (error) {
        source.done = true
        this.unreached.push({ provider: source.provider, name: await nameOf(this.#session, source.provider), error })
      }
    }
    while (!this.#sources.some(dry) && !this.done) {
      const time = (/** @type {Source} */ source) => source.waiting[0]?.content.iat ?? -1
      const receipt = /** @type {Receipt} */ (this.#sources.reduce((a, b) => (time(b) > time(a) ? b : a)).waiting.shift())
      const { iss, grant, event, iat, path, file } = receipt.content
      this.entries.push({ iss, grant, event, iat, path, file })
      if (isAccess(event)) this.accesses.set(grant, (this.accesses.get(grant) ?? 0) + 1)
      this.#each?.(receipt)
    }
  }
}

/** Whether only receipts tell what a grant has earned. @param {Permit} grant */
export const paysForAccess = ({ content: { consideration: c } }) => c?.kind === 'money' && c.per === 'access'

/**
 * What grants have earned so far, by currency, in ten-thousandths. With partial, some accesses are not counted yet.
 * @param {Permit[]} grants
 * @param {number} now
 * @param {Ledger} [ledger]
 */
export function earned(grants, now, ledger) {
  /** @type {Map<string, bigint>} */
  const sums = new Map()
  for (const { name, content, end } of grants) {
    if (content.consideration?.kind !== 'money') continue
    const amount = owed(content, { until: Math.min(now, end?.iat ?? now), accesses: ledger?.accesses.get(name) ?? 0 })
    sums.set(content.consideration.currency, (sums.get(content.consideration.currency) ?? 0n) + amount)
  }
  return { sums, partial: grants.some((grant) => paysForAccess(grant) && !ledger?.reaches(grant.content.iat - 60)) }
}
