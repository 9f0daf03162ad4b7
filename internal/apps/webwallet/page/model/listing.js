// The grants that her vaults list. To verify a thousand takes a second, so a screen verifies first those that it shows.
import { atEachVault, gateOf } from './parties.js'
import { keepEnds, link, permitOf } from './permissions.js'

/** @import { Held } from '../../../../../registry/client/js/session.js' */
/** @import { Unreached } from './parties.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session } from './session.js' */

/** @typedef {Held & { provider: string, iat: number, exp: number, replaces?: string, company?: string }} Listed
 *   Nothing in it is verified. */

const atOnce = 50

/** What a grant says of itself. It serves only to choose which to verify. @param {string} text */
function peek(text) {
  try {
    const { iat, exp, replaces, grantee } = JSON.parse(atob(text.split('.')[1].replaceAll('-', '+').replaceAll('_', '/')))
    return { iat: Number(iat), exp: Number(exp), replaces, company: grantee?.id }
  } catch {
    return { iat: 0, exp: 0 }
  }
}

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

  /** Verifies the grants of one company, and returns only these. @param {string} company */
  async of(company) {
    const verified = await this.#verify(this.#listed.filter((held) => held.company === company))
    return verified.filter(({ content }) => content.grantee.id === company)
  }

  /** @param {Listed} held */
  #permit(held) {
    if (!this.#permits.has(held)) this.#permits.set(held, permitOf(this.#session, held.provider, held, this.#noted))
    return this.#permits.get(held)
  }

  /** It takes a few at a time, so that the page keeps answering. @param {Listed[]} some @param {AbortSignal} [signal] */
  async #verify(some, signal) {
    for (let at = 0; at < some.length && !signal?.aborted; at += atOnce)
      await Promise.all(some.slice(at, at + atOnce).map((held) => this.#permit(held)))
    return keepEnds(this.#session, link((await Promise.all(this.#permits.values())).filter((grant) => grant !== undefined)))
  }
}
