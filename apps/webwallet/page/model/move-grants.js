// Handles grants when strands move to another vault. Each gets a successor at the new vault, or is revoked.
//
// A strand is one of the holder's data folders. A successor is the grant that replaces another.
import { isOpen, Refusal } from '../../../../registry/client/js/index.js'
import { lookUpParty, nameOf } from './parties.js'
import { belongsTo, describeGrants, grantsAt, replaceGrant, revokeAll, revokeStrays } from './permissions.js'
import { Problem } from './problem.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Progress } from './copier.js' */
/** @import { VerifiedGrant } from './permissions.js' */
/** @import { Session, Signer } from './session.js' */

/** @typedef {{ old: Strand, strand: Strand }} Pair a strand at its old place and at its new one */

/** Reasons for which no vault will ever take a successor. */
const finalReasons = ['expired', 'epoch-changed']

/** Reasons for which no vault takes a successor now. */
const passingReasons = ['grantee-inactive', 'use-not-accredited', 'class-changed']

/**
 * Whether an error means that a grant can have no successor.
 * @param {unknown} error
 */
export const hasLapsed = (error) => error instanceof Refusal && finalReasons.includes(error.reason)

/**
 * Whether an error means that a grant can have no successor now, but may work again.
 * @param {unknown} error
 */
export const isPaused = (error) => error instanceof Refusal && passingReasons.includes(error.reason)

/**
 * Classifies the grants that have not ended:
 * - movable: they can continue at another vault
 * - ending: the number of the others
 * @param {Session} session
 * @param {VerifiedGrant[]} all
 */
export async function classifyGrants(session, all) {
  const grants = all.filter((grant) => !grant.ended)
  await describeGrants(session, grants)
  const movable = grants.filter((grant) => grant.movable || isLeftBehind(session, grant))
  return { movable, ending: grants.length - movable.length }
}

/**
 * Throws if a move would revoke a grant that may work again. Its company would then delete the holder's data.
 * @param {Session} session
 * @param {VerifiedGrant[]} unmovable
 */
export async function refusePaused(session, unmovable) {
  for (const { status, content, company } of unmovable) {
    if (['epoch-changed', 'unconfirmed', 'disputed', 'strand-gone'].includes(status)) continue
    const party = isOpen(content) ? undefined : await lookUpParty(session, content.grantee.id).catch(() => undefined)
    if (party?.organisation?.status !== 'revoked') throw new Problem('error.move.paused', { company })
  }
}

/**
 * Whether a grant's strands have already left its vault, as in a resumed move. The new vault then decides whether it
 * accepts a successor.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
function isLeftBehind(session, { status, content }) {
  if (!['strand-gone', 'provider-inactive'].includes(status)) return false
  return !session.strands.some(({ strand }) => belongsTo(content, strand))
}

/**
 * Whether a vault would accept a successor of a grant in its place. It would not after a recovery has undone the move
 * or the creation of one of the grant's strands.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
export function canBeKept({ strands, strandsListed }, { content }) {
  if (!strandsListed) return true // only the vault can tell
  const listed = strands.map(({ strand }) => strand).filter((strand) => belongsTo(content, strand))
  return listed.length > 0 && content.paths.every((path) => listed.some((strand) => strand.path === path))
}

/**
 * The paths of a successor. They keep their order, by which a company tells them apart.
 * @param {VerifiedGrant} grant
 * @param {Pair[]} pairs
 */
export const newPaths = ({ content }, pairs) =>
  content.paths.flatMap((path) => pairs.find(({ old }) => old.path === path)?.strand.path ?? [])

/**
 * Gives the grants in `keep` successors and revokes the others, so that no company can append after the last comparison
 * of files. Returns how many in `keep` could not get a successor.
 * @param {Session} session
 * @param {{ from: string, to: string, keep: string[] }} plan
 * @param {Pair[]} pairs
 * @param {{ signer?: Signer, progress: Progress }} options
 */
export async function carryGrants(session, { from, to, keep }, pairs, { signer, progress }) {
  const [atSource, atTarget] = await Promise.all([grantsAt(session, from), grantsAt(session, to)])
  const affected = atSource.filter((grant) => pairs.some(({ old }) => belongsTo(grant.content, old)))
  const successors = Map.groupBy(atTarget, (grant) => grant.content.replaces)
  for (const grant of affected) grant.successors = successors.get(grant.name) ?? []

  const toCarry = affected.filter((grant) => keep.includes(grant.name) && !grant.ended && !grant.end)
  let dropped = 0
  for (const [index, grant] of toCarry.entries()) {
    progress('grants', { at: index + 1, of: toCarry.length })
    try {
      await replaceGrant(session, grant, /** @type {Signer} */ (signer), { aud: to, paths: newPaths(grant, pairs) })
    } catch (error) {
      if (isPaused(error))
        throw new Problem('error.move.paused', { company: await nameOf(session, grant.content.grantee.id) })
      const changedElsewhere = error instanceof Problem && error.key === 'error.grant.changed' // on another device
      if (!changedElsewhere && !hasLapsed(error)) throw error
      dropped++
    }
  }

  await revokeAll(session, affected)
  for (const grant of affected) await revokeStrays(session, grant) // an interrupted move may have left one
  return dropped
}
