// Answers a company's request with a grant, and opens a strand to everyone.
//
// A strand is one of the holder's data folders, and a place is its storage at one vault. A gate is a vault's server.
import { covers } from '../../../../registry/client/js/index.js'
import { Offer, offerIdOf } from '../../../../registry/client/js/offer.js'
import { supersede } from './companies.js'
import { checkLink, linkStrand, throwLinkProblem } from './links.js'
import { activeGateOf, currentParty, gateOf } from './parties.js'
import { allGrants, day, grantsAt, issueGrant } from './permissions.js'
import { Problem } from './problem.js'
import { confirmDeposit, isBeingRevoked, recordDeposit, requestKey, retryRevocations } from './unsettled.js'
import { addStrand, editStrand, revokeGrantsOf, samePlace, strandOf } from './vaults.js'

/** @import { GrantRequest, Strand } from '../../../../registry/client/js/index.js' */
/** @import { LinkChoice } from '../../../../registry/client/js/request.js' */
/** @import { VerifiedGrant } from './permissions.js' */
/** @import { Session, Signer } from './session.js' */

// How many entries this browser stores of each list.
const maxAnswers = 21
const maxAskedMonths = 500

/**
 * Verifies a request, and returns the company that has signed it. It throws if the request must not be shown.
 * @param {Session} session
 * @param {GrantRequest} request
 */
export async function checkRequest(session, request) {
  const company = await currentParty(session, request.company)
  await request.check(company, session.now())
  return /** @type {Required<typeof company>} */ (company)
}

/**
 * The strands whose classes of data the request covers.
 * @param {Session} session
 * @param {GrantRequest} request
 */
export const coveredStrands = (session, request) =>
  session.strands.map((disclosure) => disclosure.strand).filter((strand) => covers(request.permission, strand.class))

/**
 * Creates an empty strand for the first class of data in a request, or returns the one that an earlier attempt created.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {string} name the strand's id; a number is appended if it is taken
 * @param {{ provider: string, invitation: string }} home
 */
export async function ensureEmptyStrand(session, request, name, { provider, invitation }) {
  const [kind] = request.permission.class
  // A strand that the holder has taken out of the passport still has its files, and the vault would return it for the
  // same id.
  const gate = await gateOf(session, provider)
  const { places } = await gate.holder()
  const known = session.known.map((disclosure) => disclosure.strand).filter((strand) => strand.provider === provider)
  const usedPlaces = [...known, ...places.filter((place) => place.disclosure)]

  /** @param {string} id */
  function isAvailable(id) {
    const existing = strandOf(session, id)
    if (!existing) return !usedPlaces.some((place) => place.id === id)
    return (
      // Only a strand that an earlier attempt could have created is reused.
      existing.provider === provider &&
      existing.visibility === 'granted' &&
      !existing.tags &&
      existing.class?.join() === kind
    )
  }

  let id = name
  for (let suffix = 2; !isAvailable(id); suffix++) id = `${name}-${suffix}`
  return addStrand(session, { id, provider, class: [kind], visibility: 'granted' }, invitation)
}

/**
 * A coalition's offer comes with questions, which another screen asks.
 * @param {Offer} offer
 */
export const hasQuestions = (offer) => Boolean(offer.permission.terms?.uri.endsWith('/.well-known/dcann-questions'))

/**
 * Whether a grant is in force, and accepts an offer.
 * @param {VerifiedGrant} grant
 * @param {string} company
 * @param {string} id
 */
export const acceptsOffer = ({ ended, end, status, content }, company, id) =>
  !ended && !end && status !== 'strand-gone' && content.grantee.id === company && offerIdOf(content) === id

/**
 * Finds the grant that has already answered a request: before a reload, in another tab, or at the given provider.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {string} [provider]
 */
export async function findEarlierApproval(session, request, provider) {
  const earlierProvider = new Map(session.store.get('answers')).get(requestKey(request))
  // A grant is stored only at its own vault, so each vault that may have it is asked.
  const providers = new Set([earlierProvider, provider].filter(Boolean))
  if (request instanceof Offer) return findAcceptance(session, request, providers)

  for (const candidate of providers) {
    const grants = await grantsAt(session, candidate)
    const live = grants.filter(({ name, ended }) => !ended && !isBeingRevoked(session, name))
    const found = live.find(({ content }) => content.grantee.id === request.company && content.nonce === request.nonce)
    if (found) return found
  }
  return undefined
}

