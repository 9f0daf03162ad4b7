// The grants of strands that move: which can go on, their successors, and the end of the others.
import { Refusal } from '../../../../../registry/client/js/index.js'
import { gateOf } from './parties.js'
import { belongsTo, describe, grantsAt, revokeAll, revokeStrays, succeed } from './permissions.js'
import { Problem } from './problem.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Progress } from './copier.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session, Signer } from './session.js' */

/** @typedef {{ old: Strand, strand: Strand }} Pair a strand at its old place and at its new one */

/** Reasons for which no vault would take a successor. */
const lapsed = ['expired', 'grantee-inactive', 'epoch-changed', 'use-not-accredited', 'class-changed']

/** Whether no successor can be had. @param {unknown} error */
export const hasLapsed = (error) => error instanceof Refusal && lapsed.includes(error.reason)

/**
 * Sorts the grants that have not ended. movable ones can go on at the vault to. shaped ones have shapes or the action subscribe,
 * which that vault lacks. ending counts the others.
 * @param {Session} session
 * @param {Permit[]} all
 * @param {string} to
 */
export async function sortGrants(session, all, to) {
  const grants = await describe(session, all.filter((grant) => !grant.ended))
  // After the swap, a grant's strands are gone from the old vault. The new vault then judges it.
  const isLeft = (/** @type {Permit} */ { status, content }) => ['strand-gone', 'provider-inactive'].includes(status) &&
    !session.strands.some(({ strand }) => belongsTo(content, strand))
  const live = grants.filter((grant) => grant.movable || isLeft(grant))
  const { gate } = await gateOf(session, to)
  const shaped = live.filter(({ content }) =>
    content.shapes && !gate.has('shapes') || content.actions.includes('subscribe') && !gate.has('subscribe'))
  return { movable: live.filter((grant) => !shaped.includes(grant)), shaped, ending: grants.length - live.length }
}

/** The paths of a successor. They keep their order, by which a company tells them apart.
 * @param {Permit} grant @param {Pair[]} pairs */
export const newPaths = ({ content }, pairs) =>
  content.paths.flatMap((path) => pairs.find(({ old }) => old.path === path)?.strand.path ?? [])

/**
 * Gives the confirmed grants successors, and ends the others. So nothing is appended after the last comparison. It returns how
 * many could not go on.
 * @param {Session} session
 * @param {{ from: string, to: string, keep: string[] }} plan
 * @param {Pair[]} pairs
 * @param {{ signer?: Signer, progress: Progress }} options
 */
export async function carryGrants(session, { from, to, keep }, pairs, { signer, progress }) {
  const [here, there] = await Promise.all([grantsAt(session, from), grantsAt(session, to)])
  const affected = here.filter((grant) => pairs.some(({ old }) => belongsTo(grant.content, old)))
  const successors = Map.groupBy(there, (grant) => grant.content.replaces)
  for (const grant of affected) grant.successors = successors.get(grant.name) ?? []
  const kept = affected.filter((grant) => keep.includes(grant.name) && !grant.ended && !grant.end)
  let dropped = 0
  for (const [at, grant] of kept.entries()) {
    progress('grants', { at: at + 1, of: kept.length })
    try {
      await succeed(session, grant, /** @type {Signer} */ (signer), { aud: to, paths: newPaths(grant, pairs) })
    } catch (error) {
      const overtaken = error instanceof Problem && error.key === 'error.grant.changed' // on another device
      if (!overtaken && !hasLapsed(error)) throw error
      dropped++
    }
  }
  await revokeAll(session, affected)
  for (const grant of affected) await revokeStrays(session, grant) // an interrupted move may have left one
  return dropped
}
