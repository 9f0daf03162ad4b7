// Lists the grants at all vaults, and verifies them on demand. Verifying a thousand takes a second, so a screen starts
// with those that it shows.
//
// A strand is one of the holder's data folders, and a place is its storage at one vault. A gate is a vault's server.
import { atEachVault, gateOf } from './parties.js'
import { linkSuccessors, updateGrantCache, verifyListedGrant } from './permissions.js'
import { peek, unreadableOf } from './unreadable.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Held } from '../../../../registry/client/js/session.js' */
/** @import { Unreached } from './parties.js' */
/** @import { VerifiedGrant } from './permissions.js' */
/** @import { Session } from './session.js' */
/** @import { Claims, Unreadable } from './unreadable.js' */

/**
 * @typedef {Held & Claims & { provider: string }} Listed Nothing in it is verified. It serves to choose which to
 *   verify.
 */

const batchSize = 50

/**
 * The methods `named`, `newest` and `all` return every grant that is verified so far, newest first. A grant is always
 * the same object.
 */
export class Listing {
  #session
  /** @type {Listed[]} */
  #listed
  #knownEnds
  /** @type {Map<Listed, Promise<VerifiedGrant | undefined>>} */
  #verified = new Map()
  /** @type {{ provider: string, from: string, to: string }[]} the spans of time whose files a vault may have lost */
  lost = []
  /** A vault says that the move of one of the holder's strands is not finished. */
  moving = false
  /** @type {Strand[]} the strands of the passport whose vault lacks their place, as after an undone deletion */
  missing = []
  /** @type {Unreached[]} the former vaults that did not answer */
  former = []
  /** @type {Unreadable[]} among the grants that the methods have looked at so far */
  unreadable = []

  /**
   * @param {Session} session
   * @param {(part: Listing) => void} [onPart] gets the first page of a vault that has more
   */
  static async open(session, onPart) {
    if (session.store.get('endings')) {
      // Retries in the background to end the grants at vaults that were unreachable.
      import('./endings.js').then(({ tryEndings }) => tryEndings(session)).catch(() => {})
    }

    const { results, unreached, former } = await atEachVault(session, async (provider) => {
      const gate = await gateOf(session, provider)
      const holdings = await gate.holder((grants) => onPart?.(new Listing(session, [{ grants, provider }], [])))
      return { ...holdings, provider }
    })

    const listing = new Listing(session, results, unreached)
    listing.former = former
    for (const { provider, places, lost = [] } of results) {
      for (const { from, to } of lost) listing.lost.push({ from, to, provider })

      for (const { strand } of session.strands) {
        if (strand.provider === provider && !places.some(({ path }) => path === strand.path))
          listing.missing.push(strand)
      }

      for (const { path, from, arrived, to, frozen } of places) {
        const inPassport = session.strands.some(({ strand }) => strand.provider === provider && strand.path === path)
        if (!inPassport) continue

        // A gate sets `from` on the target of a move, `to` on its source, and `arrived` when the move is complete.
        if (from && !arrived) listing.moving = true
        if (to && to.provider !== provider) listing.moving = true
        // A move to the same vault means that a device has begun to close the passport. This device offers to resume.
        // A place that a closing has deleted still has `to` once it is restored, but is no longer frozen.
        if (to?.provider === provider && frozen) session.steps.begin('leave')
      }
    }
    return listing
  }

  /**
   * @param {Session} session
   * @param {{ provider: string, grants: Held[] }[]} vaults
   * @param {Unreached[]} unreached
   */
  constructor(session, vaults, unreached) {
    this.#session = session
    this.#listed = vaults
      .flatMap(({ grants, provider }) => grants.map((entry) => ({ ...entry, ...peek(entry.grant), provider })))
      .sort((a, b) => b.iat - a.iat)
    this.#knownEnds = session.store.get('ends') ?? {}
    this.unreached = unreached
  }

  /** Whether there are so few grants that verifying all takes only a moment. */
  get short() {
    return this.#listed.length <= 2 * batchSize
  }

  /**
   * Verifies these grants, with all that they have replaced and all that have replaced them.
   * @param {string[]} names
   */
  named(names) {
    const related = new Set(names)
    const successors = this.#listed.filter((entry) => entry.replaces)
    // The loop also visits the names that it adds.
    for (const name of related) {
      for (const entry of successors) {
        if (entry.name !== name && entry.replaces !== name) continue
        related.add(entry.name)
        related.add(String(entry.replaces))
      }
    }
    return this.#verify(this.#listed.filter((entry) => related.has(entry.name)))
  }

  /**
   * Verifies the newest grants that are live, and the newest that need the holder's attention.
   * @param {number} count
   */
  newest(count) {
    const now = this.#session.now()
    const open = this.#listed.filter((entry) => entry.exp > now && !entry.receipt)
    const live = open.filter((entry) => entry.status === 'live').slice(0, count)
    const needAttention = open.filter((entry) => entry.status !== 'live').slice(0, count)
    return this.named([...live, ...needAttention].map((entry) => entry.name))
  }

  /**
   * Verifies all grants.
   * @param {AbortSignal} signal
   */
  all(signal) {
    return this.#verify(this.#listed, signal)
  }

  /**
   * Verifies the grants of one company, and returns only these. It also looks at those that name no company.
   * @param {string} company
   */
  async of(company) {
    const verified = await this.#verify(this.#listed.filter((entry) => !entry.company || entry.company === company))
    return verified.filter(({ content }) => content.grantee.id === company)
  }

  /** @param {Listed} entry */
  #verifyOnce(entry) {
    if (!this.#verified.has(entry)) this.#verified.set(entry, this.#read(entry))
    return this.#verified.get(entry)
  }

  /** @param {Listed} entry */
  async #read(entry) {
    const grant = await verifyListedGrant(this.#session, entry.provider, entry, this.#knownEnds)
    if (grant) return grant

    const unreadable = await unreadableOf(this.#session, entry.provider, entry)
    if (unreadable) this.unreadable.push(unreadable)
    return undefined
  }

  /**
   * Verifies in batches, so that the page stays responsive.
   * @param {Listed[]} entries
   * @param {AbortSignal} [signal]
   */
  async #verify(entries, signal) {
    for (let start = 0; start < entries.length && !signal?.aborted; start += batchSize) {
      const batch = entries.slice(start, start + batchSize)
      await Promise.all(batch.map((entry) => this.#verifyOnce(entry)))
    }
    const results = await Promise.all(this.#verified.values())
    const grants = linkSuccessors(results.filter((grant) => grant !== undefined))
    return updateGrantCache(this.#session, grants)
  }
}
