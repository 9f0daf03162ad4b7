// Cancels or abandons an unfinished move between two vaults. move-vault.js describes the steps of a move. "The swap"
// is the step that points the passport to the new vault. Before it a move can be cancelled, and after it abandoned.
// A move has one trace for each strand, whose `other` is the place that the passport does not name.
//
// A strand is one of the holder's data folders, and a place is its storage at one vault.
import { Copier, noFindings } from './copier.js'
import { forgetMove, moveTask, requireStillAt } from './move-state.js'
import { drain, hasOnlyCopies } from './move-vault.js'
import { gateOf } from './parties.js'
import { Place } from './place.js'
import { Problem } from './problem.js'
import { revokeGrantsOf, samePlace, setStrands } from './vaults.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Findings } from './copier.js' */
/** @import { Trace, UnfinishedMove } from './move-state.js' */
/** @import { ConfirmLoss, OfferLeftovers } from './move-vault.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Questions
 * @property {OfferLeftovers} offer asks whether to fetch or drop the files that only the target has
 * @property {(vault: string) => Promise<boolean>} leave asks whether the files at a vault that does not answer may stay
 * @property {ConfirmLoss} agree asks before a deletion that loses damaged files, or cannot be undone
 */

/**
 * Cancels a move while the passport names the old vault. The strands become writable again, and their places at the
 * other vault are deleted. `done` is false if the holder has chosen to keep one.
 * @param {Session} session
 * @param {UnfinishedMove} move
 * @param {Questions} ask
 */
export const cancelMove = (session, move, ask) =>
  session.exclusive(moveTask, async () => {
    // An interrupted move may have sent a swap that can still take effect. An empty change waits for its outcome.
    await session.change(() => {})

    // Unfreeze all places first, so that an unreachable vault cannot leave any of them read-only.
    const places = []
    for (const { strand } of move.traces) {
      await requireStillAt(session, strand)
      const current = await openOrRestore(session, strand)
      const { to, frozen } = (await current.state()) ?? {}
      if (frozen) await current.recordStep({ to }) // without `freeze`, this unfreezes
      places.push({ current, to })
    }

    const findings = noFindings()
    if (move.traces.some((trace) => trace.unreached)) {
      const confirmed = await ask.leave(move.to)
      if (!confirmed) return { done: false, findings }
    }

    for (const [index, trace] of move.traces.entries()) {
      const { current, to } = places[index]
      // The target can be deleted only if it still exists, and its vault has answered.
      if (!trace.gone && !trace.unreached) {
        const deleted = await deleteTarget(session, current, trace, ask, findings)
        if (!deleted) return { done: false, findings }
      }
      // A move to a third vault stays recorded.
      if (!to || to.provider === trace.other.provider) await current.recordStep({ cancel: true })
    }

    forgetMove(session, move)
    return { done: true, findings }
  })

/**
 * Opens the place of a strand. If an undone move has deleted it, it is restored, or after four days created anew.
 * @param {Session} session
 * @param {Strand} strand
 */
async function openOrRestore(session, strand) {
  const current = await Place.open(session, strand)
  if (await current.state()) return current

  const updated = { ...strand }
  const restored = await current.reopen()
  if (!restored) {
    const gate = await gateOf(session, strand.provider)
    const created = await gate.place(strand.id)
    updated.path = created.path
  }

  await setStrands(session, [updated], (stored) => {
    if (!stored || !(samePlace(stored, strand) || samePlace(stored, updated))) throw new Problem('error.move.elsewhere')
  })
  return Place.open(session, updated)
}

/**
 * Deletes the target place of a move, after offering the files that only it has. Returns whether it was deleted.
 * @param {Session} session
 * @param {Place} current
 * @param {Trace} trace
 * @param {Questions} ask
 * @param {Findings} findings
 */
async function deleteTarget(session, current, { other: end }, ask, findings) {
  const targetPlace = await Place.open(session, { ...current.strand, ...end })
  const guard = () => requireStillAt(session, current.strand)
  const mayHaveLostFiles = await current.lossy(await current.list()) // the copies may then be all that is left
  const onlyCopies = await hasOnlyCopies(session, current, targetPlace)

  if (mayHaveLostFiles || !onlyCopies) {
    if (onlyCopies) {
      const forwardCopier = new Copier(current, targetPlace, { guard })
      forwardCopier.onlyCopies = true
      await forwardCopier.updateLeftovers()
    }

    const backCopier = new Copier(targetPlace, current, { guard, findings })
    backCopier.swapped = true // preserves the files that the current place has
    const names = await backCopier.differences()
    const question = { vault: targetPlace.vault, folder: current.strand.id, names, final: targetPlace.lacksTrash }
    const choice = names.length > 0 ? await ask.offer(question) : 'fetch'
    if (!choice) return false

    await guard()
    await revokeGrantsOf(session, targetPlace.strand)
    if (choice === 'fetch') return drain(targetPlace, backCopier, ask)
    await targetPlace.removeMoved(backCopier.listed)
    return true
  }

  const copies = await targetPlace.list()
  await guard()
  await targetPlace.removeMoved(copies)
  return true
}

/**
 * Abandons a move after the swap. The old places stay as they are.
 * @param {Session} session
 * @param {UnfinishedMove} move
 */
export const abandonMove = (session, move) =>
  session.exclusive(moveTask, async () => {
    for (const { strand } of move.traces) {
      const place = await Place.open(session, strand)
      await place.recordStep({ arrived: true })
    }
    forgetMove(session, move)
  })
