// Her grants by company: what one company holds, and how all of that ends.
import { coveredBy, Refusal } from '../../../../../registry/client/js/index.js'
import { offerIdOf } from '../../../../../registry/client/js/offer.js'
import { keptGrants } from './endings.js'
import { Listing } from './listing.js'
import { grantsAt, revoke } from './permissions.js'
import { Problem } from './problem.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { GrantRequest } from '../../../../../registry/client/js/index.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session } from './session.js' */

const atOnce = 8

/** The grants at silent vaults that have not ended, as far as this browser has kept them.
 * @param {Session} session @param {import('./parties.js').Unreached[]} unreached */
export const keptAt = async (session, unreached) => (unreached.length > 0 ? await keptGrants(session) : [])
  .filter(({ ended, content }) => !ended && unreached.some(({ provider }) => provider === content.aud))

/**
 * A company's grants that have not ended, newest first. For a silent vault, those that this browser has kept stand in.
 * @param {Session} session
 * @param {string} company
 */
export async function heldBy(session, company) {
  const listing = await Listing.open(session)
  const { unreached } = listing
  const all = [...(await listing.of(company)), ...(await keptAt(session, unreached))]
  return { open: all.filter(({ ended, content }) => !ended && content.grantee.id === company), unreached }
}

/**
 * Ends all grants of a company, at all her vaults. A failure stops no other ending.
 * @param {Session} session
 * @param {string} company
 * @returns the grants that are left, how many have ended, the first failure, and the vaults that have not listed theirs
 */
export async function endAll(session, company) {
  const { open, unreached } = await heldBy(session, company)
  const silent = new Set(unreached.map(({ provider }) => provider))
  let error = unreached[0]?.error
  for (let at = 0; at < open.length; at += atOnce)
    await Promise.all(open.slice(at, at + atOnce).filter(({ content }) => !silent.has(content.aud)).map((grant) =>
      revoke(session, grant).catch((failure) => {
        error ??= failure
        if (failure instanceof Refusal && failure.temporary) silent.add(grant.content.aud)
      })))
  const left = open.filter(({ ended }) => !ended)
  return { left, count: open.length - left.length, error, unreached }
}

/** @param {Grant} grant */
const reach = ({ content: { grantee, paths }, shown = [] }) =>
  JSON.stringify([grantee.id, paths.toSorted(), shown.map(({ kind, claims }) => [kind, ...Object.keys(claims).sort()]).sort()])

/** Whether two grants of one vault give the same under the same promises. Months and life may differ.
 * @type {(a: Grant, b: Grant) => boolean} */
const areTwins = (a, b) => reach(a) === reach(b) &&
  coveredBy({ permission: a.content, links: [] }, b) && coveredBy({ permission: b.content, links: [] }, a)

/** Whether a yes to a request ends its twins. Offers and sign-ins have rules of their own against a second grant. A paid
 * grant stays, because its end would cost her what it still earns. @param {GrantRequest} request */
export const endsTwins = (request) => !request.signIn && !offerIdOf(request) && !request.permission.consideration

/**
 * Revokes the earlier grants that give the same as her latest yes. The new grant cannot be their successor, because it has
 * the nonce of another request. It can be repeated.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {Grant} grant of that yes, which is returned
 */
export async function endTwins(session, request, grant) {
  const { aud, iat, nonce } = grant.content
  if (!endsTwins(request)) return grant
  try {
    for (const old of await grantsAt(session, aud)) {
      const earlier = old.content.nonce !== nonce && old.content.iat <= iat && !offerIdOf(old.content)
      if (!earlier || old.ended || !areTwins(old, grant)) continue
      // Its receipt will say only that it was revoked.
      session.store.set('superseded', [...(session.store.get('superseded') ?? []).slice(-199), old.name])
      await revoke(session, old)
    }
  } catch (cause) {
    throw new Problem('error.company.twin', {}, { cause })
  }
  return grant
}