/**
 * Finds the grant that has accepted an offer. An offer has a new nonce each time, and may have been accepted on another
 * device, so all vaults are asked.
 * @param {Session} session
 * @param {Offer} offer
 * @param {Set<string>} requiredProviders the providers that must answer before the grant counts as absent
 */
async function findAcceptance(session, offer, requiredProviders) {
  const { grants, unreached } = await allGrants(session)
  const found = grants.find((grant) => {
    if (!acceptsOffer(grant, offer.company, offer.id) || isBeingRevoked(session, grant.name)) return false
    // New questions of a coalition need a new grant, also under the same id.
    return !hasQuestions(offer) || grant.content.terms?.s256 === offer.permission.terms?.s256
  })

  if (found) return found

  const failure = unreached.find((vault) => requiredProviders.has(vault.provider))
  if (failure) throw failure.error
  return undefined
}

/**
 * Approves a request, and returns the grant. A request gets only one grant: if it had one already, `earlier` is set.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {object} choice
 * @param {Signer} choice.signer
 * @param {Strand[]} choice.strands all at one vault; empty if only identity links are shared
 * @param {number} choice.days
 * @param {string} [choice.since] the first month that is shared
 * @param {LinkChoice[]} [choice.links]
 * @param {VerifiedGrant[]} [choice.wider] the earlier, wider grants to revoke
 */
export const grantRequest = (session, request, { signer, strands, days, since, links = [], wider = [] }) =>
  session.exclusive('grant', async () => {
    const provider = (strands[0] ?? linkStrand(session))?.provider
    if (!provider) throw new Problem('error.folder.changed')

    await retryRevocations(session, (note) => note.provider === provider && note.company === request.company)
    const earlier = await findEarlierApproval(session, request, provider)
    if (earlier) {
      confirmDeposit(session, earlier)
      await supersede(session, wider)
      return { grant: earlier, earlier }
    }

    const allowed = coveredStrands(session, request)
    for (const strand of strands) {
      if (!allowed.some((other) => samePlace(other, strand))) throw new Problem('error.folder.changed')
    }

    const [company, { gate }] = await Promise.all([checkRequest(session, request), activeGateOf(session, provider)])
    for (const { attestation } of links) await checkLink(session, attestation).catch(throwLinkProblem)

    const paths = strands.map((strand) => strand.path)
    session.store.append('answers', [[requestKey(request), provider]], maxAnswers)
    const draft = request.approve({
      provider,
      paths,
      days,
      since,
      links,
      epoch: company.organisation.epoch,
      now: gate.now(),
    })

    const grant = await issueGrant(session, signer, draft, (signed) => recordDeposit(session, request, signed))
    confirmDeposit(session, grant)

    const requestedMonth = request.permission.since
    if (requestedMonth) session.store.append('asked', [[grant.name, requestedMonth]], maxAskedMonths)
    await supersede(session, wider)
    return { grant }
  })

/**
 * The first month that the company requested when a grant was approved. The grant itself has only the month that the
 * holder chose. Returns '' if all months were requested, or if this browser has no record of the approval.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 * @returns {string}
 */
export function requestedSince(session, { name, content, replaced }) {
  if (replaced) return requestedSince(session, replaced)
  const monthByGrant = new Map(session.store.get('asked'))
  return monthByGrant.get(content.replaces ?? name) ?? ''
}

/**
 * Makes a strand public, and lets anyone read it under a licence, which replaces any earlier one. It is safe to retry.
 * @param {Session} session
 * @param {Strand} strand
 * @param {{ signer: Signer, licence: string, days: number }} choice
 */
export const publish = (session, strand, { signer, licence, days }) =>
  session.exclusive('grant', async () => {
    const { gate } = await activeGateOf(session, strand.provider)
    await revokeGrantsOf(session, strand, { onlyOpen: true })
    await editStrand(session, strand, { visibility: 'public' })

    const iat = Math.floor(gate.now())
    await issueGrant(session, signer, {
      aud: strand.provider,
      grantee: { id: 'anyone' },
      iat,
      exp: iat + days * day,
      paths: [strand.path],
      actions: ['read'],
      class: strand.class ?? [],
      terms: { uri: licence },
    })
  })
