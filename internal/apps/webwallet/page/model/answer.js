// Her answer to a company's request, and a folder that she opens to everyone.
import { covers } from '../../../../../registry/client/js/index.js'
import { Offer, offerIdOf } from '../../../../../registry/client/js/offer.js'
import { supersede } from './companies.js'
import { checkLink, inLinkWords, linkStrand } from './links.js'
import { activeGateOf, currentParty, gateOf } from './parties.js'
import { allGrants, day, give, grantsAt } from './permissions.js'
import { Problem } from './problem.js'
import { confirmYes, isEnding, keyOf, noteYes, settle } from './unsettled.js'
import { addStrand, editStrand, revokeGrantsOf, samePlace, strandOf } from './vaults.js'

/** @import { GrantRequest, Strand } from '../../../../../registry/client/js/index.js' */
/** @import { LinkChoice } from '../../../../../registry/client/js/request.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session, Signer } from './session.js' */

/** The company that has signed a request, if the request may be shown. @param {Session} session @param {GrantRequest} request */
export async function checkRequest(session, request) {
  const company = await currentParty(session, request.company)
  await request.check(company, session.now())
  return /** @type {Required<typeof company>} */ (company)
}

/** The strands that a request may get. @param {Session} session @param {GrantRequest} request */
export const fitting = (session, request) =>
  session.strands.map((d) => d.strand).filter((s) => covers(request.permission, s.class))

/**
 * An empty strand for the first kind of data that a request names. An earlier try may have made it.
 * @param {Session} session @param {GrantRequest} request
 * @param {string} name its id, unless that is taken
 * @param {{ provider: string, invitation: string }} home
 */
export async function emptyStrand(session, request, name, { provider, invitation }) {
  const [kind] = request.permission.class
  // A folder that she has taken out of her passport still has its files, and the vault would return it for the same id.
  const { places } = await (await gateOf(session, provider)).holder()
  const known = session.known.map((d) => d.strand).filter((strand) => strand.provider === provider)
  const used = [...known, ...places.filter((place) => place.disclosure)]
  for (let id = name, n = 2; ; id = `${name}-${n++}`) {
    const old = strandOf(session, id)
    if (!old && used.some((place) => place.id === id)) continue
    if (!old || (old.provider === provider && old.visibility === 'granted' && !old.tags && old.class?.join() === kind))
      return addStrand(session, { id, provider, class: [kind], visibility: 'granted' }, invitation)
  }
}

/** A coalition's offer comes with questions, which another screen asks. @param {Offer} offer */
export const hasQuestions = (offer) => Boolean(offer.permission.terms?.uri.endsWith('/.well-known/dcann-questions'))

/** Whether a grant is in force, and accepts an offer. @param {Permit} grant @param {string} company @param {string} id */
export const accepts = ({ ended, end, status, content }, company, id) =>
  !ended && !end && status !== 'strand-gone' && content.grantee.id === company && offerIdOf(content) === id

/**
 * The grant that has answered a request already: before a reload, in another tab, or at a provider that the caller names.
 * An offer has a new nonce each time, and may have been accepted on another device, so all her vaults are asked for it.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {string} [provider]
 */
export async function earlierYes(session, request, provider) {
  const noted = new Map(session.store.get('answers')).get(keyOf(request)) // the vault at which a yes was begun
  if (request instanceof Offer) {
    const { grants, unreached } = await allGrants(session)
    // New questions of a coalition need a new grant, also under the same id.
    const found = grants.find((grant) => accepts(grant, request.company, request.id) && !isEnding(session, grant.name) &&
      (!hasQuestions(request) || grant.content.terms?.s256 === request.permission.terms?.s256))
    const silent = unreached.find((vault) => [noted, provider].includes(vault.provider))
    if (!found && silent) throw silent.error
    return found
  }
  for (const at of new Set([noted, provider].filter(Boolean))) {
    const found = (await grantsAt(session, at)).find(({ name, ended, content }) =>
      !ended && !isEnding(session, name) && content.grantee.id === request.company && content.nonce === request.nonce)
    if (found) return found
  }
  return undefined
}

/**
 * Says yes, and returns the grant. A request gets one grant, however often she answers it: then earlier is set.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {{ signer: Signer, strands: Strand[], days: number, since?: string, links?: LinkChoice[], wider?: Permit[] }} choice
 *   the strands are of one vault, and none for links alone. wider are the grants that end, as she has been told
 */
export const sayYes = (session, request, { signer, strands, days, since, links = [], wider = [] }) =>
  session.exclusive('grant', async () => {
    const provider = (strands[0] ?? linkStrand(session))?.provider
    if (!provider) throw new Problem('error.folder.changed')
    await settle(session, (note) => note.provider === provider && note.company === request.company)
    const earlier = await earlierYes(session, request, provider)
    if (earlier) {
      confirmYes(session, earlier)
      await supersede(session, wider)
      return { grant: earlier, earlier }
    }
    if (!strands.every((s) => fitting(session, request).some((f) => samePlace(f, s)))) throw new Problem('error.folder.changed')
    const [company, { gate }] = await Promise.all([checkRequest(session, request), activeGateOf(session, provider)])
    for (const { attestation } of links) await checkLink(session, attestation).catch(inLinkWords)
    const paths = strands.map((strand) => strand.path)
    session.store.set('answers', [...(session.store.get('answers') ?? []).slice(-20), [keyOf(request), provider]])
    const draft = request.approve({ provider, paths, days, since, links, epoch: company.organisation.epoch, now: gate.now() })
    const grant = await give(session, signer, draft, (signed) => noteYes(session, request, signed))
    confirmYes(session, grant)
    const asked = request.permission.since
    if (asked) session.store.set('asked', [...(session.store.get('asked') ?? []).slice(-499), [grant.name, asked]])
    await supersede(session, wider)
    return { grant }
  })

/**
 * The first month that the company asked for at the yes behind a grant. The grant has only the month that she gave. It is ''
 * for all years, and if this browser has no note of that yes.
 * @param {Session} session @param {Permit} grant @returns {string}
 */
export const askedSince = (session, { name, content, replaced }) =>
  replaced ? askedSince(session, replaced) : new Map(session.store.get('asked')).get(content.replaces ?? name) ?? ''

/**
 * Makes a strand public, and lets anyone read it under a licence, which replaces any earlier one. It can be repeated.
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
    await give(session, signer, {
      aud: strand.provider, grantee: { id: 'anyone' }, iat, exp: iat + days * day, paths: [strand.path],
      actions: ['read'], class: strand.class ?? [], terms: { uri: licence },
    })
  })
