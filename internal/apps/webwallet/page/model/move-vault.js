// Takes all strands of one vault to another, with their files and grants. The steps are: new places, copies, one operation
// that swaps the strands, successors, and the end of the old places. No step loses anything if the next one fails.
import { Refusal } from '../../../../../registry/client/js/index.js'
import { Transfer, wholeList } from './copy.js'
import { activeGateOf, gateOf } from './parties.js'
import { belongsTo, describe, grantsAt, revokeAll, revokeStrays, succeed } from './permissions.js'
import { Problem } from './problem.js'
import { filesOf, revokeGrantsOf, samePlace, setStrands, strandOf } from './vaults.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Session, Signer } from './session.js' */

/**
 * @typedef {object} Plan It is stored: once the passport has the new strands, nothing else says that the move is unfinished.
 * @property {string} from
 * @property {string} to
 * @property {Strand[]} strands as they were at the old vault
 * @property {string[]} keep the names of the grants that she has confirmed
 * @property {string} [invitation]
 *
 * @typedef {(step: string, parameters?: Record<string, unknown>) => void} Progress
 */

const task = 'move-vault'

/** Reasons for which no vault would take a successor. */
const lapsed = ['expired', 'grantee-inactive', 'epoch-changed', 'use-not-accredited', 'class-changed']

/** @param {Session} session @returns {Plan | undefined} */
export const unfinished = (session) => session.steps.get(task)

/** Whether the passport has the new strands. @param {Session} session @param {Plan} plan */
export const swapped = (session, plan) => plan.strands.some(({ id }) => strandOf(session, id)?.provider === plan.to)

/**
 * What a move from a vault would take along. A refusal comes here, before any question or copy.
 * @param {Session} session
 * @param {string} from
 */
export async function survey(session, from) {
  const strands = session.strands.map((d) => d.strand).filter((strand) => strand.provider === from)
  const files = (await Promise.all(strands.map(async (strand) => wholeList(await filesOf(session, strand))))).flat()
  const grants = await describe(session, (await grantsAt(session, from)).filter((grant) => !grant.ended))
  const movable = grants.filter((grant) => grant.movable)
  return { strands, files, movable, ending: grants.length - movable.length }
}

/**
 * Begins a move, or goes on with the unfinished one. It returns how many grants could not go on, and the conflicts.
 * @param {Session} session
 * @param {Plan} plan
 * @param {{ signer?: Signer, progress: Progress }} options signer is needed if the plan keeps grants
 */
export const move = (session, plan, { signer, progress }) =>
  session.exclusive(task, async () => {
    const { from, to } = unfinished(session) ?? plan
    if (from !== plan.from || to !== plan.to) throw new Problem('error.folder.changed') // another tab has begun another move
    await session.refresh()
    const target = await activeGateOf(session, plan.to)
    /** @type {Transfer[]} */
    const transfers = []
    for (const old of plan.strands) {
      const present = strandOf(session, old.id)
      if (!present || !(samePlace(present, old) || present.provider === plan.to)) continue // she has deleted it since
      const arrived = present.provider === plan.to
      const { path } = arrived ? present : await target.place(old.id, plan.invitation ? { invitation: plan.invitation } : {})
      session.steps.begin(task, plan)
      const strand = { ...present, provider: plan.to, path }
      if (!arrived) await revokeGrantsOf(session, strand) // an earlier place with this id may still have grants
      const transfer = await Transfer.open(session, old, strand, progress)
      if (!arrived) await transfer.copyAll()
      transfers.push(transfer)
    }
    progress('swap')
    await setStrands(session, transfers.map((t) => t.strand), (present) => {
      if (!transfers.some((t) => present && (samePlace(present, t.old) || samePlace(present, t.strand))))
        throw new Problem('error.folder.changed')
    })
    const dropped = await carryGrants(session, plan, transfers, signer, progress)
    progress('leave')
    const source = await gateOf(session, plan.from)
    const { places } = await source.holder()
    for (const transfer of transfers.filter((t) => places.some((place) => place.path === t.old.path))) {
      await transfer.copyChanges()
      await source.deletePlace(transfer.old)
    }
    session.store.set('vault', plan.to)
    forget(session, plan)
    return { dropped, conflicts: transfers.flatMap((t) => t.conflicts) }
  })

/**
 * Gives the confirmed grants successors, and ends the others. So nothing is appended after the last copy.
 * @param {Session} session
 * @param {Plan} plan
 * @param {Transfer[]} transfers
 * @param {Signer | undefined} signer
 * @param {Progress} progress
 */
async function carryGrants(session, plan, transfers, signer, progress) {
  const [here, there] = await Promise.all([grantsAt(session, plan.from), grantsAt(session, plan.to)])
  // The paths keep their order, by which a company tells them apart.
  const newPaths = (/** @type {string[]} */ paths) =>
    paths.flatMap((p) => transfers.find((t) => t.old.path === p)?.strand.path ?? [])
  const affected = here.filter((grant) => transfers.some((t) => belongsTo(grant.content, t.old)))
  for (const grant of affected) grant.successors = there.filter((g) => g.content.replaces === grant.name)
  const kept = affected.filter((grant) => plan.keep.includes(grant.name) && !grant.ended && !grant.end)
  let dropped = 0
  for (const [at, grant] of kept.entries()) {
    progress('grants', { at: at + 1, of: kept.length })
    try {
      await succeed(session, grant, /** @type {Signer} */ (signer), { aud: plan.to, paths: newPaths(grant.content.paths) })
    } catch (error) {
      const overtaken = error instanceof Problem && error.key === 'error.grant.changed' // on another device
      if (!overtaken && !(error instanceof Refusal && lapsed.includes(error.reason))) throw error
      dropped++
    }
  }
  await revokeAll(session, affected)
  for (const grant of affected) await revokeStrays(session, grant) // an interrupted move may have left one
  return dropped
}

/** Gives the unfinished move up. Before the swap, the copies are deleted if the new vault answers. @param {Session} session */
export const abandon = (session) =>
  session.exclusive(task, async () => {
    const plan = unfinished(session)
    if (!plan) return
    await session.refresh()
    try {
      const gate = await gateOf(session, plan.to)
      for (const place of swapped(session, plan) ? [] : (await gate.holder()).places)
        if (place.state === 'waiting' && plan.strands.some(({ id }) => id === place.id)) await gate.deletePlace(place)
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
    }
    forget(session, plan)
  })

/** @param {Session} session @param {Plan} plan */
function forget(session, plan) {
  session.steps.end(task)
  for (const { id } of plan.strands) session.store.remove(`copied/${id}`)
}
