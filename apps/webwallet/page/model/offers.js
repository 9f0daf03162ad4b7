// Loads and ranks the offers of all companies. The whole list is fetched and ranked locally, so that no request reveals
// the holder's wishes or which offers she opens.
import { readOffers, rankOffers } from '../../../../registry/client/js/matching.js'
import { Offer } from '../../../../registry/client/js/offer.js'
import { acceptsOffer } from './answer.js'
import { remember } from './parties.js'
import { allGrants } from './permissions.js'
import { Problem } from './problem.js'
import { dayOf, readWishes } from './wishes.js'

/** @import { Listed } from '../../../../registry/client/js/matching.js' */
/** @import { Session } from './session.js' */

const cacheMs = 60_000
const timeoutMs = 300_000

/** @param {Session} session */
const fetchOffers = (session) =>
  remember(session, 'offers', cacheMs, async () => {
    try {
      const response = await fetch('/v1/offers', { signal: AbortSignal.timeout(timeoutMs) })
      if (!response.ok) throw new Error(`status ${response.status}`)
      return readOffers(await response.json(), session.now())
    } catch (cause) {
      throw new Problem('error.host', {}, { cause })
    }
  })

/** @type {WeakMap<Session, Awaited<ReturnType<typeof load>>>} */
const lastLoaded = new WeakMap()

/** @param {Session} session */
async function load(session) {
  /** @type {unknown} */
  let wishError
  const loadingWishes = readWishes(session).catch((error) => {
    wishError = error
    return []
  })

  const [offers, { grants }, { classes }] = await Promise.all([
    fetchOffers(session),
    allGrants(session),
    session.host.file('vocabulary.json'),
  ])
  const tags = session.strands.flatMap((disclosure) => disclosure.strand.tags ?? [])
  const wishes = await loadingWishes
  const today = dayOf(new Date(session.now() * 1000))
  const ranked = rankOffers(offers, { tags, wishes, today })

  /**
   * The grant that has accepted an offer, as far as is known locally. Call findEarlierApproval before acting on it.
   * @param {Listed} offer
   */
  function grantOf({ company, id }) {
    const ends = session.store.get('ends') ?? {}
    return grants.find(
      (grant) => acceptsOffer(grant, company.id, id) && session.now() < grant.content.exp && !ends[grant.name],
    )
  }

  return { ranked, grantOf, classes, wishError }
}

/**
 * Loads all offers, best first, with the data that their screens need.
 * @param {Session} session
 */
export async function offersOf(session) {
  const loaded = await load(session)
  lastLoaded.set(session, loaded)
  return loaded
}

/**
 * Like offersOf, but reuses the last result. A new request would reveal that an offer was opened.
 * @param {Session} session
 */
export const lastOffers = async (session) => lastLoaded.get(session) ?? offersOf(session)

/**
 * Checks an offer with the record that came with the list.
 * @param {Session} session
 * @param {Listed} listed
 */
export async function verifyOffer(session, { text, company }) {
  const offer = new Offer(text)
  await offer.check(company, session.now())
  return offer
}
