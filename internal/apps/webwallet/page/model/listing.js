// The grants that her vaults list. To verify a thousand takes a second, so a screen verifies first those that it shows.
import { atEachVault, gateOf } from './parties.js'
import { keepEnds, link, permitOf } from './permissions.js'
import { peek, unreadableOf } from './unreadable.js'

/** @import { Held } from '../../../../../registry/client/js/session.js' */
/** @import { Unreached } from './parties.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session } from './session.js' */
/** @import { Claims, Unreadable } from './unreadable.js' */

/** @typedef {Held & Claims & { provider: string }} Listed Nothing in it is verified. It serves to choose which to verify. */

const atOnce = 50

/** Each method but of returns all grants that are verified by then, newest first, and a grant is always the same object. */
export class Listing {
  #session
  /** @type {Listed[]} */
  #listed
  #noted
  /** @type {Map<Listed, Promise<Permit | undefined>>} */
  #permits = new Map()
  /** @type {{ provider: string, from: string, to: string }[]} the spans of time whose files a vault may have lost */
  lost = []
  /** A vault says that the move of one of her strands is not finished. */
  moving = false
  /** @type {Unreached[]} the silent ones of the vaults that she has left */
  former = []
  /** @type {Unreadable[]} among the grants that the methods have looked at so far */
  unreadable = []

  /** @param {Session} session @param {(part: Listing) => void} [onPart] gets the first page of a vault that has more */
  static async open(session, onPart) {
    if (session.store.get('endings')) import('./endings.js').then(({ tryEndings }) => tryEndings(session)).catch(() => {})
    const { results, unreached, former } = await atEachVault(session, async (provider) => {
      const gate = await gateOf(session, provider)
      return { ...(await gate.holder((grants) => onPart?.(new Listing(session, [{ grants, provider }], [])))), provider }
    })
    const listing = new Listing(session, results, unreached)
    listing.former = former
    listing.lost = results.flatMap(({ lost = [], provider }) => lost.map(({ from, to }) => ({ from, to, provider })))
    const inForce = results.flatMap(({ places, provider }) => places.map((place) => ({ ...place, provider })))
      .filter(({ provider, path }) => session.strands.some(({ strand }) => strand.provider === provider && strand.path === path))
    listing.moving = inForce.some(({ provider, from, arrived, to }) => (to && to.provider !== provider) || (from && !arrived))
    // A device has frozen a place to close the passport. This one then offers to go on, or to keep the passport.
    if (inForce.some(({ provider, to }) => to?.provider === provider)) session.steps.begin('leave')
    return listing
  }

  /** @param {Session} session @param {{ provider: string, grants: Held[] }[]} vaults @param {Unreached[]} unreached */
  constructor(session, vaults, unreached) {
    this.#session = session
    this.#listed = vaults.flatMap(({ grants, provider }) => grants.map((held) => ({ ...held, ...peek(held.grant), provider })))
      .sort((a, b) => b.iat - a.iat)
    this.#noted = session.store.get('ends') ?? {}
    this.unreached = unreached
  }

  /** Whether all are verified in a moment. */
  get short() {
    return this.#listed.length <= 2 * atOnce
  }

  /** Verifies these grants, with all that they have replaced and all that have replaced them. @param {string[]} names */
  named(names) {
    const kin = new Set(names)
    const successors = this.#listed.filter((held) => held.replaces)
    for (const name of kin)
      for (const held of successors)
        if (held.name === name || held.replaces === name) kin.add(held.name).add(String(held.replaces))
    return this.#verify(this.#listed.filter((held) => kin.has(held.name)))
  }

  /** Verifies the newest grants that are live, and the newest that need her attention. @param {number} count */
  newest(count) {
    const now = this.#session.now()
    const status = (/** @type {Listed} */ held) => (held.exp <= now || held.receipt ? 'ended' : held.status === 'live')
    return this.named([true, false].flatMap((wanted) =>
      this.#listed.filter((held) => status(held) === wanted).slice(0, count).map((held) => held.name)))
  }

  /** Verifies all. @param {AbortSignal} signal ends that early */
  all(signal) {
    return this.#verify(this.#listed, signal)
  }

  /** Verifies the grants of one company, and returns only these. It also looks at those that name no company.
   * @param {string} company */
  async of(company) {
    const verified = await this.#verify(this.#listed.filter((held) => !held.company || held.company === company))
    return verified.filter(({ content }) => content.grantee.id === company)
  }

  /** @param {Listed} held */
  #permit(held) {
    if (!this.#permits.has(held)) this.#permits.set(held, this.#read(held))
    return this.#permits.get(held)
  }

  /** @param {Listed} held */
  async #read(held) {
    const permit = await permitOf(this.#session, held.provider, held, this.#noted)
    const unreadable = !permit && (await unreadableOf(this.#session, held.provider, held))
    if (unreadable) this.unreadable.push(unreadable)
    return permit
  }

  /** It takes a few at a time, so that the page keeps answering. @param {Listed[]} some @param {AbortSignal} [signal] */
  async #verify(some, signal) {
    for (let at = 0; at < some.length && !signal?.aborted; at += atOnce)
      await Promise.all(some.slice(at, at + atOnce).map((held) => this.#permit(held)))
    return keepEnds(this.#session, link((await Promise.all(this.#permits.values())).filter((grant) => grant !== undefined)))
  }
}
