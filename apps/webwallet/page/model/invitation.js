// Redeems an invitation that carries the holder's existing folders (apps/FORMAT.md, "An invitation with folders").
import { isID, isLabel, isPath } from '../../../../registry/client/js/form.js'
import { Refusal } from '../../../../registry/client/js/index.js'
import { activeGateOf } from './parties.js'
import { linkStrandId } from './permissions.js'
import { Problem } from './problem.js'
import { samePlace, setStrands, strandOf } from './vaults.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Session } from './session.js' */

/** @typedef {{ id: string, path: string, class: string[] }} InvitedPlace */

/**
 * Adds a private strand for each folder of an invitation, and returns them. It is safe to retry.
 * @param {Session} session
 * @param {string} code SECRET@PROVIDER
 */
export async function redeemInvitation(session, code) {
  const [, provider] = code.toLowerCase().replace(/\.$/, '').split('@')
  if (provider === undefined) throw new Problem('error.invitation.plain')
  if (!isID(provider)) throw new Problem('error.invitation.incomplete')

  await session.refresh()
  const places = await requestPlaces(session, provider, code)
  const strands = places.map(({ id, path, class: classes }) => {
    /** @type {Strand} */
    const strand = { id, provider, path, visibility: 'granted', class: classes }
    const earlier = strandOf(session, id) // the holder may have edited it since an earlier attempt
    return earlier && samePlace(earlier, strand) ? earlier : strand
  })

  await setStrands(session, strands, (old) => {
    if (old && !strands.some((strand) => strand.id === old.id && samePlace(strand, old)))
      throw new Problem('error.folder.taken')
  })
  return strands
}

/**
 * @param {Session} session
 * @param {string} provider
 * @param {string} invitation
 * @returns {Promise<InvitedPlace[]>}
 */
async function requestPlaces(session, provider, invitation) {
  const strandIds = session.strands.map(({ strand }) => strand.id)
  const taken = [linkStrandId, ...strandIds, ...session.record.keys.map(({ id }) => id)]
  const body = JSON.stringify({ invitation, taken })
  const gate = await activeGateOf(session, provider)

  let places
  try {
    const call = { method: 'POST', headers: { 'content-type': 'application/json' }, body }
    places = (await gate.json('dcann/invitation', call, 'places')).places
  } catch (error) {
    if (error instanceof Refusal && error.reason === 'invitation') throw new Problem('error.invitation.used')
    if (error instanceof Refusal && error.reason === 'not-found') throw new Problem('error.invitation.oldVault')
    throw error
  }

  const isValid = (/** @type {InvitedPlace} */ place) =>
    isLabel(place?.id) && place.id !== linkStrandId && isPath(place.path) && Array.isArray(place.class)
  if (!Array.isArray(places) || places.length === 0 || !places.every(isValid))
    throw gate.gate.wrong('gave no valid folders for the invitation')
  return places
}
