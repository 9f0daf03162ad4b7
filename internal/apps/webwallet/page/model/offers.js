// The offers of all companies. The whole list is fetched, and nothing after it depends on what is in it or on her wishes.
import { readOffers, rankOffers } from '../../../../../registry/client/js/matching.js'
import { Offer } from '../../../../../registry/client/js/offer.js'
import { accepts } from './answer.js'
import { remember } from './parties.js'
import { allGrants } from './permissions.js'
import { Problem } from './problem.js'
import { dayOf, readWishes } from './wishes.js'

/** @import { Listed } from '../../../../../registry/client/js/matching.js' */
/** @import { Session } from './session.js' */

/** @param {Session} session */
const listOf = (session) =>
  remember(session, 'offers', 60_000, async () => {
    try {
      const response = await fetch('/v1/offers', { signal: AbortSignal.timeout(300_000) })
      if (!response.ok) throw new Error(`status ${response.status}`)
      return readOffers(await response.json(), session.now())
    } catch (cause) {
      throw new Problem('error.host', {}, { cause })
    }
  })

/** @type {WeakMap<Session, Awaited<ReturnType<typeof load>>>} */
const last = new WeakMap()

/** @param {Session} session */
async function load(session) {
  /** @type {unknown} */
  let wishError
  const wishes = readWishes(session).catch((error) => ((wishError = error), []))
  const [offers, { grants }, { classes }] =
    await Promise.all([listOf(session), allGrants(session), session.host.file('vocabulary.json')])
  const tags = session.strands.flatMap((d) => d.strand.tags ?? [])
  const ranked = rankOffers(offers, { tags, wishes: await wishes, today: dayOf(new Date(session.now() * 1000)) })
  /** The grant by which she has accepted an offer, as far as is known without a request. Ask earlierYes before acting on it. */
  const grantOf = (/** @type {Listed} */ { company, id }) => grants.find((grant) =>
    accepts(grant, company.id, id) && session.now() < grant.content.exp && !session.store.get('ends')?.[grant.name])
  return { ranked, grantOf, classes, wishError }
}

/** All offers in their order, with all that their screens need. @param {Session} session */
export async function offersOf(session) {
  const loaded = await load(session)
  last.set(session, loaded)
  return loaded
}

/** As offersOf, but without a request if she has seen the list. One would tell that she has opened an offer.
 * @param {Session} session */
export const lastOffers = async (session) => last.get(session) ?? offersOf(session)

/** Checks an offer with the record that came with the list. @param {Session} session @param {Listed} listed */
export async function checked(session, { text, company }) {
  const offer = new Offer(text)
  await offer.check(company, session.now())
  return offer
}

/**
 * A checked offer of a company with that company's record, or undefined. It makes no look-up at the host.
 * @param {Session} session
 * @param {string} company
 * @param {string} [id] by default, the best one
 */
export async function findOffer(session, company, id) {
  const { ranked } = await lastOffers(session)
  const listed = ranked.find(({ offer }) => offer.company.id === company && (id ?? offer.id) === offer.id)?.offer
  return listed && { offer: await checked(session, listed), company: /** @type {Required<Listed['company']>} */ (listed.company) }
}
